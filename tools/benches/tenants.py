"""What tenants and usage records cost a warm GET, and what a tenant keeps beside another one's flood."""
import contextlib
import json
import statistics
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .common import Cluster, figure, install
from .events import ONE_PARTITION, median_ratio
from .s3 import ROLES, entries
from .wrk import Rate, drive, put_each

TENANTS, CONNECTIONS, SIZE, ROUNDS = 1000, 16, 4096, 5
Keys = dict[str, str]


def order(cluster: Cluster, **fields: str) -> dict:
    token = Path(cluster.folder, "data/admin-token").read_text(encoding="ascii").strip()
    request = urllib.request.Request(f"http://127.0.0.1:{cluster.admin_ports[0]}/v1/tenants", json.dumps(fields).encode(),
                                     {"Authorization": f"Bearer {token}"})
    for _ in range(50):
        with urllib.request.urlopen(request, timeout=60) as answer:
            report = json.load(answer)
        if not report["for_now"]:
            break
        time.sleep(0.2)
    assert not report["refusal"], report["refusal"]
    return report


def add_tenant(cluster: Cluster, number: int) -> Keys:
    made = order(cluster, action="CREATE", tenant=f"t{number}")
    return {**cluster.env, "AWS_ACCESS_KEY_ID": made["access_key"], "AWS_SECRET_ACCESS_KEY": made["secret_key"]}


def fill(url: str, owners: list[Keys]) -> list[tuple[str, str, Keys]]:
    """Gives each owner a bucket with one object, and returns the requests that read them."""
    for number, keys in enumerate(owners):
        put_each(url, keys, [f"/of-{number}"], 0)
        put_each(url, keys, [f"/of-{number}/0"], SIZE)
    return [("GET", f"/of-{number}/0", keys) for number, keys in enumerate(owners)]


def beside_a_flood(url: str, owners: list[Keys], method: str, seconds: int) -> list[dict]:
    def load(number: int, connections: int, span: int) -> Rate:
        requests = [(method, f"/of-{number}/{key}") for key in range(1 if method == "GET" else 200)]
        return drive(url, owners[number], requests, SIZE, connections, span)
    alone, beside = [], []
    for _ in range(3):
        time.sleep(2)  # the node forgets the other tenant
        alone.append(load(0, CONNECTIONS, seconds))
        with ThreadPoolExecutor() as pool:
            flood = pool.submit(load, 1, 10 * CONNECTIONS, seconds + 2)
            time.sleep(1)
            beside.append(load(0, CONNECTIONS, seconds))
            flood.result()
    slower = statistics.median(one.p99_ms / other.p99_ms for one, other in zip(beside, alone))
    return [median_ratio(f"{method} beside a tenfold flood over half the rate alone", [one.per_second for one in beside],
                         [one.per_second / 2 for one in alone], 0.8),
            figure(f"p99 of that {method} over its p99 alone", slower, "x", "<=3", slower <= 3,
                   " and ".join(f"{statistics.median(one.p99_ms for one in rates):.1f} ms" for rates in (beside, alone)))]


def run(seconds: int, before: str | None = None) -> list[dict]:
    install("wrk")
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(21800, roles=ROLES, extra=ONE_PARTITION))
        peer = stack.enter_context(Cluster(21900, roles=ROLES, extra=ONE_PARTITION, binary=before))
        url, peer_url = entries(cluster)[0][0], entries(peer)[0][0]
        owners = [add_tenant(cluster, number) for number in range(TENANTS)]
        loads = [(url, fill(url, owners)), (peer_url, fill(peer_url, [peer.env] * TENANTS))]
        # A few percent show only if both clusters run at the same time, under the same noise.
        with ThreadPoolExecutor() as pool:
            pairs = [list(pool.map(lambda one: drive(one[0], None, one[1], SIZE, CONNECTIONS, seconds), loads)) for _ in range(ROUNDS + 1)]
        recorded = sum(line["requests"] for line in order(cluster, action="USAGE", tenant="t7")["lines"])
        assert recorded >= sum(pair[0].requests for pair in pairs) // TENANTS - len(pairs), "the requests were not recorded"
        floods = [*beside_a_flood(url, owners, "GET", seconds), *beside_a_flood(url, owners, "PUT", seconds)]
    ours, base = ([pair[column].per_second for pair in pairs[1:]] for column in range(2))
    return [median_ratio(f"GET of 1,000 tenants over {'the earlier program' if before else 'one account'}", ours, base, 0.95), *floods]
