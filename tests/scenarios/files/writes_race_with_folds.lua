-- X5: a slow node folds or packs a file's patches while another client changes them. The verdict judges the bytes.
file_bucket "/patched"
tune_bucket("/patched", {patches = 4})
local quick, late = files("a2", "/patched"), files("a1", "/patched")
local count, far = 0, 2 << 20

local function text(length)
  count = count + 1
  local bytes = {}
  for i = 1, length do bytes[i] = string.char(33 + (count * 7 + i) % 90) end
  return table.concat(bytes)
end

local function cut_and_extend(file, later_cuts)
  file:truncate(random(1, 15))
  -- These push the first cut out of the file's write log.
  for left = later_cuts, 0, -1 do file:truncate(far + left) end
end

-- Patches that cover each other are folded, and patches side by side are packed.
local folded, packed = {{0, 20}, {1, 20}, {2, 20}, {3, 20}}, {{20, 20}, {15, 10}, {40, 20}, {70, 20}}
local races = {
  {folded, function(file) for offset = 0, 20, 2 do file:write(text(2), offset) end end},
  {folded, function(file) cut_and_extend(file, 0) end},
  {folded, function(file) cut_and_extend(file, 20) end},
  {packed, function(file) file:punch(random(71, 75), 3) end},
}

local opened = {}
for number = 1, 16 do opened[number] = {quick:open("file" .. number, "w").file, late:open("file" .. number, "w").file} end
slow("a1", "150ms")
for number, both in ipairs(opened) do
  local patches, change = table.unpack(races[number % #races + 1])
  for _, patch in ipairs(patches) do both[1]:write(text(patch[2]), patch[1]) end
  go(function() both[2]:write(text(20), patches == folded and 4 or 100) end)
  go(function()
    sleep(0.4 + random())
    change(both[1])
  end)
  sleep "300ms"
end
join()
sleep "2s"
for _, both in ipairs(opened) do expect(both[1]:read(0, 200).ok, "a file cannot be read") end
