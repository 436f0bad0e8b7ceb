"""A bucket that is pinned to a zone, on real processes (F17)."""
import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2]))
from tests.support.cluster import Cluster, dunlin, wait_for  # noqa: E402

INSIDE, OUTSIDE = ("n1", "n2", "n3"), ("n4", "n5")


class Pinning(unittest.TestCase):
    def run_ok(self, command, *words):
        done = dunlin(*command.split(), self.cluster.file, *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def files_with(self, text, nodes):
        files = (path for node in nodes for path in Path(self.cluster.folder, "data", node).rglob("*") if path.is_file())
        return [path for path in files if text.encode() in path.read_bytes()]

    def test_f17_no_key_and_no_byte_leaves_the_zone_which_works_alone(self):
        self.cluster = Cluster(nodes=5, roles='["database", "storage", "access", "queue"]',
                               extra='[[class]]\nname = "east"\ncopies = 3\nlabels = ["zone=a"]')
        self.addCleanup(self.cluster.close)
        file = Path(self.cluster.file)
        file.write_text(re.sub(r'name = "(n\d)"\n', lambda found: f'{found[0]}zone = "{"a" if found[1] in INSIDE else "b"}"\n', file.read_text()))
        self.cluster.up()
        wait_for("the class exists", 30, lambda: "east" in self.run_ok("class list"))
        self.run_ok("bucket create", "objects", "--class", "east")
        self.run_ok("bucket create", "files", "--files", "--class", "east")
        self.assertRegex(self.run_ok("policy show", "objects"), "pinned to +zone=a, with the metadata")

        self.run_ok("class add", "west", "--copies", "2", "--labels", "zone=b")
        half = dunlin("bucket", "create", self.cluster.file, "half", "--class", "west")
        self.assertEqual(half.returncode, 0, half.stderr)
        self.assertIn("pinned to zone=b, but NOT the metadata", half.stderr)

        s3 = self.cluster.s3("n1")
        s3.create_bucket(Bucket="loose")
        stored = {(bucket, f"private-key-{number}"): b"private-bytes" * (1 if number % 2 else 9000)
                  for bucket in ("objects", "files") for number in range(20)}
        for (bucket, key), body in stored.items():
            s3.put_object(Bucket=bucket, Key=key, Body=body)
            s3.put_object(Bucket="loose", Key=key.replace("private", "public"), Body=body.replace(b"private", b"public"))
        archive = str(Path(self.cluster.folder, "archive"))
        self.run_ok("backup create", archive, "--bucket", "objects")
        self.run_ok("restore", archive, "--bucket", "objects", "--as", "again")
        self.cluster.wait_verdict("ok")
        replicas_outside = [one["id"] for node in OUTSIDE for one in self.cluster.ask_admin(node)["partitions"]]
        self.assertLessEqual(replicas_outside.count(0), 1, "the root partition has its majority in the other zone")

        for node in OUTSIDE:
            self.cluster.kill(node)
        self.assertEqual(self.files_with("private-", OUTSIDE), [])
        self.assertTrue(self.files_with("public-", OUTSIDE) and self.files_with("private-key", INSIDE))

        def is_served():
            try:
                for (bucket, key), body in stored.items():
                    s3.put_object(Bucket=bucket, Key=key + "-again", Body=body)
                    self.assertEqual(s3.get_object(Bucket=bucket, Key=key)["Body"].read(), body)
                return True
            except s3.exceptions.ClientError:
                return False  # The root partition may have lost its leader.

        wait_for("the zone serves its buckets alone", 30, is_served)


if __name__ == "__main__":
    unittest.main()
