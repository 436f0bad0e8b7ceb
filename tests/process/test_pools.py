"""F1, B5: pools take spare processes into use and release them, while clients that never retry keep working."""
import contextlib
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.cluster import BINARY, Cluster, content, dunlin, wait_for  # noqa: E402
from tests.support.s3_client import S3Client  # noqa: E402

ROLES = {**dict.fromkeys(("n1", "n2", "n3"), '["database"]'), **dict.fromkeys(("n4", "n5", "n6"), '["storage"]'),
         "n7": '["access"]', "n8": '["balancer", "queue"]'}
SETTINGS = """
[balance]
load.declared = true
load.sample_interval = "500ms"
load.history = "2s"
peers.exchange = "500ms"
rebalance.interval_min = "1s"
rebalance.age_min = "1s"
accept.adaptive = true
[[pool]]
name = "front"
role = "access"
mode = "act"
grow_after = "2s"
shrink_after = "4s"
shrink_below = 0.3
[[pool]]
name = "disks"
role = "storage"
mode = "act"
grow_after = "2s"
grow_above = 1
"""


class Pools(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(contextlib.closing(Cluster(nodes=8, partitions=1, roles=ROLES, extra=SETTINGS)))
        self.cluster.add_to_file("a1", '["access"]', 'pool = "front"\n')
        self.cluster.add_to_file("s1", '["storage"]', 'pool = "disks"\n')
        file = pathlib.Path(self.cluster.file)
        self.assertIn("only from balancers", dunlin("check", str(file)).stderr)
        file.write_text(file.read_text().replace(f's3 = "127.0.0.1:{self.cluster.ports["a1"]["s3"]}"\n', "")
                        .replace("[cluster]\n", '[cluster]\nlost_after = "4s"\n'))
        self.cluster.up("--no-restart")
        self.env, self.load, self.done = self.cluster.environment(), 0, threading.Event()
        self.enterContext(contextlib.closing(self.cluster.s3("n7"))).create_bucket(Bucket="work")

    def work(self, number):
        with contextlib.closing(S3Client("127.0.0.1", self.cluster.ports["n8"]["balancer"], self.env, 30)) as client:
            rounds = 0
            while not self.done.wait(0.2):
                rounds += 1
                path, body = f"/work/{number}-{rounds}", content(rounds, 20_000)
                self.assertEqual(client.request("PUT", path, body=body, headers={"x-dunlin-load": str(self.load)}).status, 200)
                self.assertEqual(client.request("GET", path).body, body)
            self.assertEqual(client.request("GET", f"/work/{number}-1").body, content(1, 20_000))
            return 2 * rounds

    def await_node(self, name, **wanted):
        def holds():
            members = json.loads(dunlin("pool", "list", self.cluster.file, "--json").stdout)["members"]
            node = next(one for one in members if one["name"] == name)
            return wanted.items() <= {**node, "is_used": node["connections"] > 0}.items()
        wait_for(f"{name} with {wanted}", 90, holds, 0.5)

    def run_machines(self):
        folder = pathlib.Path(self.cluster.folder)
        for name in "a1", "s1":
            (folder / f"{name}.pid").write_text(str(self.cluster.pid(name)))
        start = f'{shlex.join([BINARY, "node", self.cluster.file])} "$DUNLIN_NODE" >>"data/$DUNLIN_NODE/log" 2>&1 & echo $! >"$DUNLIN_NODE.pid"'
        runner = subprocess.Popen([BINARY, "pool", "run", self.cluster.file, "--idle", "1", "--start", start,
                                   "--stop", 'kill "$(cat "$DUNLIN_NODE.pid")"'], cwd=folder, start_new_session=True)
        self.addCleanup(runner.wait)
        self.addCleanup(os.killpg, runner.pid, signal.SIGKILL)

    def test_F1_B5_load_takes_a_spare_a_lost_node_is_replaced_and_low_load_releases(self):
        self.addCleanup(lambda: print(dunlin("pool", "list", self.cluster.file).stdout))
        self.run_machines()
        for name in "a1", "s1":
            self.await_node(name, state="drained", answers=False, sets=0)
        self.cluster.wait_verdict("ok")
        pool = self.enterContext(ThreadPoolExecutor(6))
        self.addCleanup(self.done.set)
        self.load = 3.5
        clients = [pool.submit(self.work, number) for number in range(6)]
        self.await_node("a1", state="serving", is_used=True)
        self.cluster.kill("n5")
        self.await_node("s1", state="serving", sets=8)
        self.load = 0
        self.await_node("a1", state="drained", answers=False)
        self.done.set()
        print(sum(one.result() for one in clients), "requests have succeeded")
        logs = self.cluster.logs(2000)
        for words in "took a1 into use: the load of 1 access nodes is", "took s1 into use: node n5 is lost", "released a1":
            self.assertIn(words, logs)


if __name__ == "__main__":
    unittest.main()
