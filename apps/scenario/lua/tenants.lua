-- TENANTS: accounts, their usage, and pools.
local _, D = ...

local function order(fields, region)
  local report = D.order_patiently(D.region(region), "/v1/tenants", "tenants.TenantOrder", fields, "tenants.TenantReport")
  if report.refusal ~= "" then D.fail("the order is refused: %s", report.refusal) end
  if #report.missing > 0 then D.fail("the report is incomplete: %s", report.missing[1]) end
  return report
end

local function change(action, tenant, limits)
  local fields = {action = action, tenant = D.check(tenant, "string", "a tenant's name")}
  local kinds = {weight = "number", requests_per_second = "number", bytes_per_second = "number", space_bytes = "number"}
  for name, value in D.pairs(D.options(limits, kinds)) do fields[name] = value end
  return order(fields)
end

local function all_pages(fields, list, region)
  local all = {}
  repeat
    local report = order(fields, region)
    table.move(report[list], 1, #report[list], #all + 1, all)
    fields.after = report.next
  until report.next == ""
  return all
end

D.verb("create_tenant(NAME [, LIMITS])", "Creates a tenant, and returns the key of its root user with its .account.", function(name, limits)
  local report = change("CREATE", name, limits)
  return {account = report.tenants[1].tenant.account, access_key = report.access_key, secret_key = report.secret_key}
end)

D.verb("set_tenant(NAME, LIMITS)", "Changes weight, requests_per_second, bytes_per_second or space_bytes.", function(name, limits)
  change("SET", name, limits)
end)
D.verb("suspend_tenant(NAME)", "Refuses the tenant's keys, and all requests for its buckets.", function(name) change("SUSPEND", name) end)
D.verb("resume_tenant(NAME)", "Ends a suspension.", function(name) change("RESUME", name) end)
D.verb("delete_tenant(NAME)", "Deletes a tenant that has no buckets.", function(name) change("DELETE", name) end)

D.verb("tenants([REGION])", "Lists the accounts, each with its .tenant, .used_bytes and .buckets.", function(region)
  return all_pages({action = "LIST"}, "tenants", region)
end)

D.verb("usage([TENANT [, REGION]])", "Lists this month's usage in lines of bucket, item, requests, bytes_in and bytes_out.", function(tenant, region)
  return all_pages({action = "USAGE", tenant = tenant and D.check(tenant, "string", "a tenant's name")}, "lines", region)
end)

D.verb("pools([REGION])", "Lists the pools, each with its name and the history of its decisions.", function(region)
  local report = D.order_patiently(D.region(region), "/layout", "LayoutOrder", {}, "LayoutReport")
  if report.refusal ~= "" then D.fail("cannot list the pools: %s", report.refusal) end
  return report.pools
end)
