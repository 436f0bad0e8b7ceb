-- A user may do what its policy allows, until its key is deleted.
local door = nodes("access")[1]
local root, name = s3(door), "reader" .. random(1e9)
root:put "/rights"
expect(root:put("/rights/key", "shared").ok, "the write fails")

local first = create_user(name, "AmazonS3ReadOnlyAccess")
local reader = s3(door, {user = name})
expect(reader:get("/rights/key").body == "shared", "the user cannot read")
expect(reader:put("/rights/key", "changed").status == 403, "the user can write")
expect(iam("ListUsers"):find(name), "the user is not listed")

local second = s3(door, {key = create_key(name)})
delete_key(first)
eventually("5s", "the deleted key is refused", function() return reader:get("/rights/key").code == "InvalidAccessKeyId" end)
expect(second:get("/rights/key").ok, "the other key is refused too")

-- The final check must read these keys although no user may.
root:put("/rights/large", ("x"):rep(1500000))
root:delete "/rights/gone"
local deny = [[{"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::rights/*"}]}]]
expect(root:request("PUT", "/rights", {query = {policy = true}, body = deny}).ok, "the policy is refused")
expect(root:get("/rights/key").status == 403, "the policy does not hold")
