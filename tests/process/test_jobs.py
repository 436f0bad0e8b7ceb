"""A background job fails on real processes. The command line, the metrics and the shell show it until it recovers."""
import json
import os
import pathlib
import re
import sys
import unittest
import urllib.request
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.cluster import ClusterTest, dunlin, wait_for  # noqa: E402


class Jobs(ClusterTest):
    options = ("--no-restart",)
    extra = '[tenants]\nspace_interval = "1s"'

    def jobs(self, *words, code=0):
        done = dunlin("jobs", self.cluster.file, *words)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def wait_state(self, state):
        def look():
            [report] = json.loads(self.jobs("--json", "--node", "n1").stdout)["nodes"]
            return [one for one in report["jobs"] if (one["name"], one["state"]) == ("measure_space", state)]
        return wait_for(f"measure_space is {state}", 90, look, every=0.5)[0]

    def metric(self, name):
        request = urllib.request.Request(f"http://127.0.0.1:{self.cluster.ports['n1']['admin']}/metrics",
                                         headers={"Authorization": "Bearer " + os.environ["DUNLIN_TOKEN"]})
        with urllib.request.urlopen(request, timeout=10) as answer:
            return float(re.search(rf'^dunlin_job_{name}{{name="measure_space"}} (\S+)', answer.read().decode(), re.M)[1])

    def test_a_job_fails_without_a_majority_and_recovers(self):
        self.assertEqual(dunlin("tenant", "create", self.cluster.file, "acme").returncode, 0)
        self.enterContext(mock.patch.dict(os.environ, DUNLIN_TOKEN=dunlin("admin", "reading-token", self.cluster.file).stdout.strip()))
        self.wait_state("OK")

        for name in "n2", "n3":
            self.cluster.kill(name)
        failing = self.wait_state("FAILING")
        self.assertNotEqual(failing["error"], "")
        table = self.jobs(code=1)
        self.assertRegex(table.stdout, r'measure_space +n1 +failing +\d+ s ago .*\n  last error, \d+ s ago: ".+"')
        self.assertEqual(re.findall(r"the report lacks node (\w+)", table.stderr), ["n2", "n3"])
        self.assertEqual([one["node"] for one in json.loads(self.jobs("--json", code=1).stdout)["missing"]], ["n2", "n3"])
        self.assertEqual(self.metric("failing"), 1)
        self.assertGreaterEqual(self.metric("failures_total"), failing["failures"])

        for name in "n2", "n3":
            self.cluster.start_node(name)
        self.assertEqual(self.wait_state("OK")["error"], "")
        self.assertEqual(self.metric("failing"), 0)
        self.assertGreater(self.metric("last_success_timestamp_seconds"), self.metric("last_error_timestamp_seconds"))
        self.cluster.wait_verdict("ok")
        self.assertRegex(self.jobs().stdout, r"measure_space +n1 +ok .*\n  last error")
        script = pathlib.Path(self.cluster.folder, "jobs.lua")
        script.write_text("show(jobs())")
        shown = dunlin("run", self.cluster.file, script, "--live")
        self.assertRegex(shown.stdout, r"n1 +measure_space +OK", shown.stderr)

    def test_an_unknown_node_and_a_wrong_token_are_explained(self):
        self.assertIn("no node 'n9'", self.jobs("--node", "n9", code=2).stderr)
        with mock.patch.dict(os.environ, DUNLIN_TOKEN="wrong"):
            self.assertIn("refuses our admin token", self.jobs(code=1).stderr)


if __name__ == "__main__":
    unittest.main()
