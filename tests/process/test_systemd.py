"""The shipped systemd unit, with its sandbox, under a real systemd. The test boots an almost empty system with systemd-nspawn, and
runs this file again inside it."""
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))
from tests.support.cgroups import own_group  # noqa: E402
from tests.support.cluster import BINARY, dunlin, wait_for  # noqa: E402

BUILD = os.environ.get("DUNLIN_BUILD", ROOT / "build/release")
FILE = "/etc/dunlin/cluster.toml"
UNITS = ["dunlin@n1", "dunlin@n2", "dunlin@n3"]
TRIAL = """[Unit]
SuccessAction=exit
FailureAction=exit
[Service]
Type=oneshot
Environment=PYTHONDONTWRITEBYTECODE=1
StandardOutput=file:/report
ExecStart={command}
"""


def run(*words):
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"
    return done.stdout.strip()


def shown(unit, name):
    return run("systemctl", "show", "--value", "--property", name, unit)


def wait_until_ok():
    wait_for("the cluster to be ok", 60, lambda: dunlin("status", FILE).returncode == 0)


def follow_the_manual():
    run("sh", "/checkout/tools/install/postinst", "configure")
    run("setpriv", "--reuid=dunlin", "--regid=dunlin", "--clear-groups", "dunlin", "init", FILE)
    run("systemctl", "enable", "--now", *UNITS)
    wait_until_ok()
    run("dunlin", "bucket", "create", FILE, "kept", "--files")

    first = int(shown(UNITS[0], "MainPID"))
    process = dict(line.split(":", 1) for line in Path(f"/proc/{first}/status").read_text().splitlines())
    assert process["Uid"].split()[0] == run("id", "-u", "dunlin") and int(process["NoNewPrivs"]) == 1, process
    os.kill(first, signal.SIGKILL)
    wait_for("systemd to restart the node", 30, lambda: int(shown(UNITS[0], "MainPID")) not in (0, first))
    wait_until_ok()

    run("systemctl", "stop", *UNITS)
    assert [shown(unit, "Result") for unit in UNITS] == ["success"] * 3
    run("systemctl", "start", *UNITS)
    wait_until_ok()
    assert "kept" in run("dunlin", "bucket", "list", FILE)

    # A mistake in the file fails the unit, instead of restarting it for ever.
    with open(FILE, "a", encoding="utf-8") as file:
        file.write("mistake\n")
    run("systemctl", "restart", UNITS[0])
    wait_for("the unit to fail", 30, lambda: shown(UNITS[0], "ActiveState") == "failed")
    assert shown(UNITS[0], "ExecMainStatus") == "2"
    print("every step passed")


def boot(folder, command):
    """Runs the command as a service of a new system, whose /usr is this machine's with folder/usr on top. Returns what it printed."""
    root = Path(tempfile.mkdtemp(dir=folder))
    root.chmod(0o755)
    for name in "bin", "sbin", "lib", "lib64":
        (root / name).symlink_to(f"usr/{name}")
    for name in "usr", "etc/systemd/system":
        (root / name).mkdir(parents=True)
    (root / "etc/os-release").write_text("ID=trial\n")
    (root / "etc/machine-id").write_text("1" * 32 + "\n")
    (root / "etc/passwd").write_text("root:x:0:0::/:/bin/sh\n")
    (root / "etc/group").write_text("root:x:0:\n")
    (root / "etc/alternatives").symlink_to("/alternatives")
    (root / "etc/systemd/system/trial.service").write_text(TRIAL.format(command=command))
    # This machine's clock, kernel settings and modules are none of the new system's business.
    for unit in "systemd-timesyncd", "systemd-sysctl", "systemd-binfmt", "systemd-modules-load":
        (root / f"etc/systemd/system/{unit}.service").symlink_to("/dev/null")
    with own_group():
        done = subprocess.run(
            ["unshare", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child",
             "sh", "-ec", 'mount -t tmpfs tmpfs /run; exec "$@"', "sh",
             "systemd-nspawn", "--directory", root, f"--overlay-ro=/usr:{folder}/usr:/usr", f"--bind-ro={ROOT}:/checkout",
             "--bind-ro=/etc/alternatives:/alternatives", "--private-network", "--register=no", "--keep-unit", "--console=pipe",
             "--boot", "systemd.unit=trial.service"],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace", timeout=300, check=False)
    report = root / "report"
    return report.read_text() if report.exists() else done.stdout + done.stderr


def main():
    with tempfile.TemporaryDirectory(prefix="dunlin-systemd-") as folder:
        run("cmake", "--install", str(BUILD), "--component", "program", "--prefix", f"{folder}/usr")
        run("cp", BINARY, f"{folder}/usr/bin/dunlin")
        if (said := boot(folder, "/usr/bin/echo booted")) != "booted\n":
            print(f"Skipped, because systemd-nspawn cannot boot a system here: {said}")
            return 77
        said = boot(folder, "/usr/bin/python3 /checkout/tests/process/test_systemd.py inside")
        print(said)
        return int(said != "every step passed\n")


if __name__ == "__main__":
    sys.exit(follow_the_manual() if sys.argv[1:] == ["inside"] else main())
