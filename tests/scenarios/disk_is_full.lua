-- One disk fills: the node says so, the others take the writes, and it catches up when there is room.
needs {nodes = 3}
local load = include "lib/load.lua"

local victim = pick(nodes "storage")
local store = s3(load.other_than(victim))
store:put "/full"
fill_disk(victim)
eventually("20s", victim .. " warns of its disk", function()
  return table.concat(ask(victim).warnings, "\n"):find "the disk has"
end)
for i = 1, 5 do
  eventually("20s", "write " .. i .. " is taken", function() return store:put("/full/" .. i, ("x"):rep(50000 + i)).ok end)
end

heal()
eventually("60s", victim .. " has room again", function() return not ask(victim .. "/storage").full end)
