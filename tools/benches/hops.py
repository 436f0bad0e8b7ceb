"""What recording hops costs: processor time of all nodes for a signed PUT or GET of 4 KiB, in clusters that differ in
[admin] hops_kept alone. Small requests have the most hops for their work."""
import os
import statistics
import tempfile

from .common import Cluster, conditions, figure, install
from .s3 import fill, make_bucket, wrk

ROLES = '["database", "storage", "access", "queue"]'
METHODS = ("PUT", "GET")
KEYS, SIZE, CONNECTIONS, ROUNDS = 256, 4 << 10, 16, 8


def processor_seconds(pids):
    ticks = 0
    for pid in pids:
        with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
            ticks += sum(map(int, file.read().rpartition(")")[2].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def cost(cluster, method, seconds, folder):
    """Of one request, through each node in turn: one that leads the bucket's partition has much less to do than the others."""
    pids = [node["pid"] for node in cluster.status()["nodes"]]
    costs = []
    for port in cluster.s3_ports:
        before = processor_seconds(pids)
        said, why = wrk(f"http://127.0.0.1:{port}", method, KEYS, SIZE, CONNECTIONS, seconds, cluster.env, folder)
        if not said:
            raise RuntimeError(why)
        costs.append((processor_seconds(pids) - before) / (said[0] * seconds))
    return statistics.mean(costs)


def costs_in_new_cluster(extra, seconds):
    with Cluster(21300, roles=ROLES, extra=extra) as cluster, tempfile.TemporaryDirectory() as folder:
        make_bucket(cluster)
        fill(cluster.endpoint, KEYS, SIZE, cluster.env)
        return {method: cost(cluster, method, seconds, folder) for method in METHODS}


def run(seconds):
    install("wrk", "python3-boto3")
    # New ones each turn: where leaders and pages happen to lie changes more than hops do.
    turns = [[costs_in_new_cluster(extra, seconds) for extra in ("", "[admin]\nhops_kept = 0")] for _ in range(ROUNDS)]
    figures = []
    for method in METHODS:
        ratios = [recording[method] / plain[method] for recording, plain in turns]
        figures.append(figure(f"{method} 4 KiB, processor time with hops / without", statistics.median(ratios), "x",
                              conditions=f"median of {ROUNDS} turns, {min(ratios):.3f} to {max(ratios):.3f}; {conditions()}"))
    return figures
