-- After growing to five copies, the cluster survives the loss of two nodes, also in a partition that is split off later.
if simulated then
  while #nodes "storage" < 5 do add_node("spare" .. #nodes "storage") end
end
needs {database = 5, storage = 5}

local all = nodes "access"
local store, body = s3(all[3]), ("page"):rep(10000)
store:put "/grown"
for i = 1, 8 do expect(store:put("/grown/" .. i, body .. i).ok, "a write fails") end

expect(not pcall(grow, 4), "an even number is accepted")
expect(grow(5) == 5, "the cluster has fewer than five copies")
expect(grow() == 5, "the copies were lowered")
split "/grown/5"
eventually("1m", "two nodes can be spared", function() return status()[1].survives == 2 end)

crash {all[1], all[2]}
for i = 1, 8 do
  eventually("30s", "an object is read without two nodes", function() return store:get("/grown/" .. i).body == body .. i end)
end
