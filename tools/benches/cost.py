"""The nodes' CPU time for each small PUT and GET, beside that of an earlier program."""
import contextlib
import statistics
from concurrent.futures import ThreadPoolExecutor

from .common import Cluster, conditions, cpu_ns, figure, install
from .s3 import ONE_PARTITION, ROLES, entries
from .wrk import drive, put_each

# The objects are larger than a partition's cache, so that most GETs read pages from the file.
KEYS, SIZE, CONNECTIONS, ROUNDS = 5000, 4096, 16, 7
PATHS = [f"/bench/{number * 7919 % KEYS}" for number in range(KEYS)]
Entry = tuple[str, dict, list[int]]


def microseconds_each(entry: Entry, method: str, seconds: int) -> float:
    url, env, pids = entry
    before = sum(map(cpu_ns, pids))
    rate = drive(url, env, [(method, path) for path in PATHS], SIZE, CONNECTIONS, seconds)
    return (sum(map(cpu_ns, pids)) - before) / 1000 / rate.requests


def compare(both: list[Entry], method: str, seconds: int) -> dict:
    # A few percent show only if both clusters run at the same time, under the same noise.
    with ThreadPoolExecutor() as pool:
        pairs = [list(pool.map(lambda entry: microseconds_each(entry, method, seconds), both)) for _ in range(ROUNDS + 1)][1:]
    ratios = [ours / base for ours, base in pairs]
    ratio = statistics.median(ratios)
    medians = " and ".join(f"{statistics.median(column):.0f}" for column in zip(*pairs))
    return figure(f"CPU time of a 4 KiB {method} over the earlier program's", ratio, "x", "<=1.05", ratio <= 1.05,
                  f"{medians} us; {min(ratios):.2f} to {max(ratios):.2f}; {conditions()}")


def run(seconds: int, before: str | None = None) -> list[dict]:
    """Without `before`, it compares the program with itself, which shows the noise."""
    install("wrk")
    with contextlib.ExitStack() as stack:
        both = [entries(stack.enter_context(Cluster(port, roles=ROLES, extra=ONE_PARTITION, binary=binary)))[0]
                for port, binary in ((22200, None), (22250, before))]
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda entry: put_each(entry[0], entry[1], PATHS, SIZE), both))
        figures = [compare(both, method, seconds) for method in ("PUT", "GET")]
    return figures
