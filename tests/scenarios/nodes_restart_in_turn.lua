-- Every node ends and comes back, one after the other, under load.
needs {nodes = 3}
local load = include "lib/load.lua"

s3("n1"):put "/turns"
local stop = load.begin(s3, {"/turns/a", "/turns/b", "/turns/c"}, 1, "150ms")
for _, node in ipairs(nodes()) do
  crash(node)
  sleep(random())
  start(node)
  eventually("30s", node .. " is back", ready)
end
expect(stop() > 0, "no call was answered")
