"""UNDO: copies, emptying and rewinds on three nodes, beside MinIO and beside the cluster's own rate of PUTs."""
import json
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

from .common import DUNLIN, ROOT, Cluster, figure, install
from .many import Client, fill, probe
from .minio import HOST_IN_NAMESPACE, Minio, install_minio, run_in_namespace
from .s3 import ROLES
from .wide import store_of
from .wide_s3 import MIB, PLAIN, VERSIONED, Store

MC = Path(ROOT, "build/mc/bin/mc")


def seconds_of(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def copy_seconds(store: Store) -> float:
    store.put(f"{PLAIN}/large", 64 * MIB, 0)
    source = {"x-amz-copy-source": f"{PLAIN}/large"}
    return statistics.median(seconds_of(lambda: store.send("PUT", f"{PLAIN}/copy", headers=source)) for _ in range(5))


def open_bucket(store: Store, bucket: str) -> None:
    statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket[1:]}/*"}
    store.send("PUT", bucket, {"policy": ""}, json.dumps({"Version": "2012-10-17", "Statement": [statement]}).encode())


def order(cluster: Cluster, verb: str, bucket: str, *options: str) -> dict:
    return json.loads(subprocess.check_output([DUNLIN, "bucket", verb, cluster.file, bucket[1:], "--json", *options]))


def emptying(cluster: Cluster, minio: Minio, keys: int) -> Iterator[dict]:
    """MinIO takes minutes for as many keys, so it gets a tenth, and the rates are compared."""
    filled = seconds_of(lambda: fill(cluster, PLAIN[1:], keys, 2))
    with closing(Client(cluster)) as client:
        client.open_bucket("probe")
        end = time.monotonic() + 10
        quiet = probe(client, lambda: time.monotonic() > end)
        began = time.monotonic()
        with subprocess.Popen([DUNLIN, "bucket", "empty", cluster.file, PLAIN[1:], "--yes", "--json"], stdout=subprocess.PIPE) as command:
            busy = probe(client, lambda: command.poll() is not None)
            removed, took = int(json.loads(command.communicate()[0])["removed"]), time.monotonic() - began
    yield figure("keys emptied, over PUTs", filled / took, "x", conditions=f"{removed / took:.0f} and {removed / filled:.0f} a second")
    for method in quiet:
        yield figure(f"p99 of {method} meanwhile, over that before", busy[method] / quiet[method], "x",
                     conditions=f"{busy[method]:.1f} and {quiet[method]:.1f} ms")
    fill(minio, PLAIN[1:], keys // 10, 2)
    url = minio.endpoint.replace("//", "//{AWS_ACCESS_KEY_ID}:{AWS_SECRET_ACCESS_KEY}@".format(**minio.env))
    began = time.monotonic()
    lines = subprocess.check_output([MC, "rm", "--recursive", "--force", f"peer{PLAIN}"], env={"MC_HOST_peer": url, "HOME": minio.folder.name})
    peer = lines.count(b"\n") / (time.monotonic() - began)
    yield figure("keys emptied, over mc rm --recursive on MinIO", removed / took / peer, "x", conditions=f"{peer:.0f} a second there")


def rewind(cluster: Cluster, keys: int) -> Iterator[dict]:
    store = store_of(cluster)
    open_bucket(store, VERSIONED)
    fill(cluster, VERSIONED[1:], keys, 2)
    time.sleep(2)
    then = time.strftime("%FT%TZ", time.gmtime())
    for number in range(100):
        store.put(f"{VERSIONED}/{100 + 10 * number:08}", 100, number)
    began = time.monotonic()
    restored = order(cluster, "rewind", VERSIONED, "--to", then)["restored"]
    yield figure(f"rewind of {restored} among {keys} keys", time.monotonic() - began, "s")


def measure(keys: int) -> Iterator[dict]:
    with Cluster(21000, roles=ROLES) as cluster, Minio([21901, 21902, 21903], HOST_IN_NAMESPACE) as minio:
        stores = store_of(cluster), Store([minio.endpoint], minio.env)
        for store in stores:
            store.prepare()
            open_bucket(store, PLAIN)
        took, peer = map(copy_seconds, stores)
        yield figure("a copy of 64 MiB, MinIO's time over Dunlin's", peer / took, "x", conditions=f"{1000 * peer:.0f} and {1000 * took:.1f} ms")
        yield from emptying(cluster, minio, keys)
        yield from rewind(cluster, keys)


def run(_seconds: int, quick: bool) -> list[dict]:
    install("iproute2", "wrk", "python3-boto3")
    install_minio()
    if not MC.exists():
        subprocess.run(["micromamba", "create", "-qy", "-p", MC.parents[1], "-c", "conda-forge", "minio-client"], check=True)
    return run_in_namespace(__name__, 20_000 if quick else 100_000)


if __name__ == "__main__":
    print(json.dumps(list(measure(int(sys.argv[1])))))
