-- X5: three clients lock random ranges of one file while its leader dies. The verdict judges each grant and each denial.
file_bucket "/locks"
local granted = 0
for _, node in ipairs {"a1", "a2", "a2"} do
  local file = files(node, "/locks"):open("file", "w").file
  go(function()
    for _ = 1, 40 do
      local offset, length = random(0, 40), random(1, 20)
      if file:lock(offset, length).ok then
        granted = granted + 1
        sleep(random() / 10)
        file:unlock(offset, length)
      else
        sleep "20ms"
      end
    end
  end)
end
sleep "1s"
crash(leader(partition_of "/locks"))
join()
expect(granted > 10, "hardly a lock was granted")
