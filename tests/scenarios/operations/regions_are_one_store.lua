-- A bucket of one region is served through the other, also after its leader has died.
needs {regions = 2}
local home, other = table.unpack(regions())
local near, far = s3(nodes("access", other)[1]), s3(nodes("access", home)[1])
near:put "/abroad"
expect(near:put("/abroad/key", "first").ok, "the write fails")

local partition, region = partition_of "/abroad/key"
expect(region == other and #partitions(other) > 1, "the bucket is in the wrong region")
eventually("10s", "the home region serves it", function() return far:get("/abroad/key").body == "first" end)

crash(leader(partition, region))
eventually("30s", "the home region writes it", function() return far:put("/abroad/key", now()).ok end)
