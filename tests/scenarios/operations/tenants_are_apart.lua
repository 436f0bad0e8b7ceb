-- A tenant's bucket is closed to the default account, and its requests are recorded.
local door, name = nodes("access")[1], "customer" .. random(1e9)
local key = create_tenant(name, {weight = 2})
local own, path = s3(door, {key = key}), "/" .. name .. "/key"
expect(own:put("/" .. name).ok and own:put(path, "private").ok, "the tenant cannot write")
expect(s3(door):get(path).status == 403, "the default account reads a tenant's object")

suspend_tenant(name)
expect(own:get(path).status == 403, "a suspended tenant reads")
resume_tenant(name)
set_tenant(name, {requests_per_second = 100})
expect(own:get(path).body == "private", "the object is gone after the suspension")

local sent = {}
for _, line in ipairs(usage(name)) do sent[line.item] = line.bytes_out end
expect(sent["s3:GetObject"] == #"private", "the read is not recorded once")

create_tenant(name .. "-gone")
delete_tenant(name .. "-gone")
local states = {}
for _, one in ipairs(tenants()) do states[one.tenant.name] = one.tenant.state end
expect(states[name] == "ACTIVE" and states[name .. "-gone"] == "DELETED", "the list has wrong states")
expect(#pools() == 0, "the topology has no pools")
