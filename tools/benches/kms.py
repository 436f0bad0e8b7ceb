"""Small PUTs and GETs with SSE-KMS and a warm bucket key, over those with SSE-S3. Both buckets lie in one partition of one cluster.
Vault is the real one if DUNLIN_VAULT names its program, and otherwise the stand-in of the tests."""
import contextlib
import statistics
import sys
import tempfile

from .common import ROOT, Cluster, conditions, figure, install
from .s3 import ONE_PARTITION, ROLES, entries
from .wrk import drive, put_each

KEYS, SIZE, CONNECTIONS, ROUNDS, TARGET = 500, 4096, 16, 9, 0.95
METHODS = {"sealed": "AES256", "keyed": "aws:kms"}


def paths_of(bucket: str) -> list[str]:
    return [f"/{bucket}/{number}" for number in range(KEYS)]


def make_buckets(url: str, env: dict) -> None:
    import boto3
    s3 = boto3.client("s3", endpoint_url=url, region_name=env["AWS_DEFAULT_REGION"], aws_access_key_id=env["AWS_ACCESS_KEY_ID"],
                      aws_secret_access_key=env["AWS_SECRET_ACCESS_KEY"])
    for bucket, method in METHODS.items():
        s3.create_bucket(Bucket=bucket)
        s3.put_bucket_encryption(Bucket=bucket, ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": method}, "BucketKeyEnabled": True}]})
        put_each(url, env, paths_of(bucket), SIZE)
        if s3.head_object(Bucket=bucket, Key="0")["ServerSideEncryption"] != method:
            raise RuntimeError(f"the bucket {bucket} does not use {method}")


def compare(url: str, env: dict, method: str, seconds: int) -> dict:
    ratios = []
    for turn in range(ROUNDS):
        # The order changes, so that a trend favours neither bucket.
        rates = {bucket: drive(url, env, [(method, path) for path in paths_of(bucket)], SIZE, CONNECTIONS, seconds).per_second
                 for bucket in sorted(METHODS, reverse=turn % 2 == 1)}
        ratios.append(rates["keyed"] / rates["sealed"])
    ratio = statistics.median(ratios)
    return figure(f"4 KiB {method}s with SSE-KMS over SSE-S3", ratio, "x", f">={TARGET}", ratio >= TARGET,
                  f"median of {ROUNDS} turns, {min(ratios):.2f} to {max(ratios):.2f}; {conditions()}")


def run(seconds: int) -> list[dict]:
    install("wrk", "python3-boto3")
    sys.path.insert(0, ROOT)
    from tests.support import vault
    with contextlib.closing(vault.RealVault() if vault.PROGRAM else vault.StandIn()) as server, tempfile.NamedTemporaryFile("w") as token:
        print(server.new_token(), file=token, flush=True)
        with Cluster(22600, roles=ROLES, extra=f'{ONE_PARTITION}[kms]\naddress = "{server.url}"\ntoken_file = "{token.name}"\n') as cluster:
            url, env, _ = entries(cluster)[0]
            make_buckets(url, env)
            return [compare(url, env, method, seconds) for method in ("PUT", "GET")]
