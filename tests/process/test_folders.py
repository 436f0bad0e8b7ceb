"""Nodes that are given a foreign, swapped, old or empty folder, and recovery after the loss of a majority."""
import os
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.process.test_released_data import Opening  # noqa: E402
from tests.support.cluster import BINARY, Cluster, content, dunlin, wait_for  # noqa: E402


def swap(one, other):
    for old, new in (one, one + ".between"), (other, one), (one + ".between", other):
        os.rename(old, new)


def refusal(file, name):
    """Returns the log of a node that ends by itself."""
    done = dunlin("node", file, name, timeout=15)
    assert done.returncode == 1, done.stderr
    return done.stderr


class Folders(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(partitions=1)
        self.addCleanup(self.cluster.close)
        self.file, self.running = self.cluster.file, {}
        self.found()

    def found(self):
        dunlin("init", self.file, "--found")
        self.start("n1", "n2", "n3")
        self.cluster.wait_verdict("ok")
        self.cluster.s3("n1").create_bucket(Bucket="kept")

    def path(self, name):
        return f"{self.cluster.folder}/data/{name}"

    def start(self, *names):
        for name in names:
            self.running[name] = self.cluster.start_node(name)

    def kill(self, *names):
        for name in names:
            self.running[name].kill()
            self.running.pop(name).wait()

    def warnings(self, name):
        return " ".join(self.cluster.ask_admin(name)["warnings"])

    def test_a_folder_of_another_node_or_founding_is_refused(self):
        self.kill("n1", "n2", "n3")
        swap(self.path("n1"), self.path("n2"))
        self.assertIn("belongs to node n2", refusal(self.file, "n1"))
        for name in self.cluster.names:
            os.rename(self.path(name), self.path("former-" + name))
        self.found()
        self.kill("n3")
        swap(self.path("n3"), self.path("former-n3"))
        self.assertIn("node.folder_refused", refusal(self.file, "n3"))

    def test_a_copy_of_a_running_node_is_refused_by_its_bundle_and_by_its_peers(self):
        wait_for("a copy", 10, lambda: subprocess.run(["cp", "-a", self.path("n2"), "-T", self.path("copy")]).returncode == 0)
        self.cluster.s3("n1").put_object(Bucket="kept", Key="later", Body=b"x")
        self.running["n2"].terminate()
        self.running.pop("n2").wait()
        swap(self.path("n2"), self.path("copy"))
        self.assertIn("is an older state", refusal(self.file, "n2"))
        swap(self.path("n2"), self.path("copy"))
        for part in "n2", "tls/n2":
            shutil.copytree(self.path(part), self.path("image/" + part))
        self.start("n2")
        self.cluster.wait_verdict("ok")
        self.kill("n2")
        for part in "n2", "tls/n2":
            swap(self.path(part), self.path("image/" + part))
        self.assertIn("has seen a later state", refusal(self.file, "n2"))

    def test_a_missing_mount_leaves_a_warning_until_the_operator_removes_it(self):
        self.kill("n2")
        os.rename(self.path("n2"), self.path("disk"))
        self.start("n2")
        self.cluster.wait_verdict("ok")
        self.assertIn("Is a mount missing?", self.warnings("n2"))
        os.remove(self.path("n2/node/began-empty"))
        wait_for("no warning", 5, lambda: "mount" not in self.warnings("n2"))
        self.kill("n2")
        swap(self.path("n2"), self.path("disk"))
        self.assertIn("is an older state", refusal(self.file, "n2"))

    def test_the_last_disk_of_three_is_recovered_after_a_confirmation(self):
        s3, objects = self.cluster.s3("n1"), {f"k{i}": content(i, (100, 90_000)[i % 2]) for i in range(20)}
        for key, body in objects.items():
            s3.put_object(Bucket="kept", Key=key, Body=body)
        self.assertIn("nothing to recover", dunlin("recover", self.file).stdout)
        self.kill("n2", "n3")
        wait_for("the advice", 15, lambda: "dunlin recover" in self.cluster.status()["health"]["reason"])
        wait_for("the obstacle", 15, lambda: dunlin("recover", self.file, "--yes").stdout.count("no answer from") == 2)
        for name in "n2", "n3":
            os.rename(self.path(name), self.path("lost-" + name))
        self.start("n2", "n3")
        wait_for("the plan", 15, lambda: "has lost its replicas on n2, n3" in dunlin("recover", self.file, "--plan").stdout)
        self.assertIn("not confirmed", dunlin("recover", self.file).stderr)
        self.cluster.wait_verdict("down")  # the survivor may still believe that it leads
        done = subprocess.run([BINARY, "recover", self.file], input=self.cluster.status()["cluster"] + "\n", text=True, timeout=150)
        self.assertEqual(done.returncode, 0)
        self.cluster.wait_verdict("ok")
        self.kill("n1")
        self.cluster.wait_verdict("degraded")
        s3 = self.cluster.s3("n2")
        self.assertEqual({key: s3.get_object(Bucket="kept", Key=key)["Body"].read() for key in objects}, objects)
        self.kill("n3")
        swap(self.path("n3"), self.path("lost-n3"))
        self.assertIn("is an older state", refusal(self.file, "n3"))


class EarlierRelease(Opening):
    def test_folders_that_name_no_node_yet_are_not_taken_by_another(self):
        folder, file = self.open("2a9a907")
        swap(f"{folder}/data/n1", f"{folder}/data/n2")
        self.assertIn("belongs to node n2", refusal(file, "n1"))
        swap(f"{folder}/data/n1", f"{folder}/data/n2")
        shutil.copytree(f"{folder}/data/n1", f"{folder}/before")
        self.up(file)
        wait_for("a founding id", 20, lambda: "founding " in dunlin("status", file).stdout)
        dunlin("down", file)
        swap(f"{folder}/data/n1", f"{folder}/before")
        self.assertIn("is an older state", refusal(file, "n1"))


if __name__ == "__main__":
    unittest.main()
