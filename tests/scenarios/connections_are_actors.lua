-- U8: the shell finds, asks and watches balanced and direct connections.
needs {balancer = 1}
s3("balancer"):put "/actors"

for _, door in ipairs {"balancer", nodes("access")[1]} do
  local client = s3(door)
  local watching = watch("*/connection", "HEAD", function() end)
  local id = client:head("/actors").request_id
  local name = eventually("5s", "the watch shows the request", function()
    for _, event in ipairs(watching.events) do
      if event.request_id == id then return event.name end
    end
  end)
  watching:stop()

  local state = ask(name)
  expect(state.requests == 1 and state.bytes_out > 0, name .. " has not counted its request")
  expect((state.attempt > 0) == (door == "balancer"), name .. " has the attempt count " .. state.attempt)

  client:close()
  eventually("10s", name .. " ends with its connection", function() return not pcall(ask, name) end)
end
