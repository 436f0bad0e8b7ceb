"""KV: puts and linearizable gets of one partition (three replicas, every log synced), driven by a separate process over
a peer link, beside a 3-node etcd on the same disk and the disk's own fdatasync rate. Puts once more while 8 MiB objects
are uploaded over S3.

The two take turns, in three rounds. They get closed loops with 1, 16 and 128 requests in flight; values of 100 B.
Dunlin speaks mutual TLS and writes random ones of 100,000 keys; etcd speaks plain HTTP/2 and writes one hot key.
Uploads come at a fixed rate, so that both see the same background. Dunlin's go through the very nodes that are measured;
those beside etcd go to three Dunlin nodes of their own, since etcd stores no objects: CPU, disk and loopback have the same
work to do, and only Dunlin's puts share processes, log and links with it.
CPU is that of the three servers, user and system, per operation: it moves less than times do on a busy machine."""
import contextlib
import functools
import http.client
import json
import os
import shutil
import signal
import statistics
import struct
import subprocess
import tempfile
import threading
import time

from .common import BUILD, DUNLIN, Cluster, chosen, conditions, fdatasync_rate, figure, install, processor_seconds, show, stop
from .rounds import ROUNDS, ratio_of_rounds, settle
from .wrk import put_each

DRIVER = os.path.join(BUILD, "apps/bench/dunlin-kv")
CONCURRENCY = [1, 16, 128]
KEYS = 100_000
VALUE = 100
TARGETS = {("put", 1): 1.2, ("put", 16): 1.6, ("put", 128): 1.3, ("get", 1): 0.85, ("get", 16): 2.0, ("get", 128): 2.4}
TARGET_BESIDE_UPLOADS = 1.5
P99_TARGET = 1.2
UPLOAD_BYTES = 8 << 20
UPLOADS_PER_SECOND = 1.0


class Nodes:
    """Three nodes as processes of their own; the driver is a fourth node of the file, started by drive()."""

    def __init__(self, base_port, plain=False, access=False, queues=False):
        self.cluster = Cluster(base_port, plain=plain,
                               roles=json.dumps(["database", "storage"] + ["access"] * access + ["queue"] * queues),
                               extra="[metadata]\npartitions = 1\n[objects]\nreplica_sets = 1\n")
        with open(self.cluster.file, "a", encoding="utf-8") as out:
            out.write(f'[[node]]\nname = "driver"\nroles = ["access"]\ncontrol = "127.0.0.1:{base_port + 91}"\n'
                      f'bulk = "127.0.0.1:{base_port + 92}"\nadmin = "127.0.0.1:{base_port + 93}"\n'
                      f's3 = "127.0.0.1:{base_port + 90}"\n')
        self.processes = []

    def __enter__(self):
        subprocess.run([DUNLIN, "init", self.cluster.file], check=True, stdout=subprocess.DEVNULL)
        for name in ("n1", "n2", "n3"):
            self.processes.append(subprocess.Popen([DUNLIN, "node", self.cluster.file, name],
                                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        return self

    def __exit__(self, *_):
        for process in self.processes:
            stop(process)
        shutil.rmtree(self.cluster.folder, ignore_errors=True)

    def pids(self):
        return [process.pid for process in self.processes]

    def environment(self):
        text = subprocess.run([DUNLIN, "env", self.cluster.file], check=True, capture_output=True, text=True).stdout
        return dict(word.split("=", 1) for word in text.split() if "=" in word)

    def drive(self, operation, concurrency, seconds):
        before = processor_seconds(self.pids())
        run = subprocess.run([DRIVER, self.cluster.file, "driver", "--operation", operation, "--concurrency",
                              str(concurrency), "--seconds", str(seconds), "--keys", str(KEYS), "--value", str(VALUE)],
                             capture_output=True, text=True, check=False, timeout=seconds + 120)
        if run.returncode != 0:
            return None, run.stderr.strip()[-160:]
        result = json.loads(run.stdout.splitlines()[-1])
        settle(self.pids())
        result["cpu_us"] = 1e6 * (processor_seconds(self.pids()) - before) / (result["ops_s"] * seconds)
        return result, ""


class Uploads:
    """Puts objects of 8 MiB at a fixed rate while it is open; counts those that were stored."""

    def __init__(self, nodes):
        from .signing import signed_headers
        environment = nodes.environment()
        self.endpoint = nodes.cluster.endpoint
        body = os.urandom(UPLOAD_BYTES)
        self.create = ("PUT", "/background", b"", signed_headers(environment, "PUT", self.endpoint + "/background", b""))
        # A few keys, so that replaced pages become garbage and the disk does not fill.
        self.requests = []
        for i in range(4):
            path = f"/background/{i}"
            self.requests.append(("PUT", path, body, signed_headers(environment, "PUT", self.endpoint + path, body)))
        self.stored = self.failed = 0
        self.closing = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def __enter__(self):
        for _ in range(100):
            if self.send(self.create) in (200, 409):
                break
            time.sleep(0.2)
        else:
            raise SystemExit("no bucket for the uploads within 20 s")
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.closing.set()
        self.thread.join()

    def send(self, request):
        method, path, body, headers = request
        connection = http.client.HTTPConnection(self.endpoint.removeprefix("http://"), timeout=30)
        try:
            connection.request(method, path, body, headers)
            return connection.getresponse().status
        except OSError:
            return 0
        finally:
            connection.close()

    def run(self):
        due = time.monotonic()
        while not self.closing.wait(max(0, due - time.monotonic())):
            due += 1 / UPLOADS_PER_SECOND
            if self.send(self.requests[(self.stored + self.failed) % len(self.requests)]) == 200:
                self.stored += 1
            else:
                self.failed += 1


def frame(*fields):
    """One gRPC message of length-delimited Protobuf fields (number, bytes)."""
    body = b"".join(bytes([number << 3 | 2, len(value)]) + value for number, value in fields)
    return b"\0" + struct.pack(">I", len(body)) + body


class Etcd:
    """Three etcd servers as processes of their own."""
    REQUESTS = {"put": ("/etcdserverpb.KV/Put", frame((1, b"00000001"), (2, b"x" * VALUE))),
                "get": ("/etcdserverpb.KV/Range", frame((1, b"00000001")))}

    def __init__(self, base_port):
        self.base_port = base_port
        self.folder = tempfile.mkdtemp(prefix="dunlin-bench-etcd-")
        self.processes = []

    def __enter__(self):
        peers = ",".join(f"e{i}=http://127.0.0.1:{self.base_port + 10 + i}" for i in range(3))
        for i in range(3):
            client, peer = f"http://127.0.0.1:{self.base_port + i}", f"http://127.0.0.1:{self.base_port + 10 + i}"
            self.processes.append(subprocess.Popen(
                ["etcd", "--name", f"e{i}", "--data-dir", os.path.join(self.folder, f"e{i}"), "--listen-client-urls", client,
                 "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                 "--initial-cluster", peers, "--initial-cluster-state", "new", "--logger", "zap", "--log-level", "error",
                 "--quota-backend-bytes", "8000000000"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.leader = self.find_leader()
        return self

    def __exit__(self, *_):
        for process in self.processes:
            stop(process)
        shutil.rmtree(self.folder, ignore_errors=True)

    def find_leader(self):
        endpoints = ",".join(f"127.0.0.1:{self.base_port + i}" for i in range(3))
        environment = dict(os.environ, ETCDCTL_API="3")
        for _ in range(100):
            run = subprocess.run(["etcdctl", "--endpoints=" + endpoints, "endpoint", "status", "-w", "json"],
                                 capture_output=True, text=True, env=environment, check=False)
            try:
                for member in json.loads(run.stdout):
                    if member["Status"]["leader"] == member["Status"]["header"]["member_id"]:
                        return member["Endpoint"]
            except (ValueError, KeyError):
                pass
            time.sleep(0.2)
        raise SystemExit("etcd elected no leader within 20 s")

    def drive(self, operation, concurrency, seconds):
        path, body = self.REQUESTS[operation]
        pids = [process.pid for process in self.processes]
        data, log = os.path.join(self.folder, "request.bin"), os.path.join(self.folder, "h2load.log")
        with open(data, "wb") as out:
            out.write(body)
        if os.path.exists(log):
            os.unlink(log)
        clients = min(concurrency, 16)
        before = processor_seconds(pids)
        subprocess.run(["h2load", f"-c{clients}", f"-m{concurrency // clients}", "-t1", "--warm-up-time=1", f"-D{seconds}",
                        "-d", data, "-H", "content-type: application/grpc", "-H", "te: trailers", f"--log-file={log}",
                        f"http://{self.leader}{path}"], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        settle(pids)
        used = processor_seconds(pids) - before
        with open(log, encoding="ascii") as lines:
            times = sorted(int(line.split()[2]) / 1000 for line in lines if line.split()[1] == "200")
        if not times:
            return None, "no request succeeded"
        # The log leaves out the second of warming up; the CPU does not.
        return {"ops_s": len(times) / seconds, "p50_ms": times[len(times) // 2], "p99_ms": times[len(times) * 99 // 100],
                "cpu_us": 1e6 * used / (len(times) * (seconds + 1) / seconds)}, ""


def compare(title, ours, theirs, limit, target, p99_target):
    """`ours` and `theirs` each run one step. Returns a line for each of them, then how Dunlin stands to etcd."""
    rounds = [(ours(), theirs()) for _ in range(ROUNDS)]
    if failures := [why for both in rounds for result, why in both if not result]:
        return [figure(f"{title}: ratio to etcd", None, "x", target, False, failures[0])]
    dunlin, etcd = ({key: [result[key] for result, _ in own] for key in ("ops_s", "p50_ms", "p99_ms", "cpu_us")} for own in zip(*rounds))
    figures = []
    for name, own in ("dunlin", dunlin), ("etcd", etcd):
        rate, p50, p99, used = map(statistics.median, own.values())
        figures.append(figure(f"{title}: {name}", rate, "ops/s", conditions=f"p50 {p50:.2f} ms, p99 {p99:.2f} ms, CPU {used:.0f} us an operation"))
    figures.append(ratio_of_rounds(f"{title}: ratio to etcd", dunlin["ops_s"], etcd["ops_s"], "a second", target))
    show(figures[-1])
    if p99_target:
        tails = ([1000 * one for one in own["p99_ms"]] for own in (dunlin, etcd))
        figures.append(ratio_of_rounds(f"{title}: p99, ratio to etcd", *tails, "µs", at_most=p99_target))
    return figures + [figure(f"{title}: ratio to fdatasync", statistics.median(dunlin["ops_s"]) / limit, "x")]


def fill(nodes, seconds):
    result, why = nodes.drive("fill", 128, seconds)
    if not result:
        raise SystemExit(f"the keys could not be written: {why}")


def rates(seconds, limit, plain):
    with Nodes(22000, plain) as nodes, Etcd(22400) as etcd:
        fill(nodes, seconds)
        for (operation, concurrency), target in TARGETS.items():
            title = f"{operation}{' without TLS' if plain else ''}, {concurrency} in flight"
            steps = (functools.partial(one.drive, operation, concurrency, seconds) for one in (nodes, etcd))
            yield from compare(title, *steps, limit, None if plain else target, P99_TARGET if operation == "put" else None)


def beside_uploads(seconds, limit):
    def step(server, name, concurrency):
        with Uploads(stores[name]) as uploads:
            result = server.drive("put", concurrency, seconds)
        taken[name].append(uploads)
        return result
    with Nodes(22600, access=True) as nodes, Nodes(22900, access=True) as others, Etcd(22800) as etcd:
        stores, taken = {"dunlin": nodes, "etcd": others}, {"dunlin": [], "etcd": []}
        fill(nodes, seconds)
        for concurrency in CONCURRENCY:
            steps = (functools.partial(step, server, name, concurrency) for server, name in ((nodes, "dunlin"), (etcd, "etcd")))
            yield from compare(f"put beside uploads, {concurrency} in flight", *steps, limit, TARGET_BESIDE_UPLOADS, P99_TARGET)
    for name, each in taken.items():
        yield figure(f"8 MiB uploads beside {name}", sum(one.stored for one in each), "stored",
                     conditions=f"{sum(one.failed for one in each)} failed, wanted {UPLOADS_PER_SECOND:g}/s")


def time_until_write(leader, write):
    """Returns the milliseconds from the end of the leader's process until a write succeeds. Each attempt has a short timeout."""
    write()
    time.sleep(1)
    began = time.monotonic()
    os.kill(leader, signal.SIGKILL)
    while not write():
        if time.monotonic() > began + 30:
            raise SystemExit("no write has succeeded within 30 s")
    return 1000 * (time.monotonic() - began)


def succeeds(port, method, path, body, headers):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=0.05)) as connection, contextlib.suppress(OSError):
        connection.request(method, path, body, headers)
        return connection.getresponse().status == 200
    return False


def failover_of_dunlin():
    from .signing import signed_headers
    with Cluster(22000, extra="[metadata]\npartitions = 1\n") as cluster:
        status = cluster.status()
        leader = [node["name"] for node in status["nodes"]].index(status["partitions"][1]["leader"])
        port = cluster.s3_ports[leader - 1]
        put_each(f"http://127.0.0.1:{port}", cluster.env, ["/bench"], 0)
        headers = signed_headers(cluster.env, "PUT", f"http://127.0.0.1:{port}/bench/key", b"value")
        return time_until_write(status["nodes"][leader]["pid"], lambda: succeeds(port, "PUT", "/bench/key", b"value", headers))


def failover_of_etcd():
    with Etcd(22400) as etcd:
        leader = int(etcd.leader.rpartition(":")[2]) - etcd.base_port
        port = etcd.base_port + (leader + 1) % 3
        return time_until_write(etcd.processes[leader].pid, lambda: succeeds(port, "POST", "/v3/kv/put", '{"key": "aw==", "value": "dg=="}', {}))


def failover():
    ours, theirs = zip(*((failover_of_dunlin(), failover_of_etcd()) for _ in range(ROUNDS)))
    return [ratio_of_rounds("from kill -9 of the leader to the next write: ratio to etcd", ours, theirs, "ms", at_most=0.5)]


def run(seconds, only=None):
    parts = {"rates": lambda: rates(seconds, limit, False), "plain": lambda: rates(seconds, limit, True),
             "uploads": lambda: beside_uploads(seconds, limit), "failover": failover}
    names = chosen(only, parts)
    install("etcd-server", "etcd-client", "nghttp2-client")
    with tempfile.TemporaryDirectory(prefix="dunlin-bench-") as folder:
        limit = fdatasync_rate(folder)
    return [figure("fdatasync, 512 B overwrite, one stream", limit, "/s", conditions=conditions()),
            *(one for name in names for one in parts[name]())]
