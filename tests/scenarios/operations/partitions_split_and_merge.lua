-- The shell follows a split, so that a scenario crashes the leader of the right partition.
needs {database = 3}
local store = s3(nodes("access")[1])
store:put "/grow"
for _, key in ipairs {"a", "z"} do expect(store:put("/grow/" .. key, key).ok, "a write fails") end
local count, old = #partitions(), partition_of "/grow/z"

local new = split "/grow/m"
expect(#partitions() == count + 1, "partitions() lacks the new partition")
expect(partition_of "/grow/z" == new and partition_of "/grow/a" == old and new ~= old, "partition_of() has not followed the split")

eventually("10s", "the size is exact", function() return bucket_size("grow").exact end)
expect(bucket_size("grow").objects == 2, "the size has not followed the split")

expect(folder_sizes("grow")[""].objects == 2 and inventory("grow")[2].key == "z", "a walk misses a piece")

local victim = eventually("10s", "the new partition has a leader", function() return leader(new) end)
crash(victim)
eventually("15s", "it has another leader", function() return leader(new) end)
heal()
eventually("30s", "the cluster is ready", ready)

merge(new)
expect(#partitions() == count and partition_of "/grow/z" == old, "the shell has not followed the merge")
eventually("10s", "the merged partition is unknown", function() return not pcall(leader, new) end)
