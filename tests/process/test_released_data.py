"""Clusters that released versions have stored (tests/released) open with this build, whole; they take writes, and are whole
again after a restart."""
import json
import os
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.support.cluster import dunlin  # noqa: E402

RELEASED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../released")


def formats():
    return sorted(name for name in os.listdir(RELEASED) if os.path.isdir(os.path.join(RELEASED, name)))


class Opening(unittest.TestCase):
    def environment(self, file):
        line = dunlin("env", file).stdout.strip()
        return {**os.environ, **dict(word.split("=", 1) for word in line[len("export "):].split())}

    def compare(self, folder, file):
        done = subprocess.run([sys.executable, os.path.join(RELEASED, "compare.py"), f"{folder}/found.json"],
                              env=self.environment(file), capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        with open(f"{folder}/found.json", encoding="utf-8") as found:
            tenant = json.load(found).get("tenant")
        if tenant:
            put = next(line for line in tenant["usage"] if line["item"] == "s3:PutObject")
            self.assertIn(put, json.loads(dunlin("usage", file, "--from", put["day"], "--to", put["day"], "--json").stdout)["lines"])

    def open(self, release):
        folder = tempfile.mkdtemp(prefix="dunlin-released-")
        self.addCleanup(subprocess.run, ["rm", "-rf", folder], check=False)
        subprocess.run(["tar", "-C", folder, "-xf", os.path.join(RELEASED, release, "cluster.tar.zst")], check=True)
        file = f"{folder}/topology.toml"
        self.addCleanup(dunlin, "down", file)
        return folder, file

    def up(self, file):
        done = dunlin("up", file, "--detach")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class ReleasedData(Opening):
    def test_each_opens_whole(self):
        self.assertIn("8d01fb8", formats())
        for release in formats():
            with self.subTest(release=release):
                folder, file = self.open(release)
                self.up(file)
                self.compare(folder, file)
                env = self.environment(file)
                aws = ["/usr/bin/aws", "--endpoint-url", env["AWS_ENDPOINT_URL"], "s3"]
                for words in (["mb", "s3://written-later"], ["cp", os.path.abspath(__file__), "s3://written-later/copy"]):
                    subprocess.run([*aws, *words], env=env, check=True, capture_output=True, timeout=60)
                self.assertEqual(dunlin("down", file).returncode, 0)
                self.up(file)
                subprocess.run([*aws, "rm", "s3://written-later/copy"], env=env, check=True, capture_output=True, timeout=60)
                subprocess.run([*aws, "rb", "s3://written-later"], env=env, check=True, capture_output=True, timeout=60)
                self.compare(folder, file)
                dunlin("down", file)


if __name__ == "__main__":
    unittest.main()
