-- X3, U5: the hops of a write, from the balancer to the caches that hear of it; and of a read.
needs {balancer = 1, queue = 1}
s3("n1"):put "/explained"
local client = s3 "balancer"
local written = client:put("/explained/key", ("too long to lie beside its row "):rep(1000))
expect(written.ok, "the write fails")

eventually("5s", "the write's tree is whole", function()
  local tree = explain(written)
  for _, part in ipairs {"PUT /explained/key   200", "balancer", "accepted", "cache user", "storage, write page 1",
                         "router PutObject", "partition/" .. partition_of "/explained", "announcer/", "heard of it"} do
    if not tree:find(part, 1, true) then return false, "no '" .. part .. "' in\n" .. tree end
  end
  return true
end)

local tree = explain(client:get "/explained/key")
expect(tree:find "cache object" and tree:find "storage, read page 1", "the read's tree lacks a hop:\n" .. tree)
