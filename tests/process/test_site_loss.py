"""The failover procedures of docs/regions.md. Two regions of three nodes run under load, each node in a network namespace."""
import contextlib
import datetime
import itertools
import json
import re
import shutil
import subprocess
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from tests.process.test_region_cut import NODES, RegionsInNamespaces  # noqa: E402
from tests.support import namespaces  # noqa: E402
from tests.support.cluster import content, dunlin, wait_for  # noqa: E402
from tests.support.s3_client import NoAnswer, NotSent, S3Client  # noqa: E402
from tests.support.world import EAST, WEST  # noqa: E402

BUCKETS = {"photos": False, "orders": True, "homes": False, "builds": True}  # whether the standby is synchronous
FILE_BUCKETS = ("homes", "builds")


def body_of(path):
    number = int(path.rpartition("/")[2])
    return content(number, 5_000_000 if number % 199 == 0 else 70_000 if number % 7 == 0 else 900)


class SiteLoss(RegionsInNamespaces):
    def setUp(self):
        super().setUp()
        self.east, self.west = self.regions[EAST].file, self.regions[WEST].file
        self.acknowledged, self.numbers = {}, itertools.count()
        for bucket, waits in BUCKETS.items():
            self.must("bucket", "create", self.east, bucket, *["--files"] * (bucket in FILE_BUCKETS))
            self.must("standby", "add", self.east, bucket, WEST, *["--sync"] * waits)
        self.await_standbys(self.east)

    def must(self, *words, code=0):
        done = dunlin(*words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def await_standbys(self, file):
        wait_for("complete standbys", 60, lambda: self.must("replication", file).count(" serving ") == len(BUCKETS))

    def client(self, region, node="n1", timeout=20):
        return contextlib.closing(S3Client(*self.doors[f"{region} {node}"], self.env, timeout))

    def write(self, bucket, node, stopping):
        with self.client(EAST, node) as client:
            while not stopping.wait(0.05):
                number = next(self.numbers)
                path = f"/{bucket}/{number % 5}/{number}"
                with contextlib.suppress(NoAnswer, NotSent):
                    if client.request("PUT", path, body=body_of(path)).status == 200:
                        self.acknowledged[path] = time.time()

    @contextlib.contextmanager
    def load(self, buckets):
        stopping = threading.Event()
        with ThreadPoolExecutor(len(buckets) * len(NODES)) as pool:
            writers = [pool.submit(self.write, bucket, node, stopping) for bucket in buckets for node in NODES]
            try:
                yield
            finally:
                stopping.set()
        for one in writers:
            one.result()

    def await_writes(self, count):
        goal = len(self.acknowledged) + count
        wait_for("acknowledged writes", 60, lambda: len(self.acknowledged) >= goal)

    def kill_east(self):
        for step in "kill", "wait":
            for child in self.regions[EAST].started:
                getattr(child, step)()

    def promote(self):
        """Returns the paths that were acknowledged and are missing, after it has checked them against the printed times."""
        plan = self.must("region", "promote", self.west, "--lost", EAST, "--plan")
        times = {bucket: datetime.datetime.fromisoformat(text).timestamp()
                 for bucket, text in re.findall(r"of (\S+) has all writes up to (\S+Z)", plan)}
        self.must("region", "promote", self.west, "--lost", EAST)
        missing = set()
        with self.client(WEST) as client:
            for path, when in self.acknowledged.items():
                answer, bucket = client.request("GET", path), path.split("/")[1]
                if answer.status == 404 and not BUCKETS[bucket] and when > times[bucket]:
                    missing.add(path)
                else:
                    self.assertEqual((answer.status, answer.body == body_of(path)), (200, True), path)
            self.assertEqual([client.request("PUT", f"/{bucket}/after").status for bucket in BUCKETS], [200] * len(BUCKETS))
        self.assertGreater(min(times.values()), min(self.acknowledged.values()), "the times say something")
        print(f"{plan}{len(self.acknowledged)} writes were acknowledged, and {len(missing)} of them are missing")
        return missing

    def test_q20_the_home_is_destroyed(self):
        with self.load(BUCKETS):
            self.await_writes(600)
            self.kill_east()
        shutil.rmtree(Path(self.east).with_name("data"))
        self.promote()
        for bucket in BUCKETS:
            self.must("standby", "remove", self.west, bucket)
        self.regions[WEST].wait_verdict("ok")

    def test_q20_the_old_home_returns(self):
        with self.load(BUCKETS):
            self.await_writes(300)
        self.await_quiet()
        with self.load(["photos"]):
            self.await_writes(200)
            self.between(self.network.cut)
            with self.load(["homes"]):
                self.await_writes(150)
        self.kill_east()
        missing = self.promote()
        self.assertGreater(len(missing), 100)

        for node in NODES:
            self.regions[EAST].start_node(node)
        wait_for("held buckets", 45, lambda: "dunlin standby resume" in dunlin("status", self.east).stdout)
        with self.client(EAST) as client:
            self.assertEqual(client.request("PUT", "/photos/refused").status, 503)
            self.between(self.network.heal)
            wait_for("stranded buckets", 45, lambda: self.must("replication", self.east).count(" stranded ") == len(BUCKETS))
            self.assertNotIn(200, [client.request("PUT", f"/{bucket}/refused").status for bucket in BUCKETS])
        listed = {f"/{bucket}/{one['key']}" for bucket in BUCKETS
                  for one in json.loads(self.must("standby", "stranded", self.east, bucket, "--json"))["stranded"]}
        self.assertEqual(listed, missing)
        self.fail_back(missing)

    def await_quiet(self):
        wait_for("no lag", 30, lambda: not any(one["rows"] for one in json.loads(self.must("replication", self.east, "--json"))["links"]))

    def fail_back(self, missing):
        self.must("region", "readmit", self.west, EAST)
        for bucket in BUCKETS:
            is_partial = "are not listed" in self.must("standby", "stranded", self.east, bucket)
            self.must("standby", "stranded", self.east, bucket, "--salvage", f"photos/stranded/{bucket}/", code=int(is_partial))
            self.must("standby", "remove", self.east, bucket, "--discard")
            self.must("standby", "add", self.west, bucket, EAST)
        self.await_standbys(self.west)
        for bucket in BUCKETS:
            self.must("standby", "switch", self.west, bucket)
        with self.client(EAST) as client:
            for path in self.acknowledged:
                self.assertTrue(client.request("GET", "/photos/stranded" * (path in missing) + path).body == body_of(path), path)
        print(self.must("replication", self.east))
        for region in self.regions.values():
            region.wait_verdict("ok")


if __name__ == "__main__":
    if namespaces.is_inside():
        unittest.main()
    if why := namespaces.refusal():
        print(f"skipped: no network namespaces here: {why}")
        sys.exit(77)
    # Each test needs a network of its own.
    names = [word for word in sys.argv[1:] if word != "-v"] or [f"SiteLoss.{name}" for name in unittest.TestLoader().getTestCaseNames(SiteLoss)]
    sys.exit(max(subprocess.run(namespaces.inside([sys.executable, __file__, name]), check=False).returncode for name in names))
