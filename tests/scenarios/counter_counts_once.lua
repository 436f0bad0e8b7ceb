-- A counter by conditional writes, while its leader is lost in mid-call: no step is lost, none is taken twice.
needs {nodes = 3}
local load = include "lib/load.lua"

s3("n1"):put "/counter"
expect(s3("n1"):put("/counter/value", "0").ok, "the counter cannot be set")
local partition = partition_of "/counter"
local old = load.new_leader(partition)

local stopped, sure, unsure = false, 0, 0
for client = 1, 5 do
  go(function()
    local store = s3(load.other_than(old))
    while not stopped do
      local seen = store:get "/counter/value"
      if seen.ok then
        local next_value = ("%d by client %d"):format(tonumber(seen.body:match "^%d+") + 1, client)
        local answer = store:put("/counter/value", next_value, {if_match = seen.etag})
        if answer.ok then sure = sure + 1 elseif answer.status == 0 or answer.status >= 500 then unsure = unsure + 1 end
      end
      sleep(random() * 0.04)
    end
  end)
end

slow(old, "15ms")  -- so that calls are under way when it ends
sleep(0.7 + random() * 0.3)
crash(old)
load.new_leader(partition, old)
sleep "700ms"
stopped = true
join()
heal()

local last = eventually("30s", "the counter is read", function()
  local answer = s3(old):get "/counter/value"
  return answer.ok and tonumber(answer.body:match "^%d+")
end)
expect(sure > 0 and sure <= last and last <= sure + unsure, ("%d steps were acknowledged, %d are unknown, and it says %d"):format(sure, unsure, last))
