"""The shares of a node's CPU time that its busiest thread and its busiest actors have under load.

The nodes size their pools for 32 processors, whatever the machine has. An actor with a share of one tenth can keep ten processors busy.
"""
import contextlib
import functools
import os
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Callable, ContextManager, Iterator

from . import nfs
from .common import Cluster, conditions, figure, guarded, install, show
from .nfs_servers import client
from .rounds import await_quiet
from .wrk import drive, put_each

PROCESSORS = 32
BUCKETS = [f"/bench-{number}" for number in range(8)]
S3_LOADS = [("PUT", 4 << 10, 64), ("GET", 4 << 10, 64), ("PUT", 8 << 20, 16), ("GET", 8 << 20, 16)]
NFS_LOADS = [("getattr", 1, 64), ("write", 4 << 10, 16), ("read", 4 << 10, 16), ("write", 1 << 20, 8), ("read", 1 << 20, 8)]
ASK_ACTORS = """
for _, actor in ipairs(actors "%s") do
  local fine, state = pcall(ask, actor.name, "GetActorStatus")
  if fine then print("cpu " .. actor.name .. " " .. state.cpu_us) end
end
expect(true, "")
"""
Seconds = dict[str, float]
# Entering a load prepares its data. The function that it gives returns when the load is over.
Load = Callable[[], ContextManager[Callable[[], object]]]


def thread_seconds(pid: int) -> Seconds:
    """Returns the CPU time of each thread, by its name and its id."""
    found = {}
    for task in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):
            found[f"{(task / 'comm').read_text().strip()}#{task.name}"] = int((task / "schedstat").read_text().split()[0]) / 1e9
    return found


def actor_seconds(binary: str, topology: str, node: str) -> Seconds:
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        script.write(ASK_ACTORS % node)
        script.flush()
        text = subprocess.check_output([binary, "run", topology, script.name, "--live"], text=True)
    return {name: int(microseconds) / 1e6 for name, microseconds in re.findall(rf"cpu {node}/(\S+) (\d+)", text)}


def shares(before: Seconds, after: Seconds, total: float) -> list[tuple[str, float]]:
    """Returns percentages, the largest first."""
    return sorted(((name.partition("#")[0], 100 * (seconds - before.get(name, 0)) / total) for name, seconds in after.items()),
                  key=lambda one: -one[1])


def measure(cluster: Cluster, node: str, title: str, load: Load) -> list[dict]:
    pid = next(one["pid"] for one in cluster.status()["nodes"] if one["name"] == node)
    with load() as finish:
        actors_before, threads_before = actor_seconds(cluster.binary, cluster.file, node), thread_seconds(pid)
        finish()
    actors, threads = actor_seconds(cluster.binary, cluster.file, node), thread_seconds(pid)
    total = sum(seconds - threads_before.get(name, 0) for name, seconds in threads.items())
    figures = []
    for kind, ranked in ("thread", shares(threads_before, threads, total)), ("actor", shares(actors_before, actors, total)):
        names = ", ".join(f"{name} {share:.1f}" for name, share in ranked[:5])
        figures.append(figure(f"{title}: busiest {kind}", ranked[0][1], "%", conditions=f"{names}; {total:.1f} s of CPU time; {conditions()}"))
        show(figures[-1])
    return figures


def size_text(size: int) -> str:
    return f" {size >> 20} MiB" if size >> 20 else f" {size >> 10} KiB" if size >> 10 else ""


@contextlib.contextmanager
def s3_load(cluster: Cluster, method: str, size: int, connections: int, seconds: int) -> Iterator[Callable[[], object]]:
    paths = [f"{BUCKETS[number % len(BUCKETS)]}/{size}-{number}" for number in range(connections)]
    if method == "GET":
        put_each(cluster.endpoint, cluster.env, paths, size)
        await_quiet(nfs.server_of(cluster).pids)
    yield lambda: drive(cluster.endpoint, cluster.env, [(method, path) for path in paths], size, connections, seconds)


@contextlib.contextmanager
def nfs_load(cluster: Cluster, name: str, size: int, in_flight: int, seconds: int) -> Iterator[Callable[[], object]]:
    """The driver has one session on one connection."""
    server = nfs.server_of(cluster)
    with client(server, server.ports[0], name, size, in_flight, seconds) as turn:
        await_quiet(server.pids)
        yield turn


def loads(cluster: Cluster, seconds: int) -> Iterator[tuple[str, Load]]:
    """All go to n1."""
    for method, size, connections in S3_LOADS:
        yield f"S3 {method}{size_text(size)}", functools.partial(s3_load, cluster, method, size, connections, seconds)
    for name, size, in_flight in NFS_LOADS:
        yield f"NFS {name}{size_text(size)}", functools.partial(nfs_load, cluster, name, size, in_flight, seconds)


def run(seconds: int) -> list[dict]:
    install("wrk")
    os.environ["DUNLIN_PROCESSORS"] = str(PROCESSORS)
    with nfs.dunlin() as cluster:
        put_each(cluster.endpoint, cluster.env, BUCKETS, 0)
        return [one for title, load in loads(cluster, seconds)
                for one in guarded([(title, "%", None)], functools.partial(measure, cluster, "n1", title, load))]
