-- X5: the leaves of a directory split while slow look-ups are on their way from its array to a leaf.
file_bucket "/spread"
tune_bucket("/spread", {leaf_entries = 4})
split "/spread//55"
split "/spread//aa"
local quick, late, known = files("a2", "/spread"), files("a1", "/spread"), 0
quick:mkdir "0"
slow("a1", "400ms")
for _ = 1, 24 do
  go(function()
    sleep(random())
    while known < 120 do late:stat(tostring(random(0, known))) end
  end)
end
for _, goal in ipairs {10, 40, 120} do
  sleep "3s"
  for number = known + 1, goal do quick:mkdir(tostring(number)) end
  known = goal
end
join()
expect(#directory_graphs "/spread" > 0, "the directory has one leaf")
