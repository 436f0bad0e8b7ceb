-- Another region takes over from a home that is down, and hands the directory back afterwards.
needs {regions = 2}
local first, other = table.unpack(regions())
local client, lost = s3(nodes("access", other)[1]), nodes(nil, first)

for _, node in ipairs(lost) do crash(node) end
promote(other, first)
eventually("30s", "the new home creates a bucket", function() return client:put("/meanwhile").ok end)

for _, node in ipairs(lost) do start(node) end
readmit(first)
eventually("60s", "the former home finds the bucket", function() return s3(nodes("access", first)[1]):put("/meanwhile/key", now()).ok end)
expect(home_region(first) == other, "the former home has not yielded")
promote(first)
expect(home_region(other) == first, "the directory has not moved back")
