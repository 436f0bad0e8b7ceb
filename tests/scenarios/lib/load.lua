-- Clients that write and read a few keys until they are stopped. What they see is judged at the end.
local load = {}

--- `connect(node)` is s3 or kv; each node gets `clients` of them. Gives the function that stops them,
--- which tells how many calls had a good answer.
function load.begin(connect, keys, clients, pause)
  local stopped, answered, tasks = false, 0, {}
  for _, node in ipairs(nodes "access") do
    for number = 1, clients do
      tasks[#tasks + 1] = go(function()
        local client, writes = connect(node), 0
        while not stopped do
          writes = writes + 1
          local key = pick(keys)
          local answer = chance(0.5) and client:put(key, ("%s.%d.%d"):format(node, number, writes)) or client:get(key)
          if answer.ok then answered = answered + 1 end
          sleep(pause or "60ms")
        end
      end)
    end
  end
  return function()
    stopped = true
    for _, task in ipairs(tasks) do task:join() end
    return answered
  end
end

--- The leader of a partition, once it is another one than `old`.
function load.new_leader(partition, old)
  return eventually("15s", "partition " .. partition .. " has a new leader", function()
    local node = leader(partition)
    return node ~= old and node
  end)
end

--- Some node other than this one.
function load.other_than(node)
  local others = {}
  for _, name in ipairs(nodes "access") do
    if name ~= node then others[#others + 1] = name end
  end
  return pick(others)
end

return load
