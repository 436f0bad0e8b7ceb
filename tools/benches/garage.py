"""Garage from conda-forge on loopback: three processes that keep three synced copies, and encrypt what they send each other."""
import os
import secrets
import subprocess
import tempfile
import time
from pathlib import Path

from .common import ROOT, stop

PROGRAM = Path(ROOT, "build/garage/bin/garage")
SETTINGS = """
metadata_dir = "{home}/{port}/meta"
data_dir = "{home}/{port}/data"
replication_factor = 3
metadata_fsync = true
data_fsync = true
compression_level = "none"
rpc_bind_addr = "127.0.0.1:{rpc_port}"
rpc_public_addr = "127.0.0.1:{rpc_port}"
rpc_secret = "{secret}"
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:{port}"
"""


def install_garage() -> None:
    if not PROGRAM.exists():
        subprocess.run(["micromamba", "create", "-qy", "-p", PROGRAM.parents[1], "-c", "conda-forge", "garage"], check=True)


class Garage:
    """Each process also listens ten ports above its own."""

    def __init__(self, ports: list[int]) -> None:
        self.s3_ports = ports
        self.env = {"AWS_ACCESS_KEY_ID": "GK" + secrets.token_hex(12), "AWS_SECRET_ACCESS_KEY": secrets.token_hex(32),
                    "AWS_DEFAULT_REGION": "us-east-1"}
        self.folder = tempfile.TemporaryDirectory(prefix="dunlin-garage-")
        self.daemons: list[subprocess.Popen] = []

    def command(self, port: int, *words: str) -> list[str]:
        return [str(PROGRAM), "-c", f"{self.folder.name}/{port}.toml", *words]

    def order(self, port: int, *words: str) -> str:
        """Repeats the command until it succeeds, because the processes need a moment to start and to agree."""
        deadline = time.monotonic() + 60
        while (done := subprocess.run(self.command(port, *words), capture_output=True, text=True, check=False)).returncode != 0:
            if time.monotonic() > deadline:
                raise RuntimeError(f"garage {words[0]} failed: {done.stderr.strip()[-200:]}")
            time.sleep(0.2)
        return done.stdout.strip()

    def start(self) -> None:
        home, secret, first = self.folder.name, secrets.token_hex(32), self.s3_ports[0]
        for port in self.s3_ports:
            settings = Path(home, f"{port}.toml")
            settings.write_text(SETTINGS.format(home=home, port=port, rpc_port=port + 10, secret=secret), encoding="utf-8")
            self.daemons.append(subprocess.Popen(self.command(port, "server"), env={"PATH": os.defpath, "RUST_LOG": "warn"},
                                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        for port in self.s3_ports:
            self.order(port, "status")
            address = self.order(port, "node", "id", "-q")
            if port != first:
                self.order(first, "node", "connect", address)
            self.order(first, "layout", "assign", "-z", f"z{port}", "-c", "100G", address.partition("@")[0])
        self.order(first, "layout", "apply", "--version", "1")
        self.order(first, "key", "import", "--yes", "-n", "peer", self.env["AWS_ACCESS_KEY_ID"], self.env["AWS_SECRET_ACCESS_KEY"])
        self.order(first, "key", "allow", "--create-bucket", "peer")

    def __enter__(self) -> "Garage":
        try:
            self.start()
        except Exception:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        for daemon in self.daemons:
            stop(daemon)
        self.folder.cleanup()
