-- A message queue ends with changes in it. Caches stay within their bound, by the other queues.
needs {nodes = 3, queue = 2}
local load = include "lib/load.lua"

set_cache("object", {mode = "bounded", staleness_max = "1s"})
s3("n1"):put "/queued"
local stop = load.begin(s3, {"/queued/a", "/queued/b"}, 1)
sleep "800ms"
local victim = pick(nodes "queue")
crash(victim)
local survivor = load.other_than(victim)
eventually("10s", survivor .. " no longer counts on the queue of " .. victim, function()
  local subscribed = ask(survivor .. "/cache_update").subscribed
  return #subscribed == #nodes "queue" - 1
end)
sleep "2500ms"
start(victim)
eventually("20s", survivor .. " has subscribed again", function()
  return #ask(survivor .. "/cache_update").subscribed == #nodes "queue"
end)
expect(stop() > 10, "hardly a call was answered")
