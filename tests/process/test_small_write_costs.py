"""Counts the sleeps, the copied bytes and the file calls of small PUTs on real nodes, and hangs a node's disk."""
import concurrent.futures
import contextlib
import http.client
import pathlib
import re
import struct
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.test_write_costs import CountedCluster  # noqa: E402
from tests.support.cluster import Cluster, content, dunlin, wait_for  # noqa: E402
from tools.benches.signing import signed_headers  # noqa: E402

LINK_TIMEOUT_SECONDS = 3
# While the file $HANGS exists, no call on a file of a partition or of the log returns.
HANGING_DISK = r"""
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
static int wait_for(int file) {
  char link[64], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, getenv("HANGING_FOLDER")))
    while (access(getenv("HANGS"), F_OK) == 0) {
      fclose(fopen(getenv("HAS_HUNG"), "w"));
      usleep(50000);
    }
  return file;
}
ssize_t pread(int file, void *to, size_t size, off_t at) { return syscall(SYS_pread64, wait_for(file), to, size, at); }
ssize_t pwrite(int file, const void *from, size_t size, off_t at) { return syscall(SYS_pwrite64, wait_for(file), from, size, at); }
"""


def sleeps_of(pid):
    total = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):
            total += int(re.search(r"\nvoluntary_ctxt_switches:\s+(\d+)", (task / "status").read_text())[1])
    return total


def file_calls_of(pid):
    return sum(int(line.split()[1]) for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines() if line.startswith("sysc"))


def started(test, nodes, **options):
    cluster = Cluster(nodes, partitions=1, roles='["database", "storage", "access", "queue"]', **options)
    test.addCleanup(cluster.close)
    test.assertEqual(dunlin("init", cluster.file).returncode, 0)
    pids = [cluster.start_node(name).pid for name in cluster.names]
    cluster.wait_verdict("ok")
    return cluster, pids


def cost_of_a_put(cluster, counted, size, count, in_flight=1, rounds=3):
    """The requests are signed beforehand, so that the nodes' periodic work adds little. Returns the lowest of the rounds."""
    url, env, costs = cluster.url(cluster.status()["partitions"][1]["leader"]), cluster.environment(), []

    def send_all(requests):
        with contextlib.closing(http.client.HTTPConnection(url.removeprefix("http://"), timeout=60)) as connection:
            for request in requests:
                connection.request("PUT", *request)
                reply = connection.getresponse()
                assert reply.status == 200, reply.read()
                reply.read()

    def prepared(path, body):
        return path, body, signed_headers(env, "PUT", url + path, body)

    send_all([prepared(f"/size-{size}", b"")])
    body = content(1, size)
    with concurrent.futures.ThreadPoolExecutor(in_flight) as pool:
        for round_number in range(rounds):
            requests = [prepared(f"/size-{size}/{key * 7919 % count}-{round_number}", body) for key in range(count)]
            before = counted()
            list(pool.map(send_all, [requests[at::in_flight] for at in range(in_flight)]))
            costs.append((counted() - before) / count)
    print(f"{min(costs):.1f} for each PUT of {size} bytes")
    return min(costs)


class Sleeps(unittest.TestCase):
    def test_a_lone_put_causes_few_sleeps_on_one_node(self):
        cluster, pids = started(self, 1)
        self.assertLessEqual(cost_of_a_put(cluster, lambda: sum(map(sleeps_of, pids)), 4096, 300), 10)

    def test_three_nodes_sleep_seldom_and_move_pages_in_runs(self):
        cluster, pids = started(self, 3)
        self.assertLessEqual(cost_of_a_put(cluster, lambda: sum(map(sleeps_of, pids)), 4096, 300), 32)
        self.assertLessEqual(cost_of_a_put(cluster, lambda: sum(map(file_calls_of, pids)), 16384, 2000, 8, rounds=1), 30)


class Copies(CountedCluster):
    plain_transport = "false"

    def test_a_small_body_is_copied_no_more_often_than_its_steps_need(self):
        moved = cost_of_a_put(self.cluster, lambda: struct.unpack("4L", self.counts.read_bytes())[2], 4096, 300)
        self.assertGreater(moved, 3 * 4096, "the library has missed some calls")
        self.assertLessEqual(moved, 200 << 10)


class HangingDisk(unittest.TestCase):
    def check(self, hanging_folder):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        library, hangs, has_hung = folder / "hanging_disk.so", folder / "hangs", folder / "has_hung"
        subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-o", library, "-"], input=HANGING_DISK, text=True, check=True)
        wrapper = ["env", f"LD_PRELOAD={library}", f"HANGS={hangs}", f"HAS_HUNG={has_hung}", f"HANGING_FOLDER={hanging_folder}",
                   "ASAN_OPTIONS=verify_asan_link_order=0"]
        cluster, _ = started(self, 3, wrap=lambda name: wrapper if name == "n1" else [])
        self.addCleanup(hangs.unlink, missing_ok=True)
        s3 = cluster.s3("n2")
        self.addCleanup(s3.close)
        s3.create_bucket(Bucket="data")

        def link_metric(name):
            self.assertTrue(cluster.ask_admin("n2"))
            request = urllib.request.Request(f"http://127.0.0.1:{cluster.ports['n2']['admin']}/metrics",
                                             headers={"Authorization": f"Bearer {cluster.admin_token}"})
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=10) as metrics:
                return float(re.search(rf'^dunlin_link_{name}{{peer="n1"}} (\S+)', metrics.read().decode(), re.M)[1])

        connections, keys = link_metric("connected_total"), iter(range(1 << 30))

        def write():
            s3.put_object(Bucket="data", Key=str(next(keys)), Body=content(1, 16384))

        hangs.touch()
        wait_for("a call that hangs", 60, lambda: write() or has_hung.exists(), every=0.01)
        end = time.monotonic() + LINK_TIMEOUT_SECONDS + 1
        wait_for("the end of a link's timeout", 60, lambda: write() or time.monotonic() > end)
        self.assertEqual(link_metric("connected"), 1)
        self.assertEqual(link_metric("connected_total"), connections)

    def test_a_node_whose_replica_hangs_in_sqlite_still_answers_its_peers(self):
        self.check("/partitions/1/")

    def test_a_node_whose_log_hangs_still_answers_its_peers(self):
        self.check("/wal/")


if __name__ == "__main__":
    unittest.main()
