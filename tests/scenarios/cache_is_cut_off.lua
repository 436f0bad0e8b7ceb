-- A node that hears nothing any more stops serving from its cache when the bound is over.
needs {nodes = 3}
local load = include "lib/load.lua"

set_cache("object", {mode = "bounded", staleness_max = "1s"})
s3("n1"):put "/island"
local mainland = load.new_leader(partition_of "/island")
local island = load.other_than(mainland)
s3(mainland):put("/island/key", "")
sleep "600ms"
expect(s3(island):head("/island/key").ok, "the key cannot be read")

cut(island)
local writer = s3(mainland)
eventually("20s", "the others take a write", function() return writer:put("/island/key", "news").ok end)
sleep "1200ms"
local answer
go(function() answer = s3(island):head "/island/key" end)
sleep "500ms"
expect(not (answer and answer.ok), island .. " answers without having heard anybody")
heal()
join()
