-- Quotas limit a bucket, and a directory of a file bucket.
needs {balancer = 1}
local store = s3 "balancer"
store:put "/limited"
store:put("/limited/first", "1")
set_quota("/limited", {objects_max = 1})
expect(quota("/limited").objects == 1 and store:put("/limited/second", "2").code == "QuotaExceeded", "the bucket takes another object")
set_quota "/limited"
expect(quota "/limited" == nil and store:put("/limited/second", "3").ok, "the quota has stayed")

file_bucket "/volumes"
local client = files("balancer", "/volumes")
client:mkdir "small"
set_quota("/volumes/small", {bytes_max = 100000})
local file = client:open("small/data", "w").file
expect(file:write(("x"):rep(50000)).ok and file:write(("y"):rep(60000), 50000).status == "DQUOT", "the directory takes too much")
expect(quota("/volumes/small").bytes_max == 100000 and directory_quotas("/volumes")[1].path == "/volumes/small", "the quota is not listed")
set_quota "/volumes/small"
expect(file:write(("z"):rep(60000), 50000).ok, "the quota has stayed")

file_bucket "/emptied"
store:put("/emptied/kept/", "")
set_quota("/emptied/kept", {bytes_max = 1000})
expect(empty_bucket("/emptied").first_left[1].reason:find "it has a quota", "an emptying does not say why it leaves the directory")
