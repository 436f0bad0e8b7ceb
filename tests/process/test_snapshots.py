"""Snapshots with Linux's own NFS client under qemu, the command line and boto3."""
import json
import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.test_nfs import AS_USER, Mounted  # noqa: E402
from tests.support.cluster import content, dunlin, sha, wait_for  # noqa: E402


class Snapshots(Mounted):
    def snapshot(self, verb, *words, code=0):
        done = dunlin("snapshot", verb, self.cluster.file, "home", *words)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def split(self, key):
        wait_for("a split", 60, lambda: dunlin("partition", "split", self.cluster.file, "--at", f"home/{key}").returncode == 0, 0.5)

    def test_a_user_gets_a_removed_tree_back_while_nodes_die_and_the_bucket_splits(self):
        tree = self.share / "tree"
        for number in range(60):
            file = tree / str(number % 6) / f"file-{number}"
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content(number, number ** 2 * 20))
        (tree / "large").write_bytes(content("large", 3_000_000))
        os.link(tree / "large", tree / "again")
        (tree / "link").symlink_to("0")
        subprocess.run(["tar", "--numeric-owner", "--owner=:1000", "--group=:1000", "-cf", "source.tar", "tree"], cwd=self.share, check=True)

        guest = self.boot("snapshots.sh", *AS_USER, "sh")
        self.await_sign(guest, "made")
        self.assertIn(".snapshot/before", self.snapshot("create", "before"))
        self.split("/80")
        (self.share / "made.done").touch()
        self.await_sign(guest, "copying")
        self.split("/40")
        victims = wait_for("a leader", 10, self.leader), self.serving_node()
        (self.share / "copying.done").touch()
        for victim in victims:
            self.cluster.kill(victim)
        self.assertIn("restored", self.output(guest))

        self.s3 = self.cluster.s3(min({"n2", "n3"} - set(victims)))
        for key in "project/tree/large", ".snapshot/before/project/tree/large":
            self.assertEqual(sha(self.get(key)), sha(content("large", 3_000_000)))
        for victim in victims:  # a new partition may need all its nodes
            self.cluster.start_node(victim)
        wait_for("both splits", 60, lambda: "in 3 partitions" in self.bucket("list"), 0.5)
        listed = json.loads(self.snapshot("list", "--json"))
        self.assertGreater(int(listed["snapshots"][0]["held_bytes"]), 3_000_000)
        self.snapshot("delete", "before")
        self.assertIn("has no snapshots", self.snapshot("list"))
        self.check_commands()

    def test_linux_clones_a_gibibyte_and_gets_a_tree_back_by_a_rewind(self):
        def stored():
            return sum(one.stat().st_blocks * 512 for one in pathlib.Path(self.cluster.folder).rglob("*.extent"))

        def after_sign(name, action):
            self.await_sign(guest, name)
            result = action()
            (self.share / f"{name}.done").touch()
            return result

        def prepare():
            self.snapshot("create", "good")
            return stored()

        self.s3.put_object(Bucket="home", Key="big", Body=content("big", 1 << 22) * 256)
        guest = self.boot("rewind.sh", "sh", options="vers=4.2,actimeo=0")
        before = after_sign("written", prepare)
        self.assertGreater(before, 1 << 30)
        self.assertEqual(after_sign("cloned", stored), before)
        printed = after_sign("ruined", lambda: self.bucket("rewind", "home", "--prefix", "tree/", "--to-snapshot", "good"))
        self.assertIn("--to-snapshot before-rewind-", printed)
        self.assertIn("rewound", self.output(guest))

    def check_commands(self):
        self.snapshot("create", "weekly", "--keep-for", "7d")
        self.assertIn("exists already", self.snapshot("create", "weekly", code=1))
        self.assertIn("not a valid name", self.snapshot("create", "a/b", code=1))
        self.assertIn("has no snapshot", self.snapshot("delete", "absent", code=1))
        for words in ("--every", "1h"), ("--every", "5s", "--keep", "2"), ("--remove", "--keep", "2"), ():
            self.snapshot("schedule", "hourly", *words, code=2)
        self.assertIn("every 1h, and keeps 24", self.snapshot("schedule", "hourly", "--every", "1h", "--keep", "24"))
        self.assertRegex(self.snapshot("list"), r"weekly .* \d{4}-\d\d-\d\d [\d:]+\nhourly-\d{4}-\d\d-\d\d-\d\d0000 .* by its schedule")
        self.assertIn("Removed the schedule", self.snapshot("schedule", "hourly", "--remove"))


if __name__ == "__main__":
    unittest.main()
