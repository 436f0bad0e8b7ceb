"""DISCOVERY: nodes as processes on loopback, beside as many agents of serf with its settings for a LAN. Times are read from the logs
of both, so nobody is asked meanwhile. One Dunlin node holds the data; the others are access nodes."""
import datetime
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import tempfile
import threading
import time

from .common import BUILD, DUNLIN, conditions, counted, figure, install, show

BASE = 21000
PATIENCE_S = 60


class Agents:
    """Processes by name, and when each has said what of whom."""

    def __init__(self, size):
        self.names = [f"n{i}" for i in range(size)]
        self.folder = tempfile.mkdtemp(prefix="dunlin-bench-")
        self.processes, self.said = {}, {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in list(self.processes):
            self.kill(name)
        shutil.rmtree(self.folder, ignore_errors=True)

    def port(self, name, plane):
        return BASE + 10 * int(name[1:]) + plane

    def start(self, name):
        process = self.processes[name] = subprocess.Popen(self.command(name), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                                          stderr=subprocess.STDOUT, text=True)

        def read():
            for line in process.stdout:
                if news := self.news_in(line):
                    self.said.setdefault((name, *news[:2]), news[2])

        threading.Thread(target=read, daemon=True).start()

    def kill(self, name):
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def await_all(self, observers, subjects, state):
        """When the last observer has said so of the last subject, and the first of any; None: not in time."""
        wanted = [(at, of, state) for at in observers for of in subjects if at != of]
        deadline = time.monotonic() + PATIENCE_S
        while any(one not in self.said for one in wanted):
            if time.monotonic() > deadline:
                return None
            time.sleep(0.1)
        return max(self.said[one] for one in wanted), min(self.said[one] for one in wanted)

    def form(self, names):
        begun = time.time()
        for name in names:
            self.start(name)
        formed = self.await_all(names, names, "ok")
        return formed and formed[0] - begun


class Nodes(Agents):
    def __init__(self, size, joiners=0):
        super().__init__(size)
        self.founders = size - joiners
        self.write("all.toml", self.names)
        subprocess.run([DUNLIN, "init", os.path.join(self.folder, "all.toml")], check=True, stdout=subprocess.DEVNULL)

    def write(self, file, names):
        text = ('[cluster]\nname = "bench"\nfolder = "data"\n[discovery]\njoin = true\n'
                "[metadata]\npartitions = 1\nreplicas = 1\n[objects]\nreplicas = 1\n")
        for name in names:
            roles = '"database", "storage", "access"' if name == "n0" else '"access"'
            text += f'[[node]]\nname = "{name}"\nroles = [{roles}]\n'
            text += "".join(f'{key} = "127.0.0.1:{self.port(name, plane)}"\n' for plane, key in enumerate(("s3", "control", "bulk", "admin")))
            if int(name[1:]) >= self.founders:
                text += f'seed = "127.0.0.1:{self.port("n1", 1)}"\n'
        with open(os.path.join(self.folder, file), "w", encoding="utf-8") as out:
            out.write(text)

    def command(self, name):
        self.write(name + ".toml", dict.fromkeys([*self.names[:self.founders], name]))
        os.makedirs(os.path.join(self.folder, "data", name), exist_ok=True)
        return [DUNLIN, "node", os.path.join(self.folder, name + ".toml"), name]

    @staticmethod
    def news_in(line):
        if '"discovery.member_changed"' not in line:
            return None
        said = json.loads(line)
        return said["member"], said["state"], datetime.datetime.fromisoformat(said["time"]).timestamp()

    def gossip_bytes(self):
        return sum(sum(counted(self.folder, self.port(name, 3), "dunlin_discovery_sent_bytes_total").values()) for name in self.processes)


class Serfs(Agents):
    def __init__(self, size, joiners=0):
        super().__init__(size)

    def command(self, name):
        seed = [] if name == "n0" else [f"-retry-join=127.0.0.1:{self.port('n0', 1)}", "-retry-interval=1s"]
        return ["serf", "agent", f"-node={name}", f"-bind=127.0.0.1:{self.port(name, 1)}", f"-rpc-addr=127.0.0.1:{self.port(name, 3)}", *seed]

    @staticmethod
    def news_in(line):
        """Its log has whole seconds only: the time is that of reading."""
        found = re.search(r"EventMember(Join|Failed): (\S+)", line)
        return found and (found[2], "ok" if found[1] == "Join" else "failed", time.time())

    @staticmethod
    def gossip_bytes():
        return 0


def loopback_bytes():
    with open("/proc/net/dev", encoding="ascii") as file:
        return next(int(line.split(":")[1].split()[0]) for line in file if line.strip().startswith("lo:"))


def of_twenty(kind, runs):
    """Seconds of each join and each kill; members that were called failed after pauses."""
    joins, kills = [], []
    with kind(20 + runs, runs) as all_of:
        twenty = all_of.names[:20]
        if not all_of.form(twenty):
            raise RuntimeError("20 did not form")
        time.sleep(3)
        for name in all_of.names[20:]:
            all_of.start(name)
            known = all_of.await_all(twenty, [name], "ok")
            joins.append(known[0] - known[1] if known else PATIENCE_S)
            time.sleep(3)
            begun = time.time()
            all_of.kill(name)
            failed = all_of.await_all(twenty, [name], "failed")
            kills.append(failed[0] - begun if failed else PATIENCE_S)
        for run in range(runs):
            paused = [all_of.processes[name] for name in twenty[2 + 3 * run:5 + 3 * run]]
            for which, seconds in ((signal.SIGSTOP, 4), (signal.SIGCONT, 6)):
                for process in paused:
                    process.send_signal(which)
                time.sleep(seconds)
        wrong = {of for _, of, state in all_of.said if state == "failed" and of in twenty}
    return statistics.median(joins), statistics.median(kills), len(wrong)


def of_fifty(kind, runs):
    """Seconds of each formation; of the last one what a member sends a second at rest, on loopback and as gossip."""
    times, rates = [], (None, None)
    for run in range(runs):
        with kind(50) as all_of:
            times.append(all_of.form(all_of.names) or PATIENCE_S)
            if run == runs - 1:
                time.sleep(45)  # until the links that only the start has needed are closed
                gossip, sent, begun = all_of.gossip_bytes(), loopback_bytes(), time.monotonic()
                time.sleep(10)
                sent, seconds = loopback_bytes() - sent, time.monotonic() - begun
                rates = sent / seconds / 50e3, (all_of.gossip_bytes() - gossip) / seconds / 50e3
    return times, *rates


def rounds_of_ten_thousand():
    test = os.path.join(BUILD, "tests/lean_tests")
    said = subprocess.run([test, "--gtest_filter=*TenThousand*"], capture_output=True, text=True, check=False).stdout
    return float(re.search(r"^rounds (\S+)", said, re.M)[1])


def run(_seconds, quick=False):
    install("serf")
    runs, formations = (1, 2) if quick else (5, 20)
    figures = []

    def add(name, value, unit, target=None, how=""):
        figures.append(figure(name, value, unit, target and f"<= {target[0]}", target and value <= target[0], f"{how}; {conditions()}"))
        show(figures[-1])

    for kind, who in ((Nodes, ""), (Serfs, "serf: ")):
        def aim(most, ours=kind is Nodes):
            return (most,) if ours else None

        join, kill, wrong = of_twenty(kind, runs if kind is Nodes else min(runs, 3))
        add(who + "one join known by all of 20", join, "s", aim(0.5), "from the first that knows; median")
        add(who + "kill -9 to failed at all of 20", kill, "s", aim(4), "median")
        add(who + "false failures when 3 of 20 pause 4 s", wrong, "members", aim(0), "in all runs")
        times, sent, gossip = of_fifty(kind, formations if kind is Nodes else min(formations, 3))
        add(who + "50 started at once, formed", statistics.median(times), "s", aim(3), f"from the first process; median of {len(times)}")
        add(who + "50 started at once, not formed in 3 s", sum(one > 3 for one in times), "runs", aim(0), f"of {len(times)}; longest {max(times):.1f} s")
        add(who + "all that one of 50 sends at rest", sent, "kB/s", aim(2), "on loopback, with headers, TLS and the pings of links")
        if kind is Nodes:
            add("of that, gossip", gossip, "kB/s", None, "without frames")
    add("a join known by 10,000 simulated members", rounds_of_ten_thousand(), "rounds", (8,), "median of 3 seeds")
    return figures
