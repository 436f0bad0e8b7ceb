"""The watch on real processes: `dunlin watch`, the Python client, its example, and a node that is cut off and paused."""
import http.server
import json
import os
import pathlib
import queue
import signal
import subprocess
import sys
import threading
import time
import unittest
import unittest.mock
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "tools/examples")]
from dunlin_cache import Cache  # noqa: E402
from tests.support import namespaces  # noqa: E402
from tests.support.cluster import BINARY, ClusterTest, dunlin, free_ports, wait_for  # noqa: E402
from tests.support.s3_client import S3Client  # noqa: E402


class Clients(ClusterTest):
    roles = '["database", "storage", "access", "queue"]'

    def setUp(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, self.cluster.environment()))
        self.s3 = self.cluster.s3("n1")

    def create_bucket(self, name):
        """A new partition refuses watches until its replicas have agreed on their release."""
        self.s3.create_bucket(Bucket=name)
        client = S3Client("127.0.0.1", self.cluster.ports["n1"]["s3"], os.environ)
        self.addCleanup(client.close)
        wait_for("the bucket can be watched", 30, lambda: client.request("GET", "/" + name, {"watch": ""}).status == 200)

    def start(self, *words):
        """Returns the process, and a function that gives its next line."""
        child = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(child.kill)
        lines = queue.Queue()
        threading.Thread(target=lambda: [lines.put(line.rstrip("\n")) for line in child.stdout], daemon=True).start()
        return child, lambda: lines.get(timeout=30)

    def test_u12_the_command_prints_changes_and_refusals(self):
        self.create_bucket("printed")
        child, line = self.start(BINARY, "watch", self.cluster.file, "printed", "--prefix", "a b/", "--once")
        _, json_line = self.start(BINARY, "watch", "printed", "--endpoint", self.cluster.url("n2"), "--json")
        self.assertEqual((line(), json.loads(json_line())), ("reset", {"reset": True}))
        for key in "elsewhere", "a b/ü\n\x1b":
            self.s3.put_object(Bucket="printed", Key=key)
            self.assertEqual(json.loads(json_line()), {"changed": key})
        self.assertEqual(line(), "changed a b/ü\\x0a\\x1b")
        self.assertEqual(child.wait(10), 0)

        for words, code, text in ((["missing"], 1, "NoSuchBucket"), (["printed", "--staleness-max", "soon"], 2, "duration"),
                                  (["printed", "--endpoint", f"127.0.0.1:{free_ports(1)[0]}"], 1, "127.0.0.1")):
            done = dunlin("watch", self.cluster.file, *words)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(text, done.stderr)

    def test_u12_the_python_client_hits_and_hears(self):
        self.create_bucket("cached")
        cache, key = Cache(self.cluster.url("n2"), "cached", "p q/", staleness_max=2, bytes_max=1000), "p q/../ü+%"
        self.addCleanup(cache.close)
        self.assertIsNone(cache.get(key))
        self.s3.put_object(Bucket="cached", Key=key, Body=b"one")
        wait_for("the new value", 2, lambda: cache.get(key) == b"one")
        read_at = cache.entries[key][1]
        wait_for("a proof beyond the entry's own bound", 10, lambda: cache.proven > read_at + 2)
        self.assertEqual((cache.get(key), cache.entries[key][1]), (b"one", read_at))
        for number in range(10):
            cache.get(f"p q/{number}")
        self.assertLessEqual(cache.bytes, 1000)
        self.assertRaises(ValueError, cache.get, "outside")
        self.assertRaisesRegex(OSError, "NoSuchBucket", Cache, self.cluster.url("n2"), "missing")

    def test_u12_the_python_client_passes_a_dead_endpoint_and_tells_its_listener(self):
        self.create_bucket("told")
        cache = Cache([f"http://127.0.0.1:{free_ports(1)[0]}", self.cluster.url("n2")], "told")
        self.addCleanup(cache.close)
        heard = {}

        def listen(key):
            heard[key] = key and cache.get(key)
            raise KeyError(key)

        cache.on_change(listen)
        for key in "one", "two":
            self.s3.put_object(Bucket="told", Key=key, Body=key)
        wait_for("the listener hears of both", 10, lambda: "" in heard or heard == {"one": b"one", "two": b"two"})
        wait_for("a proof", 10, lambda: cache.stats()["is_proven"])
        cache.get("unheard")
        before = cache.stats()
        cache.get("unheard")
        after = cache.stats()
        self.assertEqual((after["hits"] - before["hits"], after["misses"] - before["misses"]), (1, 0))
        self.assertGreater(min(after["bytes"], after["resets"], after["misses"]), 0)
        wait_for("the listener's error stays", 5, lambda: "KeyError" in cache.stats()["last_error"])
        for endpoint in " , ", "localhost:9000":
            self.assertRaises(ValueError, Cache, endpoint, "told")

    def test_u12_the_example_follows_its_flag(self):
        self.create_bucket("config")
        port = free_ports(1)[0]
        self.start(sys.executable, "-B", ROOT / "tools/examples/feature_flags.py", "config", str(port))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def users_with_the_feature():
            try:
                return sum(b"new" in opener.open(f"http://127.0.0.1:{port}/user{number}").read() for number in range(20))
            except OSError:
                return None

        wait_for("the service answers", 30, lambda: users_with_the_feature() == 0)
        for setting, users in ("on", [20]), ("50%", range(3, 18)), ("nonsense%", [0]):
            self.s3.put_object(Bucket="config", Key="flags/new-checkout", Body=setting)
            wait_for(f"the flag is {setting}", 5, lambda: users_with_the_feature() in users)

    def test_u12_z_a_node_that_stops_answers_its_watches_at_once(self):
        self.create_bucket("drained")
        client = S3Client("127.0.0.1", self.cluster.ports["n3"]["s3"], os.environ, timeout=10)
        self.addCleanup(client.close)
        token = json.loads(client.request("GET", "/drained", {"watch": ""}).body)["token"]
        threading.Timer(0.3, os.kill, (self.cluster.pid("n3"), signal.SIGTERM)).start()
        began = time.monotonic()
        answer = client.request("GET", "/drained", {"watch": "", "after": token, "wait-ms": "5000"})
        self.assertEqual(answer.status, 200)
        self.assertLess(time.monotonic() - began, 4.5)


class StartingCluster(unittest.TestCase):
    def watch(self, refusals):
        """Runs the command against a server that refuses so many requests. Returns its result, and the number of requests."""
        asked = []

        class Node(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                asked.append(self.path)
                is_ready = len(asked) > refusals
                news = {"token": "t", "reset": "after=t" not in self.path, "changed": [], "proven_ms": 0}
                self.send_response(200 if is_ready else 503)
                self.end_headers()
                self.wfile.write(json.dumps(news | {"changed": [] if news["reset"] else ["k"]}).encode() if is_ready else b"")

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Node))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        with unittest.mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="key", AWS_SECRET_ACCESS_KEY="secret"):
            return dunlin("watch", "unused.toml", "bucket", "--once", "--endpoint", f"127.0.0.1:{server.server_port}"), len(asked)

    def test_the_command_retries_a_first_503_for_a_bounded_time(self):
        done, _ = self.watch(refusals=3)
        self.assertEqual((done.returncode, done.stdout), (0, "reset\nchanged k\n"), done.stderr)
        done, requests = self.watch(refusals=1000)
        self.assertEqual((done.returncode, requests), (1, 8), done.stderr)


class Faults(unittest.TestCase):
    @unittest.skipIf(namespaces.refusal(), f"no namespaces of our own here: {namespaces.refusal()}")
    def test_u12_no_read_exceeds_the_bound_while_the_node_is_cut_off_or_paused(self):
        words = namespaces.inside([sys.executable, "-B", ROOT / "tools/benches/watch_trial.py", "dunlin", "6"])
        verdicts = json.loads(subprocess.check_output(words, timeout=200))
        for fault in "cut", "pause":
            said = verdicts[fault]["Dunlin"]
            self.assertEqual(said["beyond"], 0, verdicts)
            self.assertGreater(min(said["writes"], said["served"], said["failed"]), 0, verdicts)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
