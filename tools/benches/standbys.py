"""The cost of a standby, its lag, the pause of a switch, and the use of the budget. It is a part of `tools/bench regions`."""
import contextlib
import os
import signal
import statistics
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.support.cluster import dunlin, wait_for
from tests.support.s3_client import S3Client
from tests.support.world import WEST, Region, World

from . import wrk

ROUNDS, CONNECTIONS, KEYS, BUDGET_MIB, BACKLOG_MIB = 3, 16, 20_000, 16, 256
Report = Callable[..., None]


def order(region: Region, command: str, *words: str) -> str:
    done = dunlin(*command.split(), region.file, *words)
    if done.returncode != 0:
        raise wrk.Failed(done.stderr)
    return done.stdout


class Standbys:
    def __init__(self, world: World, seconds: int, add: Report) -> None:
        self.east, self.west, self.seconds, self.add = world.east, world.west, seconds, add
        self.env, self.url = world.east.environment(), world.east.url("n1")
        wrk.put_each(self.url, self.env, ["/alone", "/copied"], 0)
        order(self.east, "standby add", "copied", WEST)

    def puts(self, bucket: str, pause_ms: float = 0, seconds: int = 0) -> float:
        requests = [("PUT", f"/{bucket}/{number}") for number in range(KEYS)]
        return wrk.drive(self.url, self.env, requests, 4096, CONNECTIONS, seconds or self.seconds, pause_ms).per_second

    def lag(self) -> dict:
        return self.east.ask_admin("n1", "/v1/replication", 10)["links"][0]

    def await_no_lag(self) -> None:
        wait_for("the standby", 300, lambda: self.lag()["rows"] == 0)

    @contextlib.contextmanager
    def unreachable(self) -> Iterator[None]:
        pids = [self.west.pid(name) for name in self.west.names]
        try:
            for pid in pids:
                os.kill(pid, signal.SIGSTOP)
            yield
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def cost(self) -> float:
        rates = []
        for _ in range(ROUNDS):
            with self.unreachable():
                rates.append((self.puts("alone"), self.puts("copied")))
            self.await_no_lag()
        alone, copied = (statistics.median(pair[side] for pair in rates) for side in (0, 1))
        self.add("PUT 4 KiB with an unreachable standby, to none", copied / alone, "ratio", ">= 0.8", copied >= 0.8 * alone,
                 f"{copied:.0f} and {alone:.0f} a second")
        return alone

    def lag_at_half(self, alone: float) -> None:
        """The peak is that with a working standby, which shares the machine."""
        peak = self.puts("copied")
        self.add("PUT 4 KiB with a working standby on the same machine, to none", peak / alone, "ratio", how=f"{peak:.0f} a second")
        self.await_no_lag()
        pause_ms = 1000 * CONNECTIONS / peak
        ages: list[float] = []
        with ThreadPoolExecutor() as pool:
            writing = pool.submit(self.puts, "copied", pause_ms, 4 * self.seconds)
            while not writing.done():
                if (link := self.lag())["rows"] or ages:
                    ages.append(link["oldest_age_ms"] / 1000)
                time.sleep(0.05)
        p99 = statistics.quantiles(ages, n=100, method="inclusive")[-1]
        self.add("age of the oldest pending write at half the peak, p99", p99, "s", "<= 2", p99 <= 2,
                 f"{writing.result():.0f} a second, {len(ages)} samples")

    def pause_of_switch(self, owner: Region) -> float:
        with ThreadPoolExecutor() as pool, contextlib.closing(S3Client("127.0.0.1", self.east.ports["n1"]["s3"], self.env, 30)) as client:
            switching, last, longest = pool.submit(order, owner, "standby switch", "copied"), time.monotonic(), 0.0
            while True:
                has_ended = switching.done() and switching.result()
                if client.request("PUT", f"/copied/{last}", body=bytes(4096)).status == 200:
                    longest, last = max(longest, time.monotonic() - last), time.monotonic()
                    if has_ended:
                        return longest

    def backlog(self) -> None:
        with self.unreachable():
            wrk.put_each(self.url, self.env, [f"/copied/large-{number}" for number in range(BACKLOG_MIB // 2)], 2 << 20)
        wait_for("the first shipments", 60, lambda: self.lag()["bytes"] < BACKLOG_MIB << 20)
        left, began = self.lag()["bytes"], time.monotonic()
        self.await_no_lag()
        share = left / (time.monotonic() - began) / (len(self.east.ports) * BUDGET_MIB << 20)
        self.add("rate of a backlog, to the budgets of all nodes", share, "ratio", ">= 0.8", share >= 0.8, f"{BUDGET_MIB} MiB a second on each")

    def run(self) -> None:
        alone = self.cost()
        self.lag_at_half(alone)
        self.await_no_lag()
        order(self.east, "standby add", "copied", WEST, "--sync")
        self.add("PUT 4 KiB with a synchronous standby on the same machine, to none", self.puts("copied") / alone, "ratio")
        order(self.east, "standby add", "copied", WEST)
        longest = max(self.pause_of_switch(owner) for owner in (self.east, self.west) * ROUNDS)
        self.add("longest pause of a writer in six switches", longest, "s", "<= 5", longest <= 5)
        file = Path(self.east.file)
        file.write_text(file.read_text().replace("[region]\n", f'[region]\nreplication_per_second = "{BUDGET_MIB}MiB"\n'))
        order(self.east, "restart")
        self.backlog()


def measure_standbys(seconds: int, add: Report) -> None:
    with contextlib.closing(World("proxy")) as world:
        world.up()
        Standbys(world, seconds, add).run()
