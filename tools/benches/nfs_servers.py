"""The servers of `tools/bench nfs`, and the load client that takes turns at them."""
import contextlib
import os
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from .common import BUILD, ROOT, install

DRIVER = f"{BUILD}/apps/bench/dunlin-nfs"
PEER_PORT = 22049
PACKAGES = {"plain": ("nfs-ganesha-vfs",), "gluster": ("glusterfs-server", "nfs-ganesha-gluster")}


class Server(NamedTuple):
    ports: list[int]
    pids: list[int]
    enter: tuple[str, ...] = ()  # runs a command in the server's network namespace


class Turn(NamedTuple):
    operations: float
    seconds: float


def command(port: int, *load: object) -> list[str]:
    return [DRIVER, str(port), "export", *map(str, load)]


def processes_beside(pid: int) -> list[int]:
    """Returns all processes in the network namespace of that one."""
    namespace, found = os.readlink(f"/proc/{pid}/ns/net"), []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if os.readlink(process / "ns/net") == namespace:
                found.append(int(process.name))
    return found


@contextlib.contextmanager
def ganesha(kind: str) -> Iterator[Server]:
    """The kind `plain` keeps one copy in a folder, and `gluster` keeps three in GlusterFS."""
    install("nfs-ganesha", "iproute2", *PACKAGES[kind])
    with tempfile.TemporaryDirectory() as folder:
        words = [f"{ROOT}/tools/nfs/isolated_peer.sh", kind, folder, str(PEER_PORT)]
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as peer:
            if not (peer.stdout and peer.stdout.readline()):
                raise RuntimeError(f"the NFS peer of the kind {kind} did not start")
            yield Server([PEER_PORT], processes_beside(peer.pid), ("nsenter", "--net", "--target", str(peer.pid)))


@contextlib.contextmanager
def client(server: Server, port: int, *load: object) -> Iterator[Callable[[], Turn]]:
    """Prepares the files of a load. Each call of the function that it gives runs the load once."""
    def answer() -> list[bytes]:
        if not (driver.stdout and (line := driver.stdout.readline())):
            raise RuntimeError("the NFS client has failed")
        return line.split()

    def turn() -> Turn:
        assert driver.stdin
        driver.stdin.write(b"\n")
        return Turn(*map(float, answer()))
    with subprocess.Popen([*server.enter, *command(port, *load, "turns")], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as driver:
        answer()
        yield turn
