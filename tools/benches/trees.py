"""The parts of `tools/bench nfs` that compare Dunlin with itself: large directories, transactions, deep keys and congestion."""
import statistics
import subprocess

from .common import DUNLIN, ROOT, Cluster, conditions, figure, install
from .wrk import drive, put_each

DRIVERS = f"{ROOT}/build/release/apps/bench"


def at_most(name: str, value: float, base: float, target: float, unit: str) -> dict:
    return figure(name, value / base, "x", f"<={target}", value / base <= target, f"{value:.0f} and {base:.0f} {unit}; {conditions()}")


def halve(cluster: Cluster) -> None:
    subprocess.run([DUNLIN, "partition", "split", cluster.file, "--at", "export//80", "--watch"], check=True, stdout=subprocess.DEVNULL)


def directories(cluster: Cluster, ports: list[int], entries: int, seconds: int) -> list[dict]:
    """Each time is the mean over the three nodes."""
    def load(port: int, name: str, in_flight: int) -> str:
        return subprocess.check_output([f"{DRIVERS}/dunlin-nfs", *map(str, (port, "export", name, entries, in_flight, 2 * seconds))], text=True)

    def measure(where: str) -> list[dict]:
        rows = [line.split() for port in ports for line in load(port, "names", 1).splitlines()[:-1]]
        median, p99 = ({kind: statistics.mean(int(row[column]) for row in rows if row[0] == kind) for kind, *_ in rows} for column in (1, 2))
        return [*(at_most(f"p99 of {verb}, {entries:,} entries over 100, {where}", p99[f"{verb}_large"], p99[f"{verb}_small"], 1.5, "µs")
                  for verb in ("create", "look-up")),
                at_most(f"rename of that directory over an empty one, {where}", median["rename_large"], median["rename_empty"], 1.2, "µs"),
                at_most("rename across two partitions over one within", median["rename_far"], median["rename_near"], 3.5, "µs")]
    load(ports[0], "fill", 64)
    whole = measure("one partition")[:-1]
    halve(cluster)
    return whole + measure("two partitions")


def deep_keys(cluster: Cluster, seconds: int) -> list[dict]:
    """Objects of 4 KiB in 81 directories, over 16 connections. The two buckets take turns at each node."""
    install("wrk")
    paths = {bucket: [f"/{bucket}/{n % 3}/{n // 3 % 3}/{n // 9 % 3}/{n // 27 % 3}/{n}" for n in range(500)] for bucket in ("objects", "export")}
    put_each(cluster.endpoint, cluster.env, ["/objects"], 0)
    put_each(cluster.endpoint, cluster.env, paths["objects"] + paths["export"], 4096)

    def measure(method: str, target: float, where: str) -> dict:
        turns = [drive(f"http://127.0.0.1:{port}", cluster.env, [(method, one) for one in own], 4096, 16, seconds).per_second
                 for port in cluster.s3_ports for own in paths.values()]
        objects, files = statistics.mean(turns[::2]), statistics.mean(turns[1::2])
        return figure(f"S3 {method} four levels deep over an object bucket, {where}", files / objects, "x", f">={target}", files / objects >= target,
                      f"{files:.0f} and {objects:.0f} a second; {conditions()}")
    whole = [measure("PUT", 0.6, "one partition"), measure("GET", 0.8, "one partition")]
    halve(cluster)
    return whole + [measure("PUT", 0.6, "two partitions"), measure("GET", 0.8, "two partitions")]


def congestion() -> list[dict]:
    def mean(method: str, nodes: int) -> float:
        return float(subprocess.check_output([f"{DRIVERS}/dunlin-readers", method, str(nodes)]).split()[0])
    return [at_most(f"mean time of 100 readers on {nodes} slow nodes, control on over off", mean("auto", nodes), mean("off", nodes), 0.75, "ms")
            for nodes in (3, 12)]
