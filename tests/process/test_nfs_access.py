"""Users, ACLs and uploads, as Linux's client sees them with Kerberos and an id mapper. All tests share one boot of the guest."""
import grp
import json
import pathlib
import socket
import struct
import subprocess
import sys
import tempfile
import unittest

from botocore.exceptions import ClientError

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))
from tests.process.test_nfs_clients import exchange  # noqa: E402
from tests.support.cluster import Cluster, dunlin, free_ports  # noqa: E402
from tests.support.kdc import Kdc  # noqa: E402

MANY_GROUPS = "".join(f"g{gid}:x:{gid}:bob\n" for gid in range(3001, 3018))


class Access(unittest.TestCase):
    users = '[[nfs.users]]\ndomain = "dunlin.test"\npasswd = "{0}/server.passwd"\ngroup = "{0}/server.group"'
    export = ["--server-groups"]

    @classmethod
    def setUpClass(cls):
        share = cls.share = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        share.chmod(0o777)
        kdc = Kdc(share)
        cls.addClassCleanup(kdc.close)
        for principal, keytab in ("nfs/server.test", "server"), ("host/client.test", "client"), ("alice", "users"), ("bob", "users"):
            kdc.add(principal, keytab + ".keytab")
        for prefix, first in ("server.", 1500), ("", 2500):
            (share / f"{prefix}passwd").write_text(f"alice:x:{first}:{first}::/:/bin/sh\nbob:x:{first + 1}:{first + 1}::/:/bin/sh\n")
            (share / f"{prefix}group").write_text(f"alice:x:{first}:\nbob:x:{first + 1}:\nteam:x:{first + 100}:alice\n{MANY_GROUPS}")
        with open(share / "server.passwd", "a", encoding="utf-8") as table:  # The machine registers with a principal that has ids.
            table.write("host/client.test@DUNLIN.TEST:x:1700:1700:::\n")
        cls.cluster = Cluster(nodes=1, partitions=1, extra=f'[nfs]\nkeytab = "{share}/server.keytab"\n' + cls.users.format(share))
        cls.addClassCleanup(cls.cluster.close)
        port, = free_ports(1)
        file = pathlib.Path(cls.cluster.file)
        file.write_text(file.read_text().replace('name = "n1"\n', f'name = "n1"\nnfs = "127.0.0.1:{port}"\n'))
        cls.cluster.up()
        cls.bucket("create", "home", "--files", "--clients", "127.0.0.1", "--no-root-squash", *cls.export)
        cls.bucket("create", "fresh", "--files", "--clients", "127.0.0.1")
        cls.s3 = cls.cluster.s3("n1")
        cls.s3.put_object(Bucket="fresh", Key="upload", Body=b"from S3")
        cls.s3.put_object(Bucket="home", Key="dated", Body=b"old\n")
        cls.uploaded_at = cls.s3.head_object(Bucket="home", Key="dated")["LastModified"]

        (share / "access.sh").write_bytes((ROOT / "tests/process/nfs_guest/access.sh").read_bytes())
        guest = subprocess.run([ROOT / "tools/nfs/linux_nfs_client.sh", "-s", share, "-k", str(kdc.port), "-i", "dunlin.test", "-n", "client.test",
                                str(port), "/home", "vers=4.2,sec=krb5p", "sh", "/share/access.sh"], capture_output=True, text=True, check=False)
        print(guest.stdout + guest.stderr)
        assert guest.returncode == 0, cls.cluster.logs(10)
        cls.seen = {name: result.strip() for name, _, result in (line.partition(":") for line in guest.stdout.splitlines())}

    @classmethod
    def bucket(cls, verb, *words, code=0):
        done = dunlin("bucket", verb, cls.cluster.file, *words)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    def expect(self, **results):
        self.assertEqual({name: self.seen[name] for name in results}, results)

    def test_F20_chgrp_cp_and_rsync_work_with_names(self):
        self.expect(chgrp="alice:team", copy="alice:team:640 alice:team:640 team", listing="alice:team")

    def test_F20_auth_sys_keeps_numbers_and_sees_the_ids_of_the_server(self):
        self.expect(numbers="4242:4343 1500:1600")

    def test_F20_the_17th_group_counts(self):
        self.expect(groups="yes")

    def test_F24_nfs4_setfacl_grants_denies_and_is_inherited(self):
        self.expect(setfacl="A::bob@dunlin.test:rwatTnNcCy 660", inherited="secret more", denied="1", obeyed="no")

    def test_F24_a_shared_directory_keeps_working_after_sed_chmod_and_cp(self):
        self.expect(tools="", team="two more")

    def test_F16_only_the_clients_root_can_change_an_upload(self):
        self.expect(upload="65534:65534:644", overwrite="no", chmod="yes")

    def test_F16_a_fifo_and_a_device_open_at_the_first_try(self):
        self.expect(**{"special files 4.0": "open", "special files 4.1": "open"})

    def test_F16_fallocate_lengthens_a_file(self):
        self.expect(fallocate="1048576")

    def test_F16_the_content_type_follows_the_name(self):
        self.assertEqual(self.s3.head_object(Bucket="home", Key="index.html")["ContentType"], "text/html")

    def test_F16_new_bytes_with_an_older_time_count_as_modified(self):
        try:
            answer = self.s3.get_object(Bucket="home", Key="dated", IfModifiedSince=self.uploaded_at)
        except ClientError as refusal:
            self.fail(refusal)
        self.assertEqual((answer["Body"].read(), answer["LastModified"].year), (b"new\n", 2001))

    def test_F20_the_command_line_sets_shows_and_refuses_rules(self):
        self.bucket("create", "rules", "--files", "--upload-owner", "7:8")
        shown = self.bucket("export", "rules", "--clients", "10.0.0.0/8", "--read-only", "--upload-file-mode", "640",
                            "--rule", "10.1.0.0/16,::1 --all-squash --anonymous 7:8", "--rule", "10.2.0.7 --security krb5i,krb5p --no-root-squash")
        self.assertIn("rules: read-only for 10.0.0.0/8, root squashed; read-write for 10.1.0.0/16, ::1, all users squashed to 7:8; "
                      "read-write for 10.2.0.7, root trusted, only with krb5i or krb5p; uploads 0640/0755 for 7:8", shown)
        listed = {one["name"]: one["files"] for one in json.loads(self.bucket("list", "--json"))["buckets"]}
        self.assertEqual((listed["rules"]["clients"], len(listed["rules"]["rules"])), (["10.0.0.0/8"], 2))
        for option, word in (("--anonymous", "7"), ("--upload-owner", "alice:8"), ("--upload-file-mode", "9"), ("--rule", "::1 --closed"),
                             ("--rule", " --read-only")):
            self.assertIn(option, self.bucket("export", "rules", "--clients", "::2", option, word, code=2))
        self.assertIn("in two rules", self.bucket("export", "rules", "--clients", "::2", "--rule", "::2 --read-only", code=1))

    def test_F20_check_finds_a_missing_table_and_wrong_keys(self):
        text = pathlib.Path(self.cluster.file).read_text()
        other = pathlib.Path(self.cluster.file).with_name("other.toml")
        for right, wrong, complaint in (("server.group", "absent", "absent cannot be read"), ('group = "', '# "', "half of a table"),
                                        ('"dunlin.test"', '"a b"', "is not a domain"), ("[[nfs.users]]", "[[nfs.users]]\n" * 2, "has users already")):
            other.write_text(text.replace(right, wrong))
            done = dunlin("check", other, "--node", "n1")
            self.assertEqual(done.returncode, 2)
            self.assertIn(complaint, done.stdout + done.stderr)

    def test_F20_check_names_a_bad_line_and_a_member_who_is_no_user(self):
        other = pathlib.Path(self.cluster.file).with_name("other.toml")
        other.write_text(pathlib.Path(self.cluster.file).read_text().replace("server.group", "typed.group"))
        for line, code, complaint in ("team:1600:alice,bob", 2, "write it as"), ("team:x:1600:alice,bbo", 0, 'the member "bbo"'):
            (self.share / "typed.group").write_text(f"# teams\n{line}\n")
            done = dunlin("check", other, "--node", "n1")
            self.assertIn("typed.group, line 2: " + complaint, done.stdout + done.stderr)
            self.assertEqual(done.returncode, code)


def opaque(value):
    return struct.pack(">I", len(value)) + value + bytes(-len(value) % 4)


class Defaults(unittest.TestCase):
    def test_F20_without_an_entry_names_of_any_domain_come_from_the_system(self):
        cluster = Cluster(nodes=1, partitions=1)
        self.addCleanup(cluster.close)
        port, = free_ports(1)
        file = pathlib.Path(cluster.file)
        file.write_text(file.read_text().replace('name = "n1"\n', f'name = "n1"\nnfs = "127.0.0.1:{port}"\n'))
        cluster.up()
        made = dunlin("bucket", "create", file, "home", "--files", "--clients", "127.0.0.1", "--all-squash", "--anonymous", "0:0", "--high-ports")
        self.assertEqual(made.returncode, 0, made.stderr)
        line = self.enterContext(socket.create_connection(("127.0.0.1", port), 20))
        owner_group = struct.pack(">3I", 2, 0, 1 << 5)

        def change_group(name):
            """Sends PUTROOTFH, LOOKUP, SETATTR and GETATTR, and returns the status and what follows."""
            setting = struct.pack(">I16x", 34) + owner_group + opaque(opaque(name))
            reply = exchange(line, 1, 0, struct.pack(">5I", 0, 0, 4, 24, 15) + opaque(b"home") + setting + struct.pack(">I", 9) + owner_group)
            return struct.unpack(">I", reply[24:28])[0], reply[28:]
        status, results = change_group(b"daemon@example.test")
        self.assertEqual(status, 0)
        self.assertTrue(results.endswith(opaque(b"%d" % grp.getgrnam("daemon").gr_gid)), results)
        self.assertEqual(change_group(b"no such group@example.test")[0], 10039)


if __name__ == "__main__":
    unittest.main()
