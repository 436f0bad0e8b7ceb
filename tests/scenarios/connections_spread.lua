-- Connections that all come to one balancer end up on every access node, each with a name.
needs {balancer = 1, access = 3}
local door = nodes("balancer")[1] .. "/balancer"
s3(door):put "/spread"

local clients = {}
for i = 1, 45 do
  clients[i] = s3(door)
  expect(clients[i]:head("/spread").ok, "client " .. i .. " is not served")
  sleep "10ms"
end

local held = 0
for _, node in ipairs(nodes "access") do
  local connections = actors(node .. "/connection")
  expect(#connections > 0, node .. " has no connection")
  for _, one in ipairs(connections) do
    local fine, state = pcall(ask, one.name)  -- it may have been moved meanwhile
    if fine and state.requests > 0 then held = held + 1 end
  end
end
expect(held >= 40, "only " .. held .. " of 45 connections answer to their names")
