-- A file bucket is encrypted while a client has a file open, and both protocols read the old and the new bytes.
needs {balancer = 1}
local store = s3 "balancer"
file_bucket "/letters"
local client = files("balancer", "/letters")
local file = client:open("draft", "w").file
expect(file:write("plain, ").ok, "the first write fails")
encrypt_files "/letters"
expect(file:write("then encrypted", 7).ok, "the second write fails")
expect(file:read().body == "plain, then encrypted", "NFS reads other bytes")
expect(store:get("/letters/draft").body == "plain, then encrypted", "S3 reads other bytes")
expect(file:close().ok and client:unmount().ok, "the client cannot leave")
