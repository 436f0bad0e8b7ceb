"""Ceph's RADOS Gateway of Debian on one machine: a monitor, one OSD (BlueStore in a sparse file), one copy, no authentication
between them. Without tcp_nodelay small answers wait 40 ms.
The steps are those of https://docs.ceph.com/en/pacific/install/manual-deployment/."""
import os
import secrets
import shutil
import subprocess
import tempfile
import uuid

from .common import await_listener, stop

PACKAGES = ("ceph-mon", "ceph-osd", "radosgw")
CONFIG = """[global]
fsid = {fsid}
mon_host = [v2:127.0.0.1:{monitor}]
public_addr = 127.0.0.1
cluster_addr = 127.0.0.1
ms_bind_port_min = {first_free}
ms_bind_port_max = {last_free}
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
ms_mon_client_mode = crc
run_dir = {folder}
crash_dir = {folder}
log_file = {folder}/$name.log
mon_cluster_log_file = {folder}/cluster.log
mon_data = {folder}/mon
osd_data = {folder}/osd
bluestore_block_size = {disk_bytes}
osd_pool_default_size = 1
osd_pool_default_pg_num = 8
osd_crush_chooseleaf_type = 0
mon_data_avail_crit = 1
debug_rgw = 0
rgw_frontends = beast endpoint=127.0.0.1:{port} tcp_nodelay=1
"""


class Rgw:
    def __init__(self, port):
        self.port, self.endpoint, self.daemons = port, f"http://127.0.0.1:{port}", []
        self.env = {"AWS_ACCESS_KEY_ID": secrets.token_hex(10), "AWS_SECRET_ACCESS_KEY": secrets.token_hex(20),
                    "AWS_DEFAULT_REGION": "default"}

    def call(self, program, *words):
        subprocess.run([program, "-c", self.config, *words], check=True, timeout=60, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def start(self, program, *words):
        self.daemons.append(subprocess.Popen([program, "-c", self.config, "-f", *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))

    def __enter__(self):
        self.folder = tempfile.mkdtemp(prefix="dunlin-bench-rgw-")
        self.config = os.path.join(self.folder, "ceph.conf")
        try:
            self.found()
        except Exception:
            self.__exit__()
            raise
        self.pids = [one.pid for one in self.daemons]
        return self

    def found(self):
        fsid, monitors = str(uuid.uuid4()), os.path.join(self.folder, "monmap")
        with open(self.config, "w", encoding="utf-8") as out:
            out.write(CONFIG.format(fsid=fsid, folder=self.folder, port=self.port, monitor=self.port + 1,
                                    first_free=self.port + 10, last_free=self.port + 49, disk_bytes=64 << 30))
        for name in ("mon", "osd"):
            os.mkdir(os.path.join(self.folder, name))
        self.call("monmaptool", "--create", "--fsid", fsid, "--addv", "a", f"[v2:127.0.0.1:{self.port + 1}]", monitors)
        self.call("ceph-mon", "--mkfs", "-i", "a", "--monmap", monitors)
        self.start("ceph-mon", "-i", "a")
        await_listener(self.port + 1)
        osd = str(uuid.uuid4())
        self.call("ceph", "osd", "new", osd)
        self.call("ceph-osd", "-i", "0", "--mkfs", "--osd-uuid", osd)
        self.start("ceph-osd", "-i", "0")
        self.call("radosgw-admin", "user", "create", "--uid", "bench", "--display-name", "bench",
                  "--access-key", self.env["AWS_ACCESS_KEY_ID"], "--secret", self.env["AWS_SECRET_ACCESS_KEY"])
        self.start("radosgw")
        await_listener(self.port)

    def __exit__(self, *_):
        for daemon in reversed(self.daemons):
            stop(daemon)
        shutil.rmtree(self.folder, ignore_errors=True)
