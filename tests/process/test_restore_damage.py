"""Restores after a loss of pages or of a whole cluster, by the commands of docs/backup.md."""
import contextlib
import glob
import os
import shutil
import sys
import unittest
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.process import test_backup  # noqa: E402
from tests.support.cluster import Cluster, content  # noqa: E402


class LostPages(test_backup.Commands):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster(nodes=1, partitions=1)
        self.addCleanup(self.cluster.close)
        self.file = self.cluster.file
        self.cluster.up()
        self.s3 = self.cluster.s3("n1")
        self.addCleanup(self.s3.close)

    def read(self, bucket, key):
        return self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()

    def test_the_listed_objects_and_files_come_back_and_the_rest_is_named(self):
        self.s3.create_bucket(Bucket="data")
        self.does("bucket", "create", self.file, "home", "--files")
        saved = {("data", "photo"): content(1, 100_000), ("home", "ann/thesis"): content(2, 100_000)}
        for (bucket, key), body in saved.items():
            self.s3.put_object(Bucket=bucket, Key=key, Body=body)
        self.does("backup", "create", self.file, self.archive)
        self.assertIn('"home/ann/thesis"', self.does("backup", "keys", self.archive))
        self.s3.put_object(Bucket="data", Key="unsaved", Body=content(3, 100_000))
        self.cluster.down()
        for folder in glob.glob(f"{self.cluster.folder}/data/n1/extents/*"):
            shutil.rmtree(folder) if os.path.isdir(folder) else os.remove(folder)
        self.cluster.up()
        self.does("scrub", self.file, code=1)

        said = self.does("backup", "create", self.file, self.archive, code=1)
        for name in "data/photo", "home/ann/thesis", "data/unsaved":
            self.assertIn(f'the cluster has lost "{name}"', said)
        self.assertIn("removed 0 backups", self.does("backup", "prune", self.archive, "--keep", "1"))
        said = self.does("restore", self.file, self.archive, "--damaged", code=1)
        self.assertIn("restored 2 of 3", said)
        self.assertIn('"data/unsaved" stays lost', said)
        self.assertEqual({name: self.read(*name) for name in saved}, saved)
        self.assertIn('"data/unsaved" is left out', self.does("restore", self.file, self.archive, "--bucket", "data", "--as", "copy", code=1))

        self.s3.delete_object(Bucket="data", Key="unsaved")
        self.assertIn("no lost objects", self.does("restore", self.file, self.archive, "--damaged"))
        self.cluster.wait_verdict("ok")
        self.does("restore", self.file, self.archive, "--bucket", "home", "--key", "ann", "--as", "old/ann")
        self.assertEqual(self.read("home", "old/ann/thesis"), saved["home", "ann/thesis"])
        self.does("restore", self.file, self.archive, "--damaged", "--at", "2030-01-01", code=2)

    def test_a_new_cluster_gets_the_external_store_back(self):
        store, new = (self.enterContext(contextlib.closing(Cluster(nodes=1, partitions=1))) for _ in range(2))
        store.up()
        store.s3("n1").create_bucket(Bucket="pages")
        keys = store.environment()
        with mock.patch.dict(os.environ, DUNLIN_STORE_ACCESS_KEY=keys["AWS_ACCESS_KEY_ID"], DUNLIN_STORE_SECRET_KEY=keys["AWS_SECRET_ACCESS_KEY"]):
            self.does("store", "add", self.file, "cold", store.url("n1") + "/pages")
        self.does("bucket", "create", self.file, "old", "--class", "cold")
        self.s3.put_object(Bucket="old", Key="key", Body=content(1, 100_000))
        self.does("backup", "create", self.file, self.archive)
        os.mkdir(f"{new.folder}/data", 0o700)
        shutil.copy(f"{self.cluster.folder}/data/sealing-keys", f"{new.folder}/data")
        new.up()
        self.assertIn("names the class cold", self.does("restore", new.file, self.archive, "--bucket", "old", "--as", "early", code=1))
        self.does("restore", new.file, self.archive)
        self.assertIn("cold: external", self.does("policy", "show", new.file, "old").split("actual:")[1])
        self.assertEqual(new.s3("n1").get_object(Bucket="old", Key="key")["Body"].read(), content(1, 100_000))


if __name__ == "__main__":
    unittest.main()
