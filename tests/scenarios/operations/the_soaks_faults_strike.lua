-- Writes stay linearizable under faults of the soak. This runs only in a simulation.
local door = pick(nodes "access")
s3(door):put "/struck"
local writer = go(function()
  local store = s3(door)
  for i = 1, math.maxinteger do
    store:put("/struck/" .. i % 8, tostring(i):rep(20000))
    sleep "200ms"
  end
end)

for _ = 1, 6 do
  -- Some faults need a state or a topology that the cluster does not have.
  eventually("10s", "a fault strikes", function() return strike(pick(fault_kinds())) end)
  sleep "2s"
end
writer:cancel()
expect(#faults() > 0, "faults() does not list the strikes")
