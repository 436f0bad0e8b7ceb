"""S3: signed GET, PUT, listing and a mix, beside nginx and Ceph's gateway. All servers are up at once and take turns, so that a
machine whose speed drifts treats them alike; each figure is the median of its rounds. The connections of "dunlin" are spread over
its three nodes, because clients do not know the leader. Every server is loaded by three processes of wrk."""
import contextlib
import os
import statistics
from typing import NamedTuple

from . import bare, rgw, stores, transfers
from .common import chosen, Cluster, conditions, figure, install, processor_seconds, ratio, show, take_peak_mib
from .nginx import Nginx
from .rounds import ROUNDS, await_quiet, settle
from .wrk import Failed, drive_spread, put_each

KIB, MIB = 1 << 10, 1 << 20
SIZES = {"4KiB": (4 * KIB, 1000), "64KiB": (64 * KIB, 64), "8MiB": (8 * MIB, 4), "64MiB": (64 * MIB, 2)}  # bytes, keys
CONNECTIONS = (1, 16, 128)
# What is on its way when a step ends is not counted, so a step lasts a second for so many bytes in flight.
IN_FLIGHT_A_SECOND = {"GET": 128 * MIB, "PUT": 16 * MIB}
LONG_STEP_SECONDS = 8  # who needs more is left out: its PUTs would fill the disk
ROLES = '["database", "storage", "access", "queue"]'
ONE_PARTITION = "[metadata]\npartitions = 1\n"
BOUNDED = '[cache.object]\nmode = "bounded"\n'
LARGER_BODIES = '[objects]\nsmall_bytes = "64KiB"\n'
BARE_STEPS_TARGET = 0.7
# Of the rate at 16 connections: (who, over whom) -> load -> size -> at least.
TARGETS = {
    ("dunlin", "nginx"): {"GET": {"4KiB": 0.3, "64KiB": 0.5, "8MiB": 0.9}, "PUT": {"4KiB": 1.0, "64KiB": 0.6, "8MiB": 0.3}},
    ("dunlin, leader", "nginx"): {},
    ("dunlin, follower", "dunlin, leader"): {"GET": {"4KiB": 0.95}},
    ("dunlin", "rgw"): {"GET": {"4KiB": 5, "8MiB": 1.5}, "PUT": {"4KiB": 2.5, "8MiB": 1.5}},
    ("dunlin, bounded", "nginx"): {"GET": {"4KiB": 0.5}},
    ("dunlin", "before"): {"PUT": {"4KiB": 1.3}},  # when the earlier program is that of commit ee103ea
    ("nginx, copying", "nginx"): {},
    ("nginx, one hop", "nginx"): {},
    ("nginx, always a hop", "nginx"): {},
    ("nginx, three copies", "nginx"): {},
}


class Plan(NamedTuple):
    sizes: tuple
    loads: tuple = ("GET", "PUT", "list", "mixed")
    connections: tuple = CONNECTIONS
    variants: bool = True  # other settings of Dunlin and nginx, which show what limits a load
    ceph: bool = True


# These repeat some figures of the parts that are named after the sizes, in a few minutes.
SHORT_FORMS = {"small": Plan(("4KiB",), ("GET", "PUT"), (16,), variants=False, ceph=False),
               "peers": Plan(("4KiB", "64KiB", "8MiB"), ("GET", "PUT", "list"), (16,), variants=False)}


class Server(NamedTuple):
    name: str
    urls: list
    env: dict
    pids: list
    loads: tuple


class Taken(NamedTuple):
    per_second: float
    p50_ms: float
    p99_ms: float
    processor_us: float
    peak_mib: float
    rounds: tuple = ()


def loads_of(size_name, paths):
    loads = {"GET": [("GET", path) for path in paths], "PUT": [("PUT", path) for path in paths]}
    if size_name == "4KiB":
        loads["list"] = [("GET", f"/bench?list-type=2&prefix={size_name}")]
        loads["mixed"] = [("GET" if i % 10 else "PUT", path) for i, path in enumerate(paths)]
    return loads


def entries(cluster):
    """Through the node that leads the bucket's partition, and through another."""
    status = cluster.status()
    pids = [node["pid"] for node in status["nodes"]]
    leads = int(status["partitions"][1]["leader"].removeprefix("n")) - 1
    put_each(cluster.endpoint, cluster.env, ["/bench"], 0)
    return [(f"http://127.0.0.1:{cluster.s3_ports[at]}", cluster.env, pids) for at in (leads, leads - 1)]


def all_entries(cluster: Cluster) -> tuple[list[str], dict, list[int]]:
    """Returns the URLs of all nodes, the credentials and the processes. The node that leads the bucket's partition comes last."""
    leader, env, pids = entries(cluster)[0]
    return sorted((f"http://127.0.0.1:{port}" for port in cluster.s3_ports), key=lambda url: url == leader), env, pids


def start_dunlin(stack, port, extra="", **how):
    return all_entries(stack.enter_context(Cluster(port, roles=ROLES, extra=ONE_PARTITION + extra, **how)))


def start_variants(stack, nginx, size):
    if size < MIB:  # there the way to the leader counts; for large objects, encrypting them between nodes
        variants = [Server("dunlin, bounded", *start_dunlin(stack, 21100, BOUNDED), ("GET",))]
        # Without a lease, two of three Dunlin nodes must ask the leader over TLS. This is what such a hop costs nginx.
        proxies = [stack.enter_context(Nginx(port, behind=[nginx])) for port in (21220, 21230)]
        variants.append(Server("nginx, one hop", [one.endpoint for one in (*proxies, nginx)], None,
                               [one.pids[0] for one in (*proxies, nginx)], ("GET",)))
        variants.append(Server("nginx, always a hop", [proxies[0].endpoint] * 3, None, proxies[0].pids + nginx.pids, ("GET",)))
    else:
        variants = [Server("dunlin, plain transport", *start_dunlin(stack, 21100, plain=True), ("PUT",))]
    if size == 64 * KIB:
        variants.append(Server("dunlin, beside its row", *start_dunlin(stack, 21300, LARGER_BODIES), ("PUT",)))
        copying = stack.enter_context(Nginx(21210, sendfile=False))  # as whoever verifies the bytes must
        variants.append(Server("nginx, copying", [copying.endpoint] * 3, None, copying.pids, ("GET",)))
        # Like a Dunlin node, the entrance sends two copies with TLS. It computes no hash, and keeps no metadata.
        copies = [stack.enter_context(Nginx(port)) for port in (21240, 21250, 21260)]
        entrance = stack.enter_context(Nginx(21270, behind=copies, plain_first=True))
        variants.append(Server("nginx, three copies", [entrance.endpoint] * 3, None, [one.pids[0] for one in (entrance, *copies)], ("PUT",)))
    return variants


def start_servers(stack, plan, gateway, size, before):
    """New ones for each size: what one size has written is neither in the way of the next, nor freed under it."""
    urls, *rest = start_dunlin(stack, 21000)
    nginx = stack.enter_context(Nginx(21200))
    servers = [Server("dunlin", urls, *rest, plan.loads)]
    if size == 4 * KIB or (size < MIB and plan.variants):
        servers += [Server("dunlin, leader", [urls[2]] * 3, *rest, ("GET",)), Server("dunlin, follower", [urls[0]] * 3, *rest, ("GET",))]
    if plan.variants:
        servers += start_variants(stack, nginx, size)
    if before and (size == 4 * KIB or plan.variants):
        servers.append(Server("before", *start_dunlin(stack, 21500, binary=before), plan.loads))
    servers.append(Server("nginx", [nginx.endpoint] * 3, None, nginx.pids, ("GET", "PUT", "mixed")))
    if gateway:
        servers.append(Server("rgw", [gateway.endpoint] * 3, gateway.env, gateway.pids, plan.loads))
    return servers


def take(server, requests, size, connections, seconds):
    take_peak_mib(server.pids)
    before = processor_seconds(server.pids)
    rate = drive_spread(server.urls, server.env, requests, size, connections, seconds)
    settle(server.pids)
    used = processor_seconds(server.pids) - before
    return Taken(rate.per_second, rate.p50_ms, rate.p99_ms, used * 1e6 / rate.requests, take_peak_mib(server.pids))


def medians(rounds):
    *columns, _ = zip(*rounds)
    return Taken(*map(statistics.median, columns), tuple(one.per_second for one in rounds))


def in_turns(servers, rounds, step):
    """By server: the medians of step(server), or why there are none."""
    taken, failed = {one.name: [] for one in servers}, {}
    for _ in range(rounds):
        for server in servers:
            try:
                taken[server.name].append(step(server))
            except Failed as why:
                failed[server.name] = str(why)
    return {name: failed.get(name) or medians(each) for name, each in taken.items()}


def figures_of(load, size_name, connections, results):
    title = f"{load} {size_name}, {connections} conn"
    rates = {name: one.per_second for name, one in results.items() if isinstance(one, Taken)}
    figures = []
    for name, one in results.items():
        note = one if name not in rates else (f"p50 {one.p50_ms:.2f} ms, p99 {one.p99_ms:.2f} ms, {one.processor_us:.0f} us CPU, "
                                              f"{one.peak_mib:.0f} MiB; rounds " + ", ".join(f"{rate:.0f}" for rate in one.rounds))
        figures.append(figure(f"{title}: {name}", rates.get(name), "req/s", conditions=note))
    for (ours, peer), targets in TARGETS.items():
        if ours not in results or peer not in results:
            continue
        target = targets.get(load, {}).get(size_name) if connections == 16 else None
        share = ratio(rates.get(ours), rates.get(peer))
        figures.append(figure(f"{title}: {ours} / {peer}", share, "x", target, target and (share or 0) >= target, conditions()))
    return figures


def limit_of_puts(size_name, results):
    """With all cores busy in the bare steps, and nothing else to do."""
    steps = bare.put_steps(SIZES[size_name][0])
    rate = len(os.sched_getaffinity(0)) / sum(steps.values())
    title = f"PUT {size_name}: the bare steps"
    yield figure(title, rate, "req/s", conditions=", ".join(f"{name} {seconds * 1e3:.1f} ms" for name, seconds in steps.items()))
    if isinstance(results["dunlin"], Taken):
        share = results["dunlin"].per_second / rate
        target = BARE_STEPS_TARGET if size_name == "8MiB" else None
        yield figure(f"PUT {size_name}: dunlin / the bare steps", share, "x", target, target and share >= target)
    for peer in "nginx", "rgw":
        if isinstance(results[peer], Taken):
            yield figure(f"{title} / {peer}", ratio(rate, results[peer].per_second), "x")


def measure_size(plan, size_name, gateway, seconds, quick, before):
    size, keys = SIZES[size_name]
    paths = [f"/bench/{size_name}-{i}" for i in range(keys)]
    with contextlib.ExitStack() as stack:
        servers = start_servers(stack, plan, gateway, size, before)
        for server in servers:
            if "GET" in server.loads:
                put_each(server.urls[0], server.env, paths, size)
        await_quiet(servers[0].pids)
        for load, requests in loads_of(size_name, paths).items():
            if load not in plan.loads:
                continue
            for connections in (16,) if quick else plan.connections:
                needs = size * connections // IN_FLIGHT_A_SECOND.get(load, IN_FLIGHT_A_SECOND["GET"])
                if needs > LONG_STEP_SECONDS:
                    continue
                results = in_turns([one for one in servers if load in one.loads], 1 if quick else ROUNDS,
                                   lambda server: take(server, requests, size, connections, max(seconds, needs)))
                yield from figures_of(load, size_name, connections, results)
                if plan.variants and (load, connections) == ("PUT", 16) and size_name in ("64KiB", "8MiB"):
                    yield from limit_of_puts(size_name, results)


def measure(part, seconds, quick, before):
    if part == "1GiB":
        with Cluster(21000, roles=ROLES, extra=ONE_PARTITION) as cluster:
            yield transfers.peak_memory(*entries(cluster)[0])
        return
    if part == "stores":
        yield from stores.run(seconds, 1 if quick else ROUNDS)
        return
    plan = SHORT_FORMS.get(part) or Plan((part,))
    for size_name in plan.sizes:
        with rgw.Rgw(21400) if plan.ceph else contextlib.nullcontext() as gateway:
            if gateway:
                put_each(gateway.endpoint, gateway.env, ["/bench"], 0)
            yield from measure_size(plan, size_name, gateway, seconds, quick, before)


def run(seconds, quick=False, only=None, before=None):
    parts = [*SIZES, "1GiB", "stores"]
    names = chosen(only, [*parts, *SHORT_FORMS]) if only else list(SIZES) if quick else parts
    install("nginx-light", "wrk", "openssl", "gcc", "libc6-dev", "python3-boto3", *rgw.PACKAGES)
    figures = []
    for name in names:
        for one in measure(name, seconds, quick, before):
            show(one)
            figures.append(one)
    return figures
