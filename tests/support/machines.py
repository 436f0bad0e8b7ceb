"""A cluster over many machines, as docs/production.md sets one up: each node has a network namespace and a folder of its own,
and gets files from the operator's desk only by `copy`. Clients know the cluster by one name, as from a DNS server."""
import os
import random
import shutil
import socket
import subprocess
import tempfile
import threading
from unittest import mock

import boto3

from tests.support import namespaces
from tests.support.cluster import BINARY, dunlin, wait_for

NAME = "store.test"
HEAD = """[cluster]
name = "many"
folder = "data"
[metadata]
partitions = 3
[objects]
replica_sets = 12
[s3]
insecure = true
domain = "store.test"
"""
NODE = """[[node]]
name = "{name}"
roles = ["database", "storage", "queue", "access"]
s3 = "{host}:7000"
control = "{host}:7001"
bulk = "{host}:7002"
admin = "{host}:7003"
"""


class Service(threading.Thread):
    """As a service manager keeps a node: started again whenever it ends."""

    def __init__(self, words, folder):
        super().__init__()
        self.words, self.folder, self.process = words, folder, None
        self.ending, self.guard = threading.Event(), threading.Lock()

    def run(self):
        while True:
            with self.guard, open(f"{self.folder}/log", "a", encoding="utf-8") as log:
                if self.ending.is_set():
                    return
                self.process = subprocess.Popen(self.words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
                with open(f"{self.folder}/pid", "w", encoding="utf-8") as file:
                    file.write(str(self.process.pid))
            self.process.wait()
            self.ending.wait(0.3)

    def end(self, hard=False):
        with self.guard:
            self.ending.set()
            if self.process:
                (self.process.kill if hard else self.process.terminate)()
        self.join()


class Machines:
    def __init__(self, network):
        self.network = network
        self.folder = tempfile.mkdtemp(prefix="dunlin-machines-")
        self.desk = f"{self.folder}/desk"
        os.mkdir(self.desk)
        self.file = f"{self.desk}/cluster.toml"
        self.names, self.services, self.served_by = [], {}, []
        real = socket.getaddrinfo

        def look_up(host, *rest, **more):
            hosts = [network.hosts[name] for name in self.served_by] if host == NAME else [host]
            return [found for one in random.sample(hosts, len(hosts)) for found in real(one, *rest, **more)]

        self.name_server = mock.patch("socket.getaddrinfo", look_up)
        self.name_server.start()

    def write_file(self, names):
        self.names = list(names)
        with open(self.file, "w", encoding="utf-8") as file:
            file.write(HEAD + "".join(NODE.format(name=name, host=self.network.hosts[name]) for name in names))

    def copy(self, name, *paths):
        """Files and folders of the desk, to the same places on a machine."""
        for path in paths:
            source, target = f"{self.desk}/{path}", f"{self.folder}/{name}/{path}"
            os.makedirs(os.path.dirname(target), exist_ok=True)
            (shutil.copytree if os.path.isdir(source) else shutil.copy)(source, target)

    def install(self, name):
        self.copy(name, "cluster.toml", f"data/tls/{name}", "data/credentials", "data/admin-token", "data/sealing-keys")
        self.start(name)

    def start(self, name):
        folder = f"{self.folder}/{name}"
        self.services[name] = Service([*self.network.wrap(name), BINARY, "node", f"{folder}/cluster.toml", name], folder)
        self.services[name].start()

    def end(self, name, hard=False):
        self.services.pop(name).end(hard)

    def wait_until_ok(self):
        try:
            wait_for("status says ok", 90, lambda: dunlin("status", self.file).stdout.startswith("cluster many: ok"), every=0.3)
        except AssertionError as error:
            raise AssertionError(dunlin("status", self.file).stdout) from error

    def s3(self):
        """boto3 as it comes, with its own retries."""
        env = dict(word.split("=", 1) for word in dunlin("env", self.file).stdout.split()[1:])
        return boto3.session.Session().client("s3", endpoint_url=f"http://{NAME}:7000", region_name="us-east-1",
                                              config=boto3.session.Config(s3={"addressing_style": "path"}, proxies={}),
                                              aws_access_key_id=env["AWS_ACCESS_KEY_ID"],
                                              aws_secret_access_key=env["AWS_SECRET_ACCESS_KEY"])

    def close(self):
        for name in list(self.services):
            self.end(name, hard=True)
        self.name_server.stop()
        shutil.rmtree(self.folder)


def main(run_tests, words):
    """Runs a test program in namespaces of its own."""
    if namespaces.is_inside():
        return run_tests()
    if why := namespaces.refusal():
        print(f"skipped: no network namespaces here: {why}")
        return 77
    return subprocess.run(namespaces.inside(words), check=False).returncode
