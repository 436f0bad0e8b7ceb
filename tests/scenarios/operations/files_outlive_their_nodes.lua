-- An NFS client keeps its open files and locks while nodes die, and loses them when it dies itself.
needs {database = 3, balancer = 1}
file_bucket "/shared"
local ann, bob = files("balancer", "/shared"), files("balancer", "/shared")
expect(ann:mkdir "work".ok and bob:mkdir "work".status == "EXIST", "a directory is made twice")
local log = ann:open("work/log", "x").file
local text = ("0123456789"):rep(110000)
expect(log:write(text).ok and log:lock().ok, "the file takes no write or no lock")
expect(explain(log:truncate(#text)):find "NFS SETATTR in /shared.*router ModuleCall", "the request is not explained")

crash(eventually("10s", "the bucket has a leader", function() return leader(partition_of "/shared/work") end))
ann:move_to "balancer"
local theirs = bob:open("work/log", "w").file
expect(theirs:lock(5, 1).status == "DENIED", "the lock is lost")
expect(log:write("!", #text).ok and theirs:read().body == text .. "!", "a write is lost")
heal()
eventually("30s", "the cluster is ready", ready)

expect(bob:link("work/log", "copy").ok and bob:rename("work", "done").ok and bob:remove "done/log".ok, "a name cannot be changed")
expect(table.concat(ann:list().names, " ") == "copy done" and ann:stat "copy".size == #text + 1, "the clients see different trees")
expect(ann:open "work/log".status == "NOENT", "a removed file opens")
expect(s3("balancer"):get("/shared/copy").body == text .. "!", "S3 reads other bytes")

ann:reboot()
eventually("5s", "the lock of the rebooted client is free", function() return theirs:lock().ok end)
expect(theirs:unlock().ok and theirs:close().ok and bob:unmount().ok and ann:unmount().ok, "a client cannot leave")
expect(not pcall(files, "balancer", "/nothing"), "a missing bucket is mounted")
