-- Writes and deletes through one node reach what the others hold, well within the bound.
needs {nodes = 2}
set_cache("object", {mode = "bounded", staleness_max = "1s"})
local writer = s3 "n1"
writer:put "/reach"

local function everybody_sees(what, seen)
  for _, node in ipairs(nodes "access") do
    local reader = s3(node)
    eventually("1200ms", node .. " sees " .. what, function() return seen(reader:get "/reach/key") end)
  end
end

for round = 1, 3 do
  local body = "round " .. round
  expect(writer:put("/reach/key", body).ok, "a write fails")
  everybody_sees(body, function(answer) return answer.body == body end)
  sleep "300ms"
  expect(writer:delete("/reach/key").ok, "a delete fails")
  everybody_sees("that the key is gone", function(answer) return answer.status == 404 end)
end
