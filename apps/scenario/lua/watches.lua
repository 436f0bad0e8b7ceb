-- WATCHES: what actors hear, and when they begin and end. Nodes keep it until it is fetched; a watch
-- that nobody fetches ends there by itself.
local core, D = ...

local fetch_interval, fetch_timeout = 0.1, 3
local events_kept_max = 1000
local come_and_go = {leader = true, announcer = true, connection = true}

local watches = {}
local polls = {}  -- by node: what it was last told to watch

local function concerns(watch, node) return watch.node == "*" or watch.node == node end

local function words_of(event)
  if event.kind == "BEGAN" then return "began" end
  if event.kind == "ENDED" then return event.what == "" and "ended" or "ended: " .. event.what end
  local function apart(text) return text ~= "" and "  " .. text or "" end
  return ("< %s%s%s%s"):format(event.what, event.from ~= "" and "  from " .. event.from or "", apart(event.request_id), apart(event.summary))
end

local event_columns = D.columns("at", "name", "kind", "what", "from", "request_id", "summary")

local function deliver(node, said)
  local event = setmetatable({at = core.now() - said.age_us / 1e6, name = node .. "/" .. said.name, kind = said.kind,
                              what = said.what, from = said.from, request_id = said.trace_id, summary = said.summary}, event_columns)
  for _, watch in ipairs(watches) do
    if concerns(watch, node) and D.covers(watch.pattern, said.name)
        and (not watch.only or said.kind ~= "HEARD" or said.what:find(watch.only, 1, true)) then
      if #watch.events >= events_kept_max then table.remove(watch.events, 1) end
      table.insert(watch.events, event)
      if watch.hear then
        D.aside(function() watch.hear(event) end)
      else
        core.say(("%8.3f  %s %s"):format(event.at, event.name, words_of(event)))
      end
    end
  end
end

--- Tells the node what is wanted of it, and takes what it has seen; `done` gets why it could not.
local function fetch(node, done)
  local names = {}
  for _, watch in ipairs(watches) do
    if concerns(watch, node) then names[#names + 1] = watch.pattern end
  end
  local told = #names .. ":" .. table.concat(names, "\n")
  core.inspect(node, {watch = {names = names, renews = polls[node] == told, shows_keys = true}}, fetch_timeout, function(answer)
    for _, event in ipairs(answer.events) do deliver(node, event) end
    if answer.events_missed > 0 then D.tell("%s: %d events were too many to be kept", node, answer.events_missed) end
    done(answer.failure and answer.failure.detail, #names > 0)
  end)
  polls[node] = told
end

local function keep_fetching(node)
  core.after(fetch_interval, function()
    fetch(node, function(_, wanted)
      for _, watch in ipairs(watches) do wanted = wanted or concerns(watch, node) end
      if wanted then keep_fetching(node) else polls[node] = nil end
    end)
  end)
end

local function nodes_of(watch) return watch.node == "*" and core.nodes_with() or {watch.node} end

local function expect_known(watch)
  if watch.pattern == "" or come_and_go[watch.pattern:match "^[^/]*"] then return end
  local names = {}
  for _, node in ipairs(nodes_of(watch)) do
    for _, one in ipairs(D.known[node] or {}) do
      if D.covers(watch.pattern, one.name) then return end
      names[one.name] = true
    end
  end
  if next(names) then D.fail("there is no actor '%s'; %s", watch.pattern, (core.suggest(watch.pattern, D.keys(names)))) end
end

local function remove(watch)
  for i = #watches, 1, -1 do
    if watches[i] == watch then table.remove(watches, i) end
  end
end

function D.end_watches() watches = {} end

D.verb("watch(NAME [, WORD] [, FUNCTION])",
  'Prints the messages that actors receive, and when they start and stop: "n1/router", "*/leader". With WORD only messages '
    .. "that have it in their name; with FUNCTION that gets each event instead. Gives a handle with .events and :stop().",
  function(address, only, hear)
    if type(only) == "function" and hear == nil then only, hear = nil, only end
    local watch = {events = {}, only = only and D.check(only, "string", "a word"),
                   hear = hear and D.check(hear, "function", "who hears")}
    watch.node, watch.pattern = D.split(address)
    if watch.node ~= "*" then D.node(watch.node) end
    expect_known(watch)
    watches[#watches + 1] = watch
    local heard, last_why = false, nil
    for _, node in ipairs(nodes_of(watch)) do
      if not polls[node] then keep_fetching(node) end
      local why = D.await(fetch, node)
      heard, last_why = heard or not why, why or last_why
    end
    if not heard then
      remove(watch)
      D.fail("%s", last_why)
    end
    local function stop()
      for _, node in ipairs(nodes_of(watch)) do D.await(fetch, node) end
      remove(watch)
    end
    return setmetatable({events = watch.events, stop = D.exact("stop()", stop, true)}, {__tostring = function() return "watching " .. address end})
  end)

D.verb("unwatch()", "Ends all watches.", D.end_watches)
