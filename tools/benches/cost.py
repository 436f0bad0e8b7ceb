"""The nodes' CPU time for each small PUT and GET, and for each large PUT, beside that of an earlier program."""
import contextlib
import statistics
from concurrent.futures import ThreadPoolExecutor

from .common import Cluster, chosen, conditions, counted, cpu_ns, figure, install
from .s3 import ONE_PARTITION, ROLES, entries
from .wrk import drive, put_each

# The objects are larger than a partition's cache, so that most GETs read pages from the file.
KEYS, SIZE, CONNECTIONS, ROUNDS = 5000, 4096, 16, 7
PATHS = [f"/bench/{number * 7919 % KEYS}" for number in range(KEYS)]
# Replaced pages stay on the disk, so large PUTs get fewer rounds.
LARGE_SIZE, LARGE_ROUNDS = 8 << 20, 3
LARGE_SECONDS_MIN = 6  # concurrent uploads end together, so a shorter step may see none
Entry = tuple[str, dict, list[int]]


def microseconds_each(entry: Entry, method: str, size: int, seconds: int) -> float:
    url, env, pids = entry
    paths = PATHS if size == SIZE else PATHS[:CONNECTIONS]
    before = sum(map(cpu_ns, pids))
    rate = drive(url, env, [(method, path) for path in paths], size, CONNECTIONS, seconds)
    return (sum(map(cpu_ns, pids)) - before) / 1000 / rate.requests


def compare(both: list[Entry], method: str, size: int, seconds: int) -> dict:
    name, rounds = ("a 4 KiB", ROUNDS) if size == SIZE else ("an 8 MiB", LARGE_ROUNDS)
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


def run(seconds: int, before: str | None = None, only: str | None = None) -> list[dict]:
    """Without `before`, it compares the program with itself, which shows the noise."""
    parts = chosen(only, ("small", "large"))
    install("wrk")
    figures = []
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(Cluster(port, roles=ROLES, extra=ONE_PARTITION, binary=binary))
                    for port, binary in ((22200, None), (22250, before))]
        both = [entries(cluster)[0] for cluster in clusters]
        if "small" in parts:
            with ThreadPoolExecutor() as pool:
                list(pool.map(lambda entry: put_each(entry[0], entry[1], PATHS, SIZE), both))
            figures += [compare(both, method, SIZE, seconds) for method in ("PUT", "GET")]
        if "large" in parts:
            figures += [compare(both, "PUT", LARGE_SIZE, max(seconds, LARGE_SECONDS_MIN)), share_in_lanes(clusters[0])]
    return figures
