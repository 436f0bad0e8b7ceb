"""Nodes whose pools are sized for 32 processors, so that many real threads share one NFS session and the S3 port."""
import os
import pathlib
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))
from tests.support.cluster import Cluster, content, dunlin, free_ports  # noqa: E402
from tools.benches.threads import actor_seconds, thread_seconds  # noqa: E402

BINARY = os.environ["DUNLIN_BINARY"]
DRIVER = pathlib.Path(BINARY).parents[1] / "bench/dunlin-nfs"


class ManyThreads(unittest.TestCase):
    def setUp(self):
        os.environ["DUNLIN_PROCESSORS"] = "32"
        self.cluster = Cluster(nodes=3, partitions=1)
        self.addCleanup(self.cluster.close)
        (self.port,) = free_ports(1)
        file = pathlib.Path(self.cluster.file)
        file.write_text(file.read_text().replace('name = "n1"\n', f'name = "n1"\nnfs = "127.0.0.1:{self.port}"\n'))
        self.cluster.up("--no-restart")

    def test_the_pools_follow_the_processors_and_no_gateway_runs_most_of_a_session(self):
        names = [name.partition("#")[0] for name in thread_seconds(self.cluster.pid("n1"))]
        for kind, count in ("worker", 32), ("s3", 16 + 1), ("nfs", 16 + 1), ("control", 8 + 1), ("clock", 8):  # with a spare
            self.assertEqual(sum(name.startswith(kind + " ") for name in names), count, names)
        self.assertIn("log writer", names)

        self.assertEqual(dunlin("bucket", "create", self.cluster.file, "home", "--files", "--clients", "127.0.0.1", "--high-ports").returncode, 0)
        s3 = self.cluster.s3("n1")
        s3.create_bucket(Bucket="objects")

        def write_and_read(number):
            body = content(number, number * 3000)
            s3.put_object(Bucket="objects", Key=str(number), Body=body)
            return s3.get_object(Bucket="objects", Key=str(number))["Body"].read() == body

        actor_seconds(BINARY, str(self.cluster.file), "n1")  # starts the meters
        with ThreadPoolExecutor(8) as pool:
            outcomes = pool.map(write_and_read, range(100))
            # The driver compares the bytes that it reads, and fails if a call is refused or the connection breaks.
            for load in ("read", 4096, 4), ("create", 100, 48), ("getattr", 1, 4):
                subprocess.run([DRIVER, str(self.port), "home", *map(str, load), "1"], check=True, stdout=subprocess.DEVNULL, timeout=300)
            self.assertTrue(all(outcomes))
        gateways = [used for name, used in actor_seconds(BINARY, str(self.cluster.file), "n1").items() if name.startswith("nfs_gateway/")]
        self.assertEqual(len(gateways), 32)
        self.assertLess(max(gateways), sum(gateways) / 2)


if __name__ == "__main__":
    unittest.main()
