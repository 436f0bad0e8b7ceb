-- X5: the power fails in the middle of renames across partitions, and stays off for longer than their decisions are kept.
file_bucket "/spread"
split "/spread//55"
split "/spread//aa"
local quick, late = files("a2", "/spread"), files("a1", "/spread")
for number = 1, 12 do
  for _, path in ipairs {"/", "/from", "/to", "/from/it"} do quick:mkdir(number .. path) end
end
slow("a1", "200ms")
for number = 1, 12 do
  go(function() late:rename(number .. "/from/it", number .. "/to/it") end)
  sleep "200ms"
end
eventually("10s", "a transaction is open", function() return #transactions "/spread" > 0 end)
sleep(2 + random() * 2)
late:crash()
quick:crash()
crash(nodes())
sleep "70s"
heal()
-- A partition learns the time from its next command.
for number = 1, 12 do
  go(function() eventually("30s", "the bucket takes a file", function() return s3("a2"):put(("/spread/new%d/file"):format(number), "x").ok end) end)
end
sleep "8s"
join()
