-- Walks over the contents of a bucket. The node signs, as the root user of the bucket's account.
local core, D = ...

local function walk_options(given, with_depth)
  return D.options(given, {prefix = "string", tenant = "string", region = "string", depth = with_depth and "number" or nil})
end

local function call_bucket(action, bucket, options, parameters)
  local query = {{key = "prefix", value = options.prefix or ""}}
  for key, value in D.pairs(parameters) do query[#query + 1] = {key = key, value = value} end
  local order = {action = action, tenant = options.tenant, bucket = (D.check(bucket, "string", "a bucket's name"):gsub("^/", "")), query = query}
  local report
  D.poll(30, function()
    report = D.granted(D.order_patiently(D.region(options.region), "/v1/accounts", "tenants.AccountOrder", order, "tenants.AccountReport"))
    return report.status < 500
  end)
  if not report then D.fail("no access node takes the request") end
  return report.status < 300 and core.value_of_json(report.body) or D.fail("%s", report.body:match("<Message>(.-)</Message>") or report.body)
end

local function read_rows(bucket, options, parameters)
  local all = {}
  repeat
    local page = call_bucket("GET_BUCKET", bucket, options, parameters)
    table.move(page.rows, 1, #page.rows, #all + 1, all)
    parameters.after = page.next
  until page.next == ""
  return all
end

local function run_order(kind, bucket, options, to, snapshot)
  options = walk_options(options)
  core.leave_out("/" .. D.check(bucket, "string", "a bucket's name"):gsub("^/", "") .. "/", "emptied or rewound")
  local progress = call_bucket("POST_BUCKET", bucket, options, {[kind] = "true", to = to, snapshot = snapshot})
  while progress.state == "RUNNING" do
    D.sleep(0.2)
    progress = call_bucket("GET_BUCKET", bucket, options, {[kind] = "true"})
  end
  return progress
end

D.verb("empty_bucket(BUCKET [, OPTIONS])", "Removes all its versions and uploads. Returns .state, .removed, .left and .first_left.",
  function(bucket, options) return run_order("dunlin-empty", bucket, options) end)

D.verb("rewind_bucket(BUCKET, TO [, OPTIONS])",
  "Puts it back as it was at a .modified_ms of its inventory, or in the snapshot of that name. Also returns .restored, .begun_ms and .undo_snapshot.",
  function(bucket, to, options)
    if type(to) == "string" then return run_order("dunlin-rewind", bucket, options, nil, to) end
    return run_order("dunlin-rewind", bucket, options, ("%d"):format(D.check(to, "number", "a time in ms")))
  end)

D.verb("folder_sizes(BUCKET [, OPTIONS])", "Returns .objects, .bytes, .old_versions, .old_bytes and .delete_markers by folder.",
  function(bucket, options)
    options = walk_options(options, true)
    local all = {}
    for _, one in ipairs(read_rows(bucket, options, {["dunlin-folders"] = "true", depth = D.tostring(options.depth or 1)})) do
      for name, value in D.pairs(all[one.name] or {}) do
        if name ~= "name" then one[name] = one[name] + value end
      end
      all[one.name] = one
    end
    return all
  end)

D.verb("inventory(BUCKET [, OPTIONS])", "Lists all its versions, with .key, .version, .state, .size and .modified_ms.",
  function(bucket, options) return read_rows(bucket, walk_options(options), {["dunlin-inventory"] = "true"}) end)
