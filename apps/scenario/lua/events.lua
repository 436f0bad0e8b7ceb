-- EVENTS: the targets of bucket notifications.
local _, D = ...

local function order(region, fields)
  return D.send_order(D.region(region), "/v1/events", "events.TargetOrder", fields, "events.TargetReport")
end

local function granted(report)
  if report.refusal ~= "" then D.fail("the order is refused: %s", report.refusal) end
  return report
end

D.verb("event_targets([REGION])", "Gives each target by its name, with its arn, events, oldest_age_ms and last_error.", function(region)
  local all = {}
  for _, target in ipairs(granted(order(region, {action = "LIST"})).targets) do all[target.name] = target end
  return all
end)

D.verb("test_target(NAME [, REGION])", "Sends a test event. Gives true, or false and the reason.", function(name, region)
  local refusal = order(region, {action = "TEST", target = name}).refusal
  return refusal == "", refusal ~= "" and refusal or nil
end)

D.verb("purge_events(NAME [, REGION])", "Deletes the events that wait for a target, and gives their number.", function(name, region)
  local purged = 0
  repeat
    local report = granted(order(region, {action = "PURGE", target = name}))
    purged = purged + report.purged
  until not report.more
  D.tell("purge %d events of %s", purged, name)
  return purged
end)
