"""`tools/bench events`: PUTs of 4 KiB on three nodes, with nginx as the webhook."""
import contextlib
import datetime
import json
import statistics
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .common import Cluster, await_listener, conditions, counted, figure, install, stop
from .s3 import ROLES, entries
from .signing import signed_headers
from .wrk import Rate, drive, put_each

SIZE, KEYS, CONNECTIONS, ROUNDS, HOOK_PORT = 4096, 1000, 16, 9, 21990
# nginx reads a request's body, which has the time of the event, only if it mirrors the request.
CONFIG = """daemon off; master_process off; pid pid; error_log error.log;
events {{ worker_connections 1024; }}
http {{ access_log off; client_body_temp_path body; keepalive_requests 10000000; log_format timed escape=none '$msec $request_body';
 server {{ listen 127.0.0.1:{port}; location / {{ return 204; }}
  location /timed {{ mirror /; error_page 404 405 =204 /logged; }}
  location /logged {{ return 204; access_log deliveries timed buffer=256k flush=1s; }} }} }}
"""
RULE = """<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:us-east-1:000000000000:{}</Queue>
<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>"""
ONE_PARTITION = "[metadata]\npartitions = 1\n"


@contextlib.contextmanager
def webhook() -> Iterator[Path]:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "nginx.conf").write_text(CONFIG.format(port=HOOK_PORT))
        Path(folder, "secret").write_text("bench")
        server = subprocess.Popen(["/usr/sbin/nginx", "-c", "nginx.conf", "-p", folder])
        try:
            await_listener(HOOK_PORT)
            yield Path(folder)
        finally:
            stop(server)


def add_bucket(cluster: Cluster, name: str) -> None:
    put_each(cluster.endpoint, cluster.env, [f"/{name}"], 0)
    url, body = f"{cluster.endpoint}/{name}?notification=", RULE.format(name).encode()
    urllib.request.urlopen(urllib.request.Request(url, body, signed_headers(cluster.env, "PUT", url, body), method="PUT")).close()


def puts(entry: tuple, bucket: str, seconds: int, pause_ms: float = 0) -> Rate:
    return drive(entry[0], entry[1], [("PUT", f"/{bucket}/{number}") for number in range(KEYS)], SIZE, CONNECTIONS, seconds, pause_ms)


def delivered(cluster: Cluster) -> float:
    return sum(value for port in cluster.admin_ports for labels, value in counted(cluster.folder, port, "dunlin_events_attempts_total").items()
               if "taken" in labels)


def delivered_rate(cluster: Cluster, entry: tuple, seconds: int) -> float:
    """A PUT whose event still waits at the end does not count."""
    before = delivered(cluster)
    rate = puts(entry, "plain", seconds)
    return rate.per_second * min(1, (delivered(cluster) - before) / rate.requests)


def delays_ms(log: Path) -> list[float]:
    """An event's time is that of its proposal, so the delay includes the commit."""
    lines = (line.split(" ", 1) for line in log.read_text().splitlines() if "Records" in line)
    return [1000 * (float(at) - datetime.datetime.fromisoformat(json.loads(body)["Records"][0]["eventTime"]).timestamp()) for at, body in lines]


def median_ratio(name: str, ours: list[float], base: list[float], target: float) -> dict:
    ratios = [one / other for one, other in zip(ours, base)]
    ratio = statistics.median(ratios)
    return figure(name, ratio, "x", f">={target}", ratio >= target,
                  f"{statistics.median(ours):.0f} and {statistics.median(base):.0f} /s; {min(ratios):.2f} to {max(ratios):.2f}; {conditions()}")


def run(seconds: int, before: str | None = None) -> list[dict]:
    install("wrk", "nginx-light")
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(webhook())
        targets = "".join(f'[[target]]\nname = "{name}"\nurl = "http://127.0.0.1:{HOOK_PORT}/{name}"\nsecret_file = "{folder}/secret"\n'
                          'buckets = "*"\n' for name in ("plain", "timed"))
        # Without queues, the rate depends on whether one node happens to lead both the root and the bucket.
        cluster = stack.enter_context(Cluster(21800, roles=ROLES, extra=ONE_PARTITION + targets))
        leader, peer = entries(cluster)[0], entries(stack.enter_context(Cluster(21900, roles=ROLES, extra=ONE_PARTITION, binary=before)))[0]
        for name in ("plain", "timed"):
            add_bucket(cluster, name)
        # A few percent show only if both clusters run at the same time, under the same noise.
        with ThreadPoolExecutor() as pool:
            pairs = [list(pool.map(lambda entry: puts(entry, "bench", seconds).per_second, (leader, peer))) for _ in range(ROUNDS + 1)][1:]
        turns = [(puts(leader, "bench", seconds).per_second, delivered_rate(cluster, leader, seconds)) for _ in range(ROUNDS + 1)][1:]
        without_rule, with_rule = ([turn[column] for turn in turns] for column in range(2))
        cycle_ms = 2000 * CONNECTIONS / statistics.median(with_rule)
        pause_ms = cycle_ms / 2
        for _ in range(3):
            pause_ms = max(0, pause_ms + cycle_ms - 1000 * CONNECTIONS / puts(leader, "plain", 2, pause_ms).per_second)
        half = puts(leader, "timed", 2 * seconds, pause_ms)
        time.sleep(2)
        delays = delays_ms(folder / "deliveries")
    assert len(delays) >= half.requests, "some events have not arrived"
    p99 = statistics.quantiles(delays, n=100)[-1]
    return [median_ratio("PUT with a webhook over PUT without a rule", with_rule, without_rule, 0.85),
            median_ratio(f"PUT without a rule over {'the earlier program' if before else 'a cluster without targets'}",
                         [pair[0] for pair in pairs], [pair[1] for pair in pairs], 0.97),
            figure("p99 until delivery over p50 of a PUT, at half the peak rate", p99 / half.p50_ms, "x", "<=10", p99 <= 10 * half.p50_ms,
                   f"{p99:.1f} and {half.p50_ms:.2f} ms at {half.per_second:.0f} /s")]
