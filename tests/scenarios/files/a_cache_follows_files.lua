-- Q7, X2: a service caches a configuration that people edit over NFS. The verdict counts the bound from each close.
file_bucket "/config"
local editor = files("a1", "/config")
local function save(path, text)
  local file = editor:open(path, "w").file
  expect(file:write(text).ok and file:close().ok, "the file cannot be saved")
end
editor:mkdir "app"
save("app/flags", "one")

local flags, stop = cache("a2", "/config/app/", {staleness_max = "2s"}), false
go(function()
  while not stop do
    flags:get "/config/app/flags"
    sleep "100ms"
  end
end)
local function expect_hit(body)
  sleep "2500ms"
  eventually("10s", "the cache has " .. body, function()
    local answer = flags:get "/config/app/flags"
    return flags:stats().proven and answer.hit and answer.body == body
  end)
end

expect_hit "one"
save("app/flags", "two")
expect_hit "two"
save("app/flags.new", "three")
editor:rename("app/flags.new", "app/flags")
expect_hit "three"
editor:mkdir "next"
save("next/flags", "four")
crash(leader(partition_of "/config"))
expect(editor:rename("app", "last").ok and editor:rename("next", "app").ok, "the directory cannot be replaced")
expect_hit "four"
stop = true
join()

-- The coherence report samples objects and files that are read under a lease.
local store = s3 "a2"
store:put "/objects"
store:put("/objects/key", "text")
sleep "2s"
for _ = 1, 3 do
  store:get "/objects/key"
  store:get "/config/app/flags"
  sleep "300ms"
end
for _, kind in ipairs {"object", "file"} do
  expect(metric("dunlin_cache_samples_total", {node = "a2", type = kind}) > 0, "no " .. kind .. " was sampled")
end
