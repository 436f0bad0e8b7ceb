-- No node serves the objects of a disabled KMS key, and a rotation leaves them readable.
needs {nodes = 3}

local key = create_kms_key "payroll"
local store = s3 "n1"
expect(store:put("/salaries").ok, "the bucket is not created")
local headers = {["x-amz-server-side-encryption"] = "aws:kms", ["x-amz-server-side-encryption-aws-kms-key-id"] = key.arn}
expect(store:request("PUT", "/salaries/may", {headers = headers, body = "figures"}).ok, "the write fails")

local function statuses()
  local all = {}
  for _, node in ipairs {"n1", "n2", "n3"} do all[#all + 1] = s3(node):request("GET", "/salaries/may").status end
  return table.concat(all, " ")
end

expect(rotate_kms_key("payroll").version == 2, "the key has no new version")
expect(statuses() == "200 200 200", "the rotation has made the object unreadable")
disable_kms_key "payroll"
expect(statuses() == "400 400 400", "a node serves the object of a disabled key")
expect(not kms_keys()[2].enabled, "the list shows the key as enabled")
enable_kms_key "payroll"
expect(statuses() == "200 200 200", "the object stays unreadable")
