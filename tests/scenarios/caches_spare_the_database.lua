-- With bounded caches, reads of what does not change hardly ever ask a partition.
set_cache("object", {mode = "bounded", staleness_max = "2s"})
local store = s3 "n1"
store:put "/spared"
store:put("/spared/key", "the same for long")
sleep "600ms"  -- until the cache has proof that it misses nothing
store:get "/spared/key"

local function queries() return metric("dunlin_s3_database_queries_total", {node = "n1", type = "object"}) end
local before = queries()
for _ = 1, 100 do
  expect(store:get("/spared/key").body == "the same for long", "a read fails")
  sleep "5ms"
end
local asked = queries() - before
expect(asked <= 5, asked .. " of 100 reads asked the database")
