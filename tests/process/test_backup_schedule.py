"""Backups that a real cluster takes by itself, by the steps of docs/backup.md."""
import json
import os
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.support.cluster import Cluster, content, dunlin, wait_for  # noqa: E402


class Schedule(unittest.TestCase):
    def setUp(self):
        self.desk = Path(tempfile.mkdtemp(prefix="dunlin-backup-"))
        self.addCleanup(shutil.rmtree, self.desk)

    def cluster(self, **shape):
        made = Cluster(partitions=1, **shape)
        self.addCleanup(made.close)
        return made

    def does(self, *words, code=0):
        done = dunlin(*map(str, words))
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    @staticmethod
    def schedule(cluster):
        return json.loads(dunlin("backup", "status", cluster.file, "--json").stdout)

    def test_u13_the_job_outlives_its_node_and_its_backup_is_restored(self):
        store = self.cluster(nodes=1)
        store.up()
        store.s3("n1").create_bucket(Bucket="offsite")
        archive, key = f"{store.url('n1')}/offsite/dunlin", self.desk / "key"
        key.write_text("correct horse battery staple\n")
        secret = self.desk / "secret"
        secret.write_text("0123456789-of-shop\n")
        section = (f'[backup]\nto = "{archive}"\nevery = "6h"\nkeep = "30d"\nkey_file = "{key}"\n'
                   f'credentials_file = "{store.folder}/data/credentials"\n'
                   f'[[bucket]]\nname = "photos"\nversioning = true\n[[user]]\nname = "shop"\nsecret_file = "{secret}"\n'
                   'grants = [{ bucket = "photos", access = "write" }]\n')
        source = self.cluster(extra=section)
        source.up("--no-restart")
        first = wait_for("the first backup", 30, lambda: self.schedule(source).get("verified"), every=0.5)
        survivor = next(name for name in source.names if name != first["node"])
        source.s3(survivor).put_object(Bucket="photos", Key="tern", Body=content(1, 300_000))

        source.kill(first["node"])
        self.does("backup", "run", source.file)
        second = self.schedule(source)["verified"]
        self.assertNotEqual(second["node"], first["node"])
        self.assertEqual(second["versions"], 1)

        new = self.cluster(nodes=1, extra=section)
        new.take_sealing_keys(source)
        new.up()
        wait_for("the refusal", 20, lambda: "another cluster" in self.schedule(new).get("trouble", ""), every=0.5)
        with mock.patch.dict(os.environ, store.environment()):
            self.assertIn(second["at"], self.does("restore", new.file, archive, "--key-file", key))
        self.assertEqual(new.s3("n1").get_object(Bucket="photos", Key="tern")["Body"].read(), content(1, 300_000))
        self.assertIn("shop may read and write photos/*", self.does("grant", "list", new.file, "shop"))
        wait_for("the record", 20, lambda: '"removes":"shop"' in self.does("audit", new.file, "--json").replace('": "', '":"'))
        self.does("backup", "run", new.file, "--adopt")
        new.wait_verdict("ok")

    def test_a_schedule_starts_without_a_restart_and_its_failure_is_a_trouble(self):
        cluster, archive = self.cluster(nodes=1), self.desk / "archive"
        cluster.up()
        self.does("backup", "create", cluster.file, archive, "--bucket", "none", code=1)
        self.assertFalse(archive.exists(), "a refused backup has left an archive")
        self.assertIn("set backup.to", self.does("backup", "run", cluster.file, code=1))

        self.does("settings", "set", cluster.file, f'backup.to="{archive}"')
        self.assertIn("there is no folder", self.does("backup", "run", cluster.file, code=1))
        wait_for("the trouble", 5, lambda: "backup" in cluster.ask_admin("n1")["trouble_kinds"])
        self.assertRegex(self.does("jobs", cluster.file), r"back_up.*failing")
        archive.mkdir()
        self.does("backup", "run", cluster.file)
        cluster.wait_verdict("ok")
        self.assertIn("scheduled", self.does("backup", "list", archive))


if __name__ == "__main__":
    unittest.main()
