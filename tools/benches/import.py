"""`dunlin import` beside `rclone copy`, from one MinIO into one cluster of three nodes, and the import's memory at ten times the keys."""
import os
import shutil
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from . import minio
from .common import ROOT, Cluster, conditions, figure
from .s3 import ROLES
from .wrk import put_each

ROUNDS, SEEDERS, MEMORY_GROWTH_MAX = 3, 8, 1.25
# rclone's default of four transfers is slow for small objects, so it also runs with as many as the import.
RCLONE_TRANSFERS = (4, 64)


def find_rclone() -> str:
    folder = os.path.join(ROOT, "build/rclone")
    program = shutil.which("rclone") or os.path.join(folder, "bin/rclone")
    if not os.path.exists(program):
        subprocess.run(["micromamba", "create", "-qy", "-p", folder, "-c", "conda-forge", "rclone"], check=True)
    return program


def seed(source: minio.Minio, bucket: str, count: int, size: int) -> None:
    put_each(source.endpoint, source.env, [f"/{bucket}"], 0)
    paths = [f"/{bucket}/{number % 100}/{number}" for number in range(count)]
    with ThreadPoolExecutor(SEEDERS) as pool:
        list(pool.map(lambda first: put_each(source.endpoint, source.env, paths[first::SEEDERS], size), range(SEEDERS)))


def measure(command: list[str], environment: dict[str, str]) -> tuple[float, float]:
    """Returns the seconds, and the peak of memory in MiB."""
    began = time.monotonic()
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) as child:
        peak = 0.0
        # The peak that wait4 reports would include this process's memory from before the exec.
        while child.poll() is None:
            with open(f"/proc/{child.pid}/status", encoding="utf-8") as status:
                peak = max([peak] + [int(line.split()[1]) / 1024 for line in status if line.startswith("VmHWM")])
            time.sleep(0.02)
    if child.returncode != 0:
        raise RuntimeError(f"{' '.join(command)} has failed")
    return time.monotonic() - began, peak


def copy_once(source: minio.Minio, bucket: str, transfers: int | None) -> tuple[float, float]:
    """Copies into a new cluster, with rclone if `transfers` is given."""
    with Cluster(22700, roles=ROLES) as cluster:
        put_each(cluster.endpoint, cluster.env, [f"/{bucket}"], 0)
        if transfers is None:
            return measure([cluster.binary, "import", cluster.file, source.endpoint, "--bucket", bucket], {"HOME": cluster.folder, **source.env})
        environment = {"HOME": cluster.folder}
        for name, store in (("OLD", source), ("NEW", cluster)):
            settings = {"TYPE": "s3", "PROVIDER": "Minio", "ENDPOINT": store.endpoint, "REGION": store.env["AWS_DEFAULT_REGION"],
                        "ACCESS_KEY_ID": store.env["AWS_ACCESS_KEY_ID"], "SECRET_ACCESS_KEY": store.env["AWS_SECRET_ACCESS_KEY"]}
            environment.update({f"RCLONE_CONFIG_{name}_{key}": value for key, value in settings.items()})
        return measure([find_rclone(), "copy", "--quiet", "--transfers", str(transfers), f"old:{bucket}", f"new:{bucket}"], environment)


def compare(source: minio.Minio, bucket: str, title: str, rounds: int) -> dict:
    turns = [{transfers: copy_once(source, bucket, transfers)[0] for transfers in (None, *RCLONE_TRANSFERS)} for _ in range(rounds)]
    seconds = {transfers: statistics.median(turn[transfers] for turn in turns) for transfers in turns[0]}
    ratio = min(seconds[transfers] for transfers in RCLONE_TRANSFERS) / seconds[None]
    peers = ", ".join(f"{seconds[transfers]:.1f} s with {transfers} transfers" for transfers in RCLONE_TRANSFERS)
    return figure(f"import of {title}, rate over the faster rclone copy", ratio, "x", ">=1", ratio >= 1,
                  f"import {seconds[None]:.1f} s; rclone {peers}; medians of {rounds}; {conditions()}")


def run(seconds: int, quick: bool = False) -> list[dict]:
    keys, large, rounds = (200 * seconds, 2, 1) if quick else (1000 * seconds, 8, ROUNDS)
    with minio.Minio([22790]) as source:
        seed(source, "small", keys, 4096)
        seed(source, "large", large, 64 << 20)
        figures = [compare(source, "small", f"{keys} objects of 4 KiB", rounds), compare(source, "large", f"{large} objects of 64 MiB", rounds)]
        seed(source, "many", 10 * keys, 4096)
        few, many = (copy_once(source, bucket, None)[1] for bucket in ("small", "many"))
        return figures + [figure("the import's peak memory at ten times the keys", many / few, "x", f"<={MEMORY_GROWTH_MAX}",
                                 many / few <= MEMORY_GROWTH_MAX, f"{few:.0f} MiB for {keys} keys, {many:.0f} MiB for {10 * keys}")]
