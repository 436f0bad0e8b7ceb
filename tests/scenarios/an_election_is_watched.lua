-- U8: a watch shows the messages of an actor, and a leader's beginning.
needs {nodes = 3}
local load = include "lib/load.lua"

local partition = kv("n1"):partition_of "watched"
local old = load.new_leader(partition)
local commands = watch(old .. "/leader/" .. partition, "PutObject", function() end)
expect(kv(old):put("watched", "seen").ok, "the write fails")
commands:stop()
expect(#commands.events > 0 and commands.events[1].what == "PartitionCommand PutObject", "the leader was not seen to hear the write")

local began
watch("*/leader/" .. partition, function(event)
  if event.kind == "BEGAN" then began = event.name end
end)
crash(old)
load.new_leader(partition, old)
eventually("5s", "the watch tells of the new leader", function() return began == leader(partition) .. "/leader/" .. partition end)
start(old)
