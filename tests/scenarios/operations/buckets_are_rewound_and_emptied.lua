-- A bucket is put back as it was, and then emptied.
local store = s3(nodes("access")[1])
store:put "/undone"
local versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
expect(store:request("PUT", "/undone", {query = {versioning = ""}, body = versioning}).ok, "versioning is not enabled")
store:put("/undone/a/key", "good")
local before = inventory("undone")[1].modified_ms
sleep "50ms"
for _, key in ipairs {"a/key", "b"} do store:put("/undone/" .. key, "ruined") end

local done = rewind_bucket("undone", before)
expect(done.restored == 1 and done.removed == 1 and store:get("/undone/a/key").body == "good", "the bucket is not rewound")
expect(empty_bucket("undone", {prefix = "a/"}).removed == 3 and #inventory "undone" == 2, "the folder is not emptied")
