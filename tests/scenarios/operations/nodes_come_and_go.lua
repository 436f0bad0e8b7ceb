-- Objects survive while nodes are added, drained, changed and removed.
local store = s3(nodes("access")[1])
store:put "/moving"
for i = 1, 8 do expect(store:put("/moving/" .. i, tostring(i):rep(50000)).ok, "a write fails") end
if simulated then add_node "spare" end
needs {database = 4, storage = 4}

local count, node = #nodes(), nodes("storage")[3]
local function pages() return ask(node .. "/storage").pages end

drain_node(node)
eventually("2m", "the drained node has no partition", function() return #actors(node .. "/partition") == 0 end)
resume_node(node)
change_node(node, {weight = 5})
expect(pages() > 0, "the resumed node holds nothing")
abort_moves()

remove_node(node)
expect(#nodes() == count - 1, "nodes() still lists the removed node")
if simulated then
  add_node("successor", {replaces = "spare"})
  expect(#nodes() == count - 1 and ask("successor/storage").pages > 0, "the successor has not taken over")
end
