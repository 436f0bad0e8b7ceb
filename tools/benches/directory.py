"""`tools/bench directory`: what a request costs with 100,000 users and buckets, beside a cluster with 1,000 (docs/performance.md).

Each user has a key, a policy and a bucket. The users are divided among tenants, because an account has at most 10,000. A driver writes
them straight into the root partition. Then 1,000 of them list their buckets, one at a time."""
import contextlib
import http.client
import json
import statistics
import subprocess
import time
from collections.abc import Iterator

from .common import DUNLIN, await_listener, cpu_ns, figure, show, stop
from .kv import DRIVER, Nodes
from .signing import signed_headers
from .tenants import order

FEW, MANY, CREATED = 1000, 100_000, 200
ACCOUNTS = [f"{100 + number:012}" for number in range(11)]
RATIO_MAX = 1.1
Request = tuple[str, str, dict]


def fill(nodes: Nodes, users: int) -> float:
    """Returns the commands that the root partition took in a second."""
    cluster = nodes.cluster
    # A tenant needs the consent of every access node, and the driver counts as one.
    stand_in = subprocess.Popen([DUNLIN, "node", cluster.file, "driver"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        await_listener(cluster.admin_ports[0])
        for account in ACCOUNTS:
            order(cluster, action="CREATE", tenant=f"t{account}", account=account)
    finally:
        stop(stand_in)
    said = subprocess.check_output([DRIVER, cluster.file, "driver", "--operation", "users", "--keys", str(users), "--concurrency", "128",
                                    "--accounts", *ACCOUNTS])
    return json.loads(said)["ops_s"]


def milliseconds_each(nodes: Nodes, port: int, requests: list[Request]) -> float:
    """Returns the CPU time of all nodes for a request."""
    signed = [(method, path, signed_headers(keys, method, f"http://127.0.0.1:{port}{path}", b"")) for method, path, keys in requests]
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
        before = sum(map(cpu_ns, nodes.pids()))
        for method, path, headers in signed:
            connection.request(method, path, b"", headers)
            answer = connection.getresponse()
            body = answer.read()
            if answer.status != 200:
                raise SystemExit(f"{method} {path}: {answer.status} {body[:200]!r}")
        return (sum(map(cpu_ns, nodes.pids())) - before) / 1e6 / len(requests)


def costs(nodes: Nodes, users: int, port: int) -> dict[str, float]:
    """The node at that port must not have served these users yet."""
    root = nodes.environment()
    lists = [("GET", f"/bucket-{n}?list-type=2", {**root, "AWS_ACCESS_KEY_ID": f"KEY{n}", "AWS_SECRET_ACCESS_KEY": f"secret{n}"})
             for n in range(0, users, users // FEW)]
    return {"a user's first request": milliseconds_each(nodes, port, lists),
            "its next request": milliseconds_each(nodes, port, lists),
            "a new bucket": milliseconds_each(nodes, port, [("PUT", f"/new-{port}-{n}", root) for n in range(CREATED)])}


def measure(many: int, seconds: int) -> Iterator[dict]:
    with Nodes(23200, access=True, queues=True) as small, Nodes(23400, access=True, queues=True) as large:
        fill(small, FEW)
        yield figure(f"commands of the root partition while it grows to {many} users", fill(large, many), "/s")
        before = [sum(map(cpu_ns, one.pids())) for one in (small, large)]
        time.sleep(seconds)
        for users, one, began in zip((FEW, many), (small, large), before):
            yield figure(f"three nodes at rest with {users} users", (sum(map(cpu_ns, one.pids())) - began) / 1e9 / seconds, "cores")
        rounds = [(costs(small, FEW, one), costs(large, many, other)) for one, other in zip(small.cluster.s3_ports, large.cluster.s3_ports)]
    for name in rounds[0][0]:
        least, most = (statistics.mean(one[side][name] for one in rounds) for side in range(2))
        yield figure(f"CPU time of {name}, with {many} users over {FEW}", most / least, "x", f"<= {RATIO_MAX}", most <= RATIO_MAX * least,
                     f"{most:.2f} and {least:.2f} ms")


def run(seconds: int, quick: bool = False) -> list[dict]:
    figures = []
    for one in measure(MANY // 10 if quick else MANY, seconds):
        show(one)
        figures.append(one)
    return figures
