"""`tools/bench coding`: the code 4+2 on six nodes and an external class, with objects of 8 MiB."""
import contextlib
import json
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from .common import DUNLIN, Cluster, chosen, conditions, figure, guarded, install
from .minio import HOST_IN_NAMESPACE, Minio, install_minio, run_in_namespace
from .trees import at_most
from .wrk import drive, put_each

SIZE, OBJECTS, ROUNDS, BUDGET = 8 << 20, 16, 3, 64 << 20
PEER_PORTS = list(range(21901, 21907))


def order(cluster: Cluster, command: str, *words: str, **variables: str) -> None:
    subprocess.run([DUNLIN, *command.split(), cluster.file, *words], check=True, stdout=subprocess.DEVNULL, env=os.environ | variables)


@contextlib.contextmanager
def coded(nodes: int = 6, plain: bool = False, extra: str = "") -> Iterator[Cluster]:
    with Cluster(21800, nodes=nodes, plain=plain, extra=extra) as cluster:
        order(cluster, "class add", "coded", "--code", "4+2")
        order(cluster, "bucket create", "coded", "--class", "coded")
        yield cluster


def paths(bucket: str, count: int = OBJECTS) -> list[str]:
    return [f"/{bucket}/{number}" for number in range(count)]


def rate(store: Cluster | Minio, bucket: str, method: str, seconds: int, turn: int) -> float:
    """Returns MiB a second over four connections. Each turn goes to another node."""
    url = f"{store.endpoint.rpartition(':')[0]}:{store.s3_ports[turn % len(store.s3_ports)]}"
    return drive(url, store.env, [(method, one) for one in paths(bucket)], SIZE, 4, seconds).per_second * (SIZE >> 20)


def in_turns(*loads: Callable[[int], float]) -> list[float]:
    turns = [[load(turn) for load in loads] for turn in range(ROUNDS)]
    return [statistics.mean(column) for column in zip(*turns)]


def at_least(name: str, target: float, value: float, base: float) -> dict:
    return figure(name, value / base, "x", f">={target}", value / base >= target, f"{value:.0f} and {base:.0f} MiB/s; {conditions()}")


def beside_copies(seconds: int) -> list[dict]:
    with coded() as cluster:
        put_each(cluster.endpoint, cluster.env, paths("coded"), SIZE)
        used = sum(file.stat().st_blocks * 512 for file in Path(cluster.folder).glob("data/*/extents/*"))
        order(cluster, "bucket create", "copies")
        put_each(cluster.endpoint, cluster.env, paths("copies"), SIZE)

        def both(method: str) -> list[float]:
            return in_turns(*(partial(rate, cluster, bucket, method, seconds) for bucket in ("coded", "copies")))
        puts = both("PUT")
        # New pages are not kept in memory, so the first reads would measure the disk.
        in_turns(*(partial(rate, cluster, bucket, "GET", 1) for bucket in ("coded", "copies")))
        gets = both("GET")
        order(cluster, "node stop", "n6")
        degraded, = in_turns(partial(rate, cluster, "coded", "GET", seconds))
    return [at_most("disk used over data stored", used / 2**20, OBJECTS * SIZE >> 20, 1.55, "MiB"), at_least("PUT over three copies", 1.1, *puts),
            at_least("GET over three copies", 0.6, *gets), at_least("GET with a node down over none down", 0.7, degraded, gets[0])]


def beside_minio(seconds: int) -> list[dict]:
    return run_in_namespace(__name__, seconds)


def in_namespace(seconds: int) -> list[dict]:
    with coded(plain=True) as cluster, Minio(PEER_PORTS, HOST_IN_NAMESPACE) as peer:
        rates = in_turns(partial(rate, cluster, "coded", "PUT", seconds), partial(rate, peer, "peer", "PUT", seconds))
    return [at_least("PUT over six MinIO processes, both without TLS", 1.0, *rates)]


def rebuild(seconds: int) -> list[dict]:
    """The budget counts what a node fetches. For one column that is as much as the data."""
    count = 6 * seconds * BUDGET // SIZE
    with coded(nodes=7, extra=f"[objects]\nrepair_per_second = {BUDGET}") as cluster, ThreadPoolExecutor() as beside:
        order(cluster, "node drain", "n7", "--watch")
        put_each(cluster.endpoint, cluster.env, paths("coded", count), SIZE)
        read = partial(drive, cluster.endpoint, cluster.env, [("GET", one) for one in paths("coded")], 0, 1)
        read(1)
        at_rest = read(2 * seconds)
        order(cluster, "node stop", "n6")
        meanwhile, began = beside.submit(read, 5 * seconds), time.monotonic()
        order(cluster, "node replace", "n6", "n7", "--watch")
        return [at_least("rebuild over its budget", 0.8, (count * SIZE >> 20) / (time.monotonic() - began), BUDGET >> 20),
                at_most("p99 of a GET meanwhile over that at rest", meanwhile.result().p99_ms, at_rest.p99_ms, 2, "ms")]


def external(seconds: int) -> list[dict]:
    with Cluster(21800, nodes=6) as cluster, Minio(PEER_PORTS[:1]) as peer:
        order(cluster, "store add", "far", f"{peer.endpoint}/peer", DUNLIN_STORE_ACCESS_KEY=peer.env["AWS_ACCESS_KEY_ID"],
              DUNLIN_STORE_SECRET_KEY=peer.env["AWS_SECRET_ACCESS_KEY"])
        order(cluster, "bucket create", "peer", "--class", "far")
        both: list[Cluster | Minio] = [cluster, peer]
        for store in both:
            put_each(store.endpoint, store.env, paths("peer"), SIZE)
        return [at_least(f"{method} through an external class over MinIO itself", 0.5,
                         *in_turns(*(partial(rate, store, "peer", method, seconds) for store in both))) for method in ("PUT", "GET")]


def run(seconds: int, only: str | None = None) -> list[dict]:
    install("wrk", "iproute2")
    install_minio()
    parts = {"copies": beside_copies, "minio": beside_minio, "rebuild": rebuild, "external": external}
    return [one for name in chosen(only, parts) for one in guarded([(name, "", None)], partial(parts[name], seconds))]


if __name__ == "__main__":
    print(json.dumps(in_namespace(int(sys.argv[1]))))
