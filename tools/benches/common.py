"""What every bench needs: peers, the disk's own limit, a cluster to measure, and the table."""
import contextlib
import ctypes
import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.environ.get("DUNLIN_BUILD", os.path.join(ROOT, "build/release"))
DUNLIN = os.path.join(BUILD, "apps/dunlin/dunlin")
ENDINGS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def install(*packages):
    """Installs the Debian packages that are missing; a bench without its peer is worth nothing."""
    missing = [p for p in packages if subprocess.run(["dpkg", "-s", p], capture_output=True).returncode != 0]
    if not missing:
        return
    sudo = [] if os.geteuid() == 0 else ["sudo"]
    environment = dict(os.environ, DEBIAN_FRONTEND="noninteractive", RUNLEVEL="1")
    subprocess.run(sudo + ["apt-get", "update", "-qq"], check=True, env=environment)
    subprocess.run(sudo + ["apt-get", "install", "-y", "-qq", "--no-install-recommends"] + missing, check=True,
                   env=environment, stdout=subprocess.DEVNULL)


def children():
    """Processes whose parent is this one, corpses too."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as file:
            if int(file.read().rpartition(")")[2].split()[1]) == os.getpid():
                found.append(int(pid))
    return found


def end_children(patience=20):
    deadline, asked = time.monotonic() + patience, set()
    while left := children():
        for pid in left:
            if pid not in asked or time.monotonic() > deadline:
                os.kill(pid, signal.SIGKILL if pid in asked else signal.SIGTERM)
                asked.add(pid)
            os.waitpid(pid, os.WNOHANG)
        time.sleep(0.05)


def leaving_nothing(run):
    """Calls run() in a process of its own and answers its exit code. However that ends, by a signal to this one too, every process
    that it started is ended, also those that left their parent, and its temporary folders are removed."""
    become_subreaper = 36
    if ctypes.CDLL(None).prctl(become_subreaper, 1, 0, 0, 0) != 0:
        raise OSError("cannot become the parent of what a bench leaves")
    home = tempfile.mkdtemp(prefix="dunlin-bench-")
    child = os.fork()
    if child == 0:
        os.setpgid(0, 0)  # Ctrl-C is for the parent
        for number in ENDINGS:
            signal.signal(number, signal.SIG_DFL)
        tempfile.tempdir = home
        raise SystemExit(run())
    try:
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    finally:
        for number in ENDINGS:
            signal.signal(number, signal.SIG_IGN)
        with contextlib.suppress(ProcessLookupError):
            os.kill(child, signal.SIGKILL)
        end_children()
        shutil.rmtree(home, ignore_errors=True)


def figure(name, value, unit, target=None, met=None, conditions=""):
    return {"figure": name, "value": value, "unit": unit, "target": target, "met": met, "conditions": conditions}


def words_of(one):
    """Value and target, as the table has them."""
    value = one["value"]
    shown = "not taken" if value is None else f"{value:.4g}" if isinstance(value, float) else str(value)
    return shown, "" if one["target"] is None else str(one["target"])


def show(one):
    """A line at once, for who would not wait for the table."""
    value, target = words_of(one)
    print(f"#   {one['figure']}: {value} {one['unit']}" + (f" (target {target})" if target else "")
          + (f"; {one['conditions']}" if value == "not taken" else ""), flush=True)


def chosen(only, parts):
    """The names in `--only`, or all parts."""
    names = only.split(",") if only else list(parts)
    if unknown := set(names) - set(parts):
        raise SystemExit(f"there is no part {', '.join(sorted(unknown))}; there are {', '.join(parts)}")
    return names


def report(figures, path):
    width = max(58, *(len(f["figure"]) for f in figures))
    print(f"{'figure':{width}} {'value':>12} {'unit':10} {'target':>8}  conditions")
    for f in figures:
        value, target = words_of(f)
        print(f"{f['figure']:{width}} {value:>12} {f['unit']:10} {target:>8}  {f['conditions']}", flush=True)
    if path:
        with open(path, "w", encoding="utf-8") as out:
            json.dump(figures, out, indent=1)


def fdatasync_rate(folder, seconds=2.0, size=512):
    """Single-stream overwrite + fdatasync per second in a preallocated file: the disk's own limit."""
    path = os.path.join(folder, "probe")
    block = os.urandom(size)
    span = 16 << 20
    handle = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        os.pwrite(handle, bytes(span), 0)
        os.fsync(handle)
        count, started = 0, time.monotonic()
        while time.monotonic() - started < seconds:
            os.pwrite(handle, block, (count * size) % span)
            os.fdatasync(handle)
            count += 1
        return count / (time.monotonic() - started)
    finally:
        os.close(handle)
        os.unlink(path)


def counted(folder, admin_port, name):
    """A metric of a running node, by its labels as they are written; of one without labels: by ''."""
    with open(os.path.join(folder, "data/admin-token"), encoding="utf-8") as file:
        token = file.read().strip()
    connection = http.client.HTTPConnection("127.0.0.1", admin_port, timeout=10)
    connection.request("GET", "/metrics", headers={"Authorization": f"Bearer {token}"})
    text = connection.getresponse().read().decode()
    connection.close()
    values = {}
    for line in text.splitlines():
        key, _, value = line.rpartition(" ")
        if key == name or key.startswith(name + "{"):
            values[key[len(name):]] = float(value)
    return values


def guarded(titles, take):
    """The figures of one part; `titles`: (name, unit, target) of what it gives. If it fails each says so, and the others go on."""
    try:
        return take()
    except Exception as error:  # whatever it is, the other parts are not to be lost by it
        why = f"could not be taken: {error!r}"[:400]
        return [figure(name, None, unit, target, None if target is None else False, why) for name, unit, target in titles]


class Cluster:
    """A Dunlin cluster of `nodes` processes on loopback, in a temporary folder, stopped on exit."""

    read_lease = False

    def __init__(self, base_port, plain=False, extra="", roles='["database", "storage", "access"]', nodes=3, driver=False,
                 binary=None):
        self.binary = binary or DUNLIN
        self.folder = tempfile.mkdtemp(prefix="dunlin-bench-")
        self.file = os.path.join(self.folder, "bench.toml")
        if self.read_lease:
            before, _, after = extra.partition("[metadata]\n")
            extra = f"{before}\n[metadata]\nread_lease = true\n{after}"
        if nodes == 1:
            before, _, after = extra.partition("[metadata]\n")
            extra = f"{before}\n[objects]\nreplicas = 1\n[metadata]\nreplicas = 1\n{after}"
        lines = ["[cluster]", 'name = "bench"', 'folder = "data"', f"plain_transport = {str(plain).lower()}", extra]
        if "[balance" not in extra:  # The nodes share their processors, so relaying would only add work.
            lines += ["[balance.accept]", "fleet_floor = 1", "ceiling = 1", "[balance.rebalance]", "enabled = false"]
        for i in range(1, nodes + 1):
            lines += ["[[node]]", f'name = "n{i}"', f"roles = {roles}", f'control = "127.0.0.1:{base_port + 10 * i + 1}"',
                      f'bulk = "127.0.0.1:{base_port + 10 * i + 2}"', f'admin = "127.0.0.1:{base_port + 10 * i + 3}"']
            if "access" in roles:
                lines += [f's3 = "127.0.0.1:{base_port + 10 * i}"']
        self.endpoint = f"http://127.0.0.1:{base_port + 10}"
        self.s3_ports = [base_port + 10 * i for i in range(1, nodes + 1)]
        self.admin_ports = [port + 3 for port in self.s3_ports]
        with open(self.file, "w", encoding="utf-8") as out:
            out.write("\n".join(lines) + "\n")

    def __enter__(self):
        try:
            subprocess.run([self.binary, "up", self.file, "--detach"], check=True, stdout=subprocess.DEVNULL)
        except Exception:
            self.__exit__()
            raise
        text = subprocess.run([self.binary, "env", self.file], check=True, capture_output=True, text=True).stdout
        self.env = dict(word.split("=", 1) for word in text.split() if "=" in word)
        return self

    def __exit__(self, *_):
        subprocess.run([self.binary, "down", self.file], stdout=subprocess.DEVNULL, check=False)
        shutil.rmtree(self.folder, ignore_errors=True)

    def status(self):
        text = subprocess.run([self.binary, "status", self.file, "--json"], capture_output=True, text=True, check=False).stdout
        return json.loads(text)


def ratio(ours, peer):
    return None if ours is None or not peer else ours / peer


def stop(process):
    process.terminate()
    try:
        process.wait(10)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


def await_listener(port, patience=60):
    deadline = time.monotonic() + patience
    while True:
        try:
            return socket.create_connection(("127.0.0.1", port), timeout=1).close()
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def processor_seconds(pids):
    ticks = 0
    for pid in pids:
        with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
            ticks += sum(map(int, file.read().rpartition(")")[2].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def cpu_ns(pid):
    """Of all threads, from the scheduler's own account."""
    total = 0
    for task in os.listdir(f"/proc/{pid}/task"):
        try:
            with open(f"/proc/{pid}/task/{task}/schedstat", encoding="ascii") as about:
                total += int(about.read().split()[0])
        except OSError:
            pass
    return total


def take_peak_mib(pids):
    """Of the largest process, since the last call (proc(5), clear_refs)."""
    peaks = []
    for pid in pids:
        with open(f"/proc/{pid}/status", encoding="utf-8") as file:
            peaks += [int(line.split()[1]) / 1024 for line in file if line.startswith("VmHWM")]
        with open(f"/proc/{pid}/clear_refs", "w", encoding="utf-8") as file:
            file.write("5")
    return max(peaks)


def conditions():
    load = " ".join(open("/proc/loadavg", encoding="ascii").read().split()[:3])
    return f"{os.cpu_count()} cores, load {load}"
