-- Busy nodes refuse first attempts, and explain() shows why a connection was refused everywhere.
needs {balancer = 1, access = 2}
set_balance {["accept.against"] = "literal", ["accept.steps"] = "[0.5, 0.9]", ["rebalance.enabled"] = false}
sleep "2s"
for _, node in ipairs(nodes "access") do set_load(node, 0.7) end

eventually("1s", "a connection needs a second attempt", function()
  local client = s3 "balancer"
  local story = explain(client:get "/")
  client:close()
  return story:find "attempt 1 .*refused" and story:find "attempt [2-9][^\n]*accepted"
end)
set_balance()
heal()

for _, node in ipairs(nodes "access") do drain(node) end
local refused = s3("balancer"):get "/"
expect(refused.status == 503, "a drained node has accepted a connection")
local story = explain(refused)
expect(story:find "attempt 1[^\n]*refused: draining", story)
