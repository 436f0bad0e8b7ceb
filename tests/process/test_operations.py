"""The shell's operations against real processes, and the help of the command line."""
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS.parent))
from tests.support.cluster import BINARY, Cluster, dunlin  # noqa: E402
from tests.support.world import World  # noqa: E402


class Live(unittest.TestCase):
    def passes(self, file, name):
        done = subprocess.run([BINARY, "run", file, TESTS / f"scenarios/{name}.lua", "--live"], capture_output=True, text=True, timeout=200)
        self.assertEqual(done.returncode, 0, name + done.stdout + done.stderr)

    def test_operations(self):
        cluster = Cluster(nodes=4, roles='["database", "storage", "access", "queue", "balancer"]')
        self.addCleanup(cluster.close)
        cluster.up()
        for name in ("buckets_are_rewound_and_emptied", "partitions_split_and_merge", "users_have_their_own_rights", "a_backup_is_restored",
                     "attempts_rise_with_load"):
            self.passes(cluster.file, f"operations/{name}")
        self.passes(cluster.file, "connections_are_actors")
        self.passes(cluster.file, "operations/nodes_come_and_go")

    def test_regions(self):
        world = World()
        self.addCleanup(world.close)
        self.assertIn("two regions have a node named 'n1'", dunlin("shell", world.file, "--seed", "1").stderr)
        west = Path(world.west.file)
        west.write_text(west.read_text().replace('name = "n', 'name = "w'))
        world.up()
        self.passes(world.file, "operations/regions_are_one_store")

    def test_a_new_node_of_a_running_cluster_may_not_found_another(self):
        cluster = Cluster(nodes=1)
        self.addCleanup(cluster.close)
        dunlin("init", cluster.file)
        bundles = Path(cluster.folder, "data/tls")
        mark = (bundles / "n1/founding").read_bytes()
        cluster.up()
        (bundles / "n1/founding").write_bytes(mark)  # as on a machine that has the CA and runs no node
        cluster.add_to_file("n2", '["database", "storage"]')
        self.assertEqual(dunlin("apply", cluster.file).returncode, 0)
        self.assertEqual(list(bundles.glob("*/founding")), [])

    def test_what_a_live_cluster_and_the_reading_token_refuse(self):
        cluster = Cluster(nodes=1)
        self.addCleanup(cluster.close)
        cluster.up()

        def run(*words, line="", token=""):
            return subprocess.run([BINARY, *words], input=line + "\n", capture_output=True, text=True, timeout=60,
                                  env={**os.environ, "DUNLIN_TOKEN": token})
        for line in 'strike "crash"', 'erase "n1"', 'add_node "n2"', 'recover {"n1"}':
            self.assertIn("cannot do this to a live cluster", run("shell", cluster.file, line=line).stderr)

        run("shell", cluster.file, line='s3("n1"):put "/work"')
        token = dunlin("admin", "reading-token", cluster.file).stdout.strip()
        for line in 'split "/work/m"', 'backup "/work"', "set_balance()":
            self.assertIn("only reads", run("shell", cluster.file, line=line, token=token).stderr)
        for change in ("set", cluster.file, "work", "--objects", "1"), ("reset", cluster.file, "work"):
            self.assertIn("only reads", run("admin", "quota", *change, token=token).stderr)
        self.assertEqual(run("admin", "quota", "show", cluster.file, "work", token=token).stdout, "bucket work has no quota\n")


class Help(unittest.TestCase):
    def test_each_command_is_in_one_group(self):
        text = dunlin("--help").stdout
        self.assertEqual(sorted(re.findall(r"^  ([a-z]+) ", text, re.M)), dunlin("complete", "").stdout.split())
        self.assertRegex(text, r"(?s)\nStart:\n  up .*\nOperate:\n.*  backup ")
        self.assertEqual(dunlin("help").stdout, text)

    def test_help_for_one_command(self):
        self.assertEqual(dunlin("help", "backup", "create").stdout, dunlin("backup", "create", "--help").stdout)
        alone = dunlin("backup")
        self.assertEqual((alone.returncode, alone.stderr), (2, dunlin("help", "backup").stdout))
        self.assertIn("prune", alone.stderr)

    def test_a_mistyped_command_gets_a_suggestion(self):
        for words, meant in ("stauts", "status"), ("backup craete x", "create"), ("help admin qota", "quota"):
            done = dunlin(*words.split())
            self.assertEqual(done.returncode, 2)
            self.assertIn(f"did you mean '{meant}'?", done.stderr)


if __name__ == "__main__":
    unittest.main()
