-- A setting that a command has changed stays when a node starts again with its unchanged file.
expect(setting_keys("n1")["audit.requests"].default == '"changes"')
set_settings {["audit.requests"] = "writes"}
crash "n1"
start "n1"
eventually("30s", "every node is ready", ready)
expect(settings()["audit.requests"] == '"writes"')
unset_settings {"audit.requests"}
expect(settings()["audit.requests"] == nil)
