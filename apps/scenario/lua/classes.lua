-- CLASSES: storage classes, external stores and the policies of buckets.
local core, D = ...

local function order(region, fields)
  return D.granted(D.order_patiently(D.region(region), "/v1/classes", "classes.ClassOrder", fields, "classes.ClassReport"))
end

D.verb("add_class(NAME, DEFINITION [, REGION])", 'Adds a storage class, such as {copies = 2} or {data = 4, parity = 2, domain = "RACK"}.',
  function(name, definition, region)
    order(region, {action = "ADD", name = name, definition = definition})
    D.tell("add the class %s", name)
  end)

D.verb("storage_classes([REGION])", "Lists the storage classes with their state.", function(region)
  return D.granted(D.view(region, "/v1/classes", "classes.ClassReport")).classes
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
  local sums = {pending = 0}
  for _, share in ipairs(D.view_all(region, "/protection/" .. D.bucket_name(path) .. "/", "classes.ClassReport", "shares")) do
    sums[share.protection] = (sums[share.protection] or 0) + share.bytes
    sums.pending = sums.pending + share.pending_bytes
  end
  return sums
end)

D.verb("is_pinned(BUCKET [, REGION])", "True once its metadata lie only on nodes with the labels of its class.", function(path, region)
  return D.granted(D.view(region, "/protection/" .. D.bucket_name(path) .. "/", "classes.ClassReport")).pinning == "PINNED"
end)

local function order_class(action, story)
  return function(name, region)
    order(region, {action = action, name = D.check(name, "string", "a class's name")})
    D.tell(story, name)
  end
end

D.verb("default_class(NAME [, REGION])", "Chooses the class of all buckets that name none. Their data move in the background.",
  order_class("MAKE_DEFAULT", "make %s the default class"))
D.verb("remove_class(NAME [, REGION])", "Removes a class or a store that no policy names.", order_class("REMOVE", "remove the class %s"))

-- ---- external stores ----

D.verb("add_store(NAME, URL [, OPTIONS])", "Adds another S3 store as a class. OPTIONS has its access_key and secret_key, unless it is a stand-in.",
  function(name, url, options)
    options = D.options(options, {access_key = "string", secret_key = "string", signing_region = "string", insecure = "boolean", region = "string"})
    if not (options.access_key and options.secret_key or pcall(core.expect_stand_in)) then D.fail("give the store's access_key and secret_key") end
    local store = {url = D.check(url, "string", "a URL"), region = options.signing_region, access_key = options.access_key or "stand-in"}
    order(options.region, {action = "ADD", name = D.check(name, "string", "a store's name"), definition = {store = store},
                           secret_key = options.secret_key or "stand-in", insecure = options.insecure})
    D.tell("add the store %s", name)
  end)

D.verb("audit_store(NAME [, REGION])", "Counts the pages that are .stored in a store, .unknown there, or .missing.", function(name, region)
  return order(region, {action = "AUDIT", name = D.check(name, "string", "a store's name")}).audit
end)

D.verb("claim_store(NAME [, REGION])", "Lets only this cluster delete the pages of a store.", order_class("CLAIM", "claim the store %s"))

D.verb("claim_cluster([REGION])", "Resumes the outgoing work of a cluster that has moved, and claims all its stores.", function(region)
  order(region, {action = "CLAIM"})
  D.tell("claim the cluster")
end)
