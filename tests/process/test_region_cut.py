"""Two regions of three nodes, each node on a network namespace of its own, cut apart under load and healed.

DUNLIN_CUT_SECONDS: how long the cut lasts; 12 without it. DUNLIN_CHECK names the judge of histories.
"""
import collections
import contextlib
import json
import os
import random
import subprocess
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.support import namespaces  # noqa: E402
from tests.support.cluster import dunlin, wait_for  # noqa: E402
from tests.support.load import Load, Settings  # noqa: E402
from tests.support.s3_client import NoAnswer, NotSent, S3Client  # noqa: E402
from tests.support.world import EAST, WEST, Region  # noqa: E402

CUT_S = float(os.environ.get("DUNLIN_CUT_SECONDS", "12"))
ROUND_S = 20  # new keys, so that no history of one key gets too long to be judged
NODES = ("n1", "n2", "n3")


class RegionsInNamespaces(unittest.TestCase):
    def setUp(self):
        self.network = namespaces.Network(f"{side}-{node}" for side in ("e", "w") for node in NODES)
        self.regions = {EAST: self.start(EAST, "e"), WEST: self.start(WEST, "w")}
        token = dunlin("region", "invite", self.regions[EAST].file, WEST).stdout.strip()
        joined = dunlin("region", "join", self.regions[WEST].file, token)
        self.assertEqual(joined.returncode, 0, joined.stderr)
        self.env = self.regions[EAST].environment()
        self.doors = {f"{name} {node}": (one.hosts[node], one.ports[node]["s3"]) for name, one in self.regions.items() for node in NODES}

    def start(self, name, side):
        region = Region(name, "proxy", hosts=[self.network.hosts[f"{side}-{node}"] for node in NODES],
                        wrap=lambda node: self.network.wrap(f"{side}-{node}"))
        self.addCleanup(region.close)
        dunlin("init", region.file)
        for node in NODES:
            region.start_node(node)
        region.wait_verdict("ok")
        return region

    def between(self, change):
        for a in NODES:
            for b in NODES:
                change(f"e-{a}", f"w-{b}")
                change(f"w-{b}", f"e-{a}")


class Cut(RegionsInNamespaces):
    def ask(self, region, method, bucket):
        client = S3Client(*self.doors[f"{region} {random.choice(NODES)}"], self.env, 15)
        try:
            return client.request(method, f"/{bucket}", None, b"", None).status
        except (NoAnswer, NotSent):
            return 0
        finally:
            client.close()

    def race(self, stopping, heard):
        """Both regions make each name at about the same moment, each for itself. The home is nearer, so it begins a little later."""
        while not stopping.wait(0.2):
            name, said = f"race-{len(heard)}", {}
            both = [threading.Timer(after, lambda at=at: said.update({at: self.ask(at, "PUT", name)}))
                    for at, after in ((WEST, 0), (EAST, random.uniform(0, 0.05)))]
            for step in ("start", "join"):
                for one in both:
                    getattr(one, step)()
            heard[name] = said

    def run_for(self, seconds, load, keys):
        """Acknowledged puts by bucket."""
        acked, end = collections.Counter(), time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            load.stopping.wait(min(left, ROUND_S))
            with load.journal.lock:
                keys |= load.journal.keys
                acked.update(bucket for bucket, _, _ in load.journal.acked)
            load.begin_round(load.round + 1)
        return acked

    def owners(self, region):
        with contextlib.closing(self.regions[region].s3("n1")) as s3:
            return {one["Name"]: s3.get_bucket_location(Bucket=one["Name"])["LocationConstraint"] or EAST for one in s3.list_buckets()["Buckets"]}

    def test_nothing_is_lost_and_no_name_is_owned_twice(self):
        loads, keys, heard, stopping = {}, {EAST: set(), WEST: set()}, {}, threading.Event()
        for name, region in self.regions.items():
            self.assertEqual(self.ask(name, "PUT", name), 200)
            # Through all six nodes: in the cut half of the requests cannot get there.
            loads[name] = Load(self.doors, self.env, {1: name}, os.path.join(region.folder, "history"), name,
                               Settings(workers=6, timeout=1.0, large_bytes=2 << 20))
            loads[name].start()
        racing = threading.Thread(target=self.race, args=(stopping, heard), daemon=True)
        racing.start()

        def phase(seconds):
            acked = {}
            both = [threading.Thread(target=lambda at=at: acked.update(self.run_for(seconds, loads[at], keys[at]))) for at in loads]
            for step in ("start", "join"):
                for one in both:
                    getattr(one, step)()
            self.assertEqual(set(acked), {EAST, WEST}, "both regions go on serving")
            return acked

        phase(3)
        self.between(self.network.cut)
        in_cut = phase(CUT_S)
        self.assertEqual((self.ask(EAST, "PUT", "in-the-cut"), self.ask(WEST, "PUT", "not-in-the-cut")), (200, 503))
        self.between(self.network.heal)
        wait_for("the west makes buckets again", 40, lambda: self.ask(WEST, "PUT", "healed") in (200, 409), every=0.5)
        phase(3)
        stopping.set()
        racing.join()
        verdicts = {}
        for name, load in loads.items():
            load.stop()
            self.assertEqual(load.died + load.read_all(keys[name] | load.journal.keys, every_node=True), [])
            load.journal.close()
            judged = subprocess.run([os.environ["DUNLIN_CHECK"], load.journal.file.name], capture_output=True, text=True, check=False)
            self.assertEqual(judged.returncode, 0, judged.stdout)
            verdicts[name] = json.loads(judged.stdout)
        for region in self.regions.values():
            region.wait_verdict("ok")
        owners = self.owners(EAST)
        self.assertEqual(self.owners(WEST), owners)
        for name, said in heard.items():
            self.assertEqual([at for at, status in said.items() if status == 200 and owners.get(name) != at], [], (name, said))
        print(json.dumps({"cut_s": CUT_S, "puts_in_cut": in_cut, "races": len(heard),
                          "owned": collections.Counter(owners.values()), "verdicts": verdicts}))


if __name__ == "__main__":
    if namespaces.is_inside():
        unittest.main()
    if why := namespaces.refusal():
        print(f"skipped: no network namespaces here: {why}")
        sys.exit(77)
    sys.exit(subprocess.run(namespaces.inside([sys.executable, *sys.argv]), check=False).returncode)
