-- CLIENTS of S3 and of the database itself. They try once, and every call on a key goes into the
-- history. No answer, or a 5xx, is "unknown": the call may have had its effect.
local core, D = ...

local body_bytes_max, value_bytes_max = 64 << 20, 32 << 10
local idle_sessions_max = 256
local kv_timeout_ms = 10000

local function quoted(bytes)
  if #bytes <= 40 and utf8.len(bytes) and not bytes:find "%c" then return '"' .. bytes .. '"' end
  return ("%d bytes (md5 %s…)"):format(#bytes, core.etag_of(bytes):sub(1, 8))
end

local function bytes_of(value, what, bytes_max)
  if type(value) == "number" then value = tostring(value) end
  if #D.check(value, "string", what) > bytes_max then D.fail("%s has %d KiB at most here", what, bytes_max >> 10) end
  return value
end

local function add_methods(class, name, usages)
  for _, usage in ipairs(usages) do
    local method = usage:match "^[%w_]+"
    class[method] = D.exact(usage, class[method], true)
  end
  return {__name = name, __index = function(_, key)
    return class[key] or D.fail("%s has no '%s'; %s", name, D.tostring(key), (core.suggest(D.tostring(key), D.keys(class))))
  end}
end
D.add_methods = add_methods

local last_calls = setmetatable({}, {__mode = "k"})  -- by task

local function noted(words, answer)
  last_calls[coroutine.running()] = not answer.ok and ("%s: %s"):format(words, answer) or nil
  return answer
end

--- For a failure's message: often it is the reason.
function D.last_refusal()
  local words = last_calls[coroutine.running()]
  return words and " (its last call, " .. words .. ")" or ""
end

-- ---- S3 ----

local last_session, last_use = 0, 0
local idle, idle_count = {}, 0  -- open sessions without a call, by when they were last used

local function take_from_idle(session)
  if session.used then idle[session.used], idle_count, session.used = nil, idle_count - 1, nil end
end

local function close(session)
  take_from_idle(session)
  core.close_session(session.number)
  session.open = false
end

local oldest_use = 1
local function rest(session)
  last_use = last_use + 1
  session.used, idle[last_use], idle_count = last_use, session, idle_count + 1
  while idle_count > idle_sessions_max do
    if idle[oldest_use] then close(idle[oldest_use]) end
    oldest_use = oldest_use + 1
  end
end

local function open(session)
  if not session.open then core.open_session(session.number, session.door) end
  session.open = true
  take_from_idle(session)
end

local function escaped(text, kept)
  return (text:gsub("[^%w%-_.~" .. (kept or "") .. "]", function(byte) return ("%%%02X"):format(byte:byte()) end))
end
D.escaped = escaped

function D.unescaped(text) return (text:gsub("%+", " "):gsub("%%(%x%x)", function(hex) return string.char(tonumber(hex, 16)) end)) end

local function query_of(parameters)
  local names, parts = {}, {}
  for name, value in D.pairs(parameters) do names[escaped(D.tostring(name))] = escaped(value == true and "" or D.tostring(value)) end
  for name, value in D.pairs(names) do parts[#parts + 1] = name .. "=" .. value end
  return table.concat(parts, "&")
end
D.query_of = query_of

local own_headers = {host = true, authorization = true, expect = true, ["content-length"] = true, ["transfer-encoding"] = true}

local function header_list(headers)
  local list = {}
  for name, value in D.pairs(headers) do
    name, value = D.tostring(name):lower(), D.tostring(value)
    if not name:find "^[%w%-_]+$" or own_headers[name] or value:find "%c" then D.fail("the header '%s' cannot be sent so", name) end
    table.move({name, (value:gsub("^ +", ""):gsub(" +$", ""):gsub("  +", " "))}, 1, 2, #list + 1, list)
  end
  return list
end

local function joined(left, right) return D.tostring(left) .. D.tostring(right) end

local answer_meta = {__name = "answer", __concat = joined, __tostring = function(answer)
  if answer.status == 0 then return "no answer" end
  return ("%d%s%s"):format(answer.status, answer.code and " " .. answer.code or "",
                           answer.ok and answer.body ~= "" and " " .. quoted(answer.body) or "")
end}

local function answer_of(status, headers, body)
  return setmetatable({status = status, ok = status >= 200 and status < 300, body = body, headers = headers,
                       etag = headers.etag and headers.etag:match '[^"]+', request_id = headers["x-amz-request-id"],
                       code = status >= 300 and body:match "<Code>(%w+)</Code>" or nil}, answer_meta)
end

--- After the session's other calls. `call.began` and `call.ended` are called even if the task is cancelled.
local function send(session, call, done)
  local function go_on(redirected_to)
    open(session)
    if call.began and not redirected_to then call.began() end
    local signer = {session.key.access_key or "", session.key.secret_key or "", redirected_to or session.region, call.service or "s3"}
    core.send(session.number, call.method, call.path, call.query, call.headers, call.body, signer, function(status, headers, body, connects)
      local answer = answer_of(status, headers, body)
      session.connects = session.connects + connects
      -- Like the SDKs, the client signs once more for the bucket's region.
      if status == 301 and headers["x-amz-bucket-region"] and not redirected_to then return go_on(headers["x-amz-bucket-region"]) end
      if call.ended then call.ended(answer) end
      table.remove(session.calls, 1)
      if session.calls[1] then session.calls[1]() else rest(session) end
      done(answer)
    end)
  end
  table.insert(session.calls, go_on)
  if #session.calls == 1 then go_on() end
end

local function call_of(method, path, options)
  if not D.check(path, "string", "a path"):find "^/" then D.fail('a path is "/bucket" or "/bucket/key", not "%s"', path) end
  return {method = method, path = escaped(path, "/"), body = bytes_of(options.body or "", "a body", body_bytes_max),
          query = query_of(D.check(options.query or {}, "table", "the query")),
          headers = header_list(D.check(options.headers or {}, "table", "the headers"))}
end

local function is_object(path) return path:find "^/[^/]+/." ~= nil end

local function outcome_of(call, answer)
  if answer.status == 0 or answer.status >= 500 then return "unknown" end
  if call.method == "GET" or call.method == "HEAD" then
    if answer.status == 404 then return "done" end
    -- The ETag of an upload in parts does not name its bytes.
    if answer.status ~= 200 or call.method == "HEAD" and not (answer.etag or ""):find "^%x+$" then return "no effect" end
    return "done", call.method == "GET" and core.etag_of(answer.body) or answer.etag
  end
  if answer.ok then return "done" end
  if answer.status == 412 then return "mismatch" end
  return answer.status == 404 and call.expects and "absent" or "no effect"
end

local function recorded(session, call, path, words)
  if is_object(path) then
    local number
    local writes, written = call.method == "PUT" or call.method == "DELETE", call.method == "PUT" and core.keep_body(call.body)
    function call.began() number = core.called(path, words .. " at " .. session.door, writes, written, call.expects) end
    function call.ended(answer)
      local outcome, seen = outcome_of(call, answer)
      core.answered(number, outcome, seen, tostring(answer), D.stale_by)
    end
  end
  return noted(("%s %s at %s"):format(call.method, path, session.door), D.await(send, session, call))
end

local S3, sessions = {}, setmetatable({}, {__mode = "k"})

local function session_of(client) return sessions[client] or D.fail("a client's verbs are called with a colon: client:get(PATH)") end

function S3:put(path, body, condition)
  local session, headers, expects, words = session_of(self), {}, nil, ""
  for name, value in D.pairs(D.check(condition or {}, "table", "a condition")) do
    if name == "if_absent" and expects == nil then
      if value then headers["if-none-match"], expects, words = "*", false, " if absent" end
    elseif name == "if_match" and expects == nil then
      expects = D.check(value, "string", "an ETag"):match '^"?(%x+)"?$'
        or D.fail("if_match is the .etag of an object that was put whole; request() sends any header")
      headers["if-match"], words = '"' .. expects .. '"', " if " .. expects:sub(1, 8) .. "…"
    else
      D.fail("a put has one condition, if_absent or if_match; request() sends any header")
    end
  end
  if body == nil and session.region ~= D.region() and not is_object(D.check(path, "string", "a path")) then
    body = ("<CreateBucketConfiguration><LocationConstraint>%s</LocationConstraint></CreateBucketConfiguration>"):format(session.region)
  end
  local call = call_of("PUT", path, {body = body, headers = headers})
  call.expects = expects
  return recorded(session, call, path, "put " .. quoted(call.body) .. words)
end

function S3:get(path) return recorded(session_of(self), call_of("GET", path, {}), path, "get") end
function S3:head(path) return recorded(session_of(self), call_of("HEAD", path, {}), path, "head") end
function S3:delete(path) return recorded(session_of(self), call_of("DELETE", path, {}), path, "delete") end

function S3:request(method, path, options)
  local session = session_of(self)
  if not D.check(method, "string", "a method"):find "^%u+$" then D.fail('a method is "GET", "PUT", …') end
  local call = call_of(method, path, D.options(options, {query = "table", headers = "table", body = "any"}))
  if method ~= "GET" and method ~= "HEAD" and (is_object(path) or path ~= "/" and (method == "POST" or call.query:find "lifecycle=")) then
    core.leave_out(is_object(path) and path or path:gsub("/$", "") .. "/", "changed by `request`")
  end
  return D.await(send, session, call)
end

--- Keys and tokens come percent-encoded, so no entity of XML is in them.
function S3:list(path)
  local bucket, prefix = D.check(path, "string", "a path"):match "^(/?[^/]*)/?(.*)$"
  local keys, after, began = {}, nil, core.begin_listing()
  repeat
    local answer = self:request("GET", bucket, {query = {["list-type"] = 2, ["encoding-type"] = "url", prefix = prefix,
                                                         ["start-after"] = after}})
    if not answer.ok then return nil, answer end
    for key in answer.body:gmatch "<Key>([^<]*)</Key>" do keys[#keys + 1] = D.unescaped(key) end
    after = keys[#keys]
  until not answer.body:find("<IsTruncated>true", 1, true)
  if #bucket > 1 then core.listed(bucket .. "/" .. prefix, keys, ("list %s at %s"):format(path, session_of(self).door), began) end
  return keys
end

function S3:connects() return session_of(self).connects end

function S3:close()
  local session = session_of(self)
  if #session.calls == 0 then close(session) end
end

local s3_meta = add_methods(S3, "an S3 client", {"put(PATH, BODY, CONDITION)", "get(PATH); request() takes headers",
  "head(PATH); request() takes headers", "delete(PATH); request() takes headers", "request(METHOD, PATH, OPTIONS)", "list(PREFIX)",
  "connects()", "close()"})

--- Posts a form of IAM's query protocol.
function D.post_form(client, parameters)
  local call = call_of("POST", "/", {body = query_of(parameters), headers = {["content-type"] = "application/x-www-form-urlencoded"}})
  call.service = "iam"
  return D.await(send, session_of(client), call)
end

local function s3(door, options)
  last_session = last_session + 1
  local client = setmetatable({}, s3_meta)
  local session = {number = last_session, door = D.check(door, "string", "a door"), calls = {}, connects = 0,
                   key = D.signing_key(options)}
  open(session)
  session.region = door == "balancer" and D.region() or core.region_of((D.split(door)))
  rest(session)
  sessions[client] = session
  return client
end

D.s3 = D.verb("s3(DOOR [, {user = NAME} or {key = KEY}])", 'A client with a connection of its own to "n1", "n1/balancer" or any "balancer". It has :put(PATH [, BODY '
  .. "[, {if_absent = true} or {if_match = ETAG}]]), :get, :head and :delete(PATH), :list(PREFIX), :request(METHOD, PATH, {query, "
  .. "headers, body}), :connects() and :close(). An answer has .status (0: none), .ok, .body, .etag, .code, .headers, .request_id.", s3)

-- ---- keys and values, straight at a node's router ----

local KV, routers = {}, setmetatable({}, {__mode = "k"})
local refused = 13  -- ec::refused: the token only reads

local kv_answer_meta = {__name = "answer", __concat = joined, __tostring = function(answer)
  return not answer.ok and answer.error or answer.value and quoted(answer.value) or answer.read and "nothing" or "done"
end}

local function routed(client, key, words, value, wish_of)
  local node = routers[client] or D.fail("a client's verbs are called with a colon: client:get(KEY)")
  key = bytes_of(key, "a key", 1024)
  local bucket, reads = core.scratch_bucket(key), words == "get"
  local wish = {route = {bucket_id = bucket}, timeout_ms = kv_timeout_ms, [reads and "query" or "command"] = wish_of(bucket, key)}
  local number = core.called("kv " .. key, words .. " at " .. node, not reads, value and core.etag_of(value))
  local reply, why, code = D.try_ask(node, "router", reads and "RoutedQuery" or "RoutedCommand", wish)
  local answer = setmetatable({ok = reply ~= nil and (reply.status == "OK" or reply.status == "NO_SUCH_KEY"), read = reads}, kv_answer_meta)
  answer.error = not answer.ok and (why or reply.status) or nil
  if answer.ok and reads and reply.status == "OK" then answer.value = (reply.object.user_metadata[1] or {value = ""}).value end
  core.answered(number, answer.ok and "done" or "unknown", answer.value and core.etag_of(answer.value), tostring(answer), 0)
  if code == refused then D.fail("%s", why) end
  return noted(words .. " at " .. node, answer)
end

function KV:put(key, value)
  value = bytes_of(value, "a value", value_bytes_max)
  return routed(self, key, "put " .. quoted(value), value, function(bucket, name)
    return {put_object = {bucket_id = bucket, key = name,
                          record = {etag = core.etag_of(value), user_metadata = {{name = "value", value = value}}}}}
  end)
end

function KV:get(key)
  return routed(self, key, "get", nil, function(bucket, name) return {get_object = {bucket_id = bucket, key = name}} end)
end

function KV:delete(key)
  return routed(self, key, "delete", nil, function(bucket, name) return {delete_objects = {bucket_id = bucket, keys = {name}}} end)
end

function KV:partition_of(key)
  key = bytes_of(key, "a key", 1024)
  return D.owner(D.region(), core.scratch_bucket(key), key)
end

local kv_meta = add_methods(KV, "a kv client", {"put(KEY, VALUE)", "get(KEY)", "delete(KEY)", "partition_of(KEY)"})

local function kv(node)
  if core.region_of(D.node(node)) ~= D.region() then D.fail("kv works only in the home region, %s", D.region()) end
  local client = setmetatable({}, kv_meta)
  routers[client] = D.node(node)
  return client
end

D.verb("kv(NODE)", "A client of the database itself, which bypasses S3 and the caches, through a node's router. It has :put(KEY, VALUE), "
  .. ":get, :delete and :partition_of(KEY). An answer has .ok, .value, .error.", kv)

D.methods = {}
for _, class in ipairs {S3, KV} do
  for name in D.pairs(class) do D.methods[name] = true end
end

-- ---- after the end ----

local readers, patience = 8, 30

--- A policy may keep even the root user from reading. The admin token is not subject to policies.
local function read_as_admin(path)
  local bucket, key, region = D.locate(path)
  local number = core.called(path, "get with the admin token", false)
  local seen = D.blocking(core.read_as_admin, region, bucket.id, key)
  core.answered(number, "done", seen ~= "" and seen, seen == "" and "nothing" or "md5 " .. seen, 0)
  return true
end

--- Every key that was written is read once more, so that the history shows what is lost.
function D.read_back()
  local keys, doors, taken = core.written_keys(), {}, 0
  if #keys == 0 then return end
  for _, door in ipairs(core.nodes_with "access") do
    if pcall(s3, door) then doors[#doors + 1] = door end  -- it may be reached through balancers only
  end
  if #doors == 0 and pcall(s3, "balancer") then doors[1] = "balancer" end
  D.sleep(D.stale_by)
  for _, door in ipairs(doors) do
    local store = s3(door)
    local serves, why = D.poll(patience, function()
      local answer = store:get "/"
      return answer.ok, tostring(answer)
    end)
    if not serves then D.fail("%s does not serve, though all is healed: %s", door, why) end
  end
  for reader = 1, math.min(readers, #keys) do
    D.go(function()
      local values, objects = kv(core.nodes_with()[1]), doors[1] and s3(doors[reader % #doors + 1])
      while taken < #keys do
        taken = taken + 1
        local key = keys[taken]
        local read, why = D.poll(patience, function()
          local answer = key:find "^kv " and values:get(key:sub(4)) or objects:get(key)
          return answer.ok or answer.status == 404 or answer.code == "AccessDenied" and read_as_admin(key), tostring(answer)
        end)
        if not read then D.fail("%s was written and cannot be read, though all is healed: %s", key, why) end
      end
    end)
  end
  D.join()
end
