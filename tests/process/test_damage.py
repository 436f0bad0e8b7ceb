"""The manual's procedure leads from a degraded cluster to the restored objects."""
import json
import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.support.cluster import BINARY, Cluster, content, dunlin, wait_for  # noqa: E402

MANUAL = Path(__file__).parents[2] / "docs/damage.md"
ODD_KEY = 'a "quoted"\tkey/é'


class Procedure(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(partitions=1)
        self.addCleanup(self.cluster.close)
        self.cluster.up()
        self.secret = Path(self.cluster.folder, "secret")
        self.secret.touch(0o600)
        self.secret.write_text("a long and secret phrase\n")
        self.archive = os.path.join(self.cluster.folder, "archive")
        procedure = MANUAL.read_text().partition("## Get lost objects back")[2].partition("\n## ")[0]
        self.steps = re.findall(r"```sh\n\s*dunlin (.*)\n", procedure)

    def next_step(self, code, typed=""):
        names = {"FILE": self.cluster.file, "ARCHIVE": self.archive, "SECRET": str(self.secret)}
        words = [names.get(word, word) for word in self.steps.pop(0).split()]
        done = subprocess.run([BINARY, *words], input=typed, capture_output=True, text=True, timeout=90)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def lose_all_pages(self):
        self.cluster.down()
        for name in self.cluster.names:
            for part in "extents", "pages":
                shutil.rmtree(Path(self.cluster.folder, "data", name, part))
        dunlin("up", self.cluster.file, "--detach")

    def test_lost_objects_are_found_named_and_restored(self):
        file, s3 = self.cluster.file, self.cluster.s3("n1")
        s3.create_bucket(Bucket="photos")
        s3.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
        self.assertEqual(dunlin("bucket", "create", file, "home", "--files").returncode, 0)
        versions = {s3.put_object(Bucket="photos", Key=ODD_KEY, Body=content(n, 50_000))["VersionId"]: n for n in (1, 2)}
        s3.put_object(Bucket="home", Key="reports/q3.pdf", Body=content(3, 2_500_000))
        s3.put_object(Bucket="photos", Key="small", Body=b"lies in the partition")
        self.assertEqual(dunlin("scrub", file, "--deep").returncode, 0)
        self.assertEqual(dunlin("backup", "create", file, self.archive, "--key-file", str(self.secret)).returncode, 0)
        s3.put_object(Bucket="photos", Key="after the backup", Body=content(4, 50_000))

        self.lose_all_pages()
        wait_for("the status names the loss", 60, lambda: "4 objects or files are lost" in self.cluster.status()["health"]["reason"])
        listed = json.loads(dunlin("damage", file, "photos", "--json").stdout)["losses"]
        self.assertEqual({one["version"] for one in listed if one["key"] == ODD_KEY}, set(versions))

        self.assertIn("4 lost", self.next_step(1))
        self.assertIn('bucket home\n  file "reports/q3.pdf"', self.next_step(1))
        self.assertIn("after the backup", self.next_step(1))
        self.assertEqual(self.cluster.verdict(), "degraded")
        self.assertEqual(dunlin("damage", file, "--accept").returncode, 1, "nobody has confirmed it")
        self.assertIn("1 object or file is lost", self.next_step(0, typed="test\n"))
        self.cluster.wait_verdict("ok")
        self.next_step(0)
        self.assertEqual(self.steps, [])

        for version, n in versions.items():
            self.assertEqual(s3.get_object(Bucket="photos", Key=ODD_KEY, VersionId=version)["Body"].read(), content(n, 50_000))
        self.assertEqual(s3.get_object(Bucket="home", Key="reports/q3.pdf")["Body"].read(), content(3, 2_500_000))
        self.assertIn("accepted", dunlin("damage", file).stdout)


if __name__ == "__main__":
    unittest.main()
