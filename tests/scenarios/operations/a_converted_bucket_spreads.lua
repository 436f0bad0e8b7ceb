-- An object bucket becomes a tree, splits while it is mounted, and renames across its partitions.
needs {database = 3, balancer = 1}
local store = s3 "balancer"
store:put "/notes"
for number = 1, 8 do store:put(("/notes/%d/text"):format(number), "note " .. number) end
convert_bucket "/notes"
tune_bucket("/notes", {leaf_entries = 2})
local client = files("balancer", "/notes")
split "/notes//80"
for number = 1, 8 do expect(client:rename(number .. "/text", number .. ".txt").ok, "a rename fails") end
expect(store:get("/notes/3.txt").body == "note 3" and #client:list().names == 16, "the tree is another")
expect(#directory_graphs "/notes" > 0, "the top directory has one leaf")
expect(#transactions "/notes" == 0, "a transaction is left")
expect(client:unmount().ok, "the client cannot leave")
