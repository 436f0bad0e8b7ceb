"""The queue grid on RabbitMQ, and the example that follows a cache feed."""
import contextlib
import json
import os
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from tests.process.events.fixtures import WithTargets, rabbit, target
from tests.support.cluster import dunlin, wait_for
from tools.benches.common import counted
from tools.examples import feed_cache

TABLES = """[queue]\ncarrier = "grid"\n[cache]\nsamples_per_second = 200\n[cache.object]\nmode = "bounded"\nstaleness_max = "1s"
[[feed]]\ntarget = "grid"\ntypes = ["object", "bucket"]\n"""


class Grid(WithTargets):
    @classmethod
    def setUpClass(cls):
        cls.start(target("grid", f"amqp://dunlin@127.0.0.1:{rabbit().amqp}") + TABLES, roles='["database", "storage", "access", "queue"]')
        cls.s3.create_bucket(Bucket="shared")

    def carried(self, outcome):
        return sum(counted(self.cluster.folder, ports["admin"], "dunlin_queue_carried_total").get(f'{{outcome="{outcome}"}}', 0)
                   for ports in self.cluster.ports.values())

    def await_batches(self, outcome, count=60):
        wanted = self.carried(outcome) + count
        wait_for(f"batches are {outcome}", 60, lambda: self.carried(outcome) >= wanted)

    def count_and_read(self, ended):
        """No node may serve a number that was replaced more than a second before the request."""
        writer, *readers = map(self.client, self.cluster.names)
        stored_at = []
        while not ended.wait(0.02):
            self.assertEqual(writer.request("PUT", "/shared/count", body=b"%d" % len(stored_at)).status, 200)
            stored_at.append(time.monotonic())
            for reader in readers * 3:
                asked = time.monotonic()
                for replaced in stored_at[int(reader.request("GET", "/shared/count").body) + 1:]:
                    self.assertLess(asked - replaced, 1)

    def test_Q17_caches_stay_within_their_bound_while_the_carrier_hangs_and_dies(self):
        ended = threading.Event()
        with ThreadPoolExecutor() as pool, contextlib.ExitStack() as finally_:
            finally_.callback(ended.set)
            reading = pool.submit(self.count_and_read, ended)
            self.await_batches("received")
            os.killpg(rabbit().process.pid, signal.SIGSTOP)
            try:
                self.await_batches("diverted")
                self.assertIn("bypass the carrier grid", dunlin("status", self.cluster.file).stdout)
            finally:
                os.killpg(rabbit().process.pid, signal.SIGCONT)
            self.cluster.wait_verdict("ok")
            self.await_batches("received")
            rabbit().kill()
            self.await_batches("diverted")
            rabbit().start()
            self.await_batches("received")
        reading.result()
        self.cluster.wait_verdict("ok")
        nodes = json.loads(self.command("coherence", "--json"))["nodes"]
        figures = [one["figures"] for node in nodes for one in node["caches"] if one["type"] == "object"]
        self.assertGreater(sum(one.get("samples_total", 0) for one in figures), 20)
        self.assertEqual(sum(one.get("bound_exceeded_total", 0) for one in figures), 0)

    def test_Q17_a_batch_without_a_signature_is_rejected(self):
        self.cluster.wait_verdict("ok")

        def is_rejected():
            with rabbit().channel() as channel:
                for body in (b"", b"x", bytes(300_000)):
                    channel.basic_publish("amq.topic", "dunlin.grid.us-east-1.test", body)
            return self.carried("rejected") >= 6
        wait_for("rejections", 20, is_rejected)

    def test_Q17_the_example_cache_follows_updates_and_notices_lost_ones(self):
        reads = []

        def read(bucket, key):
            reads.append(key)
            return self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()
        cache = feed_cache.FeedCache(rabbit().url, read)
        self.addCleanup(cache.connection.close)

        def is_hit(body):
            reads.clear()
            return cache.get("shared", "a b+é") == body and not reads
        take = cache.take
        for body in (b"first", b"second", b"third", b"lost"):
            if body == b"lost":
                cache.take = lambda message: "updates" in message or take(message)
            self.s3.put_object(Bucket="shared", Key="a b+é", Body=body)
            wait_for(f"{body} is served from the cache", 20, lambda: is_hit(body))
