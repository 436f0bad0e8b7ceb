"""Namespaces and control groups in which a kubelet cannot change the machine, and from which nothing escapes."""
import contextlib
import json
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Iterator

NAMESPACES = "cgroup", "ipc", "mnt", "net", "pid", "uts"
PRIVATE_FOLDERS = "/run", "/var/lib", "/var/log"
READ_ONLY = "/proc/sys/vm", "/proc/sys/kernel", "/proc/sys/fs", "/sys/module"
# The kubelet writes these settings unless they have these values already.
STAND_INS = {"/proc/sys/vm/overcommit_memory": "1", "/proc/sys/kernel/panic": "10", "/proc/sys/kernel/panic_on_oops": "1"}
WATCHED = *STAND_INS, "/proc/sys/vm/panic_on_oom", "/proc/sys/kernel/keys/root_maxkeys", "/proc/sys/kernel/keys/root_maxbytes"
CGROUPS = Path("/sys/fs/cgroup")
OUTSIDE = "DUNLIN_TRIAL_OUTSIDE"


class Unguarded(Exception):
    pass


def mount(*words: object) -> None:
    subprocess.run(["mount", *map(str, words)], check=True)


def own_namespaces() -> dict[str, str]:
    return {kind: os.readlink(f"/proc/self/ns/{kind}") for kind in NAMESPACES}


def mounts() -> dict[str, list[str]]:
    """Returns the fields of /proc/self/mountinfo for the topmost mount at each path."""
    rows = [line.split() for line in Path("/proc/self/mountinfo").read_text().splitlines()]
    return {row[4]: row for row in rows}


def type_of(row: list[str]) -> str:
    return row[row.index("-") + 1]


def hierarchies() -> list[tuple[Path, str, str]]:
    """Returns the mount point, the controllers and this process's group for each hierarchy of control groups."""
    found = []
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, group = line.split(":", 2)
        for path, row in mounts().items():
            is_match = controllers.split(",")[0] in row[-1].split(",") and type_of(row) == "cgroup" if controllers else type_of(row) == "cgroup2"
            if is_match and Path(path).is_relative_to(CGROUPS):
                found.append((Path(path), controllers, group))
    return found


@contextlib.contextmanager
def own_groups() -> Iterator[list[Path]]:
    """Makes a control group below each of ours, so that the pods stay within our limits. Removes them with all that was made in them."""
    groups = [point / group.lstrip("/") / f"dunlin-kubernetes-{os.getpid()}" for point, _, group in hierarchies()]
    try:
        for group in groups:
            group.mkdir()
            for name in "cpuset.cpus", "cpuset.mems":
                if (group / name).exists() and (group.parent / name).exists():
                    (group / name).write_text((group.parent / name).read_text())
        yield groups
    finally:
        for group in groups:
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)


def run_inside(words: list[str], environment: dict[str, str]) -> int:
    """Runs the command as the first process of new namespaces. When it or this process ends, the kernel kills all that it has started."""
    def settings() -> dict[str, str]:
        return {path: Path(path).read_text() for path in WATCHED if os.path.exists(path)}

    before = settings()
    with own_groups() as groups:
        def join() -> None:
            for group in groups:
                (group / "cgroup.procs").write_text("0")

        child = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "unshare", "-Cimnpuf", "--mount-proc", "--kill-child", *words],
                                 env={**environment, OUTSIDE: json.dumps(own_namespaces())}, preexec_fn=join, stdin=subprocess.DEVNULL)
        try:
            code = child.wait()
        finally:
            child.kill()
            child.wait()
            wait_until_empty(groups)
    if settings() != before:
        print(f"KERNEL SETTINGS HAVE CHANGED from {before} to {settings()}", file=sys.stderr)
        return 1
    return code


def wait_until_empty(groups: list[Path]) -> None:
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline and any(file.read_text() for group in groups for file in group.rglob("cgroup.procs")):
        time.sleep(0.2)


def missing_namespaces() -> list[str]:
    outside = json.loads(os.environ.get(OUTSIDE, "{}"))
    missing = [f"the {kind} namespace is not a new one" for kind, name in own_namespaces().items() if outside.get(kind, name) == name]
    if os.getpid() != 1 or os.readlink("/proc/self") != "1":
        missing.append("this is not the first process of its namespace")
    return missing


def missing_guards() -> list[str]:
    missing, mounted = missing_namespaces(), mounts()
    for path in PRIVATE_FOLDERS:
        if path not in mounted or type_of(mounted[path]) != "tmpfs" or not Path(path, ".trial").exists():
            missing.append(f"{path} is not our own tmpfs")
    missing += [f"{path} is writable" for path in READ_ONLY + WATCHED
                if path not in STAND_INS and os.path.exists(path) and not os.statvfs(path).f_flag & os.ST_RDONLY]
    missing += [f"{path} is not a plain file with the value {value}" for path, value in STAND_INS.items()
                if path not in mounted or type_of(mounted[path]) != "tmpfs" or Path(path).read_text().strip() != value]
    missing += [f"{point} shows the machine's control groups" for point, _, _ in hierarchies() if mounted[str(point)][3] != "/"]
    return missing


def refuse_if(missing: list[str]) -> None:
    if missing:
        raise Unguarded("nothing more is started, because " + "; ".join(missing))


def raise_guards() -> None:
    refuse_if(missing_namespaces())
    refuse_if([f"{path} shares its mounts with the machine" for path, row in mounts().items() if any(word.startswith("shared:") for word in row)])
    for path in PRIVATE_FOLDERS:
        mount("-t", "tmpfs", "tmpfs", path)
        Path(path, ".trial").touch()
    for path in filter(os.path.exists, READ_ONLY):
        mount("--bind", "-o", "ro", path, path)
    for path, value in STAND_INS.items():
        stand_in = Path("/run", os.path.basename(path))
        stand_in.write_text(value + "\n")
        mount("--bind", stand_in, path)
    # In a new namespace, a new mount of a hierarchy begins at our own group.
    for point, controllers, _ in hierarchies():
        subprocess.run(["umount", point], check=True)
        if controllers:
            mount("-t", "cgroup", "-o", "none," * controllers.startswith("name=") + controllers, "cgroup", point)
        else:
            mount("-t", "cgroup2", "cgroup2", point)
    mount("--make-rshared", "/")
    refuse_if(missing_guards())
