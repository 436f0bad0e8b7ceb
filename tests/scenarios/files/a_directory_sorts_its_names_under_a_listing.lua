-- X5: a slow node splits a directory for the first time, and moves its names while S3 listings are on their way.
file_bucket "/spread"
tune_bucket("/spread", {leaf_entries = 8})
split "/spread//55"
split "/spread//aa"
local quick, late, stop = files("a2", "/spread"), files("a1", "/spread"), false
for directory = 1, 3 do
  quick:mkdir(tostring(directory))
  for number = 1, 8 do quick:mkdir(("%d/old%d"):format(directory, number)) end
end
slow("a1", "200ms")
local growing = 1
for _ = 1, 16 do
  go(function()
    local store = s3 "a1"
    sleep(random())
    while not stop do
      local keys = store:list(("/spread/%d/old"):format(growing))
      expect(not keys or #keys == 8, "a listing lacks a name that was there throughout")
    end
  end)
end
for directory = 1, 3 do
  growing = directory
  sleep "2s"
  late:mkdir(directory .. "/new")
end
stop = true
join()
