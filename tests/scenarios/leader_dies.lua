-- The leader of a partition dies under load: nothing acknowledged is lost.
s3("n1"):put "/work"
local stopped = false
for client = 1, 6 do
  go(function()
    local store = s3(pick(nodes "access"))
    for i = 1, math.huge do
      if stopped then return end
      local path = "/work/" .. pick {"a", "b", "c"}
      if chance(0.5) then store:put(path, client .. "." .. i) else store:get(path) end
      sleep "50ms"
    end
  end)
end

sleep "2s"
local partition = partition_of "/work"
local old = leader(partition)
crash(old)
eventually("5s", "another node leads", function()
  return leader(partition) and leader(partition) ~= old
end)
sleep "5s"
start(old)
eventually("30s", "every node is ready", ready)
stopped = true
join()
for _, node in ipairs(nodes "access") do
  for _, key in ipairs {"a", "b", "c"} do s3(node):get("/work/" .. key) end
end  -- then every key's history is judged
