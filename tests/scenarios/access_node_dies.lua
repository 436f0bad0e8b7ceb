-- An access node ends behind a balancer. Clients that rest between two reads keep their connections.
needs {balancer = 1, access = 3}
local load = include "lib/load.lua"

local balancer = nodes("balancer")[1]
local store = s3(balancer)
store:put "/behind"
store:put("/behind/key", "still here")

local clients = {}
for i = 1, 18 do
  clients[i] = s3(balancer .. "/balancer")
  expect(clients[i]:get("/behind/key").ok, "client " .. i .. " is not served")
end
local victim = eventually("5s", "another node than the balancer has connections", function()
  local node = load.other_than(balancer)
  return #actors(node .. "/connection") > 0 and node
end)
crash(victim)
for _, partition in ipairs(partitions()) do load.new_leader(partition, victim) end

for i, client in ipairs(clients) do
  local answer = client:get "/behind/key"
  expect(answer.body == "still here", "client " .. i .. " heard " .. tostring(answer))
  expect(client:connects() == 1, "client " .. i .. " had to connect again")
end
start(victim)
