"""Two regions from one file, entered at the home by unmodified clients (A1, A4, A5, A8), and a proxy before them (O2, O3, O5)."""
import http.client
import http.server
import json
import os
import pathlib
import signal
import socket
import ssl
import subprocess
import sys
import threading
import unittest
from unittest import mock

import boto3
from botocore.config import Config

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
sys.path.insert(0, ROOT)
from tests.process.test_clients import follow  # noqa: E402
from tests.process.test_first_object import code_of  # noqa: E402
from tests.process.test_hosts import lookup  # noqa: E402
from tests.support.cluster import BINARY, can_mount, content, dunlin, free_ports, sha  # noqa: E402
from tests.support.world import EAST, WEST, World, make_in_west  # noqa: E402

MIB = 1 << 20
world = None


def setUpModule():
    global world
    world = World()
    unittest.addModuleCleanup(world.close)
    world.up()


class InTheWest(unittest.TestCase):
    def setUp(self):
        self.env = world.east.environment()
        self.folder = pathlib.Path(world.folder)
        self.s3 = self.client()
        self.bucket = sha(self.id().encode())[:20]
        make_in_west(self.s3, self.bucket)

    def client(self, service="s3", url=None, region=EAST, **config):
        made = boto3.session.Session().client(
            service, endpoint_url=url or world.east.url("n1"), region_name=region, config=Config(**config),
            aws_access_key_id=self.env["AWS_ACCESS_KEY_ID"], aws_secret_access_key=self.env["AWS_SECRET_ACCESS_KEY"])
        self.addCleanup(made.close)
        return made


class Regions(InTheWest):
    def test_a4_the_command_line_with_its_defaults(self):
        body = content("far", 20 * MIB)
        (self.folder / "up").write_bytes(body)
        world.east.aws("s3", "cp", str(self.folder / "up"), f"s3://{self.bucket}/a b")
        self.assertIn("a b", world.east.aws("s3", "ls", f"s3://{self.bucket}", name="n2"))
        world.east.aws("s3", "cp", f"s3://{self.bucket}/a b", str(self.folder / "down"), name="n3")
        self.assertEqual(sha((self.folder / "down").read_bytes()), sha(body))
        world.east.aws("s3", "rb", "--force", f"s3://{self.bucket}")
        self.assertEqual(code_of(lambda: self.s3.head_bucket(Bucket=self.bucket))[0], 404)

    def test_a8_no_byte_lies_on_the_disks_of_the_entrance(self):
        marks = {size: f"<{size} of the west>".encode() for size in (100, 3 * MIB)}
        for size, mark in marks.items():
            self.s3.put_object(Bucket=self.bucket, Key=str(size), Body=mark * (size // len(mark)))
            self.assertIn(mark, self.s3.get_object(Bucket=self.bucket, Key=str(size))["Body"].read())
        for mark in marks.values():
            holders = [subprocess.run(["grep", "-rlaF", mark, one.folder], capture_output=True, check=False).stdout
                       for one in (world.east, world.west)]
            self.assertEqual([bool(found) for found in holders], [False, True])

    def test_presigned_urls_forms_and_buckets_in_the_host(self):
        where = {"Bucket": self.bucket, "Key": "k"}
        for version in ("s3v4", "s3"):
            link = self.client(signature_version=version).generate_presigned_url
            follow(link("put_object", {**where, "ContentType": "text/plain"}), "PUT", version.encode())
            self.assertEqual(follow(link("get_object", where), "GET"), version.encode())
        form = self.client(signature_version="s3v4").generate_presigned_post(self.bucket, "k")
        fields = [word for name, value in form["fields"].items() for word in ("--form-string", f"{name}={value}")]
        subprocess.run(["curl", "-sf", "--noproxy", "*", *fields, "-F", "file=@-", form["url"]], input=b"form", check=True)
        with mock.patch("socket.getaddrinfo", lookup):
            hosted = self.client(url=f"http://{EAST}.test:{world.east.ports['n1']['s3']}", region=WEST, s3={"addressing_style": "virtual"})
            self.assertEqual(hosted.get_object(**where)["Body"].read(), b"form")

    def test_who_may_not_write_is_not_told_to_go_on_and_a_chunked_body_that_breaks_off_is_no_object(self):
        def begin(key, headers):
            line = socket.create_connection(("127.0.0.1", world.east.ports["n1"]["s3"]), timeout=10)
            self.addCleanup(line.close)
            line.sendall(f"PUT /{self.bucket}/{key} HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n{headers}\r\n\r\n".encode())
            return line, line.recv(4096)

        self.assertIn(b" 403 ", begin("closed", "Content-Length: 999999\r\nx-dunlin-via-peer: 10.0.0.1:1")[1])
        self.s3.put_bucket_policy(Bucket=self.bucket, Policy=json.dumps({"Statement": [{
            "Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{self.bucket}/*",
            "Condition": {"IpAddress": {"aws:SourceIp": "127.0.0.1/32"}}}]}))
        for key, end in (("whole", b"0\r\n\r\n"), ("broken", b"")):
            line, first = begin(key, "Transfer-Encoding: chunked\r\nx-amz-decoded-content-length: 5\r\nx-dunlin-via-peer: 10.0.0.1:1")
            self.assertIn(b" 100 ", first)
            line.sendall(b"2\r\nhe\r\n3\r\nllo\r\n" + end)
            if not end:
                line.shutdown(socket.SHUT_WR)
            self.assertIn(b" 200 " if end else b" 400 ", line.recv(4096))
        self.assertEqual([one["Key"] for one in self.s3.list_objects_v2(Bucket=self.bucket)["Contents"]], ["whole"])

    def test_users_are_managed_from_the_other_region_and_it_makes_sessions(self):
        iam = self.client("iam", world.west.url("n2"), WEST)
        iam.create_user(UserName="wanda")
        self.assertEqual(self.client("iam").get_user(UserName="wanda")["User"]["UserName"], "wanda")
        self.assertTrue(self.client("sts", world.west.url("n1"), WEST).get_session_token()["Credentials"]["SessionToken"])

    def test_a_gate_is_for_regions_alone(self):
        def ask(context, headers):
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection("127.0.0.1", world.east.ports["n1"]["gate"], context=context, timeout=10)
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/directory", b"\x22\x00", headers)  # follow, from the beginning
            answer = connection.getresponse()
            return answer.status, answer.read()

        def showing(folder, ca_folder):
            chain = self.folder / "chain.pem"
            chain.write_text(pathlib.Path(folder, "certificate.pem").read_text() + pathlib.Path(ca_folder, "ca.pem").read_text())
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_cert_chain(chain, os.path.join(folder, "key.pem"))
            return context

        other = World(nodes=1)
        self.addCleanup(other.close)
        dunlin("init", other.west.file)
        stranger, friend = (os.path.join(one.west.folder, "data/tls/n1") for one in (other, world))
        self.assertRaises(OSError, ask, ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), {})
        self.assertIn(b"has not joined this home region", ask(showing(stranger, stranger), {})[1])
        self.assertEqual(ask(showing(stranger, stranger), {"x-dunlin-via-id": "1"})[0], 503)
        self.assertEqual(ask(showing(stranger, friend), {})[0], 403)
        self.assertIn(WEST.encode(), ask(showing(friend, friend), {})[1])

    def test_orders_that_cannot_be_carried_out_say_why(self):
        for words, why in ((("invite", world.west.file, "x"), "only the home"), (("invite", world.file, WEST), "already"),
                           (("invite", world.file, "No Name"), "not a region"), (("join", world.west.file, "rubbish"), "not a complete token"),
                           (("revoke", world.file, "nowhere"), "no region"), (("leave", world.file), "no other home")):
            done = dunlin("region", *words)
            self.assertEqual(done.returncode, 1, words)
            self.assertIn(why, done.stderr)
        self.assertIn("joined", world.up())

    def test_a_file_of_regions_that_cannot_be_one_store_says_why(self):
        file, solo = self.folder / "wrong.toml", os.path.join(ROOT, "tools/topologies/solo.toml")
        for files, why in (([], "a list of topology files"), ("east.toml", "a list of topology files"), (["gone.toml"], "no such file"),
                           ([world.east.file] * 2, f"is region {EAST} too"), ([world.west.file, solo], "no node has a gate")):
            file.write_text(f"regions = {json.dumps(files)}\n")
            for words in (["check"], ["up", "--detach"]):
                done = dunlin(*words, str(file))
                self.assertEqual(done.returncode, 2, (words, files))
                self.assertIn(why, done.stderr)


class Proxies(InTheWest):
    def start(self, *words, wrap=(), **env):
        proxy = subprocess.Popen([*wrap, BINARY, "proxy", *words], env={**os.environ, **self.env, **env}, text=True,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(proxy.communicate)
        self.addCleanup(proxy.kill)
        return proxy, proxy.stdout.readline()

    def light(self, proxies, *words, **env):
        return subprocess.run([BINARY, *words], env={"DUNLIN_PROXY": proxies, **env}, capture_output=True, timeout=60, check=False)

    def test_o3_o5_clients_without_keys_put_get_and_list(self):
        path = str(self.folder / "light.sock")
        self.start("--socket", path)
        self.assertEqual(os.stat(path).st_mode & 0o777, 0o660)
        for size in (0, 10, 2 * MIB + 1):
            name, body = f"{self.bucket}/../ü {size}?", content(size, size)
            (self.folder / "from").write_bytes(body)
            self.assertEqual(self.light(path, "put", str(self.folder / "from"), name).stderr, b"")
            self.assertEqual(self.light(path, "get", name).stdout, body)
            self.assertEqual(self.s3.get_object(Bucket=self.bucket, Key=f"../ü {size}?")["Body"].read(), body)
            example = subprocess.run([sys.executable, f"{ROOT}/tools/examples/get.py", path, name], capture_output=True, check=True)
            self.assertEqual(example.stdout, body)
        self.assertEqual(len(self.light(path, "ls", self.bucket).stdout.splitlines()), 3)
        self.s3.put_object(Bucket=self.bucket, Key="sealed", Body=body, ServerSideEncryption="AES256")
        self.assertEqual(self.light(path, "get", f"{self.bucket}/sealed").stdout, body)
        missing = self.light(path, "get", f"{self.bucket}/none", str(self.folder / "none"))
        self.assertEqual((missing.returncode, b"NoSuchKey" in missing.stderr, list(self.folder.glob("none*"))), (1, True, []))

    def test_a_put_outlives_the_admin_token_of_its_plan(self):
        path, commits = str(self.folder / "renewed.sock"), []
        self.start("--socket", path)

        class RenewsBeforeCommits(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                is_commit = self.path.startswith("/v1/commits/")
                if is_commit:
                    dunlin("renew", "token", world.west.file, "--overlap", "0")
                proxy = http.client.HTTPConnection("proxy")
                with socket.socket(socket.AF_UNIX) as proxy.sock:
                    proxy.sock.connect(path)
                    proxy.request(self.command, self.path, self.rfile.read(int(self.headers["Content-Length"])))
                    answer = proxy.getresponse()
                    said = answer.read()
                if is_commit:
                    commits.append(answer.status)
                self.send_response_only(answer.status)
                self.end_headers()
                self.wfile.write(said)

            do_PUT = do_POST

        between = http.server.HTTPServer(("127.0.0.1", 0), RenewsBeforeCommits)
        threading.Thread(target=between.serve_forever).start()
        self.addCleanup(between.server_close)
        self.addCleanup(between.shutdown)
        body = content("renewed", MIB + 1)
        (self.folder / "from").write_bytes(body)
        put = self.light(f"http://127.0.0.1:{between.server_port}", "put", str(self.folder / "from"), f"{self.bucket}/k")
        self.assertEqual((commits, put.stderr), ([400], b""))
        self.assertEqual(self.s3.get_object(Bucket=self.bucket, Key="k")["Body"].read(), body)

    def test_o2_several_hosts_share_one_over_tls(self):
        address, token = f"127.0.0.1:{free_ports(1)[0]}", "a token of some length"
        certificate, key = str(self.folder / "proxy.pem"), str(self.folder / "proxy.key")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=proxy",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key], check=True, capture_output=True)
        self.assertIn("DUNLIN_PROXY_TOKEN", self.start("--listen", address)[1])
        self.start("--listen", address, "--certificate", certificate, "--key", key, DUNLIN_PROXY_TOKEN=token)
        self.s3.put_object(Bucket=self.bucket, Key="k", Body=b"shared")
        words = (f"https://{address}", "get", f"{self.bucket}/k")
        self.assertEqual(self.light(*words, AWS_CA_BUNDLE=certificate, DUNLIN_PROXY_TOKEN=token).stdout, b"shared")
        self.assertIn(b"AccessDenied", self.light(*words, AWS_CA_BUNDLE=certificate, DUNLIN_PROXY_TOKEN="guess").stderr)
        self.assertIn(b"certificate", self.light(*words, DUNLIN_PROXY_TOKEN=token).stderr)

    def test_one_that_is_killed_under_load_is_passed_over_and_its_socket_taken_again(self):
        first, second = str(self.folder / "first.sock"), str(self.folder / "second.sock")
        proxy = self.start("--socket", first)[0]
        self.start("--socket", second)
        self.assertIn("another proxy", self.start("--socket", first)[1])
        self.assertIn("is not a socket", self.start("--socket", world.file)[1])
        body, got = content("loaded", MIB + 1), []
        self.s3.put_object(Bucket=self.bucket, Key="k", Body=body)

        def read(kills):
            for count in range(8):
                got.append(self.light(f"{first},{second}", "get", f"{self.bucket}/k").stdout == body)
                if kills and count == 3:
                    proxy.send_signal(signal.SIGKILL)

        readers = [threading.Thread(target=read, args=(number == 0,)) for number in range(4)]
        for step in ("start", "join"):
            for reader in readers:
                getattr(reader, step)()
        self.assertEqual(got, [True] * 32)
        self.assertTrue(os.path.exists(first))
        self.assertIn("listens", self.start("--socket", first)[1])
        self.assertEqual(self.light(first, "get", f"{self.bucket}/k").stdout, body)

    @unittest.skipUnless(can_mount(), "no small file systems here")
    def test_a_full_disk_is_told_at_the_start_and_means_nothing_later(self):
        small = self.folder / "small"
        small.mkdir()
        self.s3.put_object(Bucket=self.bucket, Key="k", Body=b"still")

        def on_disk(inodes):
            script = f'mount -t tmpfs -o size=4k,nr_inodes={inodes} tmpfs {small} && head -c 4096 /dev/zero >{small}/all && exec "$@"'
            return self.start("--socket", f"{small}/p", wrap=("unshare", "-rm", "sh", "-c", script, "sh"))

        self.assertIn("file system is full", on_disk(2)[1])
        proxy = on_disk(9)[0]
        self.assertEqual(self.light(f"/proc/{proxy.pid}/root{small}/p", "get", f"{self.bucket}/k").stdout, b"still")


if __name__ == "__main__":
    unittest.main()
