-- CLASSES: storage classes and the policies of buckets.
local _, D = ...

local function order(region, fields)
  local report = D.order_patiently(D.region(region), "/v1/classes", "classes.ClassOrder", fields, "classes.ClassReport")
  if report.refusal ~= "" then D.fail("the order is refused: %s", report.refusal) end
  return report
end

D.verb("add_class(NAME, DEFINITION [, REGION])", 'Adds a storage class, such as {copies = 2} or {data = 4, parity = 2, domain = "RACK"}.',
  function(name, definition, region)
    order(region, {action = "ADD", name = name, definition = definition})
    D.tell("add the class %s", name)
  end)

D.verb("storage_classes([REGION])", "Lists the storage classes with their state.", function(region)
  return order(region, {action = "LIST"}).classes
end)

D.verb("set_class(BUCKET, NAME [, REGION])", "Gives the bucket that storage class. Its data move in the background.", function(path, name, region)
  order(region, {action = "SET", bucket = D.bucket_name(path), policy = {tiers = {{storage_class = "STANDARD", class_name = name}}}})
  D.tell("move %s to the class %s", path, name)
end)

D.verb("map_class(STORAGE_CLASS, NAME [, REGION])", 'Maps an S3 storage class, such as "GLACIER", to that class in all buckets that do not map it.',
  function(storage_class, name, region)
    order(region, {action = "MAP", policy = {tiers = {{storage_class = storage_class, class_name = name}}}})
    D.tell("map %s to the class %s", storage_class, name)
  end)

D.verb("protection(BUCKET [, REGION])", 'Counts its bytes by protection, such as {["4+2"] = 8000000, pending = 0}.', function(path, region)
  local sums, fields = {pending = 0}, {action = "SHOW", bucket = D.bucket_name(path)}
  repeat
    local report = order(region, fields)
    for _, share in ipairs(report.shares) do
      sums[share.protection] = (sums[share.protection] or 0) + share.bytes
      sums.pending = sums.pending + share.pending_bytes
    end
    fields.after = report.next
  until report.next == ""
  return sums
end)
