"""Many and large: a bucket of a million keys is listed, counted and expired, and an object of 50 GiB is made of 10,000 parts.
Each figure is held against the same request where there is little, or nothing else goes on."""
import json
import os
import re
import shutil
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection

from .common import chosen, DUNLIN, Cluster, conditions, figure, guarded, install, show
from .signing import signed_headers

PART_BYTES = (50 << 30) // 10_000 + 1
PROBES_A_SECOND = 30  # over one connection, which must be idle most of the time
IDLE_SECONDS_MAX = 30  # well below the idle_timeout at which a node closes a connection

# Signing in Lua would take the load generator longer than the nodes take: the bucket is open to anybody.
FILL = """
local at = {first}
function request()
  at = at + 1
  return wrk.format("PUT", string.format("/{bucket}/%08d", at), nil, at % 10 == 0 and "bytes" or "")
end
function done(summary) io.write(string.format("SENT %d %d\\n", summary.requests, summary.errors.status)) end
"""


class Client:
    """One connection, on which requests are timed without their signing."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.connection = HTTPConnection(cluster.endpoint.removeprefix("http://"), timeout=120)
        self.used = time.monotonic()

    def close(self):
        self.connection.close()

    def send(self, method, target, body=b"", signed=True, **headers):
        """Answers its body; `took` and `etag` are of this request afterwards."""
        if signed:
            headers.update(signed_headers(self.cluster.env, method, self.cluster.endpoint + target, body))
        if time.monotonic() - self.used > IDLE_SECONDS_MAX:
            self.connection.close()
            self.connection.connect()
        began = time.perf_counter()
        self.connection.request(method, target, body, headers)
        answer = self.connection.getresponse()
        text = answer.read()
        self.used = time.monotonic()
        self.took, self.etag = time.perf_counter() - began, answer.getheader("ETag")
        if answer.status >= 300:
            raise RuntimeError(f"{method} {target}: {answer.status} {text[:300]}")
        return text

    def open_bucket(self, name):
        self.send("PUT", f"/{name}")
        statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{name}/*"}
        self.send("PUT", f"/{name}?policy", json.dumps({"Statement": statement}).encode())

    def medians_ms(self, requests, rounds=50):
        """Of GETs, (target, headers) each, taken in turn."""
        took = [[] for _ in requests]
        for _ in range(rounds):
            for times, (target, headers) in zip(took, requests):
                self.send("GET", target, **headers)
                times.append(self.took * 1e3)
        return [statistics.median(times) for times in took]


def fill(cluster, bucket, keys, seconds):
    """At least so many, each tenth with bytes. Answers the number of the last."""
    first, stored = 0, 0
    while stored < keys:
        with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
            print(FILL.format(first=first, bucket=bucket), file=script, flush=True)
            said = subprocess.run(["wrk", "-t1", "-c64", f"-d{seconds}s", "--timeout", "30s", "-s", script.name, cluster.endpoint],
                                  capture_output=True, text=True, check=True).stdout
        sent, refused = map(int, re.search(r"SENT (\d+) (\d+)", said).groups())
        if sent == refused:
            raise RuntimeError(f"all {sent} PUTs were refused")
        first, stored = first + sent + 100, stored + sent - refused
    return first


def quota(cluster, *words):
    return json.loads(subprocess.run([DUNLIN, "admin", "quota", words[0], cluster.file, *words[1:], "--json"],
                                     capture_output=True, text=True, check=True).stdout)["quota"]


def probe(client, is_over):
    """p99 in ms of PUTs and of GETs of 4 KiB at a fixed rate; one that is late counts its wait, too."""
    took, due = {"PUT": [], "GET": []}, time.perf_counter()
    while len(took["GET"]) % PROBES_A_SECOND > 0 or not is_over():
        for method, times in took.items():
            late = time.perf_counter() - due
            time.sleep(max(0, -late))
            client.send(method, f"/probe/{len(times) % 64}", bytes(4096) if method == "PUT" else b"")
            times.append((max(0, late) + client.took) * 1e3)
            due += 1 / PROBES_A_SECOND
    return {method: statistics.quantiles(times, n=100)[98] for method, times in took.items()}


def expiry(client, keys, seconds):
    end = time.monotonic() + seconds
    quiet = probe(client, lambda: time.monotonic() > end)
    client.send("PUT", "/many?lifecycle", b"<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration>"
                b"<Date>2000-01-01T00:00:00Z</Date></Expiration></Rule></LifecycleConfiguration>")

    def first_key():
        return re.findall(b"<Key>(.*?)<", client.send("GET", "/many?max-keys=1"))
    before, end = first_key(), time.monotonic() + 300
    while first_key() == before:
        if time.monotonic() > end:
            raise RuntimeError("nothing has expired within five minutes")
        time.sleep(0.2)
    began = time.monotonic()

    def is_empty():
        if time.monotonic() > began + 300 + keys / 100:
            raise RuntimeError("fewer than 100 keys expire a second")
        return not first_key()
    busy = probe(client, is_empty)
    return [figure("keys expired", keys / (time.monotonic() - began), "a second"),
            *(figure(f"p99 of {method} meanwhile, over that before", busy[method] / quiet[method], "x",
                     conditions=f"{busy[method]:.1f} ms, {quiet[method]:.1f} ms; another bucket of the partition") for method in quiet)]


def many_keys(wanted, seconds):
    with Cluster(21300, extra="[metadata]\npartitions = 1") as cluster, closing(Client(cluster)) as client:
        for name in ("few", "many", "probe"):
            client.open_bucket(name)
        for key in range(1000):
            client.send("PUT", f"/few/{key:08}", signed=False)
        last = fill(cluster, "many", wanted, 5)
        began = time.monotonic()
        keys = quota(cluster, "set", "many")["objects"]
        figures = [figure("keys counted for a quota", keys / (time.monotonic() - began), "a second", conditions=f"{keys} keys")]
        quota(cluster, "reset", "many")
        places = {"first": 0, "middle": last // 2, "last": last - 1200}
        few, *pages = client.medians_ms([("/few?list-type=2", {}), *((f"/many?list-type=2&start-after={at:08}", {}) for at in places.values())])
        figures += [figure(f"{place} page of a listing, over that of a bucket of 1,000 keys", took / few, "x",
                           conditions=f"{took:.1f} ms, {few:.1f} ms; {conditions()}") for place, took in zip(places, pages)]
        return figures + expiry(client, keys, seconds)


def large_object(parts):
    if shutil.disk_usage(tempfile.gettempdir()).free < parts * PART_BYTES * 1.2:
        raise RuntimeError(f"{tempfile.gettempdir()} has no room for {parts * PART_BYTES >> 30} GiB and a fifth")
    with Cluster(21400, extra="[metadata]\nreplicas = 1\n[objects]\nreplicas = 1", nodes=1) as cluster, closing(Client(cluster)) as client:
        client.open_bucket("large")
        upload = "/large/k?uploadId=" + re.search(b"<UploadId>(.*?)<", client.send("POST", "/large/k?uploads"))[1].decode()
        block = os.urandom(PART_BYTES - 8)

        def put_part(number):
            with closing(Client(cluster)) as own:
                own.send("PUT", f"{upload}&partNumber={number}", block + number.to_bytes(8, "big"), signed=False)
                return f"<Part><PartNumber>{number}</PartNumber><ETag>{own.etag}</ETag></Part>", own.took
        with ThreadPoolExecutor(4) as pool:
            listed, took = zip(*pool.map(put_part, range(1, parts + 1)))
        client.send("POST", upload, f"<CompleteMultipartUpload>{''.join(listed)}</CompleteMultipartUpload>".encode())
        completed, a_part = client.took * 1e3, statistics.median(took) * 1e3
        for number in (1, parts // 2, parts):
            end = number * PART_BYTES
            if client.send("GET", "/large/k", Range=f"bytes={end - 4096}-{end - 1}") != block[-4088:] + number.to_bytes(8, "big"):
                raise RuntimeError(f"part {number} has other bytes")
        start, end = client.medians_ms([("/large/k", {"Range": "bytes=0-65535"}), ("/large/k", {"Range": "bytes=-65536"})])
        return [figure("completion, over the upload of one part", completed / a_part, "x",
                       conditions=f"{completed:.0f} ms, {a_part:.0f} ms; {parts} parts, {parts * PART_BYTES / (1 << 30):.1f} GiB"),
                figure("64 KiB at its end, over those at its start", end / start, "x", conditions=f"{end:.2f} ms, {start:.2f} ms; {conditions()}")]


def run(seconds, quick, only):
    install("wrk", "python3-boto3")
    share = 10 if quick else 1
    parts = {"keys": lambda: many_keys(1_000_000 // share, 6 * seconds), "large": lambda: large_object(10_000 // share)}
    figures = []
    for name in chosen(only, parts):
        for one in guarded([(name, "", None)], lambda name=name: parts[name]()):
            show(one)
            figures.append(one)
    return figures
