-- X5: what a plain tree does not know: ACLs, delegations, snapshots, quotas and lifecycle rules.
file_bucket "/home"
local client, store = files("a1", "/home"), s3 "a2"

local function write(path, length)
  local opened = client:open(path, "w")
  local answer = opened.ok and opened.file:write(("x"):rep(length)) or opened
  if opened.ok then opened.file:close() end
  return answer
end

write("secret", 1)
expect(client:set_acl("secret", "D::1001:r,A::EVERYONE@:r").ok, "the ACL is refused")
expect(files("a1", "/home", {uid = 1001}):open "secret".status == "ACCESS", "a later entry overrides a denial")

client:mkdir "a"
for _, path in ipairs {"a/file", "a.b", "a0"} do write(path, 1) end
expect(store:list "/home/", "the bucket cannot be listed")

snapshot("/home", "before")
write("a/later", 1)
expect(table.concat(client:list "a/.snapshot/before".names, " ") == "file", "the snapshot has a later file")

for _, path in ipairs {"small", "small/deep"} do client:mkdir(path) end
write("small/deep/old", 600)
write("outside", 300)
set_quota("/home/small", {bytes_max = 1000})
eventually("10s", "the quota is counted", function() return not quota "/home/small".counting end)
expect(write("small/new", 600).status == "DQUOT", "the quota lacks a subdirectory's file")
expect(client:rename("outside", "small/moved").ok and write("small/new", 200).status == "DQUOT", "the quota lacks a moved file")

-- This client never returns its delegation, so nobody may change the file within its lease.
sleep "5s"
expect(files("a1", "/home", {delegations = true}):open "a0".delegated, "a quiet file is not delegated")
local began = now()
eventually("60s", "S3 replaces the delegated file", function() return store:put("/home/a0", "new").ok end)
expect(now() - began >= 10, "S3 has changed a delegated file at once")

-- A new partition knows the quota, and each knows what the others hold.
client:mkdir "wide"
for number = 1, 12 do client:mkdir("wide/" .. number) end
set_quota("/home/wide", {bytes_max = 1000})
write("wide/full", 1000)
local is_split = false
go(function() is_split = split "/home//55" and split "/home//aa" end)
repeat
  local is_last = is_split
  for number = 1, 12 do expect(not write(("wide/%d/more"):format(number), 500).ok, "a split bucket exceeds a quota") end
until is_last

-- A file is as old as its present name.
file_bucket "/aging"
local aging = files("a1", "/aging")
aging:open("old", "w").file:close()
sleep "35s"
expect(aging:rename("old", "tmp-old").ok, "the rename fails")
local rule = "<Rule><Status>Enabled</Status><Filter><Prefix>tmp-</Prefix></Filter><Expiration><Days>2</Days></Expiration></Rule>"
expect(store:request("PUT", "/aging", {query = {lifecycle = ""}, body = "<LifecycleConfiguration>" .. rule .. "</LifecycleConfiguration>"}).ok,
       "the rule is refused")
sleep "15s"
expect(aging:stat "tmp-old".ok, "a file has expired by its mtime")
eventually("60s", "the file expires", function() return aging:stat "tmp-old".status == "NOENT" end)
