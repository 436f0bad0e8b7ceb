-- NODES: what the admin API of a single node reports and changes.
local core, D = ...

--- Returns the body of the answer. The status `also` is no error either.
local function call(node, method, path, body, also)
  local status, text, why = D.await(core.administer, D.node(node), method, path, body or "")
  if status ~= 200 and status ~= also then D.fail("%s: %s", node, why) end
  return text
end

local function report_at(path) return function(node) return core.value_of_json(call(node, "GET", path)) end end

D.verb("health(NODE)", "Returns whether the node is .live and .ready, as its health checks say.", function(node)
  local function passes(path) return D.await(core.administer, D.node(node), "GET", path, "") == 200 end
  return {live = passes "/health/live", ready = passes "/health/ready"}
end)

D.verb("node_status(NODE)", "Returns the node's status, with its .troubles and .warnings.", report_at "/status")
D.verb("coherence(NODE)", "Returns the state of the node's caches and queue.", report_at "/coherence")
D.verb("balance(NODE)", "Returns how the node places and accepts connections.", report_at "/balance")
D.verb("known_nodes(NODE)", "Returns the topology that the node works with.", report_at "/nodes")
D.verb("lost_updates(NODE)", "Returns how many cache updates the node has dropped on purpose.", report_at "/faults")
D.verb("setting_keys(NODE)", "Returns the .values and the .default of each key of the cluster's settings.", report_at "/setting-keys")
D.verb("traffic(NODE)", "Returns how many .s3 and .nfs requests the node has served, and its .errors.", report_at "/traffic")
D.verb("traffic_history(NODE)", "Returns the node's traffic of the last hour. A simulated node begins to record at the first call.",
  report_at "/v1/history")

D.verb("metrics_text(NODE)", "Returns the node's metrics as Prometheus reads them.", function(node) return call(node, "GET", "/metrics") end)
D.verb("node_log(NODE)", "Lists the last lines of the node's log.", function(node) return report_at "/log"(node).lines end)

D.verb("requests(NODE [, KIND])", 'Lists the last requests of a node, or only the "slow" or the "failed" ones.', function(node, kind)
  if kind ~= nil and kind ~= "slow" and kind ~= "failed" then D.fail('a kind is "slow" or "failed"') end
  return report_at("/requests/" .. (kind or ""))(node).hops
end)

D.verb("can_stop(NODE)", "Returns whether the cluster can spare the node now, and the list of obstacles.", function(node)
  local said = core.value_of_json(call(node, "GET", "/v1/can-stop/", nil, 503))
  if said.error then D.fail("%s: %s", node, said.error) end
  return said.can_stop, said.obstacles
end)

D.verb("drop_caches(TYPE [, NODE])", "Empties the near caches of a type on all nodes, or on one.", function(cached, only)
  local body = '{"drop": true, "type": ' .. core.json_of_text(D.check(cached, "string", "a cache's type")) .. "}"
  for _, node in ipairs(only and {only} or core.nodes_with()) do
    for _, cache in ipairs(core.value_of_json(call(node, "POST", "/cache", body)).caches) do
      if cache.error ~= "" then D.fail("%s: %s", node, cache.error) end
    end
  end
  D.tell("drop the %s caches", cached)
end)

-- ---- discovery ----

local function members(node, method, path, body) return core.message_of_json("Members", call(node, method, path, body)).instances end

local function instance_path(group, id) return ("/v1/groups/%s/%s"):format(D.path_word(group, "a group"), D.path_word(id, "an id")) end

D.verb("set_duty(NODE, DUTY)", 'Marks a node as "in_service", "draining" or in "maintenance".', function(node, duty)
  members(node, "POST", "/duty", core.json_of_message("SetDuty", {member = node, duty = D.check(duty, "string", "a duty")}))
  D.tell("set the duty of %s to %s", node, duty)
end)

D.verb("group_members(NODE [, GROUP])", "Lists the members of all groups or of one, as the node knows them.", function(node, group)
  return members(node, "GET", "/v1/groups/" .. (group and D.path_word(group, "a group") or ""))
end)

D.verb("join_group(NODE, GROUP, ID [, {address = TEXT, ttl = TIME}])", "Registers an instance of an application at a node, or renews its lease.",
  function(node, group, id, options)
    options = D.options(options, {address = "string", ttl = "any"})
    local body = ('{"address": %s, "ttl": "%.0fms"}'):format(core.json_of_text(options.address or ""), D.seconds(options.ttl or 10) * 1000)
    members(node, "PUT", instance_path(group, id), body)
  end)

D.verb("leave_group(NODE, GROUP, ID)", "Removes an instance of an application.", function(node, group, id)
  members(node, "DELETE", instance_path(group, id))
end)
