-- X5: the pages of a file, a snapshot and a converted object are still there after the collector and the sweeper have run.
local store = s3 "n1"
local function large(word) return word:rep(100000) end
store:put "/kept"
store:put("/kept/converted", large "object")
convert_bucket "/kept"
local client = files("n1", "/kept")
for _, name in ipairs {"live", "removed"} do
  local file = client:open(name, "w").file
  expect(file:write(large(name)).ok and file:close().ok, "a file cannot be written")
end
snapshot("/kept", "before")
expect(client:remove "removed".ok and client:unmount().ok, "the file cannot be removed")

-- The sweeper looks at a page when that is a day old, so this needs --limit 30h.
for _, wait in ipairs {"13m", "28h"} do
  sleep(wait)
  local reader = s3 "n1"
  for path, word in pairs {converted = "object", live = "live", [".snapshot/before/removed"] = "removed"} do
    if reader:get("/kept/" .. path).body ~= large(word) then error(path .. " has lost its bytes") end
  end
end
