"""Discovery among real processes: status, applications, a node that joins by a seed (D3 to D5)."""
import http.client
import json
import os
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.support.cluster import BINARY, ClusterTest, dunlin, wait_for  # noqa: E402


class Discovery(ClusterTest):
    options = ("--no-restart",)
    roles = '["database", "storage", "access", "balancer"]'
    extra = "[discovery]\njoin = true\n"

    def states(self, daemon, group):
        said = self.cluster.ask_admin(daemon, f"/v1/groups/{group}") or {"instances": []}
        return {one["id"]: one["state"] for one in said["instances"]}

    def call(self, method, path, token, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.cluster.ports["n1"]["admin"], timeout=5)
        self.addCleanup(connection.close)
        connection.request(method, path, body, {"Authorization": f"Bearer {token}"})
        return connection.getresponse().status

    def test_d5_an_application_registers_at_one_daemon_and_is_listed_by_another(self):
        kept = subprocess.Popen([BINARY, "register", self.cluster.file, "web", "a", "10.0.0.1:80", "--ttl", "2s"], stdout=subprocess.DEVNULL)
        self.addCleanup(kept.kill)
        token = dunlin("members", "token", self.cluster.file).stdout.strip()
        self.assertEqual(self.call("PUT", "/v1/groups/web/b", token, json.dumps({"address": "10.0.0.2:80", "ttl": "2s"})), 200)
        wait_for("the lease that nobody renews ends", 15, lambda: self.states("n2", "web") == {"a": "ok", "b": "failed"})
        self.assertIn("10.0.0.1:80", dunlin("members", "list", self.cluster.file, "--group", "web", "--node", "n2").stdout)
        kept.terminate()
        self.assertEqual(kept.wait(10), 0)
        wait_for("it has left", 5, lambda: self.states("n2", "web")["a"] == "left")
        for method, path, body, status in (("GET", "/status", None, 401), ("PUT", "/v1/groups/database/x", "{}", 409),
                                           ("PUT", "/v1/groups/web/c", "rubbish", 400), ("PUT", "/v1/groups/web/c", '{"ttl": 5}', 400),
                                           ("PUT", "/v1/groups/web/c/d", "{}", 400), ("DELETE", "/v1/groups/web/none", None, 404)):
            self.assertEqual(self.call(method, path, token, body), status, (path, body))
        self.assertEqual(self.call("GET", "/v1/groups/web", "guess"), 401)

    def test_d3_a_node_joins_by_one_seed_and_balancers_use_it(self):
        cluster = self.cluster
        shutil.copy(cluster.file, cluster.file + ".before")
        cluster.add_to_file("a4", '["access"]', f'seed = "127.0.0.1:{cluster.ports["n2"]["control"]}"\n')
        self.addCleanup(shutil.copy, cluster.file + ".before", cluster.file)
        self.assertEqual(dunlin("init", cluster.file).returncode, 0)
        node = cluster.start_node("a4")
        wait_for("all know it", 15, lambda: all(self.states(at, "access").get("a4") == "ok" for at in ("n1", "n2", "n3")))
        wait_for("a balancer does", 15, lambda: '"a4"' in json.dumps(cluster.ask_admin("n1", "/balance")["balancer"]))
        wait_for("it is ready", 20, lambda: cluster.verdict() == "ok")
        cluster.s3("a4").create_bucket(Bucket="joined")
        node.terminate()
        wait_for("it has left", 15, lambda: self.states("n1", "access")["a4"] == "left")

    def test_z_d4_status_shows_suspicion_then_failure_and_since_when(self):
        self.assertEqual(dunlin("members", "set", self.cluster.file, "n3", "maintenance").returncode, 0)
        self.cluster.kill("n3")
        for state in ("suspected", "failed"):
            wait_for(state, 20, lambda: f"discovery: {state} for " in dunlin("status", self.cluster.file).stdout, every=0.05)
        said = self.cluster.status()["nodes"][2]["discovery"]
        self.assertEqual((said["duty"], sorted(said["accusers"])), ("maintenance", ["n1", "n2"]))
        self.cluster.start_node("n3")
        wait_for("it is healed", 20, lambda: self.states("n1", "node")["n3"] == "ok")


if __name__ == "__main__":
    unittest.main()
