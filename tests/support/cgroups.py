"""Control groups for tests that start systemd or containers, which would otherwise leave theirs on the machine."""
import contextlib
import os
from pathlib import Path

TOP = Path("/sys/fs/cgroup")


def managed_groups():
    """Returns the folders of this process's groups in the hierarchies that systemd manages."""
    folders = []
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        for mount in {"": ["", "unified"], "name=systemd": ["systemd"]}.get(controllers, []):
            folders.append(TOP / mount / path.lstrip("/"))
    return [folder for folder in folders if os.access(folder / "cgroup.procs", os.W_OK)]


@contextlib.contextmanager
def own_group():
    """Moves this process into a new group, and yields its name. At the end, the groups of that name are removed, also those that a
    container engine has made at the top of a hierarchy."""
    name = f"dunlin-test-{os.getpid()}"
    groups = [folder / name for folder in managed_groups()]
    for group in groups:
        group.mkdir()
        (group / "cgroup.procs").write_text("0")
    try:
        yield name
    finally:
        for group in groups:
            (group.parent / "cgroup.procs").write_text("0")
        for group in [*groups, TOP / name, *TOP.glob(f"*/{name}")]:
            for folder, _, _ in os.walk(group, topdown=False):
                with contextlib.suppress(OSError):  # A process that is still exiting keeps its group.
                    os.rmdir(folder)
