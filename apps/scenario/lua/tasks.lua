-- TASKS: one coroutine each. They change only where a verb waits, so plain variables are safe to share.
local core, D = ...

local tasks_max = 20000
local sleep_min = 1e-4  -- a loop that sleeps lets time pass

local running, count, last_number = {}, 0, 0  -- by number
local current, foreground

--- The tasks that one task has begun, and theirs.
local function new_scope(parent) return {open = 0, parent = parent, waiters = {}} end
local top_scope = new_scope()

--- "file.lua:12: ", of the innermost line that is the script's own.
function D.place(thread)
  for level = 0, 200 do
    local frame = debug.getinfo(thread or coroutine.running(), level, "Sl")
    if not frame then break end
    if frame.source ~= "=dunlin" and frame.currentline > 0 then
      return frame.source == "=typed" and "" or ("%s:%d: "):format(frame.short_src, frame.currentline)
    end
  end
  return ""
end

local function wake_all(waiters)
  for i, wake in ipairs(waiters) do
    core.after(0, wake)
    waiters[i] = nil
  end
end

local function retire(task)
  running[task.number], count, task.over = nil, count - 1, true
  wake_all(task.waiters)
  local scope = task.within
  while scope do
    scope.open = scope.open - 1
    if scope.open == 0 then wake_all(scope.waiters) end
    scope = scope.parent
  end
end

--- The words of an error that has ended `thread`, after the script's line.
local function last_words(thread, raised)
  if raised == "not enough memory" then raised = ("it needs more than %d MiB"):format(core.mebibytes_max) end
  if type(raised) ~= "string" then raised = "it raised a " .. type(raised) end
  raised = raised:gsub("^dunlin:%d+: ", ""):gsub("^typed:%d+: ", "")
  return raised:find "^[^\n:]+:%d+: " and raised or D.place(thread) .. raised
end

local function resume(task, ...)
  current = task
  local fine, raised = coroutine.resume(task.thread, ...)
  current = nil
  if coroutine.status(task.thread) ~= "dead" then return end
  local words = not fine and last_words(task.thread, raised)
  coroutine.close(task.thread)
  retire(task)
  if fine then return end
  if task ~= foreground and core.is_session then
    core.expected(words)
    return core.say("a task has failed: " .. words)
  end
  core.finished("failed", words)
end

local function begin(work, within, scope)
  if count >= tasks_max then D.fail("there are %d tasks already", tasks_max) end
  last_number, count = last_number + 1, count + 1
  local task = {number = last_number, thread = coroutine.create(work), place = D.place(), waiters = {}, within = within,
                scope = scope or new_scope(within)}
  running[task.number] = task
  while within do within.open, within = within.open + 1, within.parent end
  core.after(0, function() if not task.over then resume(task) end end)
  return task
end

local function cancel(task)
  if task.over then return end
  if task == current then D.fail("a task ends itself by return") end
  retire(task)
  coroutine.close(task.thread)
end

--- Calls `start(…, answer)`, and gives what `answer` is called with later.
function D.await(start, ...)
  local task = current
  if not task or not coroutine.isyieldable() then D.fail("nothing can wait here, as in a function for gsub") end
  local arguments = table.pack(...)
  arguments[arguments.n + 1] = function(...) if not task.over then resume(task, ...) end end
  start(table.unpack(arguments, 1, arguments.n + 1))
  return coroutine.yield()
end

local function await_among(waiters) D.await(function(wake) waiters[#waiters + 1] = wake end) end

--- A task that nobody need join.
function D.aside(work) return begin(work) end

--- What the stage waits for; `work` gives the words of a good end.
function D.in_foreground(work)
  foreground = begin(function() core.finished("done", work()) end, nil, top_scope)
end

function D.expect_all_joined()
  for _, task in D.pairs(running) do
    if task.within then
      D.fail("%sthe task that began here still runs at the end; join() waits for it, :cancel() ends it", task.place)
    end
  end
end

function D.entries.where() return foreground and not foreground.over and D.place(foreground.thread) or "" end

function D.entries.cancel_foreground()
  current = nil
  if foreground then cancel(foreground) end
end

function D.entries.cancel_all()
  current = nil
  D.end_watches()
  for _, task in D.pairs(running) do cancel(task) end
end

D.go = D.verb("go(FUNCTION)", "Begins a task beside this one. Gives its handle, with :join() and :cancel().", function(work)
  local task = begin(D.check(work, "function", "what a task does"), current and current.scope or top_scope)
  return setmetatable({
    join = D.exact("join()", function() if not task.over then await_among(task.waiters) end end, true),
    cancel = D.exact("cancel()", function() cancel(task) end, true),
  }, {__tostring = function() return ("task %d, %s"):format(task.number, task.over and "ended" or "running") end})
end)

D.join = D.verb("join()", "Waits for all tasks that this one has begun.", function()
  while current and current.scope.open > 0 do await_among(current.scope.waiters) end
end)

D.sleep = D.verb("sleep(TIME)", 'Waits: "250ms", "5s", "2m", or a number of seconds.', function(time)
  D.await(core.after, math.max(D.seconds(time), sleep_min))
end)

D.verb("now()", "Seconds since the run began.", function() return core.now() end)
D.verb("random([M [, N]])", "As math.random, from the run's seed.", math.random)

D.verb("pick(LIST)", "One of the list, by chance.", function(list)
  if #D.check(list, "table", "what is picked from") == 0 then D.fail("the list is empty") end
  return list[math.random(#list)]
end)

D.verb("chance(P)", "True with the probability P.", function(probability)
  return math.random() < D.check(probability, "number", "a probability")
end)

D.verb("include(FILE)", "Runs a .lua file in or below the scenario's folder, and gives what it returns.", function(name)
  local chunk, mistake = D.compile(core.read_included(D.check(name, "string", "a file's name")), name)
  return (chunk or error(mistake, 0))()
end)
