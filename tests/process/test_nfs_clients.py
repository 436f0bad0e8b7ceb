"""Other NFS versions and clients, Kerberos and TLS, and a bucket that spreads while Linux uses it."""
import json
import os
import pathlib
import re
import socket
import ssl
import struct
import subprocess
import sys
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.test_nfs import Mounted  # noqa: E402
from tests.support.certificate import self_signed  # noqa: E402
from tests.support.cluster import content, dunlin, sha, wait_for  # noqa: E402
from tests.support.kdc import Kdc  # noqa: E402

MIB = 1 << 20


class Versions(Mounted):
    partitions = 3

    def test_linux_with_4_0_and_libnfs(self):
        self.assertIn("no differences", self.output(self.boot("system_calls.py", "python3", "-S", options="vers=4.0")))
        body = content(1, 3_000_000)
        # Debian's libnfs 4.0.0 cannot encode a WRITE of 4 KiB or more: https://github.com/sahlberg/libnfs/pull/319
        (self.share / "up").write_bytes(body[:3000])
        self.s3.put_object(Bucket="home", Key="libnfs/file", Body=body)

        def url(name):
            return f"nfs://127.0.0.1/home/libnfs{name}?version=4&nfsport={self.port}"
        subprocess.run(["nfs-cp", self.share / "up", url("/small")], check=True, timeout=60)
        self.assertRegex(subprocess.check_output(["nfs-ls", url("")], text=True, timeout=60), r" 3000000 file\n")
        subprocess.run(["nfs-cp", url("/file"), self.share / "down"], check=True, timeout=60)
        self.assertEqual((self.get("libnfs/small"), sha((self.share / "down").read_bytes())), (body[:3000], sha(body)))

    def test_linux_with_4_2(self):
        sent = dict(line.split(": ") for line in self.output(self.boot("minor_two.py", "python3", "-S", options="vers=4.2")).splitlines())
        self.assertEqual((sent["SEEK"], sent["DEALLOCATE"], sent["COPY"]), ("6", "1", "1"))
        self.assertGreaterEqual(int(sent["GETXATTR"]), 3)
        expected = b"a" * 4096 + bytes(2 * MIB) + b"a" * (MIB - 4096) + bytes(6 * MIB) + b"b" * 5000
        self.assertEqual({sha(self.get("sparse")), sha(self.get("copy"))}, {sha(expected)})


class Spreading(Mounted):
    def test_F10_linux_renames_in_2000_files_during_splits_and_a_kill(self):
        self.bucket("tune", "home", "--leaf-entries", "80")
        guest = self.boot("tree.py", "python3", "-S")
        for made, key in (400, "/80"), (800, "/40"):
            self.await_sign(guest, f"made-{made}")
            wait_for("a split", 60, lambda: dunlin("partition", "split", self.cluster.file, "--at", f"home/{key}").returncode == 0, 0.5)
        self.await_sign(guest, "made-1200")
        for victim in self.leader(), self.serving_node():
            self.cluster.kill(victim)
        self.await_sign(guest, "made-2000")
        (self.share / "stop").touch()
        paths = self.output(guest).splitlines()
        self.s3 = self.cluster.s3(min({"n2", "n3"} - {victim}))
        keys = [one["Key"] for page in self.s3.get_paginator("list_objects_v2").paginate(Bucket="home") for one in page["Contents"]]
        self.assertEqual((len(keys), keys), (2040, paths))
        for key in keys:
            if key.endswith("00"):
                self.assertEqual(self.get(key).decode(), key.split("/")[-1])
        self.assertIn("in 3 partitions", self.bucket("list"))
        self.assertRegex(self.bucket("graphs", "home"), r"leaves \d\d, partitions [23]")

    def test_a_bucket_is_converted_and_takes_multipart_uploads(self):
        large, file = content(2, 17 * MIB), self.share / "large"
        file.write_bytes(large)
        self.s3.create_bucket(Bucket="old")
        self.s3.upload_file(str(file), "old", "a/large")
        for number, key in enumerate(["empty/", "a", "b//c", "small", "a/paged"]):
            self.s3.put_object(Bucket="old", Key=key, Body=content(key, number ** 8), Metadata={"was": "object"})
        self.assertEqual(re.findall('^"(.*)"', self.bucket("convert", "old", "--plan", code=1), re.M), ["a", "b//c"])
        self.assertIn("is unchanged", self.bucket("convert", "old", code=1))
        self.s3.delete_objects(Bucket="old", Delete={"Objects": [{"Key": "a"}, {"Key": "b//c"}]})
        before = self.s3.list_objects_v2(Bucket="old")["Contents"]
        self.assertIn("read-write for 127.0.0.1", self.bucket("convert", "old", "--clients", "127.0.0.1"))
        self.assertEqual(self.s3.list_objects_v2(Bucket="old")["Contents"], before)
        self.assertEqual(self.s3.head_object(Bucket="old", Key="a/paged")["Metadata"], {"was": "object"})
        self.cluster.aws("s3", "cp", str(file), "s3://old/a/new", name="n3")
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket="old"))
        for key in "a/large", "a/new":
            url = f"nfs://127.0.0.1/old/{key}?version=4&nfsport={self.port}"
            self.assertEqual(sha(subprocess.check_output(["nfs-cat", url], timeout=60)), sha(large))
            self.assertTrue(self.s3.head_object(Bucket="old", Key=key)["ETag"].endswith('-3"'))
        self.assertIn("has no bucket", self.bucket("convert", "missing", code=1))
        self.assertIn("32 hexadecimal digits", self.bucket("transactions", "old", "xyz", code=1))
        self.assertIn("unknown", self.bucket("transactions", "old", "ab" * 16, code=1))
        self.assertIn("needs nfs.keytab", self.bucket("export", "old", "--closed", "--security", "krb5", code=1))
        self.assertTrue(json.loads(self.bucket("tune", "old", "--auto", "on", "--json"))["buckets"][0]["files"]["auto_tune"])


def exchange(line, procedure, flavor, arguments=b""):
    record = struct.pack(">10I", 1, 0, 2, 100003, 4, procedure, flavor, 0, 0, 0) + arguments
    line.sendall(struct.pack(">I", 1 << 31 | len(record)) + record)
    with line.makefile("rb") as replies:
        return replies.read(struct.unpack(">I", replies.read(4))[0] & ~(1 << 31))


def looking_up(bucket):
    """PUTROOTFH and LOOKUP, for a name of four letters."""
    return struct.pack(">6I4s", 0, 0, 2, 24, 15, 4, bucket)


class Identity(Mounted):
    def settings(self):
        self.enterContext(mock.patch.dict(os.environ, DUNLIN_PROCESSORS="16"))  # many gateways share each context
        self.kdc = Kdc(self.share)
        self.addCleanup(self.kdc.close)
        for principal, keytab in ("nfs/server.test", "server"), ("host/client.test", "client"), ("alice", "users"), ("bob", "users"):
            self.kdc.add(principal, keytab + ".keytab")
        self.certificate, key = self_signed(self.share)
        return (f'[nfs]\nkeytab = "{self.share}/server.keytab"\ncertificate = "{self.certificate}"\nkey = "{key}"\n'
                '[nfs.principals]\n"alice@DUNLIN.TEST" = [1500, 1600]')

    def test_F20_linux_needs_a_ticket_and_keeps_its_context_on_another_node(self):
        self.bucket("export", "home", "--clients", "127.0.0.1", "--security", "krb5i,krb5p")
        self.bucket("create", "open", "--files", "--clients", "127.0.0.1")
        secret = content(3, 1_200_001)
        (self.share / "secret").write_bytes(secret)
        guest = self.boot("kerberos.sh", "sh", options="vers=4.1,sec=krb5p,noresvport", rig=["-k", str(self.kdc.port), "-n", "client.test"])
        self.await_sign(guest, "ready")
        self.assertEqual({sha(self.get("private")), sha(self.s3.get_object(Bucket="open", Key="plain")["Body"].read())}, {sha(secret)})
        self.cluster.kill(self.serving_node())
        (self.share / "killed").touch()
        self.assertEqual(self.output(guest).splitlines(), [
            "no ticket: refused", "private: 1500 1600", "unmapped: 65534 65534", "another user: refused", "sys: refused", "krb5: refused",
            "krb5i: same bytes", "another node: same bytes"])

    def test_F20_an_export_can_demand_tls(self):
        self.bucket("create", "safe", "--files", "--clients", "127.0.0.1", "--tls", "--high-ports")
        look_up = looking_up(b"safe")
        context = ssl.create_default_context(cafile=self.certificate)
        context.set_alpn_protocols(["sunrpc"])
        for port in self.port, self.direct_port:
            with socket.create_connection(("127.0.0.1", port), 20) as line:
                self.assertEqual(exchange(line, 1, 0, look_up)[24:28], struct.pack(">I", 13))
            with socket.create_connection(("127.0.0.1", port), 20) as line:
                self.assertIn(b"STARTTLS", exchange(line, 0, 7))
                with context.wrap_socket(line, server_hostname="127.0.0.1") as secured:
                    self.assertEqual((secured.version(), secured.selected_alpn_protocol()), ("TLSv1.3", "sunrpc"))
                    self.assertEqual(exchange(secured, 1, 0, look_up)[24:28], bytes(4))
                    if os.geteuid() == 0:
                        self.assertEqual(exchange(secured, 1, 0, looking_up(b"home"))[24:28], struct.pack(">I", 1), "TLS excuses a high port")

    @unittest.skipUnless(os.geteuid() == 0, "only root has reserved ports")
    def test_F20_a_high_port_needs_the_option_also_through_a_balancer(self):
        def statuses():
            found = []
            for port in self.port, self.direct_port:
                with socket.create_connection(("127.0.0.1", port), 20) as line:
                    found.append(struct.unpack(">I", exchange(line, 1, 0, looking_up(b"home"))[24:28])[0])
                found.append(subprocess.run(["nfs-ls", f"nfs://127.0.0.1/home?version=4&nfsport={port}"], timeout=60, check=False).returncode)
            return found
        self.assertEqual(statuses(), [1, 0, 1, 0])
        wait_for("the log names the option", 10, lambda: "--high-ports" in self.cluster.logs(1000))
        self.assertIn("also from high ports", self.bucket("export", "home", "--clients", "::1", "--rule", "127.0.0.1 --high-ports"))
        wait_for("high ports are admitted", 10, lambda: statuses() == [0, 0, 0, 0])


if __name__ == "__main__":
    unittest.main()
