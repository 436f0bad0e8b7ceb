-- A bucket is switched to its standby and back. Then its region is lost, and the standby takes over.
needs {regions = 2}
local first, other = table.unpack(regions())
local lost = nodes(nil, first)
local near, far = s3(nodes("access", first)[1]), s3(nodes("access", other)[1])

expect(near:put("/orders").ok, "the bucket was not created")
add_standby("orders", first, other, true)
switch_standby("orders", first)
expect(replication(first)[1].state == "standing by", "the first region still serves the bucket")
switch_standby("orders", other)
eventually("10s", "a write is acknowledged", function() return near:put("/orders/1", "paid").ok end)

expect(reaches(other, first), "the first region does not answer")
for _, node in ipairs(lost) do crash(node) end
expect(not reaches(other, first), "the lost region answers")
promote(other, first)
eventually("10s", "the standby serves the write", function() return far:get("/orders/1").body == "paid" end)

for _, node in ipairs(lost) do start(node) end
readmit(first)
expect(#stranded("orders", first) == 0, "a synchronous standby has missed a write")
for _, region in ipairs {first, other} do remove_standby("orders", region) end
