"""What it costs small GETs if every request is audited."""
import contextlib
import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

from .common import Cluster, install
from .events import ONE_PARTITION, median_ratio
from .s3 import ROLES, entries
from .wrk import drive, put_each

CONNECTIONS, SIZE, OBJECTS, ROUNDS = 16, 4096, 100, 5
AUDITED = '\n[audit]\nrequests = "all"\n'


def fill(cluster: Cluster) -> tuple[str, dict[str, str], list[tuple[str, str]]]:
    url = entries(cluster)[0][0]
    paths = [f"/audited/{number}" for number in range(OBJECTS)]
    put_each(url, cluster.env, ["/audited"], 0)
    put_each(url, cluster.env, paths, SIZE)
    return url, cluster.env, [("GET", path) for path in paths]


def ask(cluster: Cluster, *words: str) -> dict:
    return json.loads(subprocess.run([cluster.binary, "audit", *words, "--json"], check=True, capture_output=True).stdout)


def run(seconds: int) -> list[dict]:
    install("wrk")
    with contextlib.ExitStack() as stack:
        audited = stack.enter_context(Cluster(22400, roles=ROLES, extra=ONE_PARTITION + AUDITED))
        plain = stack.enter_context(Cluster(22500, roles=ROLES, extra=ONE_PARTITION))
        loads = [fill(audited), fill(plain)]
        # Both run at the same time, under the same noise. The first round warms the caches.
        with ThreadPoolExecutor() as pool:
            pairs = [list(pool.map(lambda one: drive(*one, SIZE, CONNECTIONS, seconds), loads)) for _ in range(ROUNDS + 1)]
        # The auditor's thread may find an idle core there, so each cluster also runs alone.
        turns = [[drive(*one, SIZE, CONNECTIONS, seconds) for one in loads] for _ in range(ROUNDS)]
        assert ask(audited, audited.file, "--last", "1", "--operation", "GetObject")["status"] == 200, "the requests were not recorded"
        assert not any(node["lost"] for node in ask(audited, "status", audited.file)["nodes"]), "records were lost"
    return [median_ratio(f"GET with every request audited over none, {how}", [one[0].per_second for one in rates],
                         [one[1].per_second for one in rates], 0.85) for how, rates in (("side by side", pairs[1:]), ("in turns", turns))]
