"""The parts of `tools/bench nfs` that compare Dunlin with itself: large directories, transactions, deep keys and congestion."""
import statistics
import subprocess

from .common import BUILD, DUNLIN, Cluster, conditions, figure, install
from .rounds import ROUNDS, await_quiet, ratio_of_rounds, settle
from .wrk import drive_spread, put_each

DRIVERS = f"{BUILD}/apps/bench"


def at_most(name: str, value: float, base: float, target: float, unit: str) -> dict:
    return figure(name, value / base, "x", f"<={target}", value / base <= target, f"{value:.0f} and {base:.0f} {unit}; {conditions()}")


def halve(cluster: Cluster) -> None:
    subprocess.run([DUNLIN, "partition", "split", cluster.file, "--at", "export//80", "--watch"], check=True, stdout=subprocess.DEVNULL)


def directories(cluster: Cluster, ports: list[int], entries: int, seconds: int) -> list[dict]:
    """The time of a round is the mean over the three nodes."""
    def load(port: int, name: str, in_flight: int) -> str:
        return subprocess.check_output([f"{DRIVERS}/dunlin-nfs", *map(str, (port, "export", name, entries, in_flight, 2 * seconds))], text=True)

    def take_round() -> dict[str, float]:
        rows = [line.split() for port in ports for line in load(port, "names", 1).splitlines()[:-1]]
        return {f"{name} {kind}": statistics.mean(int(row[column]) for row in rows if row[0] == kind)
                for name, column in (("median", 1), ("p99", 2)) for kind, *_ in rows}

    def measure(where: str) -> list[dict]:
        def compare(name: str, value: str, base: str, target: float) -> dict:
            return ratio_of_rounds(name, [one[value] for one in rounds], [one[base] for one in rounds], "µs", at_most=target)
        rounds = [take_round() for _ in range(ROUNDS)]
        return [*(compare(f"p99 of {verb}, {entries:,} entries over 100, {where}", f"p99 {verb}_large", f"p99 {verb}_small", 1.5)
                  for verb in ("create", "look-up")),
                compare(f"rename of that directory over an empty one, {where}", "median rename_large", "median rename_empty", 1.2),
                compare("rename across two partitions over one within", "median rename_far", "median rename_near", 3.5)]
    load(ports[0], "fill", 64)
    whole = measure("one partition")[:-1]
    halve(cluster)
    return whole + measure("two partitions")


def deep_keys(cluster: Cluster, seconds: int) -> list[dict]:
    """Objects of 4 KiB in 81 directories, over 16 connections that are spread over the nodes. The two buckets take turns."""
    install("wrk")
    urls, pids = [f"http://127.0.0.1:{port}" for port in cluster.s3_ports], [node["pid"] for node in cluster.status()["nodes"]]
    paths = {bucket: [f"/{bucket}/{n % 3}/{n // 3 % 3}/{n // 9 % 3}/{n // 27 % 3}/{n}" for n in range(500)] for bucket in ("objects", "export")}
    put_each(cluster.endpoint, cluster.env, ["/objects"], 0)
    put_each(cluster.endpoint, cluster.env, paths["objects"] + paths["export"], 4096)

    def rate(method: str, bucket: str) -> float:
        taken = drive_spread(urls, cluster.env, [(method, one) for one in paths[bucket]], 4096, 16, seconds)
        settle(pids)
        return taken.per_second

    def measure(method: str, target: float, where: str) -> dict:
        if method == "GET":
            await_quiet(pids)
        objects, files = zip(*((rate(method, "objects"), rate(method, "export")) for _ in range(ROUNDS)))
        return ratio_of_rounds(f"S3 {method} four levels deep over an object bucket, {where}", files, objects, "a second", target)
    whole = [measure("PUT", 0.6, "one partition"), measure("GET", 0.8, "one partition")]
    halve(cluster)
    return whole + [measure("PUT", 0.6, "two partitions"), measure("GET", 0.8, "two partitions")]


def congestion() -> list[dict]:
    def mean(method: str, nodes: int) -> float:
        return float(subprocess.check_output([f"{DRIVERS}/dunlin-readers", method, str(nodes)]).split()[0])
    return [at_most(f"mean time of 100 readers on {nodes} slow nodes, control on over off", mean("auto", nodes), mean("off", nodes), 0.75, "ms")
            for nodes in (3, 12)]
