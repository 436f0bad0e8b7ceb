"""Counts the checksum passes and the copies for each byte of a large read, over three real nodes without TLS."""
import pathlib
import struct
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.test_write_costs import SIZE, CountedCluster  # noqa: E402
from tests.support.cluster import dunlin, wait_for  # noqa: E402


class ReadCosts(CountedCluster):
    def cost_of_a_read(self, bucket):
        before = struct.unpack("4L", self.counts.read_bytes())
        self.assertTrue(self.s3.get_object(Bucket=bucket, Key="key")["Body"].read() == self.body)
        return [(now - then) / SIZE for now, then in zip(struct.unpack("4L", self.counts.read_bytes()), before)]

    def check(self, bucket, stored, received_max):
        written = struct.unpack("4L", self.counts.read_bytes())[3]
        self.s3.put_object(Bucket=bucket, Key="key", Body=self.body)
        wait_for("all pages", 30, lambda: struct.unpack("4L", self.counts.read_bytes())[3] - written >= stored * SIZE)
        # The first read comes from the disks. On a busy machine, a later one may ask further nodes.
        summed, received, moved, _ = min(self.cost_of_a_read(bucket) for _ in range(6))
        print(f"{self.id()}: {summed:.2f} checksum passes; {received:.2f} received and {moved:.2f} moved")
        # The margin is for heads, metadata and heartbeats. One more pass or copy would add at least a half.
        self.assertAlmostEqual(summed, 1, delta=0.2)
        self.assertLess(received, received_max + 0.2)
        self.assertLess(moved, 0.2)

    def test_a_local_copy_is_checksummed_once_and_not_moved(self):
        self.s3.create_bucket(Bucket="copies")
        self.check("copies", 3, 0)

    def test_fragments_are_checksummed_once_and_not_joined(self):
        file = self.cluster.file
        for order in ("class", "add", file, "coded", "--code", "2+1"), ("bucket", "create", file, "coded", "--class", "coded"):
            done = dunlin(*order)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.check("coded", 1.5, 1)


if __name__ == "__main__":
    unittest.main()
