-- X5: the pages of a file, a snapshot and a converted object are still there after the collector and the sweeper have run.
local store = s3 "a1"
local function large(word) return word:rep(100000) end
store:put "/kept"
store:put("/kept/converted", large "object")
convert_bucket "/kept"
local client = files("a1", "/kept")
for _, name in ipairs {"live", "removed"} do
  local file = client:open(name, "w").file
  expect(file:write(large(name)).ok and file:close().ok, "a file cannot be written")
end
snapshot("/kept", "before")
expect(client:remove "removed".ok and client:unmount().ok, "the file cannot be removed")

jump_clocks "48h"
store:put("/kept/later", "two days")
eventually("30s", "a partition doubts its time", function() return #clock_jumps() > 0 end)
eventually("30s", "all partitions accept the time", function() return accept_clock() or true end)
-- The sweeper frees a page in its third hourly round, so this needs --limit 5h.
for _, wait in ipairs {"13m", "3h"} do
  sleep(wait)
  local reader = s3 "a2"
  for path, word in pairs {converted = "object", live = "live", [".snapshot/before/removed"] = "removed"} do
    if reader:get("/kept/" .. path).body ~= large(word) then error(path .. " has lost its bytes") end
  end
end
