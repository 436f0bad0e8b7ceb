"""One node with twelve slow disks, over the same node with one. Each disk is a folder. A preloaded library delays the calls on extent
files, and hides the page cache from the reads that would not wait for a disk. With --before, three nodes with slow syncs are also
compared with that earlier program."""
import os
import pathlib
import subprocess
import tempfile
from typing import NamedTuple
from unittest import mock

from .common import Cluster, conditions, figure, install
from .wrk import drive, put_each

KIB, MIB, DISKS = 1 << 10, 1 << 20, 12
SLOW_CALLS = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
static int is_extent(int file) {
  char link[64], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/extents/");
}
static void delay(int file, size_t microseconds) {
  if (microseconds > 0 && is_extent(file)) usleep(microseconds);
}
ssize_t pread(int file, void *to, size_t size, off_t at) {
  delay(file, READ_MS * 500);  /* a page takes two calls */
  return syscall(SYS_pread64, file, to, size, at);
}
ssize_t preadv2(int file, const struct iovec *to, int count, off_t at, int flags) {
  if (is_extent(file)) return errno = EAGAIN, -1;
  return syscall(SYS_preadv2, file, to, count, at, 0L, flags);
}
ssize_t pwrite(int file, const void *from, size_t size, off_t at) {
  delay(file, size * MS_A_MIB * 1000 >> 20);
  return syscall(SYS_pwrite64, file, from, size, at);
}
int fdatasync(int file) {
  delay(file, SYNC_MS * 1000);
  return syscall(SYS_fdatasync, file);
}
"""


class Load(NamedTuple):
    name: str
    method: str
    size: int
    keys: int
    connections: int
    target: float
    read_ms: int = 0
    sync_ms: int = 0
    ms_a_mib: int = 0


LOADS = (Load("64 KiB GETs, 50 ms for each read", "GET", 64 * KIB, 600, 64, 8, read_ms=50),
         Load("64 KiB PUTs, 100 ms for each sync", "PUT", 64 * KIB, 600, 16, 1, sync_ms=100),
         Load("8 MiB PUTs, 10 MiB/s for each disk", "PUT", 8 * MIB, 8, 8, 6, ms_a_mib=100))
COPIED = Load("64 KiB PUTs, three copies, 10 ms for each sync", "PUT", 64 * KIB, 600, 32, 3, sync_ms=10)


def build_library(load: Load, folder: pathlib.Path) -> pathlib.Path:
    library = folder / "slow_calls.so"
    delays = [f"-DREAD_MS={load.read_ms}", f"-DSYNC_MS={load.sync_ms}", f"-DMS_A_MIB={load.ms_a_mib}"]
    subprocess.run(["cc", "-shared", "-fPIC", *delays, "-x", "c", "-o", str(library), "-"], input=SLOW_CALLS, text=True, check=True)
    return library


def rate(load: Load, disks: int, seconds: int) -> float:
    cluster = Cluster(23300, extra="[metadata]\nreplicas = 1\n[objects]\nreplicas = 1", nodes=1)
    home = pathlib.Path(cluster.folder)
    folders = [f"{home}/data/n1"] + [tempfile.mkdtemp(dir=home) for _ in range(disks - 1)]  # the node's folder is the first disk
    with open(cluster.file, "a", encoding="utf-8") as file:
        print("disks = [" + ", ".join(f'{{ folder = "{one}", class = "hdd" }}' for one in folders) + "]", file=file)
    with mock.patch.dict(os.environ, LD_PRELOAD=str(build_library(load, home))), cluster:
        paths = [f"/bench/{number}" for number in range(load.keys)]
        put_each(cluster.endpoint, cluster.env, ["/bench"], 0)
        if load.method == "GET":
            put_each(cluster.endpoint, cluster.env, paths, load.size)
        # Uploads that are under way at the end do not count, so large ones need a longer step.
        length = seconds * (6 if load.size > MIB else 1)
        return float(drive(cluster.endpoint, cluster.env, [(load.method, path) for path in paths], load.size, load.connections, length).per_second)


def rate_with_three_copies(seconds: int, binary: str | None) -> float:
    cluster = Cluster(23300, binary=binary)
    with mock.patch.dict(os.environ, LD_PRELOAD=str(build_library(COPIED, pathlib.Path(cluster.folder)))), cluster:
        put_each(cluster.endpoint, cluster.env, ["/bench"], 0)
        puts = [("PUT", f"/bench/{number}") for number in range(COPIED.keys)]
        return float(drive(cluster.endpoint, cluster.env, puts, COPIED.size, COPIED.connections, seconds).per_second)


def over_earlier_program(seconds: int, before: str) -> dict:
    now, then = rate_with_three_copies(seconds, None), rate_with_three_copies(seconds, before)
    return figure(f"{COPIED.name}: over the earlier program", now / then, "x", f">={COPIED.target}", now / then >= COPIED.target,
                  f"{now:.1f} and {then:.1f} a second, {COPIED.connections} connections; {conditions()}")


def run(seconds: int, before: str | None = None) -> list[dict]:
    install("wrk", "gcc")
    figures = []
    for load in LOADS:
        one, many = rate(load, 1, seconds), rate(load, DISKS, seconds)
        figures.append(figure(f"{load.name}: twelve disks over one", many / one, "x", f">={load.target}", many / one >= load.target,
                              f"{many:.1f} and {one:.1f} a second, {load.connections} connections; {conditions()}"))
    if before:
        figures.append(over_earlier_program(seconds, before))
    return figures
