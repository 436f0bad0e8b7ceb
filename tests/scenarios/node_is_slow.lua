-- A follower behind a slow line slows nobody but its own clients.
needs {nodes = 3}
local load = include "lib/load.lua"

local partition = kv("n1"):partition_of "slow"
local quick = load.new_leader(partition)
local laggard = load.other_than(quick)
slow(laggard, "250ms")

local function took(node)
  local began = now()
  expect(kv(node):put("slow", node .. " at " .. began).ok, "a write through " .. node .. " fails")
  return now() - began
end
local best = math.min(took(quick), took(quick), took(quick))
expect(best < 0.4, "writes at the leader wait for the slow follower: " .. best .. " s")
expect(took(laggard) >= 0.5, "the delay is not felt")
heal()
