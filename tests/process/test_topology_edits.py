"""A topology file that is edited between two starts (Q1, U1): what was decided when the cluster was founded is refused by
name before anything starts, everything else works, and no object is lost either way."""
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.support.cluster import Cluster, content, dunlin  # noqa: E402

OBJECTS = 60


class TopologyEdits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        s3 = cls.cluster.s3("n1")
        s3.create_bucket(Bucket="kept")
        for i in range(OBJECTS):
            s3.put_object(Bucket="kept", Key=f"k{i}", Body=content(i, 3000))
        cls.cluster.down()
        with open(cls.cluster.file, encoding="utf-8") as file:
            cls.founded = file.read()

    def write(self, text):
        with open(self.cluster.file, "w", encoding="utf-8") as file:
            file.write(text)

    def tearDown(self):
        self.cluster.down()
        self.write(self.founded)

    def refused(self, text, reason):
        """By every command that would start something or judges the file."""
        self.write(text)
        self.assertNotEqual(text, self.founded)
        for words in (["check"], ["up", "--detach"], ["node"]):
            with self.subTest(words=words):
                done = dunlin(words[0], self.cluster.file, *words[1:], *(["n1"] if words == ["node"] else []))
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(reason, done.stderr)
        self.assertEqual(self.cluster.verdict(), "down")

    def whole(self):
        self.cluster.up()
        for name in ("n1", "n3"):
            s3 = self.cluster.s3(name)
            for i in range(OBJECTS):
                self.assertEqual(s3.get_object(Bucket="kept", Key=f"k{i}")["Body"].read(), content(i, 3000))

    def test_other_numbers_are_refused(self):
        self.refused(self.founded.replace("partitions = 3", "partitions = 5"), "metadata.partitions is 5")
        self.refused(self.founded.replace("replicas = 3", "replicas = 1"), "metadata.replicas is 1")
        self.refused(self.founded.replace("replica_sets = 8", "replica_sets = 9"), "objects.replica_sets is 9")
        self.write(self.founded)
        self.whole()

    def test_missing_database_nodes_are_refused(self):
        renamed = self.founded.replace('name = "n3"', 'name = "n9"')
        self.refused(renamed, "node n3 is missing")

    def test_racks_and_settings_may_change(self):
        text = re.sub(r'(name = "(n\d)"\n)', r'\1rack = "of-\2"\n', self.founded)
        self.write(text + "\n[s3]\nrequests_max = 99\n")
        self.whole()


if __name__ == "__main__":
    unittest.main()
