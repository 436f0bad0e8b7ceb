"""What recording hops costs: processor time of all nodes for a signed PUT or GET of 4 KiB, in clusters that differ in
[admin] hops_kept alone. Small requests have the most hops for their work."""
import statistics

from .common import Cluster, conditions, figure, install, processor_seconds
from .wrk import drive, put_each

ROLES = '["database", "storage", "access", "queue"]'
METHODS = ("PUT", "GET")
SIZE, CONNECTIONS, ROUNDS = 4 << 10, 16, 8
PATHS = [f"/bench/{i}" for i in range(256)]


def cost(cluster, method, seconds):
    """Of one request, through each node in turn: one that leads the bucket's partition has much less to do than the others."""
    pids = [node["pid"] for node in cluster.status()["nodes"]]
    costs = []
    for port in cluster.s3_ports:
        before = processor_seconds(pids)
        rate = drive(f"http://127.0.0.1:{port}", cluster.env, [(method, path) for path in PATHS], SIZE, CONNECTIONS, seconds)
        costs.append((processor_seconds(pids) - before) / rate.requests)
    return statistics.mean(costs)


def costs_in_new_cluster(extra, seconds):
    with Cluster(21300, roles=ROLES, extra=extra) as cluster:
        put_each(cluster.endpoint, cluster.env, ["/bench"], 0)
        put_each(cluster.endpoint, cluster.env, PATHS, SIZE)
        return {method: cost(cluster, method, seconds) for method in METHODS}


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
