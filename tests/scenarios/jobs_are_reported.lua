-- Each node reports its background jobs, and a node without a report is not left out.
needs {nodes = 3}

local function job(node, name)
  for _, one in ipairs(jobs(node)) do
    if one.name == name then return one end
  end
end

eventually("30s", "the root's leader looks for abandoned transactions", function()
  local one = job(leader(0), "end_transactions")
  return one.state == "OK" and one.successes > 0 and one.success_age < 10
end)

crash "n3"
local unknown = {}
for _, one in ipairs(jobs()) do
  if one.state == "UNKNOWN" then unknown[#unknown + 1] = one.node end
end
expect(table.concat(unknown, " ") == "n3", "the list does not name exactly the crashed node")
heal()
eventually("30s", "n3 reports again", function() return job("n3", "expire") end)
