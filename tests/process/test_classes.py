"""Storage classes on real processes (F3, F5, Q18). The external store is MinIO, which needs micromamba."""
import contextlib
import itertools
import json
import os
import random
import shutil
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).parents[2]))
from tests.support.cluster import Cluster, content, dunlin, free_ports, wait_for  # noqa: E402
from tests.support.s3_client import NoAnswer, S3Client  # noqa: E402
from tools.benches.minio import Minio  # noqa: E402

STORAGE = [f"n{number}" for number in range(4, 10)]


class Classes(unittest.TestCase):
    def setUp(self):
        self.start()
        self.stored, self.numbers = {}, itertools.count()

    def start(self):
        roles = {f"n{number}": '["database", "access"]' for number in (1, 2, 3)} | dict.fromkeys(STORAGE, '["storage"]')
        self.cluster = Cluster(nodes=9, roles=roles, extra='oversubscription = 0.1\nrecode_per_second = "8MiB"')
        self.addCleanup(self.cluster.close)
        self.run_ok("init")
        for name in self.cluster.names:
            self.cluster.start_node(name)
        self.cluster.wait_verdict("ok")
        self.environment = self.cluster.environment()
        self.run_ok("class add", "coded", "--code", "4+2", "--sets", "6")

    def run_ok(self, command, *words):
        done = dunlin(*command.split(), self.cluster.file, *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def request(self, method, path, body=b""):
        port = self.cluster.ports[random.choice(("n1", "n2", "n3"))]["s3"]
        with contextlib.closing(S3Client("127.0.0.1", port, self.environment, timeout=40)) as client:
            return client.request(method, path, body=body)

    def write(self, bucket):
        number = next(self.numbers)
        path, body = f"/{bucket}/{number}", content(number, (2_500_001, 100_000, 700_000, 5_000_000, 300_000)[number % 5])
        with contextlib.suppress(NoAnswer):
            if self.request("PUT", path, body).status == 200:
                self.stored[path] = body

    def read(self, path):
        """Returns the status, or 0 if the answer broke off. Wrong bytes fail the test."""
        try:
            answer = self.request("GET", path)
        except NoAnswer:
            return 0
        self.assertTrue(answer.status != 200 or answer.body == self.stored[path], path)
        return answer.status

    def read_all(self):
        return {self.read(path) for path in list(self.stored)}

    def fill(self, *options):
        self.run_ok("bucket create", "objects", *options)
        self.run_ok("bucket create", "files", "--files", *options)
        for bucket in ["objects", "files"] * 5:
            self.write(bucket)
        self.assertEqual(len(self.stored), 10)

    @contextlib.contextmanager
    def load(self, statuses):
        stop = threading.Event()

        def work(bucket):
            while not stop.wait(0.5):
                self.write(bucket)
                self.assertIn(self.read(random.choice(list(self.stored))), statuses)
        with ThreadPoolExecutor() as pool:
            clients = [pool.submit(work, bucket) for bucket in ("objects", "files")]
            try:
                yield
            finally:
                stop.set()
            for client in clients:
                client.result()

    def wipe(self, names):
        for name in names:
            self.cluster.kill(name)
        for name in names:
            shutil.rmtree(Path(self.cluster.folder, "data", name))

    def classes_of(self, bucket):
        return {one["class_name"] for one in json.loads(self.run_ok("policy show", bucket, "--wait", "--json"))["shares"]}

    def move(self, name):
        for bucket in "files", "objects":
            self.run_ok("policy set", bucket, "--class", name)

    def await_class(self, name):
        self.assertEqual(self.classes_of("objects") | self.classes_of("files"), {name})

    def status_text(self):
        return dunlin("status", self.cluster.file).stdout

    def test_f3_two_disks_may_be_lost_at_a_time_but_not_three(self):
        self.fill("--class", "coded")
        names = random.sample(STORAGE, 6)
        print("disks are lost in this order:", names)
        with self.load({200}):
            for pair in names[:2], names[2:4], names[4:]:
                self.wipe(pair)
                self.assertEqual(self.read_all(), {200})
                for name in pair:
                    self.cluster.start_node(name)
                self.cluster.wait_verdict("ok", 90)
        self.await_class("coded")
        self.wipe(names[:3])
        self.assertEqual(self.read_all() - {200}, {503})
        wait_for("the class is named", 40, lambda: "class coded cannot be read without" in self.status_text())
        self.assertIn("cannot be read now", self.run_ok("policy show", "objects"))
        for name in names[:3]:
            self.cluster.start_node(name)
        wait_for("the data are named", 60,
                 lambda: "bucket files\n  file" in (text := dunlin("damage", self.cluster.file).stdout) and "bucket objects\n  key" in text)
        self.assertIn("are lost: see `dunlin damage`", self.status_text())
        wait_for("a clear error", 30, lambda: b"Too few intact" in self.request("GET", "/objects/0").body)
        self.assertLessEqual(self.read_all(), {200, 500, 503})

    @unittest.skipUnless(shutil.which("micromamba"), "MinIO comes from conda-forge")
    def test_q18_buckets_go_to_a_code_to_minio_and_back(self):
        store = self.enterContext(Minio(free_ports(1)))
        secret, url = store.env["AWS_SECRET_ACCESS_KEY"], f"{store.endpoint}/peer/dunlin"
        self.enterContext(mock.patch.dict(os.environ, DUNLIN_STORE_ACCESS_KEY=store.env["AWS_ACCESS_KEY_ID"], DUNLIN_STORE_SECRET_KEY=secret))
        self.assertIn("NoSuchBucket", dunlin("store", "add", self.cluster.file, "far", f"{store.endpoint}/other").stderr)
        self.run_ok("store add", "far", url)
        self.fill()
        with self.load({200}):
            for name in "coded", "far":
                self.move(name)
                self.await_class(name)
        self.assertIn("0 of them unknown; 0 are missing", self.run_ok("store audit", "far"))
        with self.load({0, 200, 503}):
            self.move("base")
            store.daemons[0].kill()
            store.daemons[0].wait()
            # The download of a file may break off instead, if its first segment has moved already.
            self.assertEqual({self.read(path) for path in list(self.stored) if path.startswith("/objects/")} - {200}, {503})
            self.assertIn("external store far fails", self.status_text())
            self.assertEqual(dunlin("bucket", "create", self.cluster.file, "nowhere", "--class", "far").returncode, 1)
            self.assertEqual(self.request("GET", "/nowhere").status, 404)
            store.start()
            self.await_class("base")
        self.assertEqual(self.read_all(), {200})
        self.cluster.wait_verdict("ok")
        self.cluster.down()
        for file in Path(self.cluster.folder).glob("data/n[1-3]/**/*"):
            self.assertFalse(file.is_file() and secret.encode() in file.read_bytes(), file)

    def test_a_backup_is_restored_into_the_class_of_the_same_name(self):
        self.fill("--class", "coded")
        self.run_ok("policy set", "objects", "--write-goal", "900ms")
        archive = f"{self.cluster.folder}/archive"
        self.run_ok("backup create", archive)
        self.cluster.down()
        self.start()
        self.run_ok("restore", archive)
        self.assertRegex(self.run_ok("policy show", "objects"), "write goal +99 % within 900ms")
        self.environment = self.cluster.environment()
        self.assertEqual(json.loads(self.run_ok("class list", "--json"))["classes"][0]["raw_bytes"], 0)
        self.wipe(STORAGE[:2])
        self.assertEqual(self.read_all(), {200})

    def test_f3_a_missed_goal_is_a_warning(self):
        self.run_ok("bucket create", "objects")
        self.run_ok("policy set", "objects", "--write-goal", "1ms", "--read-goal", "1h")
        self.assertRegex(self.run_ok("policy show", "objects"), "read goal +99 % within .*\n +write goal +99 % within 1ms")
        for _ in range(5):
            self.cluster.s3("n1").put_object(Bucket="objects", Key="late", Body=bytes(1 << 20))
            self.cluster.s3("n1").head_object(Bucket="objects", Key="late")
        said = self.run_ok("status")
        self.assertIn("bucket objects misses its write goal", said)
        self.assertNotIn("read goal", said)
        self.assertIn("1ms to 1h", dunlin("policy", "set", self.cluster.file, "objects", "--read-goal", "soon").stderr)
        self.run_ok("policy set", "objects", "--write-goal", "none")
        self.assertNotIn("write goal", self.run_ok("policy show", "objects"))

    def test_f5_f22_quotas_are_bounded_and_a_factor_is_proposed(self):
        self.fill("--class", "coded")
        half = str(json.loads(self.run_ok("class list", "--json"))["classes"][1]["capacity"] // 2)
        self.run_ok("admin quota set", "objects", "--bytes", half)
        self.assertIn("promise 150 %", dunlin("admin", "quota", "set", self.cluster.file, "files", "--bytes", half).stderr)
        self.assertIn("promise 150 %", dunlin("policy", "set", self.cluster.file, "objects", "--class", "base").stderr)
        self.assertRegex(self.run_ok("class list"), "75 % of its capacity.*oversubscription = 10")


if __name__ == "__main__":
    unittest.main()
