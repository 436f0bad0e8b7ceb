"""NFSv4.1 beside NFS-Ganesha, alone and in front of GlusterFS, with the same load client. docs/performance.md explains the figures."""
import contextlib
import functools
import statistics
import subprocess
import time
from pathlib import Path
from typing import Callable, Iterator, NamedTuple

from . import trees
from .common import Cluster, chosen, conditions, figure, guarded, processor_seconds, show, take_peak_mib
from .nfs_servers import Server, Turn, client, command, ganesha
from .rounds import ROUNDS, await_quiet, ratio_of_rounds, settle

BASE_PORT = 22000
PORTS = [BASE_PORT + 10 * node + 9 for node in (1, 2, 3)]


class Load(NamedTuple):
    name: str
    size: int
    in_flight: int
    processor_target: float  # for Gluster's CPU time over Dunlin's
    rate_target: float | None = None  # for Dunlin's rate over plain Ganesha's

    def title(self) -> str:
        return self.name + (f" {self.size >> 10} KiB" if self.size > 1 else "") + f", {self.in_flight} in flight"


READS = [Load("getattr", 1, 16, 1.0, 1.0), Load("read", 4096, 16, 4, 1.0), Load("read", 1 << 20, 4, 2.3, 1.3), Load("open", 4096, 1, 1.0)]
WRITES = [Load("create", 4096, 1, 2), Load("create", 4096, 16, 5), Load("write", 4096, 1, 0.9), Load("write", 4096, 16, 1.7),
          Load("write", 1 << 20, 4, 0.9)]


def ports_of(cluster: Cluster) -> list[int]:
    return [port + 9 for port in cluster.s3_ports]


@contextlib.contextmanager
def dunlin(*options: str, base_port: int = BASE_PORT, binary: str | None = None) -> Iterator[Cluster]:
    cluster = Cluster(base_port, roles='["database", "storage", "access", "queue"]', binary=binary)
    file = Path(cluster.file)
    for node, port in enumerate(ports_of(cluster), 1):
        file.write_text(file.read_text().replace(f'name = "n{node}"', f'name = "n{node}"\nnfs = "127.0.0.1:{port}"'))
    with cluster:
        create = [cluster.binary, "bucket", "create", cluster.file, "export", "--files", "--clients", "127.0.0.1", *options]
        if b"--high-ports" in subprocess.check_output([*create, "--help"]):  # An earlier program accepts all ports.
            create.append("--high-ports")
        subprocess.run(create, check=True, stdout=subprocess.DEVNULL)
        yield cluster


def in_cluster(measure: Callable[..., list[dict]], *arguments: object) -> list[dict]:
    with dunlin() as cluster:
        return measure(cluster, *arguments)


def server_of(cluster: Cluster) -> Server:
    return Server(ports_of(cluster), [node["pid"] for node in cluster.status()["nodes"]])


def rate(port: int, *load: object) -> float:
    return float(subprocess.check_output(command(port, *load)).split()[-1])


def take_round(server: Server, clients: list[Callable[[], Turn]]) -> tuple[float, float]:
    """Returns the rate and the CPU time of an operation in µs. A client does not know the leader, so the rate is the mean over the
    server's nodes. The CPU time includes the background work that follows the load."""
    before = processor_seconds(server.pids)
    turns = [turn() for turn in clients]
    settle(server.pids)
    used = processor_seconds(server.pids) - before
    return statistics.mean(one.operations / one.seconds for one in turns), 1e6 * used / sum(one.operations for one in turns)


def compare(load: Load, seconds: int) -> list[dict]:
    """Each load gets new servers, which have no work left from earlier loads."""
    with contextlib.ExitStack() as stack:
        servers = [server_of(stack.enter_context(dunlin())), stack.enter_context(ganesha("plain")), stack.enter_context(ganesha("gluster"))]
        clients = [[stack.enter_context(client(server, port, load.name, load.size, load.in_flight, seconds)) for port in server.ports]
                   for server in servers]
        await_quiet([pid for server in servers for pid in server.pids])
        rounds = [list(map(take_round, servers, clients)) for _ in range(ROUNDS)]
    (rates, times), (plain_rates, _), (gluster_rates, gluster_times) = (zip(*own) for own in zip(*rounds))
    return [ratio_of_rounds(f"{load.title()}: rate over Ganesha", rates, plain_rates, "a second", load.rate_target),
            ratio_of_rounds(f"{load.title()}: rate over Gluster", rates, gluster_rates, "a second"),
            ratio_of_rounds(f"{load.title()}: Gluster's CPU time over Dunlin's", gluster_times, times, "µs", load.processor_target)]


def beside_peers(loads: list[Load], seconds: int) -> list[dict]:
    figures = []
    for load in loads:
        for one in guarded([(load.title(), "x", load.processor_target)], functools.partial(compare, load, seconds)):
            show(one)
            figures.append(one)
    return figures


def encryption(seconds: int) -> list[dict]:
    figures = []
    for load, size, in_flight in ("read", 4096, 16), ("read", 1 << 20, 4), ("write", 4096, 16), ("write", 1 << 20, 4):
        means = []
        for options in (), ("--encrypt",):
            with dunlin(*options):
                means.append(statistics.mean(rate(port, load, size, in_flight, seconds) for port in PORTS))
        plain, encrypted = means
        figures.append(figure(f"{load} {size >> 10} KiB, {in_flight} in flight, encrypted over plain", encrypted / plain, "x", ">=0.6",
                              encrypted >= 0.6 * plain, f"encrypted {encrypted:.0f}, plain {plain:.0f} a second; {conditions()}"))
        show(figures[-1])
    return figures


def memory(mib: int) -> list[dict]:
    with dunlin() as cluster:
        pids = server_of(cluster).pids
        speed = rate(PORTS[0], "stream", mib << 20, 16, 0)
        peak = take_peak_mib(pids)
    return [figure("memory of a node while 16 clients stream", peak, "MiB", "<=300", peak <= 300, f"files of {mib} MiB, {speed:.0f} MiB/s")]


def idle(seconds: int) -> list[dict]:
    def cores() -> float:
        before = processor_seconds(pids)
        time.sleep(seconds)
        return (processor_seconds(pids) - before) / seconds
    with dunlin() as cluster:
        pids = server_of(cluster).pids
        without = cores()
        with subprocess.Popen(command(PORTS[0], "idle", 0, 1000, 35 + seconds), stdout=subprocess.PIPE) as clients:
            assert clients.stdout and clients.stdout.readline()
            time.sleep(35)  # until then, the renewals of new sessions are batched
            cost = cores() - without
            clients.communicate()
        if clients.returncode != 0:
            raise RuntimeError("an idle client has failed")
    return [figure("1,000 idle sessions", cost, "cores", "<=0.05", cost <= 0.05, f"three nodes, beyond the {without:.3f} cores without clients")]


def run(seconds: int, quick: bool = False, only: str | None = None) -> list[dict]:
    parts = {"reads": lambda: beside_peers(READS, seconds), "writes": lambda: beside_peers(WRITES, seconds),
             "memory": lambda: memory(64 if quick else 1024), "idle": lambda: idle(15 if quick else 60),
             "directories": lambda: in_cluster(trees.directories, PORTS, 20_000 if quick else 1_000_000, seconds),
             "keys": lambda: in_cluster(trees.deep_keys, seconds), "congestion": trees.congestion, "encryption": lambda: encryption(seconds)}
    return [one for name in chosen(only, parts) for one in guarded([(name, "", None)], parts[name])]
