"""The nodes' CPU time for each PUT, GET and NFS write, the rate of small GETs, and the time of `up`, beside an earlier program."""
import contextlib
import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from . import nfs
from .common import Cluster, chosen, conditions, counted, cpu_ns, figure, install
from .nfs_servers import client
from .rounds import await_quiet, ratio_of_rounds
from .s3 import ONE_PARTITION, ROLES, entries
from .wrk import drive, drive_spread, put_each

# The objects are larger than a partition's cache, so that most GETs read pages from the file.
KEYS, SIZE, CONNECTIONS, ROUNDS = 5000, 4096, 16, 7
PATHS = [f"/bench/{number * 7919 % KEYS}" for number in range(KEYS)]
# Replaced pages stay on the disk, so large PUTs get fewer rounds.
LARGE_SIZE, LARGE_ROUNDS = 8 << 20, 3
LARGE_SECONDS_MIN = 6  # concurrent uploads end together, so a shorter step may see none
Entry = tuple[str, dict, list[int]]


def microseconds_each(entry: Entry, method: str, size: int, seconds: int) -> float:
    url, env, pids = entry
    paths = PATHS if size == SIZE else PATHS[:CONNECTIONS if size == LARGE_SIZE else 200]
    before = sum(map(cpu_ns, pids))
    rate = drive(url, env, [(method, path) for path in paths], size, CONNECTIONS, seconds)
    return (sum(map(cpu_ns, pids)) - before) / 1000 / rate.requests


def compare(both: list[Entry], method: str, size: int, seconds: int) -> dict:
    name, rounds = ("an 8 MiB", LARGE_ROUNDS) if size == LARGE_SIZE else (f"a {size >> 10} KiB", ROUNDS)
    # A few percent show only if both clusters run at the same time, under the same noise.
    with ThreadPoolExecutor() as pool:
        pairs = [list(pool.map(lambda entry: microseconds_each(entry, method, size, seconds), both)) for _ in range(rounds + 1)][1:]
    ratios = [ours / base for ours, base in pairs]
    ratio = statistics.median(ratios)
    medians = " and ".join(f"{statistics.median(column):.0f}" for column in zip(*pairs))
    return figure(f"CPU time of {name} {method} over the earlier program's", ratio, "x", "<=1.05", ratio <= 1.05,
                  f"{medians} us; {min(ratios):.2f} to {max(ratios):.2f}; {conditions()}")


def share_in_lanes(cluster: Cluster) -> dict:
    series = [one for port in cluster.admin_ports for one in counted(cluster.folder, port, "dunlin_s3_hashed_bytes_total").items()]
    md5 = [(labels, count) for labels, count in series if "md5" in labels]
    share = sum(count for labels, count in md5 if "together" in labels) / sum(count for _, count in md5)
    return figure("Share of the bytes whose MD5 shared a vector", share, "x")


def nfs_writes(seconds: int, before: str | None) -> dict:
    with contextlib.ExitStack() as stack:
        servers = [nfs.server_of(stack.enter_context(nfs.dunlin(base_port=port, binary=binary))) for port, binary in ((22200, None), (22250, before))]
        clients = [[stack.enter_context(client(server, port, "write", SIZE, 1, seconds)) for port in server.ports] for server in servers]
        ours, base = zip(*([nfs.take_round(*one)[1] for one in zip(servers, clients)] for _ in range(LARGE_ROUNDS)))
    return ratio_of_rounds("CPU time of a 4 KiB NFS write over the earlier program's", ours, base, "µs")


def get_rates(seconds: int, before: str | None) -> Iterator[dict]:
    """The connections are spread over all nodes, and the objects fit the caches."""
    requests = [("GET", path) for path in PATHS[:1000]]
    for nodes in 3, 1:
        with contextlib.ExitStack() as stack:
            clusters = [stack.enter_context(Cluster(port, roles=ROLES, extra=ONE_PARTITION, binary=binary, nodes=nodes))
                        for port, binary in ((22200, None), (22250, before))]
            for one in clusters:
                put_each(one.endpoint, one.env, ["/bench"], 0)
                put_each(one.endpoint, one.env, PATHS[:1000], SIZE)
            await_quiet([node["pid"] for one in clusters for node in one.status()["nodes"]])
            for connections in 16, 64:
                ours, base = zip(*([drive_spread([f"http://127.0.0.1:{port}" for port in one.s3_ports], one.env, requests, SIZE, connections,
                                                 seconds).per_second for one in clusters] for _ in range(LARGE_ROUNDS)))
                yield ratio_of_rounds(f"Rate of 4 KiB GETs over the earlier program's, {nodes} nodes, {connections} conn", ours, base, "a second")


def time_of_up(before: str | None) -> dict:
    def milliseconds(binary: str | None) -> float:
        began = time.monotonic()
        with Cluster(22200, roles=ROLES, binary=binary):
            return 1000 * (time.monotonic() - began)
    ours, base = zip(*([milliseconds(binary) for binary in (None, before)] for _ in range(LARGE_ROUNDS)))
    return ratio_of_rounds("Time of `up` over the earlier program's", ours, base, "ms")


def run(seconds: int, before: str | None = None, only: str | None = None) -> list[dict]:
    """Without `before`, it compares the program with itself, which shows the noise."""
    parts = chosen(only, ("small", "medium", "large", "nfs", "gets", "up"))
    install("wrk")
    figures = put_costs(parts, seconds, before) if {"small", "medium", "large"} & set(parts) else []
    if "nfs" in parts:
        figures.append(nfs_writes(seconds, before))
    if "gets" in parts:
        figures += get_rates(seconds, before)
    return figures + ([time_of_up(before)] if "up" in parts else [])


def put_costs(parts: list[str], seconds: int, before: str | None) -> list[dict]:
    figures = []
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(Cluster(port, roles=ROLES, extra=ONE_PARTITION, binary=binary))
                    for port, binary in ((22200, None), (22250, before))]
        both = [entries(cluster)[0] for cluster in clusters]
        if "small" in parts:
            with ThreadPoolExecutor() as pool:
                list(pool.map(lambda entry: put_each(entry[0], entry[1], PATHS, SIZE), both))
            figures += [compare(both, method, SIZE, seconds) for method in ("PUT", "GET")]
        if "medium" in parts:
            figures.append(compare(both, "PUT", 64 << 10, seconds))
        if "large" in parts:
            figures += [compare(both, "PUT", LARGE_SIZE, max(seconds, LARGE_SECONDS_MIN)), share_in_lanes(clusters[0])]
    return figures
