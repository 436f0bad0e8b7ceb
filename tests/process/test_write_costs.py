"""Counts the checksum passes and the copies for each byte of a large write, summed over three real nodes."""
import base64
import http.client
import pathlib
import struct
import subprocess
import sys
import tempfile
import unittest
import zlib

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.cluster import Cluster, content, dunlin, wait_for  # noqa: E402

# A replica that lags by much more is left to repair, which would add its own work.
SIZE = 8 << 20
# All nodes add to the four counters in the file $COUNTS.
COUNTING_CALLS = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
char *strstr(const char *, const char *);
enum { SUMMED, RECEIVED, MOVED, WRITTEN };
static unsigned long *counts;
static struct { size_t begin, end; } openssl[32];
static int segments;
static void *(*real_move)(void *, const void *, size_t);
static unsigned (*real_crc)(unsigned char *, int, unsigned);

static int note_library(struct dl_phdr_info *library, size_t size, void *unused) {
  if (!strstr(library->dlpi_name, "libssl") && !strstr(library->dlpi_name, "libcrypto")) return 0;
  for (int i = 0; i < library->dlpi_phnum && segments < 32; ++i)
    if (library->dlpi_phdr[i].p_type == PT_LOAD) {
      openssl[segments].begin = library->dlpi_addr + library->dlpi_phdr[i].p_vaddr;
      openssl[segments].end = openssl[segments].begin + library->dlpi_phdr[i].p_memsz;
      ++segments;
    }
  return 0;
}
__attribute__((constructor)) static void start(void) {
  dl_iterate_phdr(note_library, 0);
  real_move = dlsym(RTLD_NEXT, "memmove");
  real_crc = dlsym(RTLD_NEXT, "crc32_iscsi");
  counts = mmap(0, 32, PROT_READ | PROT_WRITE, MAP_SHARED, open(getenv("COUNTS"), O_RDWR), 0);
}
static long add(int counter, long bytes) {
  if (counts && bytes > 0) __atomic_add_fetch(&counts[counter], bytes, __ATOMIC_RELAXED);
  return bytes;
}
static void *move(void *to, const void *from, size_t size, void *caller) {
  int is_ours = 1;
  for (int i = 0; i < segments; ++i) is_ours &= (size_t)caller < openssl[i].begin || (size_t)caller >= openssl[i].end;
  if (is_ours) add(MOVED, size);
  if (real_move) return real_move(to, from, size);
  for (size_t i = 0; i < size; ++i) {
    size_t at = to < from ? i : size - 1 - i;
    ((volatile char *)to)[at] = ((const char *)from)[at];
  }
  return to;
}
void *memcpy(void *to, const void *from, size_t size) { return move(to, from, size, __builtin_return_address(0)); }
void *memmove(void *to, const void *from, size_t size) { return move(to, from, size, __builtin_return_address(0)); }
unsigned crc32_iscsi(unsigned char *bytes, int size, unsigned before) { return real_crc(bytes, add(SUMMED, size), before); }
long recv(int from, void *to, size_t size, int flags) { return add(RECEIVED, syscall(SYS_recvfrom, from, to, size, flags, 0, 0)); }
long recvmsg(int from, void *to, int flags) { return add(RECEIVED, syscall(SYS_recvmsg, from, to, flags)); }
ssize_t read(int from, void *to, size_t size) {
  struct stat kind;
  long got = syscall(SYS_read, from, to, size);
  return got > 0 && fstat(from, &kind) == 0 && S_ISSOCK(kind.st_mode) ? add(RECEIVED, got) : got;
}
ssize_t pwrite(int to, const void *from, size_t size, off_t at) { return add(WRITTEN, syscall(SYS_pwrite64, to, from, size, at)); }
"""


class CountedCluster(unittest.TestCase):
    """Three nodes that count their work. It has no tests of its own."""
    plain_transport = "true"

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        library, cls.counts = folder / "counting_calls.so", folder / "counts"
        cls.counts.write_bytes(bytes(32))
        subprocess.run(["cc", "-shared", "-fPIC", "-fno-builtin", "-x", "c", "-o", library, "-"], input=COUNTING_CALLS, text=True, check=True)
        counted = ["env", f"LD_PRELOAD={library}", f"COUNTS={cls.counts}", "ASAN_OPTIONS=verify_asan_link_order=0"]
        cls.cluster = Cluster(3, partitions=1, wrap=lambda name: counted)
        cls.addClassCleanup(cls.cluster.close)
        file = pathlib.Path(cls.cluster.file)
        file.write_text(file.read_text().replace("[cluster]", f"[cluster]\nplain_transport = {cls.plain_transport}"))
        assert dunlin("init", cls.cluster.file).returncode == 0
        for name in cls.cluster.names:
            cls.cluster.start_node(name)
        cls.cluster.wait_verdict("ok")
        cls.s3 = cls.cluster.s3("n1", read_timeout=60)
        cls.addClassCleanup(cls.s3.close)
        cls.body = content(1, SIZE)


class WriteCosts(CountedCluster):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.s3.create_bucket(Bucket="data")

    def cost_of(self, put):
        before = struct.unpack("4L", self.counts.read_bytes())

        def for_each_byte():
            return [(now - then) / SIZE for now, then in zip(struct.unpack("4L", self.counts.read_bytes()), before)]

        put()
        wait_for("all three copies", 30, lambda: for_each_byte()[3] >= 3)
        return for_each_byte()

    def check(self, put, copies_expected):
        # On a busy machine, repair may fetch a page that is still on its way.
        summed, received, moved, _ = min(self.cost_of(put) for _ in range(3))
        print(f"{self.id()}: {summed:.2f} checksum passes; {received:.2f} received and {moved:.2f} moved")
        # The margin is for heads, metadata and heartbeats. One more pass or copy would add 1.
        self.assertAlmostEqual(summed, 4, delta=0.25)
        copies_expected += 3  # Each replica gathers its batch for a direct write, which spares the kernel's copy.
        self.assertGreater(received + moved, copies_expected - 0.01, "the library has missed some calls")
        self.assertLess(received + moved, copies_expected + 0.4)
        self.assertTrue(self.s3.get_object(Bucket="data", Key="key")["Body"].read() == self.body)

    def put_in_chunks(self):
        checksum = base64.b64encode(zlib.crc32(self.body).to_bytes(4, "big"))
        chunks = [self.body[at:at + 65536] for at in range(0, SIZE, 65536)]
        framed = b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks) + b"0\r\nx-amz-checksum-crc32:%s\r\n\r\n" % checksum
        request = AWSRequest("PUT", self.cluster.url("n1") + "/data/key", {
            "Content-Encoding": "aws-chunked", "x-amz-decoded-content-length": str(SIZE), "x-amz-trailer": "x-amz-checksum-crc32"})
        request.context["checksum"] = {"request_algorithm": {"in": "trailer"}}
        env = self.cluster.environment()
        S3SigV4Auth(Credentials(env["AWS_ACCESS_KEY_ID"], env["AWS_SECRET_ACCESS_KEY"]), "s3", env["AWS_DEFAULT_REGION"]).add_auth(request)
        connection = http.client.HTTPConnection(self.cluster.url("n1").removeprefix("http://"), timeout=60)
        self.addCleanup(connection.close)
        connection.request("PUT", "/data/key", framed, dict(request.headers))
        self.assertEqual(connection.getresponse().status, 200)

    def test_each_node_receives_a_byte_once_and_moves_it_only_to_its_disk(self):
        self.check(lambda: self.s3.put_object(Bucket="data", Key="key", Body=self.body), 3)

    def test_removing_the_frames_of_chunks_adds_one_copy(self):
        self.check(self.put_in_chunks, 4)

    def test_encryption_adds_one_copy(self):
        self.check(lambda: self.s3.put_object(Bucket="data", Key="key", Body=self.body, ServerSideEncryption="AES256"), 4)


class WriteCostsWithTls(WriteCosts):
    plain_transport = "false"


if __name__ == "__main__":
    unittest.main()
