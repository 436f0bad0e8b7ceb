-- A node that misses invalidations serves nothing older than the bound, and catches up.
set_cache("object", {mode = "bounded", staleness_max = "1s"})
local writer, reader = s3 "n1", s3 "n2"
writer:put "/work"
writer:put("/work/news", "0")
lose_cache_updates(0.9)

local slowest = 0
for i = 1, 60 do
  writer:put("/work/news", tostring(i))
  local written = now()
  repeat
    local asked = now()
    local seen = reader:get("/work/news").body
    local late = seen == tostring(i) and 0 or asked - written
    expect(late <= 1, "n2 served what was overtaken " .. late .. " s before")
    slowest = math.max(slowest, late)
    sleep "5ms"
  until seen == tostring(i)
end

expect(metric "dunlin_faults_dropped_total" > 0, "no update was lost")
expect(slowest > 0, "n2 was never behind")
lose_cache_updates(0)
