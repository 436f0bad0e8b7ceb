-- A leader stands still, as in a long stall of its machine, and wakes up when another has taken over.
needs {nodes = 3}
local load = include "lib/load.lua"

local partition = kv("n1"):partition_of "paused"
local old = load.new_leader(partition)
expect(kv(old):put("paused", "before").ok, "the first write fails")
pause(old)
local new = load.new_leader(partition, old)
expect(kv(new):put("paused", "meanwhile").ok, "the others take no writes")

local answers = {}
for i = 1, 4 do go(function() answers[i] = kv(old):get "paused" end) end  -- they wait at its door
sleep "50ms"
resume(old)
join()
for _, answer in ipairs(answers) do
  expect(not answer.ok or answer.value == "meanwhile", old .. " woke up and answered " .. tostring(answer))
end
