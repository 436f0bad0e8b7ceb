"""How soon `dunlin serve` and MinIO store their first object, on an empty folder and after a restart."""
import os
import secrets
import socket
import statistics
import subprocess
import tempfile
import time

from .common import DUNLIN, conditions, figure, stop
from .minio import PROGRAM, install_minio
from .wrk import Failed, put_each

ROUNDS = 7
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
    return figures
