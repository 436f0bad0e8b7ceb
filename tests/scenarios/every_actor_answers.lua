-- U8: each partition, leader, queue, fan-out, cache, connection and balancer has a name, and every named actor tells its state.
needs {balancer = 1, queue = 1}
local client = s3 "balancer"
expect(client:put("/named").ok, "the bucket cannot be made")

local kinds = {}
for _, actor in ipairs(actors()) do
  local kind = actor.name:match "^[^/]+/([^/]+)"
  local fine, state = pcall(function() return ask(actor.name) and ask(actor.name, "GetActorStatus") end)
  -- These three come and go.
  expect(fine or kind == "leader" or kind == "announcer" or kind == "connection", actor.name .. ": " .. tostring(state))
  if fine then kinds[kind] = state end
end
expect(kinds.log_writer.own_thread == not simulated and not kinds.router.own_thread, "an actor is wrong about its thread")
for _, kind in ipairs {"partition", "leader", "announcer", "queue", "cache_update", "cache", "connection", "balancer",
                       "admission", "storage", "router", "manager"} do
  expect(kinds[kind], "no " .. kind .. " has answered")
end

local partition = partition_of "/named"
local state = eventually("10s", "the leader answers", function() return ask(leader(partition) .. "/leader/" .. partition) end)
expect(state.partition == partition and state.term > 0, "the leader tells of another partition")

expect(#ask("n1/steward").members == #nodes(), "the placement controller does not show its members")
expect(#ask("n1/access_node").figures > 0, "the access node shows no figures")
local queues = ask "*/queue"
for _, node in ipairs(nodes "queue") do expect(queues[node .. "/queue"].backlogs, "the queue of " .. node .. " is left out") end
eventually("10s", "a cache has a proof", function() return ask("n1/cache/s3")["n1/cache/s3/bucket"].proof_age_ms end)
local busiest = top(3, "200ms")
expect(#busiest == 3 and busiest[1].cpu_percent >= 0, "top does not list three actors that answer")

-- What only reads is allowed, but secrets stay on the node.
local user = ask("n1/router", "RoutedQuery", {route = {partition = 0}, query = {get_user = {name = "root"}}})
expect(#user.access_keys > 0 and user.access_keys[1].secret == "(hidden)", "a secret key is shown")
