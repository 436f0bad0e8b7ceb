"""How soon `dunlin serve` and MinIO store their first object, on an empty folder and after a restart. Also how the start of a node
grows with its pages."""
import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import secrets
import socket
import statistics
import subprocess
import tempfile
import time

from .common import DUNLIN, Cluster, conditions, figure, stop
from .minio import PROGRAM, install_minio
from .wrk import Failed, headers_of, put_each

ROUNDS = 7
# With fewer pages, the logs that a start reads are still growing towards their limits.
FEW_PAGES, PAGE_BYTES, WRITERS = 25_000, 17 << 10, 16  # a shorter object would have no page
KEYS = {"AWS_ACCESS_KEY_ID": secrets.token_hex(10), "AWS_SECRET_ACCESS_KEY": secrets.token_hex(20), "AWS_DEFAULT_REGION": "us-east-1"}


def five_free_ports() -> int:
    """Returns the first of them."""
    def is_free(port: int) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) != 0
    return next(first for first in range(24000, 30000, 5) if all(is_free(port) for port in range(first, first + 5)))


def milliseconds_to_store(command: list[str], folder: str, paths: list[str]) -> float:
    """Both programs get the same flags and variables. Every failed request is repeated after 5 ms."""
    port = five_free_ports()
    settings = {"HOME": folder, "PATH": os.defpath, "MINIO_CI_CD": "1", "MINIO_UPDATE": "off",
                "MINIO_ROOT_USER": KEYS["AWS_ACCESS_KEY_ID"], "MINIO_ROOT_PASSWORD": KEYS["AWS_SECRET_ACCESS_KEY"]}
    began = time.monotonic()
    daemon = subprocess.Popen([*command, f"{folder}/data", "--address", f"127.0.0.1:{port}", "--console-address", f"127.0.0.1:{port + 1}"],
                              env=settings, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        while paths:
            try:
                put_each(f"http://127.0.0.1:{port}", KEYS, paths[:1], 0)
                paths = paths[1:]
            except (OSError, Failed):
                if daemon.poll() is not None or time.monotonic() > began + 60:
                    raise
                time.sleep(0.005)
        return (time.monotonic() - began) * 1000
    finally:
        stop(daemon)


def milliseconds_to_read(cluster: Cluster, path: str) -> float:
    """Starts the stopped node, and stops it again when it has served an object from its pages."""
    began = time.monotonic()
    node = subprocess.Popen([DUNLIN, "node", cluster.file, "n1"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        while node.poll() is None and time.monotonic() < began + 60:
            with contextlib.suppress(OSError, http.client.HTTPException), \
                    contextlib.closing(http.client.HTTPConnection(cluster.endpoint.removeprefix("http://"), timeout=60)) as connection:
                connection.request("GET", path, None, headers_of(cluster.endpoint, cluster.env, "GET", path, b""))
                if len(connection.getresponse().read()) == PAGE_BYTES:
                    return (time.monotonic() - began) * 1000
            time.sleep(0.005)
        raise Failed(f"the node has not served {path}")
    finally:
        stop(node)


def start_with(pages: int) -> float:
    with Cluster(23300, extra="[metadata]\nreplicas = 1\n[objects]\nreplicas = 1", nodes=1) as cluster:
        paths = [f"/bench/{number}" for number in range(pages)]
        put_each(cluster.endpoint, cluster.env, ["/bench"], 0)
        with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(lambda first: put_each(cluster.endpoint, cluster.env, paths[first::WRITERS], PAGE_BYTES), range(WRITERS)))
        subprocess.run([DUNLIN, "down", cluster.file], stdout=subprocess.DEVNULL, check=True)
        if sum(one.stat().st_size for one in pathlib.Path(cluster.folder).glob("data/n1/extents/*")) < pages * PAGE_BYTES:
            raise Failed("the objects were not stored as pages")
        return statistics.median(milliseconds_to_read(cluster, paths[0]) for _ in range(ROUNDS))


def growth() -> dict:
    few, many = start_with(FEW_PAGES), start_with(10 * FEW_PAGES)
    return figure("a node's start with ten times the pages", many / few, "ratio", 1.5, many <= 1.5 * few,
                  f"{many:.0f} and {few:.0f} ms to the first GET, with {10 * FEW_PAGES} and {FEW_PAGES} pages; median of {ROUNDS}; {conditions()}")


def run(_seconds: int) -> list[dict]:
    install_minio()
    commands = {"Dunlin": [DUNLIN, "serve"], "MinIO": [str(PROGRAM), "server"]}
    starts = {"empty folder": ["/first", "/first/key"], "restart": ["/first/key"]}
    times: dict[tuple[str, str], list[float]] = {(start, name): [] for start in starts for name in commands}
    for _ in range(ROUNDS):
        for name, command in commands.items():
            with tempfile.TemporaryDirectory() as folder:
                for start, paths in starts.items():
                    times[start, name].append(milliseconds_to_store(command, folder, paths))
    figures = []
    for start in starts:
        ours, theirs = (statistics.median(times[start, name]) for name in commands)
        figures += [figure(f"{start}: Dunlin's first object", ours, "ms", conditions=f"median of {ROUNDS}; {conditions()}"),
                    figure(f"{start}: MinIO's first object", theirs, "ms"),
                    figure(f"{start}: Dunlin / MinIO", ours / theirs, "ratio", 2, ours <= 2 * theirs)]
    return [*figures, growth()]
