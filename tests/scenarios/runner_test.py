"""`dunlin run` and `dunlin shell --seed` (U3, X1, X5): verdicts, replay, the sandbox, and what people do wrong."""
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "tests/support"))
from cluster import BINARY, dunlin
from terminal import Terminal

LAPTOP, SOLO = str(ROOT / "tools/topologies/laptop.toml"), str(ROOT / "tools/topologies/solo.toml")


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="dunlin's scenarios ")))

    def write(self, script, name="my.lua"):
        (self.folder / name).write_bytes(script if isinstance(script, bytes) else script.encode())
        return str(self.folder / name)

    def ends(self, code, script, *texts, on=SOLO, options=("--seed", "1")):
        """What it has printed."""
        done = dunlin("run", on, self.write(script), *options)
        said = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, said)
        for text in texts:
            self.assertIn(text, said)
        return said


class Verdicts(InFolder):
    def test_a_write_alone_is_read_back_and_so_proves_something(self):
        self.ends(0, 's3("n1"):put "/work"; s3("n1"):put("/work/ä b+?", "x"); kv("n1"):put("\\0", "\\255")', "4 calls on 2 keys")

    def test_disks_and_secrets_can_be_struck(self):
        with_disks = self.write(re.sub(r'rack = "(\w+)"', r'\g<0>\ndisks = ["\1"]', Path(LAPTOP).read_text()), "disks.toml")
        self.ends(0, """
            s3("n1"):put "/work"
            for _, kind in ipairs {"lose_disk", "drain_disk", "renew_ca", "renew_certificate"} do
              eventually("30s", "a write", function() return s3("n1"):put("/work/" .. kind, kind:rep(9000)).ok end)
              strike(kind) sleep "5s" heal()
            end""", "lose_disk: a disk of", "drains a disk", "the CA is replaced", on=with_disks)

    def test_every_actor_of_a_node_with_all_features_answers(self):
        text = re.sub(r'console = "(.+)8"', r'\g<0>\ngate = "\g<1>6"\npages = "\g<1>7"', Path(LAPTOP).read_text())
        text += """
            [queue]
            carrier = "broker"
            [[target]]
            name = "broker"
            url = "amqp://127.0.0.1:5672"
            [[feed]]
            target = "broker"
            types = ["object"]
            [[class]]
            name = "twice"
            copies = 2
            [[pool]]
            name = "spares"
            role = "storage"
            """
        self.ends(0, (ROOT / "tests/scenarios/every_actor_answers.lua").read_text() + """
            for _, kind in ipairs {"envoy", "replicator", "page_door", "nfs_gateway", "feed_1", "courier", "class_manager", "tenant_manager"} do
              expect(kinds[kind], "no " .. kind .. " has answered")
            end""", on=self.write(text, "all.toml"))

    def test_top_and_patterns_name_a_node_that_they_leave_out(self):
        said = self.ends(0, 'pause "n2"; top(); ask "*/queue"; expect(true)', on=LAPTOP)
        self.assertEqual(said.count("n2 does not answer, and is left out"), 2)

    def test_a_key_is_shown_on_one_line(self):
        self.ends(0, r"""s3("n1"):put "/work"; s3("n1"):put("/work/a\n\27[2Jb", "x"); show(s3("n1"):list "/work")""", r"a\x0a\x1b[2Jb")

    def test_what_proves_nothing_does_not_pass(self):
        for script in ("", 'sleep "1s"', 's3("n1"):put("/no-bucket/key", "refused")'):
            self.ends(1, script, "undecided: it proved nothing")

    def test_an_expectation_fails_the_run_and_lets_it_go_on(self):
        self.ends(1, '\nexpect(false, "sums differ")\nprint "went on"', "failed: my.lua:2: sums differ", "went on")
        self.ends(1, 'expect(s3("n1"):put("/none/k", 1).ok, "stored")', "stored (its last call, PUT /none/k at n1: 404 NoSuchBucket)")
        self.ends(1, "for i = 1, 1000 do expect(false) end", "and 980 more")

    def test_eventually_tells_what_its_function_raised(self):
        self.ends(1, 'eventually("1s", "it is so", function() return raedy() end)', "my.lua:1: not within 1s: it is so", "'ready'?")

    def test_a_write_behind_the_historys_back_is_shown_in_the_fewest_calls(self):
        said = self.ends(1, '''
            local store = s3 "n1"
            store:put "/work"
            for i = 1, 20 do store:put("/work/key", i); store:get "/work/key" end
            local id = ask("n1/router", "RoutedQuery", {route = {partition = 0}, query = {get_bucket = {name = "work"}}}).buckets[1].id
            ask("n1/router", "RoutedCommand", {route = {bucket_id = id}, command = {delete_objects = {bucket_id = id, keys = {"key"}}}})
            ''', "/work/key: an acknowledged write was not there", "get at n1: 404 NoSuchKey", "--seed 1 --unsafe",
                         options=("--seed", "1", "--unsafe"))
        self.assertEqual(said.count(" at n1: "), 2)

    def test_only_what_a_request_may_have_changed_is_left_out(self):
        self.ends(0, '''local store = s3 "n1"
            store:put "/work"; store:put("/work/k10", 1); store:request("POST", "/"); store:request("PUT", "/work/k1")''', "on 1 key")

    def test_u3_a_verdict_that_judged_nothing_says_so(self):
        self.ends(0, "expect(true)", "1 expectation held; no read or write was judged")
        said = self.ends(0, """file_bucket "/home"; expect(files("n1", "/home"):mkdir "a".ok)
            s3("n1"):put("/home/key", 1); s3("n1"):request("DELETE", "/home/key")""",
                         "no read or write was judged; the mounted bucket /home/ not judged (changed by `request`)", on=LAPTOP)
        self.assertNotIn("nothing lost", said)

    def test_u3_nothing_lost_is_said_only_of_writes_that_were_read_back(self):
        self.ends(0, 's3("n1"):put "/work"; expect(s3("n1"):get("/work/key").status == 404)', "(0 without an answer): linearizable (")
        self.ends(0, 'file_bucket "/home"; files("n1", "/home"):mkdir "a"; export_bucket("/home", {}); sleep "3s"',
                  "linearizable, not all read back; /home/ was not read back", on=LAPTOP)

    def test_a_snapshot_is_read_without_a_mount(self):
        self.ends(0, '''file_bucket "/home"; s3("n1"):put("/home/key", "x"); snapshot("/home", "a")
            expect(s3("n1"):get("/home/.snapshot/a/key").body == "x")''', "nothing lost; 1 key not judged (in a snapshot)", on=LAPTOP)

    def test_u3_a_mounted_bucket_is_read_back_and_judged(self):
        self.ends(0, 'file_bucket "/home"; files("n1", "/home"):open("log", "w").file:write("far", 1 << 40)',
                  "on 1 mounted bucket (0 without an answer): linearizable, nothing lost", on=LAPTOP)
        self.ends(1, """
            s3("n1"):put "/work"; s3("n1"):put("/work/key", "lost")
            local id = ask("n1/router", "RoutedQuery", {route = {partition = 0}, query = {get_bucket = {name = "work"}}}).buckets[1].id
            ask("n1/router", "RoutedCommand", {route = {bucket_id = id}, command = {delete_objects = {bucket_id = id, keys = {"key"}}}})
            convert_bucket "/work"; expect(files("n1", "/work"))
            """, "/work/: no order of the calls", '/work/key: put "lost"', "list /work at n1: []", on=LAPTOP, options=("--seed", "1", "--unsafe"))

    def test_u3_a_scenario_starts_with_the_classes_of_its_topology(self):
        self.ends(0, 'expect(storage_classes()[2].is_default)', on=str(ROOT / "tools/topologies/coded.toml"), options=("--seed", "1", "--seeds", "3"))

    def test_the_bound_is_that_of_settings_which_were_taken(self):
        said = self.ends(0, 'pcall(set_cache, "object", {mode = "bounded", staleness_max = "1h"}); kv("n1"):put("k", 1)')
        self.assertLess(float(re.search(r"([\d.]+) s simulated", said)[1]), 10)
        self.ends(0, '''set_cache("object", {staleness_max = "300ms"}); heal(); set_cache("object", {mode = "bounded"})
            local writer, reader = s3 "n1", s3 "n2"
            writer:put "/work"; lose_cache_updates(0.95)
            for i = 1, 40 do writer:put("/work/k", i); sleep "100ms"; reader:get "/work/k" end''', on=LAPTOP)

    def test_questions_that_find_no_answer_leave_the_router_to_s3(self):
        self.ends(0, '''for _ = 1, 10 do
              for _ = 1, 500 do
                go(function() pcall(ask, "n1/router", "RoutedQuery", {route = {partition = 9}, query = {get_news = {}}, timeout_ms = 4e9}) end)
              end
              join()
            end
            expect(s3("n1"):put("/work").ok)''')

    def test_a_forgotten_fault_is_healed_and_named(self):
        self.ends(0, 'kv("n1"):put("k", 1); crash "n2"; cut "n3"; fill_disk "n1"', "healing what is left: n2 crashed; n1 cut from n3",
                  on=LAPTOP)

    def test_clients_have_conditions_lists_and_any_request(self):
        self.ends(0, '''
            local store = s3 "n1"
            store:put "/work"
            local first = store:put("/work/a b+%", "1", {if_absent = true})
            expect(store:put("/work/a b+%", "2", {if_absent = true}).code == "PreconditionFailed")
            expect(store:put("/work/a b+%", "3", {if_match = first.etag}).ok)
            expect(store:request("PUT", "/work/b", {body = "4", headers = {["x-amz-meta-Who"] = " me "}}).ok)
            expect(store:head("/work/b").headers["x-amz-meta-who"] == "me")
            expect(table.concat(store:list "/work", ",") == "a b+%,b" and #store:list "/work/b" == 1)
            expect(not pcall(store.request, store, "GET", "/work", {headers = {x = "a\\r\\nb: c"}}))
            for _ = 1, 300 do s3("n1"):head "/work" end
            expect(store:delete("/work/a b+%").status == 204 and store:connects() == 2, "the longest idle connection is not closed")
            ''', "1 key not judged")


class Replay(InFolder):
    CHANCE = '''
        local set = {}
        for i = 1, 200 do set["key" .. i] = {} end
        local order = {}
        for key, value in pairs(set) do order[#order + 1] = {key = key, rank = #key} end
        table.sort(order, function(a, b) return a.rank < b.rank end)
        print(order[150].key, next(set), set, print, ("%s"):format(set), random(1000))
        watch("*/leader")
        for _, node in ipairs(nodes()) do go(function() for i = 1, 10 do kv(node):put(pick(order).key, i) end end) end
        crash(pick(nodes()))
        join()
        show(status())
        '''

    def test_one_seed_prints_the_same_bytes_in_every_process(self):
        runs = [self.ends(0, self.CHANCE, on=LAPTOP, options=("--seed", seed, "--log")) for seed in "556"]
        self.assertEqual(runs[0], runs[1])
        self.assertNotEqual(runs[0], runs[2])

    def test_a_seed_with_an_nfs_client_replays_too(self):
        script = 'file_bucket "/tree" files("n1", "/tree"):mkdir "a"'
        self.assertEqual(*(self.ends(0, script, on=LAPTOP, options=("--seed", "5", "--log")) for _ in "12"))

    def test_many_seeds_end_with_the_command_that_replays_the_first_failure(self):
        said = self.ends(1, 'expect(chance(0.7), "bad luck")', "seeds from 1 on have passed", options=("--seed", "1", "--seeds", "50"))
        words = shlex.split(said.splitlines()[-1].removeprefix("replay: dunlin "), comments=True)
        again = dunlin(*words)
        self.assertEqual(again.returncode, 1)
        self.assertIn(again.stdout.partition("replay:")[0], said)
        before = int(words[-1]) - 1
        self.assertTrue(before == 0 or dunlin(*words[:-1], "1", "--seeds", str(before)).returncode == 0)


class BadScripts(InFolder):
    def test_loops_are_ended(self):
        self.ends(1, "\nwhile true do end", "my.lua:2: it computes too long")
        self.ends(1, "while true do pcall(function() while true do end end) end", "it computes too long")
        self.ends(1, "xpcall(error, function() while true do end end)", "it computes too long")
        self.ends(1, "\n\nwhile true do sleep(0) end", "my.lua:3: it has not ended within 3s (--limit)", options=("--limit", "3s"))
        self.ends(1, '("a"):rep(5000):find(("a-"):rep(9) .. "b")', "2 s of processor time (--cpu)", "replay:", options=("--cpu", "2"))

    def test_memory_and_tasks_are_bounded_and_faults_healed_all_the_same(self):
        self.ends(1, 'fill_disk "n1"; all = {}; while true do all[#all + 1] = ("x"):rep(1e5) .. #all end', "more than 256 MiB", "healing")
        self.ends(1, 'while true do go(function() end) end', "20000 tasks")
        self.ends(1, "local function deep() return 1 + deep() end deep()", "stack overflow")

    def test_errors_in_tasks_and_callbacks_name_their_line(self):
        self.ends(1, 'go(function()\nerror "broken" end)\nsleep "1m"', "failed: my.lua:2: broken")
        self.ends(1, 'watch("n1/router", function()\nerror {} end)\nkv("n1"):get "k"\nsleep "1m"', "my.lua:2: it raised a table")
        self.ends(1, '\ngo(function() sleep "1m" end)', "my.lua:2: the task that began here still runs")
        self.ends(1, '("x"):gsub(".", function() sleep "1s" end)', "nothing can wait here")

    def test_there_is_no_way_out(self):
        self.write("return 7", "beside.lua")
        (self.folder / "link.lua").symlink_to(ROOT / "tests/scenarios/lib/load.lua")
        self.ends(0, f'''
            for _, name in ipairs {{"os", "io", "debug", "package", "require", "load", "loadfile", "dofile", "coroutine", "_G"}} do
              expect(not pcall(function() return _ENV[name] end), name)
            end
            expect(string.dump == nil and not getmetatable "" and not pcall(setmetatable, {{}}, {{__gc = print}}))
            expect(not getmetatable(s3("n1"):get "/") and not getmetatable(ask "n1"))
            expect(not pcall(string.format, "%p", {{}}) and not pcall(save, "x.lua"))
            expect(include "beside.lua" == 7)
            for _, path in ipairs {{"link.lua", "{ROOT}/tests/scenarios/lib/load.lua", "../x.lua", ".", ""}} do
              expect(not pcall(include, path), path)
            end''')
        self.ends(2, b"\x1bLua\x54\x00", "binary chunk")

    def test_what_a_script_prints_cannot_steer_the_terminal(self):
        self.assertNotIn("\x1b", self.ends(1, 'print "\\27[2J"; expect(false, "\\27[2J"); error "\\27[2J"', "\\x1b[2J"))

    def test_a_wrong_name_gets_the_nearest_right_one(self):
        mistakes = {
            'crahs "n1"': "'crash'?", 'crash "n11"': "'n1'?", 'nodes "acess"': "'access'?", 'ask "n1/routr"': "'router'?",
            'ask("n1/router", "GetMpa")': "'GetMap'?", 'ask("n1/router", "GetMap", {at_least = 1})': "at_least_epoch",
            'local _ = ask("n1/partition/0").trem': "'term'?", 's3("n1"):gte "/a"': "'get'?", 'watch "n1/qeue"': "'queue'?",
            'metric "dunlin_faults_droped_total"': "'dunlin_faults_dropped_total'?", 'set_cache("object", {mod = "bounded"})': "'mode'",
            'sleep "5 hours"': "is no time", 's3("n1").get "/a"': "colon", 's3("n1"):get "a"': "a path is", 'start "n1"': "n1 runs",
            'ask("n1/router", "GetMap", {at_least_epoch = "1"})': "wants a whole number", 'leader(9)': "no partition 9",
            'ask("n1/storage", "FreePages")': "needs --unsafe", 's3 "balancer"': "no balancer", 'drain "n1"': "none to drain",
            'partition_of "/none"': "no bucket 'none'", 'lose_cache_updates(1)': "less than 1", 'explain "00"': "no node remembers",
            'expect(s3("n1"):get "/a/b")': "no condition", 'expect(404, 200)': "status == 200", 'pause("n1", "2s")': "too many arguments",
            'metric "cache_hits_total"': "dunlin_", 'metric("dunlin_cache_hits_total", {typ = "user"})': "no label 'typ'",
            'ask("n1/storage", "ListPages", {older_than_s = 1})': "--unsafe", 's3("n1"):put("/a/b", 1, {if_match = "*"})': "put whole",
            'lose_cache_updates(0.9, "n1")': "too many", 's3("n1", {user = "alice"})': "no key of 'alice'", 's3("n1", {usr = "a"})': "'user'?",
            's3("n1"):get("/a/b", {headers = {range = "bytes=0-0"}})': "request() takes headers", 'kv("n1"):get("a", 1)': "too many",
            's3("n1"):request("GET", "/", {header = {}})': "'headers'?", 'strike "crsh"': "'crash'?", 'merge(1)': "cannot be merged",
            'add_node("x", {roles = {"storge"}})': "'storage'?", 'erase "n1"': "crash it first", 'set_load("n1", 0 / 0)': "from 0 to 2",
            'set_balance {mod = 1}': "'mode'?", 'backup "/none"': "no bucket", 'partitions "mars"': "no region", 'remove_node "n1"': "add a node",
            'events "hook"': "add a [[target]]", 'fail_store "dwon"': "'down'?", 'fail_key_service()': "set kms.address",
            'usage "a/b"': "only letters", 'scrub {deeep = true}': "'deep'?", 'requests("n1", "all")': '"slow" or "failed"',
            'unpause "n1"': "resume", 'eventually("1s", ready)': "what is to be so"}
        said = self.ends(0, "expect(#faults() == 0)\n" + "".join(f"print({i}, select(2, pcall(function() {line} end)))\n"
                                                                  for i, line in enumerate(mistakes)) + "expect(#faults() == 0)")
        for i, (line, offer) in enumerate(mistakes.items()):
            self.assertRegex(said, rf"\d  {i} .*{re.escape(offer)}", line)

    def test_every_verb_refuses_arguments_that_it_does_not_take(self):
        verbs = set(re.findall(r"^(\w+)[({]", self.ends(1, "help()"), re.M)) - {"print", "expect"}
        self.ends(0, "".join(f'expect(select(2, pcall({verb}, 1, 2, 3, 4, 5)):find "too many arguments", "{verb}")\n' for verb in verbs))

    def test_a_watch_of_a_healthy_cluster_shows_no_error(self):
        said = self.ends(0, 'watch "*/leader"; sleep "30s"; expect(true)', "answer ReplicaStatus", on=LAPTOP)
        self.assertNotIn("error", said)

    def test_a_scenario_for_three_nodes_on_a_cluster_of_one(self):
        self.ends(2, "needs {nodes = 3}", "it needs 3 nodes, and this cluster has 1")
        self.ends(1, 'crash "n3"', "there is no node 'n3' in this cluster of 1")

    def test_files_as_editors_save_them_and_calls_that_are_wrong(self):
        self.ends(0, b"\xef\xbb\xbf-- caf\xe9\r\nexpect(true)\r\n")
        self.ends(0, "expect(true)".encode("utf-16"))
        self.ends(2, "\nif then", "my.lua:2:")
        for options in (("--live", "--seed", "1"), ("--seeds", "0"), ("--seed", "-1"), ("--limit", "soon")):
            self.ends(2, "expect(true)", options=options)
        self.assertEqual(dunlin("run", SOLO, str(self.folder)).returncode, 2)

    def test_ctrl_c_heals_and_ends(self):
        with subprocess.Popen([BINARY, "run", SOLO, self.write('fill_disk "n1"; sleep "100h"'), "--limit", "200h"],
                              stdout=subprocess.PIPE, text=True) as run:
            self.assertIn("fill_disk", run.stdout.readline())
            run.send_signal(signal.SIGINT)
            self.assertRegex(run.stdout.read(), "healing what is left.*\nfailed: .*interrupted")
            self.assertEqual(run.wait(), 1)


class AdminRoutes(InFolder):
    """No verb takes a route as an argument, so a new route needs a verb of its own, and a scenario that uses it."""
    SCENARIOS = {LAPTOP: ("nodes_report", "operators_look_around", "quotas_limit_writes", "lost_pages_are_found", "a_clock_jump_is_accepted",
                          "a_bucket_lies_in_a_store", "a_backup_is_restored", "partitions_split_and_merge", "a_lost_majority_is_recovered",
                          "a_snapshot_keeps_the_past", "settings_outlast_a_restart"),
                 str(ROOT / "tests/scenarios/services/cluster.toml"): ("events_wait_for_their_target", "the_key_service_fails"),
                 str(ROOT / "tools/topologies/two-regions.toml"): ("regions_fail_over",)}
    # These verbs do the same as the route by another one.
    EQUIVALENTS = {"POST /inspect": "ask", "GET /actors/": "actors", "GET /v1/jobs": "jobs", "POST /faults": "lose_cache_updates",
                   "POST /v1/join": "add_node", "POST /v1/secrets": "strike", "GET /v1/secrets": "jobs",
                   "POST /nodes": "add_node", "POST /backup/pages": "restore"}

    def served(self, topology, name):
        """The calls that the scenario's own lines have made with success."""
        script = next(ROOT.glob(f"tests/scenarios/*/{name}.lua")).read_text()
        said = self.ends(0, f'print "FIRST LINE" {script}', on=topology, options=("--seed", "1", "--log"))
        return re.findall(r" world admin (\S+ \S+) at \S+: 200$", said.partition("FIRST LINE")[2], re.M)

    def test_u3_every_admin_route_has_a_way_from_the_shell(self):
        # tests/modules/modules_test.cpp keeps this table equal to the program's routes.
        routes = re.findall(r"^\| `([A-Z]+ /\S*)` \|", (ROOT / "docs/reference/admin-api.md").read_text(), re.M)
        self.assertGreater(len(routes), 60)
        calls = {call for topology, names in self.SCENARIOS.items() for name in names for call in self.served(topology, name)}
        unreached = {route for route in routes if not any(call == route or route.endswith("/") and call.startswith(route) for call in calls)}
        self.assertEqual(unreached, set(self.EQUIVALENTS), "give each new route a verb, and use that in one of these scenarios")
        self.ends(0, "".join(f'help "{verb}"\n' for verb in self.EQUIVALENTS.values()) + "expect(true)")


class Manual(InFolder):
    PAGE = (ROOT / "docs/reference/scenarios.md").read_text()

    def test_its_scenarios_pass(self):
        scripts = re.findall(r"```lua\n(-- .*?)```", self.PAGE, re.S)
        self.assertGreaterEqual(len(scripts), 2)
        for script in scripts:
            self.ends(0, script, on=LAPTOP)

    def test_U8_its_session_follows_a_change_and_a_connection(self):
        script = re.search(r"### Follow a change.*?```lua\n(.*?)```", self.PAGE, re.S)[1]
        said = self.ends(0, script, on=LAPTOP)
        for line in (r"/leader/\d+ < PartitionCommand PutObject", r'/queue < EnqueueUpdates .*key="price"',
                     r'n2/cache_update < CacheBatch  from n\d .*key="price"', r"OfferConnection  from n\d .*attempt=1", r"attempt=2"):
            self.assertRegex(said, line)
        self.assertNotRegex(said, "9\\.90|crc")

    def test_it_names_every_verb_and_each_has_help(self):
        verbs = re.findall(r"^(\w+)", self.ends(1, "help()").partition('help "VERB"')[0], re.M)
        self.assertGreater(len(verbs), 35)
        self.assertEqual([verb for verb in verbs if not re.search(rf"`{verb}\b", self.PAGE)], [])
        self.ends(0, "".join(f'help "{verb}"\n' for verb in verbs) + "expect(true)")


class SimulatedShell(InFolder):
    def open(self):
        shell = Terminal([BINARY, "shell", LAPTOP, "--seed", "4"], {"XDG_STATE_HOME": str(self.folder)})
        self.addCleanup(shell.close)
        shell.expect("s> ")
        return shell

    def enter(self, shell, keys, shown="\n"):
        shell.type(keys + "\n")
        return shell.expect(shown) + shell.expect("s> ")

    def test_it_completes_verbs_actors_messages_and_fields(self):
        shell = self.open()
        self.enter(shell, "stat\t()", "READY")
        self.enter(shell, 'ask("n2/rou\t", "RoutedQ\t", {rou\t = {part\t = 0}, query = {get_clu\t = {}}}).cluster_map.cluster', "\nlaptop")
        self.enter(shell, 'kv("n1"):del\t "ü"', "\ndone")

    def test_a_session_is_saved_as_a_scenario_that_does_the_same(self):
        shell, saved = self.open(), self.folder / "saved.lua"
        self.enter(shell, 'local c = kv "n1"')
        self.enter(shell, "crahs()", "did you mean")
        shell.type("for i = 1, 3 do\n")
        shell.expect("...> ")
        self.enter(shell, 'c:put("k", random(1000)) end')
        self.enter(shell, 'step "2s"')
        value = re.search(r'\n("\d+")', self.enter(shell, 'c:get "k"'))[1]
        self.enter(shell, f'save "{saved}"')
        self.enter(shell, f'save "{saved}"', "File exists")
        shell.type("\x04")
        self.assertEqual(shell.process.wait(60), 0)
        self.ends(0, saved.read_text(), value, on=LAPTOP, options=("--seed", "4"))

    def test_ctrl_c_ends_the_line_and_not_the_session(self):
        shell = self.open()
        for endless in ('sleep "9m"', "while true do pcall(sleep, 0) end"):
            shell.type(f'print("be" .. "gun") {endless}\n')
            shell.expect("begun")
            shell.type("\x03")
            shell.expect("interrupted")
            shell.expect("s> ")
        shell.type("half a line")
        shell.expect("half a line")
        shell.type("\x03")
        shell.expect("s> ")
        self.enter(shell, "while true do end", "computes too long")
        self.enter(shell, "6 * 7", "42")

    def test_history_is_kept_for_its_owner_alone(self):
        shell = self.open()
        self.enter(shell, "111 * 3", "333")
        self.enter(shell, 'secret = "x"')
        shell.type("\x04")
        shell.process.wait(60)
        self.assertEqual((self.folder / "dunlin/shell-history").stat().st_mode & 0o777, 0o600)
        self.enter(self.open(), "\x1b[A", "333")

    def test_in_a_pipe_the_first_error_ends_it(self):
        def piped(lines):
            return subprocess.run([BINARY, "shell", SOLO, "--seed", "1"], input=lines, capture_output=True, text=True, timeout=60)
        self.assertEqual((piped("nodes()\n1 + 1").stdout, piped("1").returncode), ("n1\n2\n", 0))
        for lines in ("nodse()\nprint 'on'", "if true then\n", "expect(false)", "x" * 2_000_000):
            done = piped(lines)
            self.assertEqual(done.returncode, 1, lines[:30])
            self.assertNotIn("  on", done.stdout)


if __name__ == "__main__":
    unittest.main()
