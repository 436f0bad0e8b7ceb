"""What clients feel while data move, how fast a dead node's copies are made, whether a listing stays right while its bucket
is split, and what idle partitions cost. Each beside the same cluster at rest, or its budget."""
import json
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from .common import chosen, Cluster, conditions, figure, install, processor_seconds, show
from .many import Client, fill
from .wrk import put_each

BUDGET = 64 << 20
PIECES = 20
IDLE_SECONDS = 60  # Each periodic duty of a node comes at least once.
ROLES = '["database", "storage", "access", "queue"]'


def order(cluster, command, *words):
    return subprocess.run([cluster.binary, *command.split(), cluster.file, *words], check=True, capture_output=True, text=True).stdout


def store(cluster, mebibytes):
    put_each(cluster.endpoint, cluster.env, ["/large"], 0)
    put_each(cluster.endpoint, cluster.env, [f"/large/{i}" for i in range(mebibytes // 8)], 8 << 20)


def probe_while(cluster, bucket, keys, work):
    """Milliseconds of PUTs and GETs in turn, all over the bucket, a hundred a second at most. One that fails ends the bench."""
    took = []
    with ThreadPoolExecutor(1) as pool, closing(Client(cluster)) as client:
        working = pool.submit(work)
        while not working.done():
            target = f"/{bucket}/{len(took) // 2 * 7919 % keys:08}.probe"
            client.send(*(("GET", target) if len(took) % 2 else ("PUT", target, bytes(32 << 10))))
            took.append(client.took * 1e3)
            time.sleep(0.01)
        working.result()
    return sorted(took)


def p99(took):
    return took[len(took) * 99 // 100]


def requests(seconds, quick):
    keys, mebibytes = (50_000, 1024) if quick else (1_000_000, 10_240)
    with Cluster(21500, roles=ROLES, nodes=4) as cluster, closing(Client(cluster)) as client:
        client.open_bucket("many")
        fill(cluster, "many", keys, seconds)
        store(cluster, mebibytes)
        rest = probe_while(cluster, "many", keys, lambda: time.sleep(2 * seconds))
        split = probe_while(cluster, "many", keys, lambda: [order(cluster, "partition split", "--at", f"many/{keys * i // 4:08}", "--watch")
                                                            for i in (1, 2, 3)])
        drain = probe_while(cluster, "many", keys, lambda: order(cluster, "node drain", "n4", "--watch"))
    said = f"at rest {p99(rest):.1f} ms; {keys:,} keys, {mebibytes} MiB; {conditions()}"
    return [figure("p99 while a bucket is split / at rest", p99(split) / p99(rest), "x", "<= 2", p99(split) <= 2 * p99(rest), said),
            figure("longest request while a bucket is split", split[-1], "ms", "<= 1000", split[-1] <= 1000, f"of {len(split)}"),
            figure("p99 while a node is drained / at rest", p99(drain) / p99(rest), "x", "<= 2", p99(drain) <= 2 * p99(rest), f"of {len(drain)}")]


def repair(_seconds, quick):
    """The fourth node is drained first, so that it alone takes what the third had."""
    mebibytes = 2048 if quick else 10_240
    with Cluster(21500, nodes=4, extra=f"[objects]\nrepair_per_second = {BUDGET}") as cluster:
        order(cluster, "node drain", "n4", "--watch")
        store(cluster, mebibytes)
        order(cluster, "node stop", "n3")
        began = time.monotonic()
        order(cluster, "node replace", "n3", "n4", "--watch")
        took = time.monotonic() - began
        copied = next(int(one["bytes"]) for one in json.loads(order(cluster, "moves", "--json"))["members"] if one["name"] == "n4")
    part = copied / took / BUDGET
    return [figure("copies of a dead node / budget", part, "x", ">= 0.6", part >= 0.6, f"{copied >> 20} MiB in {took:.0f} s; {conditions()}")]


def freeing(seconds: float, _quick: bool) -> list:
    """The pages of deleted objects are freed ten minutes later, so this takes a quarter of an hour."""
    count = 15_000
    with Cluster(21500) as cluster, closing(Client(cluster)) as client:
        def pages_left() -> int:
            return int(json.loads(order(cluster, "status", "--json"))["nodes"][0]["used_bytes"]) // (32 << 10)

        def watch(at_least: float = 0) -> None:
            """Returns when no pages have gone for a second. Its polling disturbs both measurements alike."""
            end, before = time.monotonic() + at_least, float("inf")
            while (now := pages_left()) < before or time.monotonic() < end:
                before = now
                time.sleep(1)

        client.open_bucket("many")
        for method, body in ("PUT", bytes(32 << 10)), ("DELETE", b""):
            for i in range(count):
                client.send(method, f"/many/{i * 7919 % count}", body)
        rest, during = probe_while(cluster, "many", count, lambda: watch(4 * seconds)), []
        while (held := pages_left()) > (len(rest) + len(during)) // 2 + count // 20:
            time.sleep(0.2)
            if pages_left() < held:
                during += probe_while(cluster, "many", count, watch)
    ratio = p99(sorted(during)) / p99(rest)
    return [figure("p99 while deleted objects are freed / at rest", ratio, "x", "<= 2", ratio <= 2,
                   f"of {len(during)}; at rest {p99(rest):.1f} ms; {conditions()}")]


def listed(client):
    """The number of keys, a hash of them all, and the seconds that it took."""
    count, digest, after, began = 0, 0, b"", time.monotonic()
    while keys := re.findall(rb"<Key>(\d+)</Key>", client.send("GET", "/many?list-type=2&start-after=" + after.decode())):
        count, digest, after = count + len(keys), hash((digest, *keys)), keys[-1]
    return count, digest, time.monotonic() - began


def listing(seconds, quick):
    keys = 100_000 if quick else 10_000_000
    with Cluster(21500) as cluster, closing(Client(cluster)) as client, ThreadPoolExecutor(1) as pool:
        client.open_bucket("many")
        last = fill(cluster, "many", keys, seconds)
        time.sleep(1)  # what wrk had under way when it ended
        whole = listed(client)
        # From the top, so that no key is handed over twice.
        splits = pool.submit(lambda: [order(cluster, "partition split", "--at", f"many/{last * i // PIECES:08}", "--watch")
                                      for i in range(PIECES - 1, 0, -1)])
        passes = []
        while not splits.done():
            passes.append(listed(client))
        splits.result()
        passes.append(listed(client))
    wrong = sum(one[:2] != whole[:2] for one in passes)
    return [figure("listings that differ while their bucket is split", wrong, "", "0", wrong == 0, f"of {len(passes)}, {whole[0]:,} keys each"),
            figure(f"time to list {PIECES} pieces / the whole", passes[-1][2] / whole[2], "x", conditions=conditions())]


def at_rest(partitions, seconds):
    """Of one node: the part of a core, and MiB."""
    with Cluster(21500, roles=ROLES, extra=f"[metadata]\npartitions = {partitions}") as cluster:
        put_each(cluster.endpoint, cluster.env, [f"/bucket{i}{key}" for i in range(20) for key in ("", "/key")], 0)
        pids = [node["pid"] for node in cluster.status()["nodes"]]
        time.sleep(70 + seconds)  # A node gives memory back after its first quiet minute.
        before = processor_seconds(pids)
        time.sleep(IDLE_SECONDS)
        cores = (processor_seconds(pids) - before) / IDLE_SECONDS
        pages = 0
        for pid in pids:
            with open(f"/proc/{pid}/statm", encoding="ascii") as file:
                pages += int(file.read().split()[1])
    return cores / len(pids), pages / 256 / len(pids)


def idle(seconds, _quick):
    few, (cores, mebibytes) = at_rest(3, seconds), at_rest(1000, seconds)
    return [figure("processor time of a node with 1,000 idle partitions", cores, "cores", "<= 0.05", cores <= 0.05,
                   f"{few[0]:.3f} with 3; {conditions()}"),
            figure("memory of that node", mebibytes, "MiB", "<= 150", mebibytes <= 150, f"{few[1]:.0f} with 3")]


def run(seconds, quick=False, only=None):
    install("wrk", "python3-boto3")
    figures = []
    parts = {part.__name__: part for part in (requests, repair, listing, idle, freeing)}
    for name in chosen(only, parts):
        for one in parts[name](seconds, quick):
            show(one)
            figures.append(one)
    return figures
