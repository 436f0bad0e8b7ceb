-- A file bucket keeps its tree through the death of its leader, and through a backup.
needs {database = 3}
file_bucket "/tree"
local store = s3(nodes("access")[1])
expect(store:put("/tree/a/b", "text").ok, "a write fails")
expect(store:put("/tree/a/b/c", "text").status == 400, "a file became a directory")
expect(#nfs_clients() == 0, "a client has mounted")

crash(eventually("10s", "the bucket has a leader", function() return leader(partition_of "/tree/a") end))
heal()
eventually("30s", "the cluster is ready", ready)
expect(restore(backup "/tree", "/tree-again") == 1, "the backup has another number of files")
eventually("10s", "the copy has the file", function() return store:get("/tree-again/a/b").body == "text" end)
