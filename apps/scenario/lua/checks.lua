-- CHECKS: what a scenario claims, and what it needs.
local core, D = ...

local poll_interval = 0.05

--- In Lua every table is true, also the answer to a call that has failed.
local function expect_no_answer(value)
  if type(value) == "table" and (debug.getmetatable(value) or {}).__name == "answer" then
    D.fail("an answer is no condition; use its .ok, .status, .body or .value")
  end
end

local function is_status(value) return math.type(value) == "integer" and value >= 200 and value < 600 end

D.verb("expect(CONDITION, WORDS…)", "Fails the run with these words unless the condition holds, and goes on.",
  function(holds, words, ...)
    expect_no_answer(holds)
    if is_status(holds) and is_status(words) then D.fail("expect takes a condition: write status == %d", words) end
    for _, more in ipairs {...} do words = D.tostring(words) .. " " .. D.tostring(more) end
    local failure = not holds and D.place() .. (words ~= nil and D.tostring(words) or "an expectation does not hold") .. D.last_refusal()
    if core.expected(failure) then D.tell("FAILED %s", failure) end
    return holds
  end)

--- The first true value of `look`; or nil, and what it said or raised last.
function D.poll(seconds, look, interval)
  local deadline = core.now() + seconds
  while true do
    local fine, value, why = pcall(look)
    if fine and value then return value end
    if core.now() >= deadline then return nil, fine and why or not fine and value or nil end
    D.sleep(interval or poll_interval)
  end
end

D.verb("eventually(TIME, WORDS, FUNCTION)",
  "Calls the function until it gives a true value, which it gives; an error in it counts as not yet. After TIME the run fails.",
  function(time, words, look)
    if type(look) ~= "function" then D.fail('write eventually("5s", "what is to be so", function() return … end)') end
    local value, why = D.poll(D.seconds(time), look)
    if not value then
      D.fail("not within %s: %s%s", D.tostring(time), D.tostring(words), type(why) == "string" and " (" .. why .. ")" or D.last_refusal())
    end
    expect_no_answer(value)
    core.expected()
    return value
  end)

D.verb("needs{nodes = 3, ROLE = N, …}", "Ends with exit code 2 on a cluster that has fewer nodes, or fewer with a role.",
  function(wishes)
    for what, wanted in D.pairs(D.check(wishes, "table", "what is needed")) do
      local there = what == "regions" and #core.regions or #core.nodes_with(what ~= "nodes" and what or nil)
      if there < D.check(wanted, "number", "a count") then
        local words = ("it needs %s %s, and this cluster has %d; name a topology file with more"):format(
          wanted, (what == "nodes" or what == "regions") and what or "nodes with the role " .. what, there)
        core.finished("unfit", D.place() .. words)
        D.fail("%s", words)
      end
    end
  end)

D.verb("simulated", "True in a simulated cluster.", core.simulated)
