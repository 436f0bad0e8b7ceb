"""The shell, scenarios and `explain` against real processes (U3, U5, U8, X1, X3)."""
import glob
import json
import os
import re
import signal
import subprocess
import sys
import unittest
import urllib.error
import urllib.request
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TESTS / "support"))
from cluster import BINARY, Cluster, ClusterTest, content, dunlin, wait_for
from terminal import Terminal


def piped(cluster, lines, *options, token=None):
    return subprocess.run([BINARY, "shell", cluster.file, *options], input=lines, text=True, timeout=120, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**os.environ, "DUNLIN_TOKEN": token or ""})


class Live(ClusterTest):
    roles = '["database", "storage", "access", "queue", "balancer"]'

    def open(self, *options, token=None):
        shell = Terminal([BINARY, "shell", self.cluster.file, *options], {"XDG_STATE_HOME": self.cluster.folder, "DUNLIN_TOKEN": token or ""})
        self.addCleanup(self.wait_until_whole)
        self.addCleanup(shell.close)
        shell.expect("test> ")
        return shell

    def wait_until_whole(self):
        wait_for("the cluster is whole", 60, lambda: piped(self.cluster, """
            assert(ready())
            for _, node in ipairs(nodes()) do
              assert(not table.concat(ask(node).warnings):find "shell" and not ask(node .. "/admission").draining)
              assert(ask(node .. "/cache/s3/object").mode == "validated" and not ask(node .. "/storage").full)
            end
            """).returncode == 0, every=0.3)

    def test_x1_the_files_that_run_simulated_run_live_and_leave_no_fault(self):
        for name in ("every_actor_answers", "an_election_is_watched", "leader_is_paused", "cache_is_cut_off", "node_is_slow",
                     "disk_is_full", "a_request_is_explained", "a_request_is_explained"):
            done = dunlin("run", self.cluster.file, str(TESTS / "scenarios" / f"{name}.lua"), "--live")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(self.cluster.wait_verdict("ok"), True)

    def test_reports_come_from_real_nodes_and_stand_ins_are_refused(self):
        done = dunlin("run", self.cluster.file, str(TESTS / "scenarios/operations/nodes_report.lua"), "--live")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for line in ('events "hook"', "fail_store()", "fail_key_service()", "jump_clocks(1)"):
            self.assertIn("simulate", piped(self.cluster, line).stdout)
        token = dunlin("admin", "reading-token", self.cluster.file).stdout.strip()
        self.assertEqual(piped(self.cluster, "storage_classes() tenants() kms_keys() layout() scrubs()", token=token).returncode, 0)

    def test_faults_outlast_their_lease_while_the_shell_lives_and_heal_when_it_is_killed(self):
        shell = self.open("--lease", "3s")
        shell.type('set_cache("object", {mode = "bounded"}) drain "n1" fill_disk "n1" cut("n1", "n2") crash "n2" pause "n3" '
                   'sleep "5s" print(ask("n1/admission").draining and "still" .. " drained")\n')
        shell.expect("still drained")
        self.assertIsNone(self.cluster.ask_admin("n2"))
        self.assertIsNone(self.cluster.ask_admin("n3", timeout=0.5))
        self.assertIn("a shell holds faults", piped(self.cluster, 'ask("n1").warnings').stdout)
        self.assertEqual(["held down by `dunlin shell`" in node.get("error", "") for node in self.cluster.status()["nodes"]],
                         [False, True, True])
        shell.process.kill()
        self.wait_until_whole()

    def test_a_lost_terminal_and_ctrl_d_heal_at_once(self):
        for leave in (Terminal.hang_up, lambda shell: shell.type("\x04")):
            shell = self.open("--lease", "5m")
            shell.type('slow("n1", "1ms") pause "n3"\n')
            shell.expect("  pause n3")
            self.assertIn("another shell holds faults", piped(self.cluster, 'fill_disk "n1"').stdout)
            leave(shell)
            shell.process.wait(30)
            self.wait_until_whole()

    def test_a_watch_prints_while_one_types(self):
        shell = self.open()
        shell.type('watch("n1/router", "CreateBucket")\n')
        shell.expect("watching n1/router")
        shell.type("12 * ")
        self.cluster.s3("n1").create_bucket(Bucket="watched")
        shell.expect("n1/router < RoutedCommand CreateBucket  from s3_request")
        shell.expect("test> 12 * ")
        shell.type("12\n")
        shell.expect("144")

    def test_a_node_that_dies_while_it_is_asked(self):
        shell = self.open()
        pid = self.cluster.signal("n2", signal.SIGSTOP)
        shell.type('go(function() sleep "200ms" print("as" .. "ked") end) ask "n2/queue"\n')
        shell.expect("asked")
        os.kill(pid, signal.SIGKILL)
        shell.expect("n2 does not answer")

    def test_the_reading_token_only_reads_and_every_call_is_logged(self):
        token = dunlin("admin", "reading-token", self.cluster.file).stdout.strip()
        self.assertEqual(piped(self.cluster, 'ask "n3/queue"; status()', token=token).returncode, 0)
        for line in ('cut "n3"', 'crash "n3"', 'kv("n3"):put("k", 1)', 'ask("n3/manager", "BeginDrain")', 's3 "n3"'):
            done = piped(self.cluster, line, "--unsafe", token=token)
            self.assertEqual(done.returncode, 1, line)
            self.assertRegex(done.stdout, "only reads|admin token")
        self.cluster.s3("n1").create_bucket(Bucket="seen")
        for given, key in (token, "key=?"), (None, 'key="hidden-name"'):
            shell = self.open(token=given)
            shell.type('watch("*/queue", "EnqueueUpdates")\n')
            shell.expect("watching")
            self.cluster.s3("n1").put_object(Bucket="seen", Key="hidden-name")
            shell.expect(key)
        self.assertIn("refuses the token", piped(self.cluster, "1", token="read.0").stdout)

        def status_of(path, body=None):
            request = urllib.request.Request(f"http://127.0.0.1:{self.cluster.ports['n3']['admin']}{path}", body,
                                             {"Authorization": f"Bearer {token}"})
            try:
                return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).status
            except urllib.error.HTTPError as refusal:
                return refusal.code
        self.assertEqual([status_of("/metrics"), status_of("/faults", b'{"cache_update_loss": 0.5}'), status_of("/inspect", b"\xff\xff")],
                         [200, 403, 400])
        lines = Path(self.cluster.folder, "data/n3/log").read_text().splitlines()
        calls = {(one["call"], one["allowed"]) for one in map(json.loads, lines) if one.get("token") == "reading"}
        self.assertLessEqual({("ask queue status", True), ("ask manager BeginDrain", False), ("POST /faults", False)}, calls)

    def test_explain_takes_the_id_that_a_client_was_given_or_makes_the_request(self):
        s3 = self.cluster.s3("n2")
        s3.create_bucket(Bucket="told")
        told = s3.put_object(Bucket="told", Key="a b", Body=b"x")["ResponseMetadata"]["RequestId"]
        tree = wait_for("the request has ended", 10, lambda: dunlin("explain", self.cluster.file, told).stdout)
        self.assertRegex(tree, rf"^PUT /told/a%20b   200 .* {told}\n(.*\n)*n2 request PutObject")
        self.assertRegex(dunlin("explain", self.cluster.file, "GET", "s3://told/a b").stdout, "^GET /told/a%20b   200 ")
        unknown = dunlin("explain", self.cluster.file, "0" * 16)
        self.assertEqual((unknown.returncode, "no node remembers" in unknown.stderr), (1, True))
        self.assertEqual(dunlin("explain", self.cluster.file, "DELETE", "s3://told/a b").returncode, 2)


class Troubled(unittest.TestCase):
    def test_explain_shows_a_refused_connection_a_stale_leader_and_a_damaged_page_of_one_get(self):
        data = '["database", "storage"]'
        cluster = Cluster(nodes=5, extra='[balance.choose]\nby_attempt = ["random"]\n',
                          roles={"n1": data, "n2": data, "n3": data, "n4": '["access", "balancer"]', "n5": '["access"]'})
        self.addCleanup(cluster.close)
        cluster.up()
        s3 = cluster.s3("n4")
        s3.create_bucket(Bucket="troubled")
        # Which copy is read first is chance.
        for attempt in range(10):
            body = content(attempt, 20_000)
            s3.put_object(Bucket="troubled", Key=str(attempt), Body=body)
            for name in ("n1", "n2"):
                wait_for(f"{name} has the page", 10, lambda: self.damage(cluster, name, body))
            tree = piped(cluster, f'''do
                drain "n5"
                local partition = partition_of "/troubled"
                local client = eventually("20s", "a connection is refused first", function()
                  local one = s3 "balancer"
                  return explain(one:head "/troubled/{attempt}"):find "refused" and one
                end)
                heal()
                local old = leader(partition)
                pause(old)
                eventually("15s", "another leads", function() return leader(partition) end)
                resume(old)
                eventually("15s", "it follows", function() return ready() and ask(old .. "/partition/" .. partition).role == "follower" end)
                print(explain(client:get "/troubled/{attempt}"))
                end''').stdout
            if all(re.search(line, tree) for line in (r"GET /troubled/\d+   200", r"n5 admission, attempt 1 .* refused: draining",
                                                      r"n\d partition/\d .* not the leader", r"n[12] storage, read page 1 .* damaged")):
                return
        self.fail(tree)

    @staticmethod
    def damage(cluster, name, body):
        for path in glob.glob(f"{cluster.folder}/data/{name}/extents/**/*", recursive=True):
            at = Path(path).read_bytes().find(body) if os.path.isfile(path) else -1
            if at >= 0:
                with open(path, "r+b") as file:
                    file.seek(at + 100)
                    return file.write(bytes([body[100] ^ 1]))
        return False

    def test_no_node_is_held_that_is_not_there(self):
        cluster = Cluster()
        self.addCleanup(cluster.close)
        cluster.up()
        dunlin("node", "stop", cluster.file, "n3")
        self.assertIn("no process of n3", piped(cluster, 'crash "n3"').stdout)

    def test_apply_tells_of_an_edited_hops_kept(self):
        cluster = Cluster(nodes=1)
        self.addCleanup(cluster.close)
        cluster.up()
        with open(cluster.file, "a", encoding="utf-8") as file:
            file.write("[admin]\nhops_kept = 0\n")
        self.assertIn("admin.hops_kept", dunlin("apply", cluster.file, "--plan").stdout)

    def test_a_cluster_that_is_down_or_of_an_older_release(self):
        cluster = Cluster(nodes=1)
        self.addCleanup(cluster.close)
        self.assertIn("never up", piped(cluster, "1").stdout)
        dunlin("init", cluster.file)
        self.assertIn("n1 does not answer; start the cluster", piped(cluster, "1").stdout)


if __name__ == "__main__":
    unittest.main()
