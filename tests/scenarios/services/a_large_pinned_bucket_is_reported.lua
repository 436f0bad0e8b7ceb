-- F17: no automatic split cuts a pinned bucket, so the status says when it has outgrown its partition.
local store = s3 "n1"
store:put "/records"
add_class("inside", {copies = 3, labels = {"inside"}})
set_class("/records", "inside")
eventually("60s", "the bucket is pinned", function() return is_pinned "/records" end)

local function warns()
  for _, node in ipairs(nodes()) do
    if table.concat(node_status(node).warnings):find "pinned bucket records is larger" then return true end
  end
end

for number = 1, 100 do store:put("/records/key-" .. number, ("x"):rep(16000)) end
expect(not warns(), "the status warns of a small bucket")
set_settings {["metadata.split_bytes"] = "1MiB"}
eventually("60s", "the status warns", warns)
unset_settings {"metadata.split_bytes"}
eventually("60s", "the warning ends", function() return not warns() end)
