-- The secret of a new access key is sealed, and the key still signs.
create_user "sealed"
local before = eventually("30s", "the cluster reports its sealing keys", function() return sealing() end)
local key = create_key "sealed"
local after = rewrap()
expect(after.plain_secrets == 0 and after.sealed_secrets == before.sealed_secrets + 1, "the new secret is not sealed")
expect(after.keys[1].seals and not after.keys[1].can_retire, "the first key could be retired")
expect(s3("n1", {key = key}):get("/").status ~= 503, "the secret cannot be opened")
