-- Without a majority nothing is acknowledged; when it is back, all goes on by itself.
needs {nodes = 3}
local store = s3 "n1"
store:put "/majority"
expect(store:put("/majority/key", "before").ok, "the first write fails")

local others = nodes "database"
table.remove(others, 1)
crash(others)
local during
go(function() during = store:put("/majority/key", "without a majority") end)
sleep "3s"
expect(not (during and during.ok), "one node alone has acknowledged a write")

heal()
join()
eventually("30s", "writes are taken again", function() return store:put("/majority/key", "after").ok end)
