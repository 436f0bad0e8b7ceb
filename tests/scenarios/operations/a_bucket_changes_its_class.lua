-- A bucket moves from copies to an erasure code, and is read without one of its nodes.
needs {database = 3, storage = 3, balancer = 1}
local store, body = s3 "balancer", ("0123456789"):rep(100000)
store:put "/films"
store:put("/films/one", body)
add_class("thin", {data = 2, parity = 1})
expect(storage_classes()[2].tolerates == 1, "the class is not listed")
map_class("GLACIER", "thin")
expect(storage_classes()[2].storage_classes[1] == "GLACIER", "the mapping is not listed")
set_class("/films", "thin")
eventually("30s", "the object is coded", function() return protection("/films")["2+1"] == #body end)
crash "n3"
eventually("30s", "it is rebuilt from two fragments", function() return store:get("/films/one").body == body end)
