"""Counts the checksum passes and the copies for each byte of a large read, over three real nodes without TLS."""
import pathlib
import struct
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.test_write_costs import COMPILER, COUNTING_CALLS  # noqa: E402
from tests.support.cluster import Cluster, content, dunlin, wait_for  # noqa: E402

SIZE = 8 << 20


@unittest.skipUnless(COMPILER, "there is no C compiler")
class ReadCosts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        library, cls.counts = folder / "counting_calls.so", folder / "counts"
        cls.counts.write_bytes(bytes(32))
        subprocess.run([COMPILER, "-shared", "-fPIC", "-fno-builtin", "-x", "c", "-o", library, "-"], input=COUNTING_CALLS, text=True, check=True)
        counted = ["env", f"LD_PRELOAD={library}", f"COUNTS={cls.counts}", "ASAN_OPTIONS=verify_asan_link_order=0"]
        cls.cluster = Cluster(3, partitions=1, wrap=lambda name: counted)
        cls.addClassCleanup(cls.cluster.close)
        topology = pathlib.Path(cls.cluster.file)
        topology.write_text(topology.read_text().replace("[cluster]\n", '[cluster]\nplain_transport = true\n'))
        assert dunlin("init", topology).returncode == 0
        for name in cls.cluster.names:
            cls.cluster.start_node(name)
        cls.cluster.wait_verdict("ok")
        cls.s3 = cls.cluster.s3("n1", read_timeout=60)
        cls.addClassCleanup(cls.s3.close)
        cls.body = content(1, SIZE)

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
