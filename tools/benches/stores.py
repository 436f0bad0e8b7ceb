"""`tools/bench s3 --only stores`: Dunlin beside MinIO and Garage, each with its connections spread over all its nodes."""
import contextlib
import json
import statistics
import sys
import time
from collections.abc import Iterator
from typing import NamedTuple

from .coding import coded
from .common import Cluster, conditions, figure, install, ratio
from .garage import Garage, install_garage
from .minio import HOST_IN_NAMESPACE, Minio, install_minio, run_in_namespace
from .rounds import QUIET_SECONDS
from .wrk import Failed, drive_spread, put_each

SIZES = {"4KiB": (4 << 10, 300), "64KiB": (64 << 10, 64), "8MiB": (8 << 20, 16)}  # bytes, keys
CONNECTIONS = 16
LARGE_PUT_SECONDS = 10  # What is on its way when a step ends is not counted.
CODED = "dunlin, 4+2 without TLS"
LARGE_TARGETS = {(CODED, "minio", "PUT"): 1.2, (CODED, "minio", "GET"): 1.1, ("dunlin", "minio", "PUT"): 1.0}


class Store(NamedTuple):
    urls: list[str]
    env: dict
    bucket: str


def store_of(server: Cluster | Minio | Garage, bucket: str, host: str = "127.0.0.1") -> Store:
    return Store([f"http://{host}:{port}" for port in server.s3_ports], server.env, bucket)


def start_stores(stack: contextlib.ExitStack, with_code: bool) -> dict[str, Store]:
    cluster = Cluster(21000, roles='["database", "storage", "access", "queue"]')
    stores = {"dunlin": store_of(stack.enter_context(cluster), "bench"),
              "minio": store_of(stack.enter_context(Minio([21901, 21902, 21903], HOST_IN_NAMESPACE)), "bench", HOST_IN_NAMESPACE),
              "garage": store_of(stack.enter_context(Garage([21921, 21922, 21923])), "bench")}
    for one in stores.values():
        put_each(one.urls[0], one.env, ["/bench"], 0)
    if with_code:
        stores[CODED] = store_of(stack.enter_context(coded(plain=True)), "coded")
    return stores


def paths(store: Store, size_name: str) -> list[str]:
    return [f"/{store.bucket}/{number}" for number in range(SIZES[size_name][1])]


def compare(stores: dict[str, Store], method: str, size_name: str, seconds: int, rounds: int) -> Iterator[dict]:
    taken: dict[str, list[float]] = {name: [] for name in stores}
    failed = {}
    for _ in range(rounds):
        for name, one in stores.items():
            requests = [(method, path) for path in paths(one, size_name)]
            try:
                taken[name].append(drive_spread(one.urls, one.env, requests, SIZES[size_name][0], CONNECTIONS, seconds).per_second)
            except Failed as why:
                failed[name] = str(why)
    rates = {name: None if name in failed else statistics.median(each) for name, each in taken.items()}
    title = f"stores: {method} {size_name}"
    for name, rate in rates.items():
        yield figure(f"{title}: {name}", rate, "req/s", conditions=failed.get(name, ""))
    for ours, peer in ("dunlin", "minio"), ("dunlin", "garage"), (CODED, "minio"):
        if ours in rates:
            share = ratio(rates[ours], rates[peer])
            target = LARGE_TARGETS.get((ours, peer, method)) if size_name == "8MiB" else None
            yield figure(f"{title}: {ours} / {peer}", share, "x", target, target and (share or 0) >= target, conditions())


def measure(seconds: int, rounds: int) -> Iterator[dict]:
    for size_name, (size, _) in SIZES.items():
        is_large = size_name == "8MiB"
        with contextlib.ExitStack() as stack:
            stores = start_stores(stack, is_large)
            for one in stores.values():
                put_each(one.urls[0], one.env, paths(one, size_name), size)
            time.sleep(QUIET_SECONDS)
            yield from compare(stores, "GET", size_name, seconds, rounds)
            yield from compare(stores, "PUT", size_name, max(seconds, LARGE_PUT_SECONDS) if is_large else seconds, rounds)


def run(seconds: int, rounds: int) -> list[dict]:
    install("wrk", "iproute2")
    install_minio()
    install_garage()
    return run_in_namespace(__name__, seconds, rounds)


if __name__ == "__main__":
    print(json.dumps(list(measure(int(sys.argv[1]), int(sys.argv[2])))))
