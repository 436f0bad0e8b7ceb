"""Writes and events agree although the broker and the leader are killed and the partition splits."""
import contextlib
import itertools
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from tests.process.events.fixtures import WithTargets, rabbit, records, target
from tests.support.cluster import wait_for
from tests.support.s3_client import NoAnswer, NotSent

WRITES, WRITERS = 3_000, 8


class Crashes(WithTargets):
    def write(self, writer):
        """Each writer has keys of its own, so their order is known."""
        clients = [self.client(name) for name in self.cluster.names]
        for turn in itertools.count():
            if self.ended.wait(0 if len(self.written) < self.hurry_until else 0.1):
                return
            key = f"{'az'[turn % 2]}{writer}-{turn % 10}"
            with contextlib.suppress(NoAnswer, NotSent):
                answer = random.choice(clients).request("DELETE" if turn % 7 == 0 else "PUT", f"/orders/{key}")
                if answer.status < 300:
                    self.written.append((key, answer.headers["x-amz-version-id"]))

    def under_load(self, fault):
        self.hurry_until = len(self.written) + WRITES // 5
        wait_for("writes before the fault", 90, lambda: len(self.written) > self.hurry_until - WRITES // 10, every=0.01)
        fault()
        wait_for("writes after the fault", 90, lambda: len(self.written) >= self.hurry_until)

    def kill_broker(self):
        rabbit().kill()
        rabbit().start()

    def catch_up(self):
        wait_for("deliveries to the new broker", 90, lambda: self.backlog("orders")["events"] < 100)

    def split_without_broker(self):
        rabbit().kill()
        wait_for("a backlog", 30, lambda: self.backlog("orders")["events"] > 300)
        self.command("partition split", "--at", "orders/m", "--watch")
        self.cluster.partitions = 2
        rabbit().start()

    def kill_leader(self):
        _, leader = self.cluster.leaders(self.cluster.wait_whole())[self.cluster.partitions]
        self.cluster.end([leader])
        self.cluster.start(leader)
        self.cluster.wait_whole()

    def test_Q17_every_write_has_its_event_and_every_event_its_write(self):
        rabbit().bind("orders")
        self.start(target("orders", f"amqp://dunlin@127.0.0.1:{rabbit().amqp}", topic="orders"))
        self.notify("orders")
        self.s3.put_bucket_versioning(Bucket="orders", VersioningConfiguration={"Status": "Enabled"})
        self.written, self.hurry_until, self.ended = [], 0, threading.Event()
        with ThreadPoolExecutor(WRITERS) as pool:
            writers = pool.map(self.write, range(WRITERS))
            try:
                for fault in (self.kill_leader, self.kill_broker, self.catch_up, self.split_without_broker, self.kill_leader):
                    self.under_load(fault)
            finally:
                self.ended.set()
            list(writers)
        self.drain("orders")

        delivered = [record["s3"]["object"] for record in records(body for _, body in rabbit().take("orders"))]
        first = dict.fromkeys((one["key"], one["versionId"]) for one in delivered)
        pages = self.s3.get_paginator("list_object_versions").paginate(Bucket="orders")
        stored = {(one["Key"], one["VersionId"]) for page in pages for one in page.get("Versions", []) + page.get("DeleteMarkers", [])}
        print(f"{len(self.written)} acknowledged writes, {len(stored)} versions, {len(delivered)} deliveries")
        self.assertGreaterEqual(len(self.written), WRITES)
        self.assertEqual(set(self.written) - first.keys(), set())
        self.assertEqual(first.keys() ^ stored, set())
        self.assertTrue(all(one["sequencer"] == one["versionId"].upper() for one in delivered))
        for name, order in ("events", first), ("writes", self.written):
            self.assertTrue(sorted(order, key=lambda one: one[0]) == sorted(order), f"the {name} of a key are out of order")
