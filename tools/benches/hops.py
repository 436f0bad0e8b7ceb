"""What recording hops costs: processor time of all nodes for a signed PUT or GET of 4 KiB, in two clusters that differ in
[admin] hops_kept alone and take turns. Small requests have the most hops for their work."""
import os
import statistics
import tempfile

from .common import Cluster, conditions, figure, install
from .s3 import make_bucket, wrk

ROLES = '["database", "storage", "access", "queue"]'
KEYS, SIZE, CONNECTIONS, ROUNDS = 256, 4 << 10, 16, 8


def processor_seconds(pids):
    ticks = 0
    for pid in pids:
        with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
            ticks += sum(map(int, file.read().rpartition(")")[2].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def cost(cluster, method, seconds, folder):
    """Of one request."""
    pids = [node["pid"] for node in cluster.status()["nodes"]]
    before = processor_seconds(pids)
    said, why = wrk(cluster.endpoint, method, KEYS, SIZE, CONNECTIONS, seconds, cluster.env, folder)
    if not said:
        raise RuntimeError(why)
    return (processor_seconds(pids) - before) / (said[0] * seconds)


def run(seconds):
    install("wrk", "python3-boto3")
    figures = []
    with Cluster(21300, roles=ROLES) as recording, Cluster(21400, roles=ROLES, extra="[admin]\nhops_kept = 0") as plain, \
            tempfile.TemporaryDirectory() as folder:
        for cluster in (recording, plain):
            make_bucket(cluster)
        for method in ("PUT", "GET"):
            ratios = []
            for turn in range(ROUNDS):
                costs = {one: cost(one, method, seconds, folder) for one in (recording, plain)[::1 if turn % 2 else -1]}
                ratios.append(costs[recording] / costs[plain])
            figures.append(figure(f"{method} 4 KiB, processor time with hops / without", statistics.median(ratios), "x",
                                  conditions=f"median of {ROUNDS} turns, {min(ratios):.3f} to {max(ratios):.3f}; {conditions()}"))
    return figures
