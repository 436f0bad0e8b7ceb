-- KMS: the keys of SSE-KMS.
local _, D = ...

local function order(fields, options)
  options = D.options(options, {tenant = "string", region = "string"})
  fields.tenant = options.tenant
  local report = D.order_patiently(D.region(options.region), "/v1/kms", "kms.KeyOrder", fields, "kms.KeyReport")
  if report.refusal ~= "" then D.fail("the order is refused: %s", report.refusal) end
  return report
end

local function change(action)
  return function(name, options) return order({action = action, key_name = D.check(name, "string", "a key's name")}, options).keys[1] end
end

D.verb("create_kms_key(NAME [, OPTIONS])", "Creates a key for SSE-KMS, and returns it. OPTIONS may have a tenant and a region.", change "CREATE")
D.verb("disable_kms_key(NAME [, OPTIONS])", "Refuses all reads and writes of the objects that use the key.", change "DISABLE")
D.verb("enable_kms_key(NAME [, OPTIONS])", "Makes the objects of a disabled key readable again.", change "ENABLE")
D.verb("rotate_kms_key(NAME [, OPTIONS])", "Uses a new version of the key for new objects.", change "ROTATE")

D.verb("kms_keys([OPTIONS])", "Lists the keys, each with its .name, .account, .arn, .enabled and .version.", function(options)
  local all, fields = {}, {action = "LIST"}
  repeat
    local report = order(fields, options)
    table.move(report.keys, 1, #report.keys, #all + 1, all)
    fields.after = report.next
  until report.next == ""
  return all
end)
