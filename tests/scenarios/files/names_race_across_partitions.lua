-- X5: a slow node coordinates transactions across three partitions, and stalls in some. The verdict judges the tree.
file_bucket "/spread"
split "/spread//55"
split "/spread//aa"
local quick, late, other = files("a2", "/spread"), files("a1", "/spread"), files("a1", "/spread")

local function make(path, ...)
  quick:mkdir(path)
  for _, name in ipairs {...} do quick:mkdir(path .. "/" .. name) end
  return path .. "/"
end

slow("a1", "50ms")
expect(quick:rename(make("loop", "in"), "loop/in/loop").status ~= "no answer", "a rename hangs")

for number = 1, 4 do
  local top = make("crossed" .. number, "a", "b", "a/in", "b/in")
  go(function() late:rename(top .. "a", top .. "b/in/a") end)
  go(function() other:rename(top .. "b", top .. "a/in/b") end)
  join()
end

for number = 1, 4 do
  local top, is_done = make("seen" .. number, "from", "to", "from/it"), false
  go(function() is_done = late:rename(top .. "from/it", top .. "to/it") end)
  while not is_done do
    quick:stat(top .. pick {"from/it", "to/it"})
    sleep "30ms"
  end
end

local function is_prepared()
  for _, one in ipairs(transactions "/spread") do
    if one.state == "prepared" then return true end
  end
end

-- Another node takes the stalled transaction over, and changes its names again.
for number = 1, 6 do
  local top, is_done = make("stalled" .. number, "from", "to", "from/it"), false
  go(function() is_done = late:rename(top .. "from/it", top .. "to/it") end)
  while not is_done and not is_prepared() do sleep "20ms" end
  sleep(random() / 5)
  pause "a1"
  while is_prepared() do sleep "200ms" end
  for _, place in ipairs {"from/it", "to/it"} do
    if quick:stat(top .. place).ok and chance(0.7) then quick:rename(top .. place, top .. "taken") end
  end
  resume "a1"
  join()
end
