"""WIDE: many kinds of work through each interface, with sizes that the other benchmarks do not use. It finds what is slowest beside
a peer or a limit. In every ratio, more than 1 means that Dunlin is faster."""
import contextlib
import functools
import json
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from . import nfs, watch
from .common import BUILD, DUNLIN, Cluster, chosen, cpu_ns, figure, guarded, install
from .kv import Etcd
from .minio import HOST_IN_NAMESPACE, Minio, install_minio, run_in_namespace
from .rounds import ROUNDS, settle
from .s3 import ROLES
from .wide_s3 import KIB, LOADS, MIB, PLAIN, Load, Store, puts
from .wrk import drive

NFS_LOADS = [nfs.Load("getattr", 1, 1, 1), nfs.Load("read", 32 * KIB, 3, 1), nfs.Load("open", 128 * KIB, 6, 1),
             nfs.Load("write", 64 * KIB, 2, 1), nfs.Load("create", 512 * KIB, 5, 1)]
BUCKETS = 300
COMMANDS = ["status", "bucket list", "user list", "moves", "disks", "jobs", "coherence", "settings", "audit", "damage", "scrub"]


def store_of(cluster: Cluster) -> Store:
    return Store([f"http://127.0.0.1:{port}" for port in cluster.s3_ports], cluster.env)


def take_round(store: Store, pids: list[int], load: Load, numbers: range) -> tuple[float, float]:
    """Returns the wall time and the CPU time of an operation in ms. The CPU time includes the background work that follows."""
    used, began = sum(map(cpu_ns, pids)), time.monotonic()
    with ThreadPoolExecutor(load.in_flight) as pool:
        list(pool.map(functools.partial(load.run, store), numbers))
    took = time.monotonic() - began
    settle(pids)
    return 1000 * took / len(numbers), (sum(map(cpu_ns, pids)) - used) / 1e6 / len(numbers)


def beside_minio(nodes: int) -> Iterator[dict]:
    with Cluster(21000, roles=ROLES, nodes=nodes) as cluster, Minio([21901, 21902, 21903][:nodes], HOST_IN_NAMESPACE) as minio:
        stores = [(store_of(cluster), [node["pid"] for node in cluster.status()["nodes"]]),
                  (Store([f"http://{minio.host}:{port}" for port in minio.s3_ports], minio.env), [one.pid for one in minio.daemons])]
        for store, _ in stores:
            store.prepare()
        for load in LOADS:
            rounds = [[take_round(*one, load, range(at, load.operations, ROUNDS)) for one in stores] for at in range(ROUNDS)]
            (wall, used), (peer_wall, peer_used) = ([float(statistics.median(one)) for one in zip(*own)] for own in zip(*rounds))
            yield figure(f"{nodes} node{'s' * (nodes > 1)}: {load.name}", peer_wall / wall, "x",
                         conditions=f"{wall:.2f} and {peer_wall:.2f} ms; CPU {used:.2f} and {peer_used:.2f} ms, ratio {peer_used / used:.2f}")


def s3(nodes: int) -> list[dict]:
    install("iproute2")
    install_minio()
    return run_in_namespace(__name__, nodes)


def library() -> Iterator[dict]:
    """The limit is wrk, which sends prepared requests on one connection."""
    install("wrk")
    with Cluster(21000, roles=ROLES) as cluster:
        store_of(cluster).prepare()
        for size in 300, 100 * KIB, 5 * MIB:
            arguments = [f"{BUILD}/apps/bench/dunlin-library", cluster.endpoint, PLAIN[1:], str(size)]
            put, get, hit = map(float, subprocess.check_output(arguments, env=os.environ | cluster.env).split())
            for method, took in ("PUT", put), ("GET", get):
                limit = 1000 / drive(cluster.endpoint, cluster.env, [(method, f"{PLAIN}/limit")], size, 1, 1).per_second
                yield figure(f"library: {method} of {size} bytes, beside wrk", limit / took, "x", conditions=f"{took:.2f} and {limit:.2f} ms")
            yield figure(f"library: a cache hit of {size} bytes", 1000 * hit, "us")


def watches() -> Iterator[dict]:
    install("etcd-server", "etcd-client", "python3-h2")
    for count in 1, 23:
        with contextlib.ExitStack() as stack:
            cluster = watch.cluster_with_bucket(stack, 24600)
            ours = watch.time_until_all_know(watch.DunlinConnection(cluster, 0), [watch.DunlinConnection(cluster, at + 1) for at in range(count)])
        with Etcd(24700):
            theirs = watch.time_until_all_know(watch.EtcdConnection(24700), [watch.EtcdConnection(24700 + (at + 1) % 3) for at in range(count)])
        took, peer = statistics.median(ours), statistics.median(theirs)
        yield figure(f"watch: until {count} know of a write, beside etcd", peer / took, "x", conditions=f"{took:.2f} and {peer:.2f} ms")


def commands() -> Iterator[dict]:
    """The limit is the program's start."""
    def milliseconds(*arguments: str) -> float:
        began = time.monotonic()
        done = subprocess.run([DUNLIN, *arguments], check=False, capture_output=True, text=True)
        if done.returncode != 0:
            raise RuntimeError(f"dunlin {arguments[0]}: {done.stderr or done.stdout}")
        return 1000 * (time.monotonic() - began)

    with Cluster(21000, roles=ROLES) as cluster, ThreadPoolExecutor(8) as pool:
        store = store_of(cluster)
        store.prepare()
        list(pool.map(lambda number: store.send("PUT", f"/bucket-{number}"), range(BUCKETS)))
        list(pool.map(functools.partial(puts(20 * KIB), store), range(2000)))
        limit = statistics.median(milliseconds("version") for _ in range(ROUNDS))
        for command in COMMANDS:
            took = statistics.median(milliseconds(*command.split(), cluster.file) for _ in range(ROUNDS))
            yield figure(f"dunlin {command}, with {BUCKETS} buckets", limit / took, "x", conditions=f"{took:.0f} and {limit:.0f} ms")


def run(seconds: int, only: str | None = None) -> list[dict]:
    parts = {"one": lambda: s3(1), "three": lambda: s3(3), "nfs": lambda: nfs.beside_peers(NFS_LOADS, seconds),
             "library": lambda: list(library()), "watch": lambda: list(watches()), "commands": lambda: list(commands())}
    return [one for name in chosen(only, parts) for one in guarded([(name, "", None)], parts[name])]


if __name__ == "__main__":
    print(json.dumps(list(beside_minio(int(sys.argv[1])))))
