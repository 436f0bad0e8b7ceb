-- All nodes end at the same moment, in the middle of writes. Whatever was acknowledged is there afterwards.
s3("n1"):put "/power"
local stopped, acknowledged = false, 0
for client = 1, 8 do
  go(function()
    local store = s3(pick(nodes "access"))
    local repeats = client % 2 == 0 and 100 or 5000  -- beside their rows, or in pages
    for i = 1, math.huge do
      if stopped then return end
      -- A key of its own for each write, so that no later one hides its loss.
      if store:put(("/power/%d/%d"):format(client, i), ("%d.%d "):format(client, i):rep(repeats)).ok then
        acknowledged = acknowledged + 1
      end
      sleep(random() * 0.02)
    end
  end)
end

eventually("20s", "some writes are acknowledged", function() return acknowledged >= 20 end)
sleep(random() * 0.02)
crash(nodes())
stopped = true
join()
heal()
