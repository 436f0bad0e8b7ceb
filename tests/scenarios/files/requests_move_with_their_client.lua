-- X5: a client repeats its request at another node, while the first node is still working on it. It must run once.
file_bucket "/moving"
local client, observer = files("a1", "/moving"), files("a2", "/moving")
local file = client:open("file", "w").file

local function move_during(request, wait)
  go(request)
  wait()
  client:move_to "a2"
  join()
end

slow("a1", "200ms")
move_during(function() client:mkdir "once" end,
            function() eventually("5s", "the directory exists", function() return observer:stat "once".ok end) end)
client:move_to "a1"
heal()

for number = 1, 2 do
  file:write("first " .. number)
  cut "a1"
  move_during(function() file:write("early " .. number) end, function() sleep "100ms" end)
  file:write("later " .. number)
  heal()
  sleep "3s"
  expect(file:read().ok, "the file cannot be read")
  client:move_to "a1"
end
