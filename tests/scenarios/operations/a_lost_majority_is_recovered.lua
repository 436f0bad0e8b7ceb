-- One surviving node is enough to continue. This runs only in a simulation.
needs {database = 3}
local all = nodes "database"
local lost = {all[2], all[3]}
expect(kv(all[1]):put("kept", "before").ok, "the write fails")
sleep "3s"

crash(lost)
erase(lost)
start(lost)
sleep "5s"
expect(leader(0) == nil, "empty folders have elected a leader")
recover(lost)
eventually("20s", "the key is read again", function() return kv(all[1]):get("kept").value == "before" end)
