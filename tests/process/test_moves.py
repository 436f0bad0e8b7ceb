"""A cluster of real processes grows from three holders of data to six and loses the first three, while a client
that never tries twice writes and reads (Q3, Q27, F1, F19). The commands are those of docs/growing.md."""
import json
import os
import re
import sys
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.support.cluster import Cluster, ROLES, content, dunlin  # noqa: E402

HOLDER = '["database", "storage"]'
BUCKETS = [f"kept{i}" for i in range(6)]


def place(number):
    return {"Bucket": BUCKETS[number % len(BUCKETS)], "Key": f"k{number}"}


def body(number):
    """Some stand in their rows, some in pages."""
    return content(number, 70_000 if number % 4 else 300)


class Client(threading.Thread):
    def __init__(self, s3):
        super().__init__()
        self.s3, self.stored, self.failures, self.ending = s3, [], [], threading.Event()

    def run(self):
        number = 0
        while not self.ending.wait(0.03):
            number += 1
            try:
                self.s3.put_object(Body=body(number), **place(number))
                self.stored.append(number)
                earlier = self.stored[len(self.stored) // 2]
                if self.s3.get_object(**place(earlier))["Body"].read() != body(earlier):
                    self.failures.append(f"{earlier} has changed")
            except Exception as error:  # whatever it is, the test has to hear of it
                self.failures.append(f"{number}: {error}")

    def end(self):
        self.ending.set()
        self.join()


class Moves(unittest.TestCase):
    def begin(self, **shape):
        self.cluster = Cluster(**shape)
        self.addCleanup(self.cluster.close)
        self.cluster.up()

    def keep_busy(self, through):
        s3 = self.cluster.s3(through)
        for name in BUCKETS:
            s3.create_bucket(Bucket=name)
        client = Client(s3)
        client.start()
        self.addCleanup(client.end)
        return client

    def does(self, command, *words):
        done = dunlin(*command.split(), self.cluster.file, *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr + self.cluster.logs())
        return done.stdout

    def sets(self):
        return {one["name"]: one["sets"] for one in json.loads(self.does("moves", "--json"))["members"]}

    def take_out_of_file(self, name):
        with open(self.cluster.file, encoding="utf-8") as file:
            parts = file.read().split("[[node]]\n")
        with open(self.cluster.file, "w", encoding="utf-8") as file:
            file.write("[[node]]\n".join(part for part in parts if not part.startswith(f'name = "{name}"')))
        self.cluster.names.remove(name)

    def whole(self, client, through):
        s3 = self.cluster.s3(through)
        self.assertGreater(len(client.stored), 10)
        for number in client.stored:
            self.assertEqual(s3.get_object(**place(number))["Body"].read(), body(number), number)
        self.assertEqual(sum(page["KeyCount"] for name in BUCKETS for page in s3.get_paginator("list_objects_v2").paginate(Bucket=name)),
                         len(client.stored))

    def test_f1_q27_all_founders_leave_and_no_request_fails(self):
        self.begin(nodes=4, roles={"n1": HOLDER, "n2": HOLDER, "n3": HOLDER, "n4": '["access"]'})
        client = self.keep_busy("n4")
        refused = dunlin("node", "remove", self.cluster.file, "n1")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("add a node first", refused.stderr)
        for name in ("n5", "n6", "n7"):
            self.cluster.add_to_file(name, HOLDER)
        plan = re.search(r"--expect (\w+)", self.does("apply", "--plan"))[1]
        self.assertIn("the plan is", dunlin("apply", self.cluster.file, "--expect", "0").stderr)
        self.assertIn("+ node n5 takes partitions and copies", self.does("apply", "--expect", plan))
        self.cluster.up()
        self.does("moves", "--watch")
        self.assertEqual(self.sets(), {"n1": 4, "n2": 4, "n3": 4, "n4": 0, "n5": 4, "n6": 4, "n7": 4})
        self.does("partition split", "1", "--watch")
        for name in ("n1", "n2", "n3"):
            self.does("node remove", name, "--watch")
            self.does("node stop", name)
            self.take_out_of_file(name)
        client.end()
        self.assertEqual(client.failures, [])
        self.cluster.wait_verdict("ok")
        self.cluster.down()
        self.cluster.up()
        self.assertEqual(len(self.cluster.status()["partitions"]), 5)
        self.whole(client, "n4")

    def test_f19_a_dead_node_is_replaced(self):
        self.begin()
        client = self.keep_busy("n1")
        self.does("partition split", "2", "--watch")
        self.does("node stop", "n3")
        self.cluster.add_to_file("n4", ROLES)
        self.assertIn("n3 leaves; it does not answer", self.does("node replace", "n3", "n4"))
        self.cluster.start_node("n4")
        self.does("moves", "--watch")
        self.take_out_of_file("n3")
        client.end()
        self.assertEqual(client.failures, [])
        self.cluster.wait_verdict("ok")
        self.does("node stop", "n1")
        self.whole(client, "n4")


if __name__ == "__main__":
    unittest.main()
