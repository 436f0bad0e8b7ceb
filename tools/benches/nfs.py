"""NFSv4.1 beside NFS-Ganesha, with the same load client. docs/performance.md explains the figures."""
import contextlib
import statistics
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Callable, Iterator

from . import trees
from .common import DUNLIN, ROOT, Cluster, chosen, conditions, figure, guarded, install, processor_seconds, show, take_peak_mib

DRIVER = f"{ROOT}/build/release/apps/bench/dunlin-nfs"
GANESHA = f"{ROOT}/tools/nfs/ganesha_up.sh"
BASE_PORT, GANESHA_PORT = 22000, 22049
PORTS = [BASE_PORT + 10 * node + 9 for node in (1, 2, 3)]
# The load, its bytes, the calls in flight, and the target for the ratio.
LOADS = [("getattr", 1, 16, 1.3), ("read", 4096, 16, 1.0), ("read", 1 << 20, 4, 1.3), ("write", 4096, 1, 0.35), ("write", 4096, 16, 0.6),
         ("write", 1 << 20, 4, 0.45), ("create", 4096, 1, 0.3), ("create", 4096, 16, 0.7)]


@contextlib.contextmanager
def dunlin(*options: str) -> Iterator[Cluster]:
    cluster = Cluster(BASE_PORT, roles='["database", "storage", "access", "queue"]')
    file = Path(cluster.file)
    for node, port in enumerate(PORTS, 1):
        file.write_text(file.read_text().replace(f'name = "n{node}"', f'name = "n{node}"\nnfs = "127.0.0.1:{port}"'))
    with cluster:
        subprocess.run([DUNLIN, "bucket", "create", cluster.file, "export", "--files", "--clients", "127.0.0.1", *options], check=True,
                       stdout=subprocess.DEVNULL)
        yield cluster


def in_cluster(measure: Callable[..., list[dict]], *arguments: object) -> list[dict]:
    with dunlin() as cluster:
        return measure(cluster, *arguments)


@contextlib.contextmanager
def ganesha() -> Iterator[None]:
    install("nfs-ganesha", "nfs-ganesha-vfs")
    with tempfile.TemporaryDirectory() as state, tempfile.TemporaryDirectory() as data:
        Path(data).chmod(0o777)
        subprocess.run([GANESHA, "up", state, str(GANESHA_PORT), data], check=True)
        try:
            yield
        finally:
            subprocess.run([GANESHA, "down", state], check=False)


def command(port: int, *load: object) -> list[str]:
    return [DRIVER, str(port), "export", *map(str, load)]


def rate(port: int, *load: object) -> float:
    return float(subprocess.check_output(command(port, *load)).split()[-1])


def rates(seconds: int) -> list[dict]:
    """A client does not know the leader, so Dunlin's rate is the mean of its three nodes. The two servers take turns."""
    figures = []
    with ganesha():
        for load, size, in_flight, target in LOADS:
            with dunlin():  # a new cluster has no files of earlier loads to consolidate
                turns = [rate(port, load, size, in_flight, seconds) for node in PORTS for port in (GANESHA_PORT, node)]
            peer, ours = statistics.mean(turns[::2]), turns[1::2]
            ratio = statistics.mean(ours) / peer
            name = load + (f" {size >> 10} KiB" if size > 1 else "")
            figures.append(figure(f"{name}, {in_flight} in flight, over Ganesha", ratio, "x", f">={target}", ratio >= target,
                                  f"Dunlin {', '.join(f'{one:.0f}' for one in ours)}, Ganesha {peer:.0f} a second; {conditions()}"))
            show(figures[-1])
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
        pids = [node["pid"] for node in cluster.status()["nodes"]]
        speed = rate(PORTS[0], "stream", mib << 20, 16, 0)
        peak = take_peak_mib(pids)
    return [figure("memory of a node while 16 clients stream", peak, "MiB", "<=300", peak <= 300, f"files of {mib} MiB, {speed:.0f} MiB/s")]


def idle(seconds: int) -> list[dict]:
    def cores() -> float:
        before = processor_seconds(pids)
        time.sleep(seconds)
        return (processor_seconds(pids) - before) / seconds
    with dunlin() as cluster:
        pids = [node["pid"] for node in cluster.status()["nodes"]]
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
    parts = {"rates": lambda: rates(seconds), "memory": lambda: memory(64 if quick else 1024), "idle": lambda: idle(15 if quick else 60),
             "directories": lambda: in_cluster(trees.directories, PORTS, 20_000 if quick else 1_000_000, seconds),
             "keys": lambda: in_cluster(trees.deep_keys, seconds), "congestion": trees.congestion, "encryption": lambda: encryption(seconds)}
    return [one for name in chosen(only, parts) for one in guarded([(name, "", None)], parts[name])]
