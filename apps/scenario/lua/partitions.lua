-- PARTITIONS: regions, their nodes, and what the current cluster map says.
local core, D = ...

local bucket_timeout_ms = 5000

--- Checks a region's name. The default is the home region.
function D.region(name)
  for _, known in ipairs(core.regions) do
    if name == nil or name == known then return known end
  end
  D.fail("there is no region '%s'; %s", D.tostring(name), (core.suggest(D.tostring(name), core.regions)))
end

D.verb("regions()", "Lists the regions, beginning with the home region.", function() return {table.unpack(core.regions)} end)

D.nodes = D.verb("nodes([ROLE [, REGION]])", "Lists all nodes, or those with a role: database, storage, access, queue or balancer.",
  function(role, region)
    local names = {}
    for _, name in ipairs(core.nodes_with(role and D.check(role, "string", "a role"))) do
      if region == nil or core.region_of(name) == D.region(region) then names[#names + 1] = name end
    end
    return names
  end)

local newest = {}  -- by region; it still serves while no node answers

function D.learn_maps()
  D.ask_all({ask = {name = "router"}}, function(node, answer)
    local region, map = core.region_of(node), core.decode(answer.message, answer.payload)
    if newest[region] and newest[region].map.epoch >= map.epoch then return end
    newest[region] = {map = map, encoded = answer.payload}
    for _, member in ipairs(map.members) do core.set_removed(member.name, member.state == "REMOVED") end
  end)
end

--- Returns the newest map that any node of the region has, as a table and encoded.
function D.map(region)
  D.learn_maps()
  local found = newest[region] or D.fail("no node of %s has a cluster map", region)
  return found.map, found.encoded
end

D.partitions = D.verb("partitions([REGION])", "Lists the partitions of the current map; 0 is the root partition.", function(region)
  local all = {0}
  for i, one in ipairs(D.map(D.region(region)).partitions) do all[i + 1] = one.id end
  D.sort(all)
  return all
end)

D.verb("bucket_size(BUCKET [, REGION])", "Returns the bucket's .bytes, .objects and .classes, and whether they are .exact.", function(bucket, region)
  local name = D.check(bucket, "string", "a bucket's name"):gsub("^/", "")
  local report = D.order_patiently(D.region(region), "/v1/sizes", "sizes.SizeRequest", {bucket = name}, "sizes.SizeReport")
  if report.refusal ~= "" then D.fail("the size cannot be read: %s", report.refusal) end
  return report.buckets[1] or D.fail("the bucket '%s' lies in another region", name)
end)

D.verb("leader(PARTITION [, REGION])", "Returns the node that leads the partition now, or nil.", function(partition, region)
  partition = math.tointeger(partition) or D.fail('a partition is a number; partition_of "/bucket" gives it')
  local found = partition >> 32 == 0 and D.await(core.find_leader, partition, D.region(region))
  if found then return found end
  local all = D.partitions(region)
  for _, id in ipairs(all) do
    if id == partition then return nil end
  end
  D.fail("there is no partition %d; there are %s", partition, table.concat(all, ", "))
end)

local function bucket_in(region, name)
  local query = {route = {partition = 0}, query = {get_bucket = {name = name}}, timeout_ms = bucket_timeout_ms}
  local answering = {}
  D.ask_all({ask = {name = "router"}}, function(node) answering[node] = true end)
  for _, node in ipairs(D.nodes(nil, region)) do
    local reply = answering[node] and D.try_ask(node, "router", "RoutedQuery", query)
    if reply then return reply.buckets[1] or D.fail("there is no bucket '%s'", name) end
  end
  D.fail("no node of %s can look up the bucket '%s'", region, name)
end

--- Returns the record of the path's bucket, the key, and the bucket's region.
function D.locate(path)
  local name, key = D.check(path, "string", "a path"):match "^/?([^/]*)/?(.*)$"
  local bucket = bucket_in(D.region(), name)
  if bucket.state ~= "ELSEWHERE" then return bucket, key, D.region() end
  return bucket_in(D.region(bucket.region), name), key, bucket.region
end

function D.owner(region, bucket_id, key) return core.owner(select(2, D.map(region)), bucket_id, key) end

D.verb("partition_of(PATH)", 'Returns the partition of "/bucket/key", or the first one of "/bucket". '
    .. "Outside the home region it also returns the region.",
  function(path)
    local bucket, key, region = D.locate(path)
    local partition = D.owner(region, bucket.id, key)
    if region == D.region() then return partition end
    return partition, region
  end)
