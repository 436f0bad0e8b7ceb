-- A leader that is cut off goes on believing that it leads. It must not answer reads from what it has.
needs {nodes = 3}
local load = include "lib/load.lua"

local partition = kv("n1"):partition_of "cut"
local old = load.new_leader(partition)
local stop = load.begin(kv, {"cut"}, 1)
sleep "500ms"
cut(old)
-- Many at once, since a call waits for as long as its node cannot reach a leader.
for _ = 1, 30 do
  go(function() kv(old):get "cut" end)
  sleep "100ms"
end
local new = load.new_leader(partition, old)
expect(kv(new):put("cut", "by the majority").ok, "the majority takes no writes")
heal()
expect(stop() > 0, "no call was answered")
join()
