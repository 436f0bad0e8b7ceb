"""REGIONS: two clusters of three processes and one that stands alone, all on this machine; and a metadata proxy before them."""
import http.client
import json
import os
import socket
import statistics
import subprocess
import sys
import time

from . import wrk
from .common import DUNLIN, ROOT, Cluster, conditions, counted, figure, install, show, stop
from .nginx import Nginx
from .signing import signed_headers

os.environ.setdefault("DUNLIN_BINARY", DUNLIN)
sys.path.insert(0, ROOT)
from tests.support.world import WEST, World  # noqa: E402

from .standbys import measure_standbys  # noqa: E402

ROUNDS, LOOK_UPS, BUCKETS = 3, 20, 500
LARGE = 8 << 20


def in_turns(loads, seconds):
    """Median rates of (url, env, path, connections), taken in turns: the machine drifts."""
    rates = [[wrk.drive(url, env, [("GET", path)], 0, connections, seconds).per_second for url, env, path, connections in loads]
             for _ in range(ROUNDS)]
    return [statistics.median(column) for column in zip(*rates)]


def queries_of(region):
    return sum(value for ports in region.ports.values()
               for labels, value in counted(region.folder, ports["admin"], "dunlin_s3_database_queries_total").items() if "object" not in labels)


def unix_connection(path):
    connection = http.client.HTTPConnection("proxy")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(path)
    return connection


def body_of(connection, target, headers=None):
    connection.request("GET", target, headers=headers or {})
    answer = connection.getresponse()
    body = answer.read()
    if answer.status != 200:
        raise RuntimeError(f"{target}: {answer.status} {body[:200]}")
    return body


def look_up_ms(path):
    """By a bare socket: Python's HTTP would take longer than the proxy."""
    took = []
    with socket.socket(socket.AF_UNIX) as line:
        line.connect(path)
        for _ in range(5000):
            begun = time.perf_counter()
            line.sendall(b"GET /v1/objects/far/large HTTP/1.1\r\nHost: proxy\r\n\r\n")
            answer = line.recv(65536)
            took.append(time.perf_counter() - begun)
            if not (answer.startswith(b"HTTP/1.1 200") and answer.endswith(b"}")):
                raise RuntimeError(answer[:200])
    return statistics.median(took) * 1e3


def seconds_of(client):
    took = []
    for _ in range(5):
        begun = time.perf_counter()
        client()
        took.append(time.perf_counter() - begun)
    return statistics.median(took)


def starts(url, env, path):
    """Seconds of a client that asks a warm proxy, and of one that loads the map and every bucket's place first."""
    wrk.put_each(url, env, [f"/b-{i:04}" for i in range(BUCKETS)], 0)
    objects = [f"/b-{i:04}/k" for i in range(LOOK_UPS)]
    wrk.put_each(url, env, objects, 100_000)
    targets = ["/?dunlin-map", "/", *(f"/b-{i:04}?dunlin-place" for i in range(BUCKETS)), *(one + "?dunlin-place" for one in objects)]
    signed = [(target, signed_headers(env, "GET", url + target, b"")) for target in targets]

    def light():
        connection = unix_connection(path)
        for one in objects:
            json.loads(body_of(connection, "/v1/objects" + one))

    def heavy():
        connection = http.client.HTTPConnection(url.removeprefix("http://"))
        for target, headers in signed:
            body = body_of(connection, target, headers)
            if target != "/":
                json.loads(body)

    return seconds_of(light), seconds_of(heavy)


def run(seconds):
    install("wrk", "nginx-light", "openssl", "gcc", "libc6-dev")
    figures = []

    def add(name, value, unit, target=None, met=None, how=""):
        figures.append(figure(name, value, unit, target, met, f"{how}; {conditions()}"))
        show(figures[-1])

    world = World("proxy")
    try:
        world.up()
        env, east, west = world.east.environment(), world.east.url("n1"), world.west.url("n1")
        wrk.put_each(west, env, ["/far"], 0)
        wrk.put_each(west, env, ["/far/small"], 4096)
        wrk.put_each(west, env, ["/far/large"], LARGE)
        with Cluster(22000, extra="[metadata]\npartitions = 1", roles='["database", "storage", "access", "queue"]') as alone:
            wrk.put_each(alone.endpoint, alone.env, ["/far"], 0)
            wrk.put_each(alone.endpoint, alone.env, ["/far/small"], 4096)
            wrk.drive(west, env, [("GET", "/far/small")], 0, 1, 1)
            before = queries_of(world.west)
            own, apart = in_turns([(west, env, "/far/small", 16), (alone.endpoint, alone.env, "/far/small", 16)], seconds)
            asked = queries_of(world.west) - before
        add(f"GET 4 KiB of an own bucket in {WEST}, to a cluster alone", own / apart, "ratio", ">= 1", own >= apart, f"{own:.0f} and {apart:.0f} a second")
        add("reads of users and buckets that these took", asked, "reads", "0", asked == 0, f"in {own * seconds * ROUNDS:.0f} requests")
        for name, path, connections, least in (("8 MiB", "/far/large", 1, 0.5), ("8 MiB", "/far/large", 16, 0.5), ("4 KiB", "/far/small", 16, None)):
            far, near = in_turns([(east, env, path, connections), (west, env, path, connections)], seconds)
            add(f"forwarded GET {name} to a direct one, {connections} at a time", far / near, "ratio", least and f">= {least}",
                least and far >= least * near, f"{far:.0f} and {near:.0f} a second")
        # It copies the data, as a server that verifies them must.
        with Nginx(22200, sendfile=False) as origin, Nginx(22210, behind=[origin]) as relay:
            wrk.put_each(origin.endpoint, None, ["/large"], LARGE)
            far, near = in_turns([(one.endpoint, None, "/large", 16) for one in (relay, origin)], seconds)
        add("the same for nginx and 8 MiB, with TLS on the hop", far / near, "ratio", how=f"{far:.0f} and {near:.0f} a second")
        path = os.path.join(world.folder, "proxy.sock")
        proxy = subprocess.Popen([DUNLIN, "proxy", "--socket", path, "--object-life", "1m"], env={**os.environ, **env}, stdout=subprocess.PIPE)
        try:
            proxy.stdout.readline()
            p50 = statistics.median(look_up_ms(path) for _ in range(ROUNDS))
            add("look-up through the proxy's socket, held, p50", p50, "ms", "<= 0.25", p50 <= 0.25, "an object of 8 pages")
            light, heavy = starts(east, env, path)
            add(f"a client of {LOOK_UPS} look-ups is done sooner than one that loads the directory", heavy / light, "times", ">= 10", heavy >= 10 * light,
                f"{light * 1e3:.1f} and {heavy * 1e3:.0f} ms; {BUCKETS} buckets")
        finally:
            stop(proxy)
    finally:
        world.close()
    measure_standbys(seconds, add)
    return figures
