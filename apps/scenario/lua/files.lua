-- FILES: file buckets and their NFS clients.
local _, D = ...

local function order(region, fields)
  return D.order_patiently(D.region(region), "/v1/buckets", "files.BucketOrder", fields, "files.BucketReport")
end

D.verb("file_bucket(BUCKET [, REGION])", 'Creates the file bucket "/name", which the networks of nfs.clients may mount.',
  function(path, region)
    local report = order(region, {action = "CREATE", bucket = D.bucket_name(path), files = {}, default_clients = true})
    if report.refusal ~= "" then D.fail("cannot create %s: %s", path, report.refusal) end
    D.tell("create the file bucket %s", path)
  end)

D.verb("nfs_clients([REGION])", "Lists the NFS clients, each with the nodes that serve its sessions.", function(region)
  local all, report = {}, {next = ""}
  repeat
    report = order(region, {action = "SESSIONS", after = report.next})
    if report.refusal ~= "" then D.fail("cannot list the NFS clients: %s", report.refusal) end
    table.move(report.clients, 1, #report.clients, #all + 1, all)
  until report.next == ""
  return all
end)
