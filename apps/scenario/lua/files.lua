-- FILES: file buckets and their NFS clients.
local core, D = ...

local function order(region, fields)
  return D.order_patiently(D.region(region), "/v1/buckets", "files.BucketOrder", fields, "files.BucketReport")
end
D.order_bucket = order

-- A scenario mixes S3 and NFS without a thought of owners, so what S3 creates is open to all users.
-- Without root, the shell's own client has only high ports.
local function usual_export()
  return {uploads = {like_directory = true}, users = not core.has_reserved_ports() and {high_ports = true} or nil}
end

D.verb("file_bucket(BUCKET [, REGION])", 'Creates the file bucket "/name", which the networks of nfs.clients may mount.',
  function(path, region)
    local report = order(region, {action = "CREATE", bucket = D.bucket_name(path), files = usual_export(), default_clients = true})
    if report.refusal ~= "" then D.fail("cannot create %s: %s", path, report.refusal) end
    core.note_new_bucket("/" .. D.bucket_name(path) .. "/")
    D.tell("create the file bucket %s%s", path, core.has_reserved_ports() and "" or ", which admits high ports")
  end)

D.verb("encrypt_files(BUCKET [, KMS_KEY [, REGION]])", "Encrypts all later writes to a file bucket, with AES256 or with a KMS key.",
  function(path, key, region)
    local report = order(region, {action = "ENCRYPT", bucket = D.bucket_name(path), encryption = key and "aws:kms" or "AES256", kms_key = key})
    if report.refusal ~= "" then D.fail("cannot encrypt %s: %s", path, report.refusal) end
    D.tell("encrypt the file bucket %s", path)
  end)

--- Repeats an order until it has no further page or step. Returns one list of all its reports.
local function whole_order(region, fields, list)
  local all = {}
  repeat
    local report = order(region, fields)
    if report.refusal ~= "" then D.fail("the order is refused: %s", report.refusal) end
    table.move(report[list], 1, #report[list], #all + 1, all)
    fields.after = report.next
  until report.next == ""
  return all
end
D.whole_bucket_order = whole_order

local function bucket_view(route, list)
  return function(path, region) return D.view_all(region, ("/%s/%s/"):format(route, D.bucket_name(path)), "files.BucketReport", list) end
end

D.verb("file_buckets([REGION])", "Lists the file buckets, each with its .name and its settings in .files.", function(region)
  local first = D.granted(D.view(region, "/v1/buckets", "files.BucketReport"))
  local rest = first.next ~= "" and whole_order(region, {action = "LIST", after = first.next}, "buckets") or {}
  return table.move(rest, 1, #rest, #first.buckets + 1, first.buckets)
end)

D.verb("export_bucket(BUCKET, SETTINGS [, REGION])", 'Replaces the export of a file bucket, such as {clients = {"127.0.0.1"}, read_only = true}.',
  function(path, settings, region)
    D.granted(order(region, {action = "EXPORT", bucket = D.bucket_name(path), files = D.check(settings, "table", "the settings")}))
    D.tell("change the export of %s", path)
  end)

D.verb("nfs_clients([REGION])", "Lists the NFS clients, each with the nodes that serve its sessions.", function(region)
  return D.view_all(region, "/nfs-clients/", "files.BucketReport", "clients")
end)

D.verb("describe_bucket(BUCKET [, REGION])", "Returns a file bucket's .files, .account, .class_name, and the .addresses that mount it.",
  function(path, region) return bucket_view("file-bucket", "buckets")(path, region)[1] end)

D.verb("nfs_locks(BUCKET [, REGION])", "Lists the locks of a file bucket, each with its .inode and .client.", bucket_view("nfs-locks", "locks"))

D.verb("transactions(BUCKET [, REGION])", "Lists the open and the recovered transactions of a file bucket.",
  bucket_view("file-transactions", "transactions"))

D.verb("directory_graphs(BUCKET [, REGION])", "Lists the arrays of the directories that have split.", bucket_view("file-graphs", "arrays"))

D.verb("proposals(BUCKET [, REGION])", "Lists what the optimizer proposes for a file bucket.", bucket_view("file-proposals", "proposals"))

D.verb("tune_bucket(BUCKET [, SETTINGS [, REGION]])",
  "Sets a file bucket's patches, leaf_entries or congestion_threshold. Returns the optimizer's proposals.",
  function(path, settings, region)
    settings = D.options(settings, {patches = "number", leaf_entries = "number", congestion_threshold = "number"})
    return whole_order(region, {action = "TUNE", bucket = D.bucket_name(path), files = settings}, "proposals")
  end)

D.verb("convert_bucket(BUCKET [, REGION])", "Converts an object bucket into a file bucket, which the networks of nfs.clients may mount.",
  function(path, region)
    local obstacles = whole_order(region, {action = "CONVERT", bucket = D.bucket_name(path), files = usual_export(), default_clients = true},
                                  "obstacles")
    if #obstacles > 0 then D.fail("cannot convert %s: %s", path, obstacles[1]) end
    D.tell("convert the bucket %s", path)
  end)

-- ---- answers ----

local io_bytes_max, to_the_end = 1 << 20, "18446744073709551615"
local mounts_max, path_bytes_max = 10000, 4096

local function words_of(answer)
  if answer.body then return ("%d bytes: %q"):format(#answer.body, answer.body:sub(1, 60)) end
  if answer.names then return table.concat(answer.names, "\n") end
  if answer.type then return ("%s, %d bytes, mode %o, inode %d"):format(answer.type, answer.size, answer.mode, answer.inode) end
  return answer.status
end
local answer_meta = {__name = "answer", __tostring = words_of, __concat = function(a, b) return tostring(a) .. tostring(b) end}

--- Returns the values of the reply. A refusal ends the method, which returns it as its answer.
local function call(mount, answer, ...)
  local status, values, id = D.await(core.call_nfs, mount.number, {...})
  answer.status, answer.request_id, answer.ok = status:gsub("^ERR_", ""), id, status == "OK"
  if not answer.ok then error(answer) end
  return values
end

--- By bucket: the node and the uid of its last mount, and the numbers of the MiB that the run has written in any file.
D.used_buckets = {}

local states = setmetatable({}, {__mode = "k"})  -- of mounts and open files

--- Each method gets its object's state and an answer to fill in, followed by its own arguments.
local function class(name, methods, usages)
  local wrapped = {}
  for key, method in D.pairs(methods) do
    D.methods[key] = true
    wrapped[key] = function(object, ...)
      local state = states[object] or D.fail("call the verbs of %s with a colon, as in x:%s(…)", name, key)
      local answer = setmetatable({ok = true, status = "OK"}, answer_meta)
      local fine, raised = pcall(method, state, answer, ...)
      if not fine and raised ~= answer then error(raised, 0) end
      return answer
    end
  end
  local meta = D.add_methods(wrapped, name, usages)
  return function(state)
    local object = setmetatable({}, meta)
    states[object] = state
    return object
  end
end

local function count(value, what)
  local whole = math.tointeger(D.check(value, "number", what))
  return whole and whole >= 0 and whole or D.fail("%s must be a whole number from 0", what)
end

-- ---- open files ----

local File = {}

function File.write(file, answer, bytes, offset)
  offset = count(offset or 0, "an offset")
  for from = 0, #D.check(bytes, "string", "the bytes") - 1, io_bytes_max do
    local windows = D.used_buckets[file.mount.bucket].windows
    windows[(offset + from) >> 20], windows[((offset + from) >> 20) + 1] = true, true
    call(file.mount, answer, "write", file.open, offset + from, bytes:sub(from + 1, from + io_bytes_max))
  end
end

function File.read(file, answer, offset, length)
  offset, length = count(offset or 0, "an offset"), count(length or math.maxinteger, "a length")
  local parts = {}
  repeat
    local part = call(file.mount, answer, "read", file.open, offset, math.min(length, io_bytes_max))[1]
    parts[#parts + 1], offset, length = part, offset + #part, length - #part
  until #part < io_bytes_max or length == 0
  answer.body = table.concat(parts)
end

local function range(offset, length) return count(offset or 0, "an offset"), length and count(length, "a length") or to_the_end end

function File.lock(file, answer, ...) file.locks = call(file.mount, answer, "lock", file.open, range(...))[1] end
function File.unlock(file, answer, ...) if file.locks then call(file.mount, answer, "unlock", file.locks, range(...)) end end
function File.truncate(file, answer, size) call(file.mount, answer, "truncate", file.open, count(size, "a size")) end
function File.punch(file, answer, offset, length)
  call(file.mount, answer, "punch", file.open, count(offset, "an offset"), count(length, "a length"))
end
function File.close(file, answer) call(file.mount, answer, "close", file.open) end

local new_file = class("an open file", File, {"write(BYTES [, OFFSET])", "read([OFFSET [, LENGTH]])", "lock([OFFSET [, LENGTH]])",
                                              "unlock([OFFSET [, LENGTH]])", "truncate(SIZE)", "punch(OFFSET, LENGTH)", "close()"})

-- ---- mounts ----

local Mount, last_mount = {}, 0

local function checked(path)
  return #D.check(path, "string", "a path") <= path_bytes_max and path or D.fail("a path has at most %d bytes", path_bytes_max)
end

local function find(mount, answer, path)
  local at = mount.root
  for name in checked(path):gmatch "[^/]+" do at = call(mount, answer, "look_up", at, name)[1] end
  return at
end

--- Returns the directory and the last name.
local function place(mount, answer, path)
  local directory, name = checked(path):match "^(.-)([^/]*)/*$"
  return find(mount, answer, directory), name
end

function Mount.open(mount, answer, path, mode)
  if mode and mode ~= "r" and mode ~= "w" and mode ~= "x" then D.fail('a mode is "r", "w" or "x"') end
  local values = call(mount, answer, "open " .. (mode or "r"), place(mount, answer, path))
  answer.file, answer.delegated = new_file {mount = mount, open = values[1]}, values[2] ~= ""
end

function Mount.stat(mount, answer, path)
  local values = call(mount, answer, "stat", find(mount, answer, path))
  answer.type = values[1]:lower()
  for i, name in ipairs {"size", "mode", "links", "uid", "inode", "change"} do answer[name] = tonumber(values[i + 1]) end
end

function Mount.list(mount, answer, path)
  answer.names = call(mount, answer, "list", find(mount, answer, path or ""))
  D.sort(answer.names)
end

function Mount.rename(mount, answer, from, to)
  local directory, name = place(mount, answer, from)
  call(mount, answer, "rename", directory, name, place(mount, answer, to))
end

function Mount.acl(mount, answer, path) answer.acl = call(mount, answer, "acl", find(mount, answer, path))[1] end

function Mount.set_acl(mount, answer, path, text)
  call(mount, answer, "set_acl", find(mount, answer, path), D.check(text, "string", "an ACL"))
end

function Mount.link(mount, answer, from, to) call(mount, answer, "link", find(mount, answer, from), place(mount, answer, to)) end
function Mount.mkdir(mount, answer, path) call(mount, answer, "mkdir", place(mount, answer, path)) end
function Mount.remove(mount, answer, path) call(mount, answer, "remove", place(mount, answer, path)) end
function Mount.crash(mount) core.drop_nfs(mount.number) end

function Mount.move_to(mount, _, node)
  core.connect_nfs(mount.number, D.check(node, "string", "a node"), mount.boots, mount.uid, mount.bucket, mount.delegations)
  mount.node = node
end

function Mount.reboot(mount, answer)
  Mount.crash(mount)
  mount.boots = mount.boots + 1
  Mount.move_to(mount, answer, mount.node)
  mount.root = call(mount, answer, "mount", mount.bucket)[1]
end

function Mount.unmount(mount, answer)
  call(mount, answer, "unmount")
  Mount.crash(mount)
end

local new_mount = class("an NFS client", Mount, {"open(PATH [, MODE])", "stat(PATH)", "list([PATH])", "rename(FROM, TO)", "link(FROM, TO)",
                                                 "mkdir(PATH)", "remove(PATH)", "acl(PATH)", "set_acl(PATH, TEXT)", "move_to(NODE)",
                                                 "crash()", "reboot()", "unmount()"})

--- Returns the client and its state, or nil and the status.
function D.mount(node, bucket, uid, delegations)
  last_mount = last_mount + 1
  local mount = {number = last_mount, node = node, bucket = bucket, boots = 0, uid = uid, delegations = delegations}
  local client = new_mount(mount)
  local answer = client:reboot()
  if answer.ok then return client, mount end
  client:crash()
  return nil, answer.status
end

D.verb("files(NODE, BUCKET [, {uid = N, delegations = true}])",
  'Mounts a file bucket over NFS through a node or any "balancer". The client has :mkdir, :remove, :stat, '
  .. ":acl and :list(PATH), :set_acl(PATH, TEXT), :rename and :link(FROM, TO), :move_to(NODE), :crash(), :reboot() and :unmount(). "
  .. ':open(PATH [, "r", "w" or "x"]).file has '
  .. ":write(BYTES [, OFFSET]), :read, :lock and :unlock([OFFSET [, LENGTH]]), :truncate(SIZE), :punch(OFFSET, LENGTH) and :close(). "
  .. "An answer has .ok and .status.",
  function(node, path, options)
    if last_mount >= mounts_max then D.fail("a run mounts at most %d times", mounts_max) end
    options = D.options(options, {uid = "number", delegations = "boolean"})
    local bucket, uid = D.bucket_name(path), count(options.uid or 1000, "a uid")
    D.used_buckets[bucket] = {node = D.check(node, "string", "a node"), uid = uid, windows = (D.used_buckets[bucket] or {}).windows or {}}
    local client, status = D.mount(node, bucket, uid, options.delegations)
    if not client and status:find "PERM" then D.fail("cannot mount %s: run the shell as root, or export the bucket with --high-ports", path) end
    if not client then D.fail("cannot mount %s: %s; it must be a file bucket that is exported to this machine", path, status) end
    return client
  end)
