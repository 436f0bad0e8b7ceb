-- ACTORS: nodes, leaders, and every actor by its name.
local core, D = ...

local ask_timeout = 22  -- the node gives up first, and says why

D.known = {}  -- by node: its actors when it was last asked

function D.node(name)
  core.expect_node(D.check(name, "string", "a node's name"))
  return name
end

--- "n1/partition/3" is n1 and "partition/3".
function D.split(address)
  local node, name = D.check(address, "string", "an actor's name"):match "^([^/]*)/?(.*)$"
  return node, name
end

--- Calls `visit(node, answer)` for the nodes that answer, in the file's order. Gives why one does not.
local function ask_all(wish, visit)
  local answers, why = D.await(core.inspect_all, wish), nil
  for _, node in ipairs(core.nodes_with()) do
    local answer = answers[node]
    if answer and answer.failure then why = why or answer.failure.detail elseif answer then visit(node, answer) end
  end
  return why
end

D.ask_all = ask_all

function D.learn_actors() return ask_all({list = {}}, function(node, answer) D.known[node] = answer.actors end) end

function D.each_status(visit)
  ask_all({ask = {name = "manager"}}, function(node, answer) visit(node, core.decode(answer.message, answer.payload), answer.payload) end)
end

--- The answer; or nil, and why there is none.
function D.try_ask(node, name, message, fields)
  -- A message that is not known here goes as it is: the node knows which ones the actor takes.
  local payload = fields and core.fields(message) and core.encode(message, fields)
  local answer = D.await(core.inspect, node, {ask = {name = name, message = message, payload = payload}}, ask_timeout)
  if answer.failure then return nil, answer.failure.detail, answer.failure.code end
  return answer.message == "" or core.decode(answer.message, answer.payload)
end

D.ready = D.verb("ready()", "True if every node runs, is ready and has its links; else false, and why.", function()
  local why = D.await(core.check_ready)
  if why == "" then return true end
  return false, why
end)

local status_columns = D.columns("node", "state", "leads", "links", "pages", "survives", "warnings")

D.verb("status()", "A row for each node: its state, the partitions that it leads, its warnings, and how many more "
  .. "node failures its region survives. .usable has the bytes that still fit into each class of its region.", function()
  local rows, said, payloads, survives = {}, {}, {}, {}
  D.each_status(function(node, status, payload) said[node], payloads[#payloads + 1] = status, payload end)
  for i, node in ipairs(core.nodes_with()) do
    local status, row = said[node], {node = node, state = "DOWN", leads = {}}
    local region = core.region_of(node)
    survives[region] = survives[region] or {core.survivable_failures(region, payloads)}
    row.survives, row.usable = survives[region][1], survives[region][2]
    if status then
      row.state, row.links, row.warnings, row.pages = status.state, 0, status.warnings, status.storage and status.storage.pages
      for _, peer in ipairs(status.peers) do row.links = row.links + (peer.connected and 1 or 0) end
      for _, replica in ipairs(status.replicas) do
        if replica.role == "leader" then table.insert(row.leads, replica.partition) end
      end
      D.sort(row.leads)
    end
    rows[i] = setmetatable(row, status_columns)
  end
  return rows
end)

local job_columns = D.columns("node", "name", "state", "success_age", "failures", "items", "bytes", "more", "error_age", "last_error")

local function add_jobs(rows, report)
  local function age(time_ms) return time_ms > 0 and math.max(report.now_ms - time_ms, 0) / 1000 or nil end
  for _, job in ipairs(report.jobs) do
    local row = {node = report.node, success_age = age(job.last_success_ms), error_age = age(job.last_error_ms)}
    for field, value in D.pairs(job) do row[field] = value end
    rows[#rows + 1] = setmetatable(row, job_columns)
  end
end

D.verb("jobs([NODE])", "Lists the background jobs with their progress and last errors. A node without a report has one row, UNKNOWN.", function(only)
  local nodes, rows = only and {D.node(only)} or core.nodes_with(), {}
  local answers = D.await(core.inspect_all, {ask = {name = "manager", message = "GetJobs"}})
  for _, node in ipairs(nodes) do
    local answer = answers[node]
    if answer and not answer.failure then
      add_jobs(rows, core.decode(answer.message, answer.payload))
    else
      local why = answer and answer.failure.detail or "it does not answer"
      rows[#rows + 1] = setmetatable({node = node, state = "UNKNOWN", last_error = why}, job_columns)
    end
  end
  return rows
end)

function D.covers(pattern, name) return pattern == "" or name == pattern or name:sub(1, #pattern + 1) == pattern .. "/" end

local actor_columns = D.columns("name", "messages")

local function tell_of_silent(has_answered)
  for _, node in ipairs(core.nodes_with()) do
    if not has_answered[node] then D.tell("%s does not answer, and is left out", node) end
  end
end

--- Also gives the nodes that have answered.
local function find_actors(address)
  local wanted, pattern = D.split(address)
  if wanted ~= "*" then D.node(wanted) end
  local rows, has_answered = {}, {}
  ask_all({list = {}}, function(node, answer)
    D.known[node], has_answered[node] = answer.actors, true
    for _, one in ipairs(answer.actors) do
      if (wanted == "*" or wanted == node) and D.covers(pattern, one.name) then
        rows[#rows + 1] = setmetatable({name = node .. "/" .. one.name, node = node, messages = one.messages}, actor_columns)
      end
    end
  end)
  return rows, has_answered
end

D.verb("actors([NAME])", 'The actors of all nodes that answer, with the messages that each takes: "n1", "n1/cache", "*/leader".',
  function(address) return (find_actors(address or "*")) end)

local not_found = 7  -- dunlin::ec

--- Gives the answers by the names of their actors, or nil if the pattern covers none. An actor may end meanwhile.
local function ask_each(pattern, message, fields)
  local answers
  local found, has_answered = find_actors(pattern)
  if D.split(pattern) == "*" then tell_of_silent(has_answered) end
  for _, actor in ipairs(found) do
    local node, name = D.split(actor.name)
    local answer, why, code = D.try_ask(node, name, message, fields)
    if not answer and code ~= not_found then D.fail("%s: %s", actor.name, why) end
    answers = answers or {}
    answers[actor.name] = answer
  end
  return answers
end

D.ask = D.verb("ask(NAME [, MESSAGE [, FIELDS]])",
  'Sends an actor a message and gives its answer; without a message its state: ask "n1/partition/0". '
    .. 'A pattern such as "*/queue" or "n1/cache" gives the answers of its actors by name.',
  function(address, message, fields)
    local node, name = D.split(address)
    if message ~= nil then D.check(message, "string", "a message's name") end
    if fields ~= nil and message == nil then D.fail("fields need the name of a message") end
    if fields ~= nil then D.check(fields, "table", "a message's fields") end
    if name == "" then name = "manager" end
    if node == "*" then return ask_each("*/" .. name, message or "", fields) or D.fail("no node has an actor '%s'", name) end
    local answer, why, code = D.try_ask(D.node(node), name, message or "", fields)
    return answer or code == not_found and ask_each(address, message or "", fields) or D.fail("%s", why)
  end)

local top_columns = D.columns("name", "cpu_percent", "waiting", "replies_awaited", "next")

local function survey(tells)
  local states, has_answered = {}, {}
  ask_all({list = {with_status = true}}, function(node, answer)
    has_answered[node] = true
    for _, one in ipairs(answer.actors) do states[node .. "/" .. one.name] = one.state or false end
  end)
  if tells then tell_of_silent(has_answered) end
  return states
end

D.verb("top([COUNT [, TIME]])", "Lists the busiest actors of all nodes: first the stuck ones, then by their CPU time in TIME and their mailboxes. "
  .. 'The defaults are 15 and "1s".', function(count, time)
  if math.type(count or 15) ~= "integer" or (count or 15) < 1 then D.fail("the count of actors is a whole number from 1") end
  local before, began = survey(), core.now()
  D.sleep(time or 1)
  local after, rows, weights = survey(true), {}, {}
  local span = math.max(core.now() - began, 1e-3)
  for name, state in D.pairs(after) do
    local row = {name = name, next = "STUCK"}
    if state then
      local used = before[name] and math.max(state.cpu_us - before[name].cpu_us, 0) or 0
      row = {name = name, cpu_percent = used // (span * 1e3) / 10, waiting = state.messages_waiting,
             replies_awaited = state.replies_awaited, next = state.next_messages[1]}
    end
    rows[#rows + 1], weights[row] = setmetatable(row, top_columns), state and row.cpu_percent + row.waiting or math.huge
  end
  D.sort(rows, function(a, b) return weights[a] > weights[b] end)
  return table.move(rows, 1, math.min(count or 15, #rows), 1, {})
end)

local function has_labels(labels, wanted)
  for name, value in D.pairs(wanted) do
    if name ~= "node" then
      local found = labels:match("[{,]" .. D.tostring(name):gsub("%W", "%%%0") .. '="([^"]*)"')
      if not found then D.fail("this metric has no label '%s'; one of its rows has %s", name, labels == "" and "none" or labels) end
      if found ~= D.tostring(value) then return false end
    end
  end
  return true
end

D.verb("metric(NAME [, {node = NODE, LABEL = VALUE, …}])", "The sum of a metric over the nodes that answer; 0 if none has it yet.",
  function(name, wanted)
    if not D.check(name, "string", "a metric's name"):find "^dunlin_" then D.fail("the name of a metric begins with dunlin_") end
    wanted = D.check(wanted or {}, "table", "the labels")
    local only, sum, names = wanted.node and D.node(wanted.node), 0, {}
    ask_all({ask = {name = "manager", message = "GetMetrics"}}, function(node, answer)
      for line in core.decode(answer.message, answer.payload).text:gmatch "[^\n]+" do
        local found, labels, value = line:match "^([%w_:]+)(.*) (%S+)$"
        if found then names[found] = true end
        if found == name and (not only or only == node) and has_labels(labels, wanted) then sum = sum + (tonumber(value) or 0) end
      end
    end)
    -- Many metrics appear with their first count, so only a near miss is taken for a mistake.
    local offer, distance = core.suggest(name, D.keys(names))
    if not names[name] and distance <= 2 then D.fail("there is no metric '%s'; %s", name, offer) end
    return sum
  end)

D.verb("explain(ANSWER)", "The hops of a request as a tree, from its answer or its id.", function(answer)
  local id = type(answer) == "table" and answer.request_id or answer
  if type(id) ~= "string" then D.fail("explain wants a request's id, or an S3 or NFS answer; where no answer came there is no id") end
  D.sleep "100ms"  -- the request's actor ends after its answer has left, and its change reaches the caches later still
  local found, text = D.await(core.explain, id)
  text = text:gsub("\n$", "")
  return found and text or D.fail("%s", text)
end)
