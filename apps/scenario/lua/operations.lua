-- OPERATIONS: what an operator does through the admin API. Unlike a fault, an operation is not undone at the end.
local core, D = ...

local order_patience, move_patience, look_interval = 30, 300, 0.25

--- Returns the body from the first node that answers, or nil and the last reason.
function D.call_any(nodes, method, path, body)
  local running, why = {}, "no node answers"
  D.each_status(function(node) running[node] = true end)
  for _, node in ipairs(nodes) do
    if running[node] then
      local status, text, reason = D.await(core.administer, node, method, path, body)
      if status == 200 then return text end
      why = reason
      if status ~= 0 and status ~= 503 then break end
    end
  end
  return nil, why
end

--- Without a request, it sends a GET.
local function send_order(region, path, request, fields, reply)
  local text, why = D.call_any(D.nodes(nil, region), request and "POST" or "GET", path, request and core.json_of_message(request, fields) or "")
  return core.message_of_json(reply, text or D.fail("%s", why))
end
D.send_order = send_order

--- Repeats an order while the cluster refuses it only for the moment.
function D.order_patiently(...)
  local deadline, report = core.now() + order_patience, send_order(...)
  while rawget(report, "for_now") and core.now() < deadline do
    D.sleep(look_interval)
    report = send_order(...)
  end
  return report
end

function D.granted(report) return report.refusal == "" and report or D.fail("the order is refused: %s", report.refusal) end

--- Reads a report through a route that also takes the reading token.
function D.view(region, path, reply) return D.order_patiently(D.region(region), path, nil, nil, reply) end

--- Joins the `list` of all pages of such a report. `check` returns each page, or fails.
function D.view_all(region, path, reply, list, check)
  local all, after = {}, ""
  repeat
    local report = (check or D.granted)(D.view(region, path .. after, reply))
    table.move(report[list], 1, #report[list], #all + 1, all)
    after = report.next
  until after == ""
  return all
end

--- Checks a word that becomes a part of a route's path.
function D.path_word(word, what)
  return D.check(word, "string", what):match "^[%w_.:-]+$" or D.fail("%s has only letters, digits and - _ . :", what)
end

-- ---- partitions and nodes ----

local function layout(region) return send_order(region, "/layout", nil, nil, "LayoutReport") end

D.verb("layout([REGION])", "Returns the .members with their data, and what still has to move.", function(region)
  return D.granted(D.view(region, "/layout", "LayoutReport"))
end)

local function order(story, region, fields)
  local report = D.order_patiently(region, "/layout", "LayoutOrder", fields, "LayoutReport")
  if report.refusal ~= "" then D.fail("cannot %s: %s", story, report.refusal) end
  D.tell("%s", story)
end

local function is_moving(report)
  for _, member in ipairs(report.members) do
    if member.state == "leaving" or member.state == "draining" then return true end
  end
  return report.refusal ~= "" or report.sets_to_move + report.partitions_to_move > 0 or report.handover ~= ""
end

local function settle(region)
  local settled, why = D.poll(move_patience, function()
    local report = layout(region)
    return not is_moving(report) and D.map(region).epoch >= report.epoch, report.troubles[1] or report.refusal .. report.handover
  end, look_interval)
  if not settled then D.fail("data are still moving after %d s: %s", move_patience, why) end
end

local function carry_out(story, region, fields)
  order(story, region, fields)
  settle(region)
end

D.verb("split(PARTITION or PATH [, REGION])", 'Splits a partition in the middle, or at "/bucket/key". Returns the new partition.',
  function(where, region)
    local fields = {action = "SPLIT"}
    if type(where) == "string" then
      local bucket, key, found = D.locate(where)
      if key == "" then D.fail('name the first key of the new partition: "/bucket/key"') end
      if region and region ~= found then D.fail("the bucket is in %s", found) end
      fields.bucket, fields.key, region = bucket.name, key, found
    else
      fields.partition, region = D.check(where, "number", "a partition"), D.region(region)
    end
    carry_out("split " .. D.shown {where}, region, fields)
    return D.map(region).last_partition
  end)

D.verb("merge(PARTITION [, REGION])", "Merges a partition into its neighbour.", function(partition, region)
  carry_out("merge " .. D.check(partition, "number", "a partition"), D.region(region), {action = "MERGE", partition = partition})
end)

D.verb("abort_moves([REGION])", "Leaves the data that have not moved yet where they are.", function(region)
  carry_out("abort the moves", D.region(region), {action = "ABORT"})
end)

D.verb("grow([COPIES [, REGION]])", "Raises the copies of the metadata and of class base, by default to 3. Returns how many they have.",
  function(copies, region)
    copies, region = math.tointeger(D.check(copies or 3, "number", "a number of copies")), D.region(region)
    if not copies or copies < 1 or copies > 9 then D.fail("give an odd number of copies, up to 9") end
    carry_out(("grow to %d copies"):format(copies), region, {action = "GROW", copies = copies})
    local report = layout(region)
    local fewest = math.min(report.fewest_voters, report.fewest_copies)
    if fewest < copies then D.fail("some data have fewer than %d copies: %s", copies, report.troubles[1] or report.refusal) end
    return fewest
  end)

local function order_node(action, node, force)
  carry_out(("%s node %s"):format(action:lower(), D.node(node)), core.region_of(node), {action = action, node = node, force = force})
end

D.verb("drain_node(NODE)", "Moves a node's data to the other nodes.", function(node) order_node("DRAIN", node) end)
D.verb("resume_node(NODE)", "Lets a drained or removed node hold data again.", function(node) order_node("RESUME", node) end)

D.verb("remove_node(NODE [, {force = true}])", "Drains a node and removes it from the cluster.", function(node, options)
  order_node("REMOVE", node, D.options(options, {force = "boolean"}).force)
end)

--- Lists the region's members with `changed` among them. The cluster removes each member that APPLY omits.
local function members_with(region, changed)
  local all, members = {changed}, D.map(region).members
  if #members == 0 then
    members = D.nodes(nil, region)
    for i, name in ipairs(members) do members[i] = core.member(name) end
  end
  for _, member in ipairs(members) do
    if member.name ~= changed.name and member.state ~= "REMOVED" and member.state ~= "LEAVING" then all[#all + 1] = member end
  end
  return all
end

D.verb("change_node(NODE, {rack = NAME, weight = N})", "Changes a node's rack or weight, and moves data accordingly. "
    .. "An option that is left out gets the value of the topology file.",
  function(node, options)
    options = D.options(options, {rack = "string", weight = "number"})
    if options.weight and not (options.weight >= 1 and options.weight <= 1000) then D.fail("a weight is a number from 1 to 1000") end
    local region = core.region_of(D.node(node))
    carry_out("change node " .. node, region, {action = "APPLY", members = members_with(region, core.member(node, options.rack, options.weight))})
  end)

D.verb("add_node(NAME [, {roles = LIST, rack = NAME, replaces = NODE}])", "Adds a simulated node to the home region. "
    .. "By default it has the roles database and storage, and a rack of its own.",
  function(name, options)
    options = D.options(options, {roles = "table", rack = "string", replaces = "string"})
    local region, roles, rack = D.region(), options.roles or {"database", "storage"}, options.rack or name
    local member = core.new_machine(D.check(name, "string", "a node's name"), roles, rack, false)
    order("add node " .. name, region, options.replaces and {action = "REPLACE", node = D.node(options.replaces), members = {member}}
      or {action = "APPLY", members = members_with(region, member)})
    core.new_machine(name, roles, rack, true)
    settle(region)
  end)

D.verb("recover(LOST_NODES)", "Continues from the surviving replicas after erase() has cost a majority. It may lose acknowledged writes.",
  function(lost)
    if not core.simulated then D.fail("a scenario cannot do this to a live cluster; use `dunlin recover`") end
    for _, node in ipairs(D.check(lost, "table", "the lost nodes")) do D.node(node) end
    local region = core.region_of(D.node(lost[1]))
    local recovered, why = D.poll(2 * order_patience, function()
      local left = send_order(region, "/recover", "RecoveryOrder", {lost = lost}, "RecoveryPlan")
      return left.refusal == "" and #left.partitions == 0, left.partitions[1] and left.partitions[1].obstacle or left.refusal
    end, 1)
    if not recovered then D.fail("cannot recover: %s", why) end
    D.tell("recover without %s", table.concat(lost, ", "))
  end)

-- ---- balancing and regions ----

D.verb("set_balance([{KEY = VALUE, …} [, REGION]])", "Sets keys of [balance] for the cluster. Without keys, the file's values hold again.",
  function(settings, region)
    local members = {}
    for key, value in D.pairs(D.check(settings or {}, "table", "the settings")) do
      if type(value) == "table" then D.fail('write a setting as in `dunlin admin balance set`: {["accept.ceiling"] = 0.9}') end
      members[#members + 1] = core.json_of_text(D.tostring(key)) .. ": " .. core.json_of_text(D.tostring(value))
    end
    local body = #members == 0 and '{"reset": true}' or '{"set": {' .. table.concat(members, ", ") .. "}}"
    local done, why = D.call_any(D.nodes(nil, D.region(region)), "POST", "/balance", body)
    if not done then D.fail("cannot change the balancing: %s", why) end
    D.tell("change the balancing: %s", body)
  end)

local function region_order(region, fields)
  local report = send_order(region, "/region", "RegionOrder", fields, "RegionReport")
  return report.refusal == "" and report or D.fail("%s: %s", region, report.refusal)
end

local function home_known_to(region)
  for _, one in ipairs(D.granted(D.view(region, "/region", "RegionReport")).regions) do
    if one.state == "home" then return one.name end
  end
  return D.region(region)
end
D.verb("home_region([REGION])", "Returns the home region, as that region knows it.", home_known_to)

D.verb("reaches(REGION, OTHER)", "Calls OTHER from the region, and returns whether it answers.", function(region, other)
  return D.view(region, "/region-probe/" .. D.region(D.check(other, "string", "a region")), "RegionReport").refusal == ""
end)

D.verb("promote(REGION [, LOST])", "Makes the region the home. LOST names a home that is gone.", function(region, lost)
  region = D.region(D.check(region, "string", "a region"))
  local report = region_order(region, {action = "promote", region = lost and D.region(lost)})
  D.tell("promote %s", region)
  for _, one in ipairs(report.consequences) do D.tell("%s", one) end
  D.sleep(1)
end)

D.verb("readmit(REGION)", "Makes the home accept a revoked region again.", function(region)
  region = D.region(D.check(region, "string", "a region"))
  local other = core.regions[core.regions[1] == region and #core.regions or 1]
  region_order(home_known_to(other), {action = "readmit", region = region})
  D.tell("readmit %s", region)
  D.sleep(1)
end)

--- Does for new regions what `dunlin up` does for real ones.
function D.join_regions()
  for _, guest in ipairs {table.unpack(core.regions, 2)} do
    region_order(guest, {action = "join", token = region_order(D.region(), {action = "invite", region = guest}).token})
    if not D.poll(order_patience, function() return region_order(guest, {action = "list"}).settled end) then
      D.fail("%s has not copied the directory of the home region", guest)
    end
    D.sleep(1)  -- each node looks at the regions within this time
  end
end

-- ---- backups ----

local busy = false

--- Runs a primitive of backup_primitives.cpp. A second one would stall the first, so it waits for its turn.
function D.blocking(primitive, region, ...)
  while busy do D.sleep "5ms" end
  local nodes, words = D.nodes("access", region), {...}
  local fine, outcome = D.await(function(done)
    primitive(nodes, words, function(...)
      busy = false
      done(...)
    end)
    busy = true
  end)
  return fine and outcome or D.fail("%s", outcome)
end

local function bucket_name(path)
  return D.check(path, "string", "a bucket"):match "^/([%l%d][%l%d.-]+[%l%d])/?$" or D.fail('write a bucket as "/name", not "%s"', path)
end
D.bucket_name = bucket_name

local regions_of_backups = {}

D.verb("backup(BUCKET)", 'Backs up "/bucket" into memory, and returns the name of the backup.', function(path)
  local bucket, _, region = D.locate(bucket_name(path))
  local name = D.blocking(core.back_up, region, bucket.name)
  regions_of_backups[name] = region
  D.tell("back up %s", path)
  return name
end)

D.verb("backup_status([REGION])", "Returns the schedule of backups: .to, .trouble, and .state with the last .verified backup.", function(region)
  return D.granted(D.view(region, "/v1/backups", "backup_job.Report"))
end)

D.verb("run_backup([REGION])", "Lets the cluster take its scheduled backup now, and does not wait for it.", function(region)
  D.granted(D.order_patiently(D.region(region), "/v1/backups", "backup_job.Order", {run = true}, "backup_job.Report"))
  D.tell "request a scheduled backup"
end)

D.verb("restore(BACKUP, BUCKET)", 'Restores a backup as the new "/bucket", and returns the number of versions.', function(name, path)
  local region = regions_of_backups[name] or D.fail("this run has taken no such backup; use the result of backup()")
  if #bucket_name(path) > 63 then D.fail("the name of a bucket has at most 63 characters") end
  if pcall(D.locate, path) then D.fail("the bucket %s exists; restore under a new name", path) end
  core.leave_out("/" .. bucket_name(path) .. "/", "created by `restore`")
  local versions = tonumber(D.blocking(core.restore, region, name, bucket_name(path)))
  D.tell("restore %d versions as %s", versions, path)
  return versions
end)
