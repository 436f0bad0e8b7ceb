"""MIT's Kerberos KDC on loopback, for the realm DUNLIN.TEST. All its files lie in one folder."""
import os
import socket
import subprocess

from tests.support.cluster import free_ports, wait_for

CONFIGURATION = """[libdefaults]
default_realm = DUNLIN.TEST
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
rdns = false
udp_preference_limit = 1
[domain_realm]
.test = DUNLIN.TEST
[realms]
DUNLIN.TEST = {{
  kdc = {kdc}
  database_name = {folder}/principal
  key_stash_file = {folder}/stash
  kdc_listen = {kdc}
  kdc_tcp_listen = {kdc}
}}
"""


class Kdc:
    def __init__(self, folder):
        """It also writes `krb5.conf` for a guest of tools/nfs/linux_nfs_client.sh."""
        self.folder, (self.port,) = folder, free_ports(1)
        (folder / "kdc.conf").write_text(CONFIGURATION.format(kdc=f"127.0.0.1:{self.port}", folder=folder))
        (folder / "krb5.conf").write_text(CONFIGURATION.format(kdc="10.0.2.101:88", folder=folder))
        self.environment = {"PATH": os.environ["PATH"] + ":/usr/sbin", **dict.fromkeys(("KRB5_CONFIG", "KRB5_KDC_PROFILE"), str(folder / "kdc.conf"))}
        self.run("kdb5_util", "create", "-s", "-P", "only for tests")
        self.process = subprocess.Popen(["krb5kdc", "-n"], env=self.environment, stderr=subprocess.DEVNULL)
        wait_for("the KDC", 20, self.listens)

    def listens(self):
        with socket.socket() as line:
            return line.connect_ex(("127.0.0.1", self.port)) == 0

    def run(self, *words):
        subprocess.run(words, env=self.environment, check=True, capture_output=True)

    def add(self, principal, keytab):
        self.run("kadmin.local", "addprinc", "-randkey", principal)
        self.run("kadmin.local", "ktadd", "-k", self.folder / keytab, principal)
        (self.folder / keytab).chmod(0o644)

    def close(self):
        self.process.terminate()
        self.process.wait()
