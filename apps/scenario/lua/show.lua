-- SHOW: values for people. A list of records is a table with a heading, a record a line a field.
local core, D = ...

local cell_width_max, rows_max, depth_max = 60, 500, 6

local function width(text) return utf8.len(text) or #text end
local function padded(text, size) return text .. (" "):rep(size - width(text)) end
local function is_list(value) return type(value) == "table" and rawlen(value) > 0 end
local function has_words(value)
  local meta = debug.getmetatable(value)
  return type(value) ~= "table" or meta and rawget(meta, "__tostring") ~= nil
end

--- Of a message in its own order; `type` is Protobuf's, or nil.
local function fields_of(record)
  local meta = debug.getmetatable(record)
  if meta and rawget(meta, "fields") then return meta.fields end
  local fields = {}
  for i, key in ipairs(D.keys(record)) do fields[i] = {name = key} end
  return fields
end

local function scalar(value, kind)
  if math.type(value) == "float" then return ("%.6g"):format(value) end
  if math.type(value) == "integer" and value < 0 and (kind == "uint64" or kind == "fixed64") then
    return ("0x%x"):format(value)
  end
  if type(value) == "string" and kind == "bytes" and (not utf8.len(value) or value:find "%c") then
    return "0x" .. value:gsub(".", function(byte) return ("%02x"):format(byte:byte()) end)
  end
  return D.tostring(value)
end

--- A key with a line break must not look like two. core.say escapes the other control characters.
local function on_one_line(text) return (text:gsub("[\n\t]", {["\n"] = "\\x0a", ["\t"] = "\\x09"})) end

--- On one line; nil if it is nothing or empty.
local function cell(value, kind)
  if value == nil or value == "" then return nil end
  if has_words(value) then return on_one_line(scalar(value, kind)) end
  if not is_list(value) then return next(value) ~= nil and "{…}" or nil end
  if not has_words(value[1]) then return ("(%d)"):format(#value) end
  local words = {}
  for i, item in ipairs(value) do words[i] = on_one_line(scalar(item, kind)) end
  return table.concat(words, ", ")
end

local function shortened(text)
  if width(text) <= cell_width_max then return text end
  return text:sub(1, (utf8.len(text) and utf8.offset(text, cell_width_max) or cell_width_max) - 1) .. "…"
end

local function add_table(lines, indent, records)
  local count, rows = math.min(#records, rows_max), {}
  for _, field in ipairs(fields_of(records[1])) do
    local column, size, used = {[0] = D.tostring(field.name)}, 0, false
    for i = 1, count do
      local text = type(records[i]) == "table" and cell(rawget(records[i], field.name), field.type)
      column[i], used = shortened(text or "-"), used or text
    end
    for i = 0, count do size = math.max(size, width(column[i])) end
    for i = 0, used and count or -1 do rows[i] = (rows[i] or indent) .. padded(column[i], size + 2) end
  end
  for i = 0, count do lines[#lines + 1] = (rows[i] or ""):gsub(" +$", "") end
  if count < #records then lines[#lines + 1] = ("%s… and %d more"):format(indent, #records - count) end
end

local function add_value(lines, indent, value)
  if is_list(value) and not has_words(value[1]) then return add_table(lines, indent, value) end
  if has_words(value) or is_list(value) or next(value) == nil then
    lines[#lines + 1] = indent .. (cell(value) or (type(value) == "table" and "(empty)" or D.tostring(value)))
    return
  end
  local size = 0
  for _, field in ipairs(fields_of(value)) do size = math.max(size, width(D.tostring(field.name))) end
  for _, field in ipairs(fields_of(value)) do
    local inner, name = rawget(value, field.name), D.tostring(field.name)
    local text = cell(inner, field.type)
    if text and not has_words(inner) and not (is_list(inner) and has_words(inner[1])) and #indent < 2 * depth_max then
      lines[#lines + 1] = indent .. name
      add_value(lines, indent .. "  ", inner)
    elseif text then
      lines[#lines + 1] = indent .. padded(name, size + 2) .. text
    end
  end
end

--- A line of the scenario's own story, with its time.
function D.tell(words, ...) core.say(("%8.3f  "):format(core.now()) .. words:format(...)) end

--- The columns of a list of plain records, in this order.
function D.columns(...)
  local fields = {}
  for i, name in ipairs {...} do fields[i] = {name = name} end
  return {fields = fields}
end

function D.shown(value)
  if has_words(value) then return value == nil and "nil" or scalar(value) end
  local lines = {}
  add_value(lines, "", value)
  return table.concat(lines, "\n")
end

D.show = D.verb("show(VALUE)", "Prints a value; a list of records as a table. The shell does so with what a line gives.",
  function(value) core.say(D.shown(value)) end)

D.verb("print(…)", "Prints a line, after the time.", function(...)
  local words = table.pack(...)
  for i = 1, words.n do words[i] = D.tostring(words[i]) end
  D.tell("%s", table.concat(words, " "))
end)
