-- LIBRARY: the globals of a script. Of Lua's own it has what neither leaves the sandbox nor differs
-- from run to run: no addresses, no hash order, no collector, no clock.
local core, D = ...

D.entries = {}  -- what the stage calls
D.verbs = {}    -- in the order of `help`

local raw_next, raw_tostring, raw_format = next, tostring, string.format

--- Without a place: the task adds the script's own line.
function D.fail(words, ...) error(raw_format(words, ...), 0) end

--- Of an argument.
function D.check(value, kind, what)
  if type(value) ~= kind then D.fail("%s must be a %s, not %s", what, kind, type(value)) end
  return value
end

local function before(a, b)
  local kind = type(a)
  if kind ~= type(b) then return kind < type(b) end
  if kind == "boolean" then return b and not a end
  if kind ~= "number" and kind ~= "string" then
    D.fail("keys that are a %s have no order that a replay could keep; use a list", kind)
  end
  return a < b
end

--- Stable, where Lua's own takes its pivots from the clock.
function D.sort(list, less)
  less = less or function(a, b) return a < b end
  local size, from, width = #list, table.move(list, 1, #list, 1, {}), 1
  while width < size do
    local into = {}
    for left = 1, size, 2 * width do
      local middle, last = math.min(left + width, size + 1), math.min(left + 2 * width - 1, size)
      local i, k = left, middle
      for at = left, last do
        if i < middle and (k > last or not less(from[k], from[i])) then
          into[at], i = from[i], i + 1
        else
          into[at], k = from[k], k + 1
        end
      end
    end
    from, width = into, 2 * width
  end
  table.move(from, 1, size, 1, list)
end

function D.keys(of)
  local keys = {}
  for key in raw_next, of do keys[#keys + 1] = key end
  D.sort(keys, before)
  return keys
end

function D.pairs(of)
  local keys, at = D.keys(D.check(of, "table", "the argument of pairs")), 0
  return function()
    repeat at = at + 1 until keys[at] == nil or rawget(of, keys[at]) ~= nil
    if keys[at] ~= nil then return keys[at], rawget(of, keys[at]) end
  end
end

local function ordered_next(of, last)
  local found
  for key in raw_next, of do
    if (last == nil or before(last, key)) and (found == nil or before(key, found)) then found = key end
  end
  if found == nil then return nil end
  return found, rawget(of, found)
end

function D.tostring(value)
  local kind, meta = type(value), debug.getmetatable(value)
  if kind ~= "table" and kind ~= "function" then return raw_tostring(value) end
  if meta and rawget(meta, "__tostring") then return raw_tostring(value) end
  return meta and type(rawget(meta, "__name")) == "string" and rawget(meta, "__name") or kind
end

function string.format(form, ...)
  if D.check(form, "string", "a format"):gsub("%%%%", ""):find("%%[-%d]*p") then D.fail("%%p would differ from run to run") end
  local values = table.pack(...)
  for i = 1, values.n do
    if type(values[i]) == "table" or type(values[i]) == "function" then values[i] = D.tostring(values[i]) end
  end
  return raw_format(form, table.unpack(values, 1, values.n))
end
string.dump = nil
getmetatable("").__metatable = false

local own_metatables = setmetatable({}, {__mode = "k"})

--- Finalizers run where no limit counts, and when the collector likes.
local function plain_setmetatable(of, meta)
  if type(meta) == "table" and (rawget(meta, "__gc") ~= nil or rawget(meta, "__mode") ~= nil) then
    D.fail("__gc and __mode would differ from run to run")
  end
  if type(meta) == "table" then own_metatables[meta] = true end
  return setmetatable(of, meta)
end

--- Those of answers and messages are shared, and would take a finalizer unchecked.
local function own_getmetatable(of)
  local meta = getmetatable(of)
  return own_metatables[meta] and meta or nil
end

--- Lua's own calls the handler where no limit counts.
local function plain_xpcall(work, handler, ...)
  local results = table.pack(pcall(work, ...))
  if results[1] then return table.unpack(results, 1, results.n) end
  return false, handler(results[2])
end

local function copy(library, changes)
  local made = {}
  for name, value in raw_next, library do made[name] = value end
  for name, value in raw_next, changes do made[name] = value or nil end
  return made
end

math.randomseed(core.seed)

D.globals = {
  assert = assert, error = error, getmetatable = own_getmetatable, ipairs = ipairs, pcall = pcall, select = select,
  rawequal = rawequal, rawget = rawget, rawlen = rawlen, rawset = rawset, tonumber = tonumber, type = type,
  next = ordered_next, pairs = D.pairs, setmetatable = plain_setmetatable, tostring = D.tostring, xpcall = plain_xpcall,
  math = copy(math, {randomseed = false}), string = copy(string, {}), table = copy(table, {sort = D.sort}),
  utf8 = copy(utf8, {}),
}

local outside = {
  os = "now() tells the time", io = "print() writes", debug = "errors name their line", require = "include() loads a file",
  dofile = "include() loads a file", loadfile = "include() loads a file", load = "include() loads a file",
  package = "include() loads a file", coroutine = "go() begins a task", collectgarbage = "it works by itself",
}
local other_names = {unpause = "resume", kill = "crash", stop = "crash", restart = "start", partition = "cut", isolate = "cut",
                     wait = "sleep", exit = "Ctrl-D", quit = "Ctrl-D"}
local assigned = {}  -- a global may be set to nil and still be known
setmetatable(D.globals, {
  __metatable = false,
  __newindex = function(globals, name, value)
    assigned[name] = true
    rawset(globals, name, value)
  end,
  __index = function(globals, name)
    if assigned[name] or type(name) ~= "string" then return nil end
    if outside[name] then D.fail("a scenario has no '%s'; %s", name, outside[name]) end
    if other_names[name] then D.fail("nothing is called '%s'; did you mean %s?", name, other_names[name]) end
    local names = {}
    for _, known in ipairs(D.keys(globals)) do names[#names + 1] = D.tostring(known) end
    local offer = core.suggest(name, names)
    D.fail("nothing is called '%s'; %s", name, offer:find "^did" and offer or "help() lists the verbs")
  end,
})

--- Wraps a function so that it refuses more arguments than `usage` names. A method also takes its object.
function D.exact(usage, work, is_method)
  local named = usage:match "^[%w_]+(.*)":gsub("%b{}", "_")
  if type(work) ~= "function" or named:find "…" then return work end
  local count = (named == "()" and 0 or select(2, named:gsub(",", "")) + 1) + (is_method and 1 or 0)
  return function(...)
    for i = count + 1, select("#", ...) do
      if select(i, ...) ~= nil then
        D.fail("too many arguments; write %s%s", usage, usage:find "NODES" and ', where NODES is one name or a list as {"n1", "n2"}' or "")
      end
    end
    return work(...)
  end
end

--- Checks a table of options against `types`, which maps each allowed name to its Lua type.
function D.options(given, types)
  for name, value in D.pairs(given == nil and {} or D.check(given, "table", "the options")) do
    if not types[name] then D.fail("there is no option '%s'; %s", D.tostring(name), (core.suggest(D.tostring(name), D.keys(types)))) end
    if types[name] ~= "any" then D.check(value, types[name], name) end
  end
  return given or {}
end

--- `usage` begins with its name.
function D.verb(usage, help, value)
  local name = usage:match "^[%w_]+"
  D.verbs[#D.verbs + 1] = {name = name, usage = usage, help = help}
  D.globals[name] = D.exact(usage, value)
  return value
end

local units = {us = 1e-6, ms = 1e-3, s = 1, m = 60, min = 60, h = 3600}
local seconds_max = 30 * 24 * 3600

--- "250ms", "1.5s", "2m", or a number of seconds.
function D.seconds(time)
  local seconds = time
  if type(time) == "string" then
    local count, unit = time:match "^([%d.]+) ?(%a+)$"
    seconds = units[unit] and tonumber(count) and tonumber(count) * units[unit]
  end
  if type(seconds) ~= "number" or not (seconds >= 0 and seconds <= seconds_max) then
    D.fail('%s is no time; write "250ms", "5s", "2m" or a number of seconds', D.tostring(time))
  end
  return seconds
end

--- Text only. Editors on Windows begin a file with a byte order mark.
function D.compile(text, name)
  local chunk, mistake = load(text:gsub("^\239\187\191", ""):gsub("^#!", "--"), "=" .. name, "t", D.globals)
  return chunk, mistake and mistake:gsub("near '!'$", "%0; Lua writes ~= and not")
end
