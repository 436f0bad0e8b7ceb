-- A drained access node hands its connections over; no client notices.
s3("balancer"):put "/work"
local clients, stopped = {}, false
for i = 1, 24 do
  go(function()
    local client = s3 "balancer"  -- one connection for all that it asks
    clients[i] = client
    while not stopped do
      local answer = client:put("/work/" .. i, ("x"):rep(i * 500))
      expect(answer.status == 200, "client " .. i .. " heard " .. answer.status)
      sleep "150ms"
    end
  end)
end

sleep "3s"
local function admission(node) return ask(node .. "/admission", "GetAdmissionStatus") end
local victim, held = nil, 0
for _, node in ipairs(nodes "access") do
  local legs = #admission(node).legs
  if legs > held then victim, held = node, legs end
end
drain(victim, "5s")
local after = admission(victim)
expect(#after.legs == 0 and after.moved_away >= held, victim .. " keeps connections")
sleep "2s"
stopped = true
join()
for _, client in ipairs(clients) do expect(client:connects() == 1, "a client had to connect again") end
