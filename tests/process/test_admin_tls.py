"""TLS at the admin port. The tests run in a network namespace of their own, which has an address beyond loopback."""
import base64
import hashlib
import http.client
import http.server
import json
import os
import pathlib
import resource
import shutil
import socket
import ssl
import subprocess
import sys
import threading
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support import namespaces  # noqa: E402
from tests.support.cluster import Cluster, dunlin, free_ports, wait_for  # noqa: E402
from tests.support.s3_client import S3Client  # noqa: E402

HOST = "10.77.0.1"


class Tls(unittest.TestCase):
    def make(self, admin="", nodes=1, host=HOST):
        self.cluster = Cluster(nodes=nodes, partitions=1, hosts=[host] * nodes)
        self.addCleanup(self.cluster.close)
        self.file, self.data = pathlib.Path(self.cluster.file), pathlib.Path(self.cluster.folder, "data")
        self.file.write_text(self.file.read_text().replace("[admin]\ninsecure = true\n", f"[admin]\n{admin}\n"))
        return self.cluster

    def connect(self, name, port=None):
        trust = ssl.create_default_context(cafile=self.data / "tls/n1/ca.pem")
        with socket.create_connection((self.cluster.hosts["n1"], port or self.cluster.ports["n1"]["admin"]), 10) as plain:
            return trust.wrap_socket(plain, server_hostname=name)

    def ask(self, path="/status", name=None):
        line = http.client.HTTPConnection(self.cluster.hosts["n1"], self.cluster.ports["n1"]["admin"], timeout=10)
        self.addCleanup(line.close)
        if name:
            line.sock = self.connect(name)
        line.request("GET", path, headers={"Authorization": "Bearer " + (self.data / "admin-token").read_text().strip()})
        return line.getresponse().status

    def succeed(self, *words):
        done = dunlin(*map(str, words))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def use_every_client(self):
        """The commands, a backup and the shell each have their own HTTP client."""
        self.cluster.wait_verdict("ok")
        self.succeed("ready", self.file)
        s3 = S3Client(self.cluster.hosts["n1"], self.cluster.ports["n1"]["s3"], self.cluster.environment())
        self.addCleanup(s3.close)
        self.assertEqual(s3.request("PUT", "/kept").status, 200)
        self.succeed("backup", "create", self.file, self.data / "archive")
        scenario = self.data / "look.lua"
        scenario.write_text("expect(#status() > 0)\nexpect(next(event_targets()) == nil)\n")
        self.succeed("run", self.file, scenario)

    def test_lasting_secrets_stay_off_the_network(self):
        ports = self.make().ports["n1"] | {"console": free_ports(1)[0]}
        text = self.file.read_text().replace('name = "n1"\n', f'name = "n1"\nconsole = "{HOST}:{ports["console"]}"\n')
        self.file.write_text(text.replace("[s3]\n", '[console]\ninsecure = true\noperators = true\n[s3]\ntrusted_proxies = ["127.0.0.2"]\n'))
        before = resource.getrlimit(resource.RLIMIT_CORE)
        self.addCleanup(resource.setrlimit, resource.RLIMIT_CORE, before)
        resource.setrlimit(resource.RLIMIT_CORE, (before[1], before[1]))
        self.cluster.up()
        admin, personal = (self.data / "admin-token").read_text().strip(), self.succeed("operator", "add", self.file, "alice").strip()

        def send(port, path, token="", body=None, source=HOST, **headers):
            line = http.client.HTTPConnection(HOST, ports[port], timeout=10, source_address=(source, 0))
            self.addCleanup(line.close)
            line.request("GET" if body is None else "POST", path, body, headers | ({"Authorization": f"Bearer {token}"} if token else {}))
            answer = line.getresponse()
            return answer.status, answer.read().decode()
        proxied = {"X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "https"}

        with self.subTest("tokens at the console"):
            for token in admin, personal:
                ways = ({}, {"source": "127.0.0.1", **proxied}, {"source": "127.0.0.1", "Host": "192.0.2.1", "Origin": "http://192.0.2.1"},
                        {"source": "127.0.0.1"}, {"source": "127.0.0.2", **proxied})
                self.assertEqual([send("console", "/api/session", token, "{}", **one)[0] for one in ways], [403, 403, 403, 200, 200])
            ticket = json.loads(send("console", "/api/session", self.succeed("console", self.file).split("=")[1].strip(), "{}")[1])["ticket"]
            self.assertEqual([send("console", "/api/node/n1/v1/operators", ticket, json.dumps({"action": one, "name": "alice"}))[0]
                              for one in ("ISSUE_TOKEN", "LIST")], [403, 200])
        with self.subTest("passwords"):
            self.assertIn("Use HTTPS", send("console", "/sign-in/directory", body='{"name": "a", "password": "b"}')[1])
            self.assertIn("Use HTTPS", send("s3", "/?Action=AssumeRoleWithLDAPIdentity&LDAPUsername=a&LDAPPassword=b", body="")[1])
        with self.subTest("a proxy on the machine of the admin port"):
            self.assertEqual([send("admin", "/status", admin, source="127.0.0.1", **one)[0]
                              for one in ({}, proxied, proxied | {"X-Forwarded-Proto": "http"})], [200, 200, 403])
        s3 = S3Client(HOST, ports["s3"], self.cluster.environment())
        self.addCleanup(s3.close)
        self.assertEqual([s3.request("PUT", one).status for one in ("/payroll", "/payroll/dismissals")], [200, 200])
        with self.subTest("SSE-C"):
            key, name = b"k" * 32, "x-amz-server-side-encryption-customer-"
            own = {name + "algorithm": "AES256", name + "key": base64.b64encode(key).decode(),
                   name + "key-md5": base64.b64encode(hashlib.md5(key).digest()).decode()}
            self.assertIn(b"Use HTTPS", s3.request("PUT", "/payroll/own", headers=own).body)
        with self.subTest("monitoring"):
            monitoring, reading = (self.succeed("admin", one, self.file).strip() for one in ("monitoring-token", "reading-token"))
            self.assertEqual([send("admin", path, token, source="127.0.0.1")[0]
                              for token in (monitoring, reading) for path in ("/metrics", "/requests/")], [200, 403, 200, 200])
            for token, why in (monitoring, "only /metrics"), ("wrong", "refuses our admin token"), ("dunlin-op-wrong", "unknown, or it was"):
                with mock.patch.dict(os.environ, DUNLIN_TOKEN=token):
                    done = dunlin("status", self.file)
                self.assertEqual((done.returncode, done.stdout), (1, ""))
                self.assertIn(why, done.stderr)
            for path in "/metrics", "/health/live", "/health/ready":
                self.assertNotRegex(send("admin", path, monitoring, source="127.0.0.1")[1], "dismissals|alice")
        with self.subTest("core dumps"):
            self.assertEqual(resource.prlimit(self.cluster.pid("n1"), resource.RLIMIT_CORE)[0], 0)

    def test_u7_a_file_without_insecure_needs_tls_beyond_loopback(self):
        self.make().up()
        self.use_every_client()
        self.assertEqual([self.ask(name="n1"), self.ask(), self.ask("/metrics"), self.ask("/health/ready")], [200, 403, 403, 200])
        self.assertRaises(ssl.SSLCertVerificationError, self.connect, "n2")

        # An operator's own machine has only the file, a token and the CA's certificate.
        desk = self.data / "desk/cluster.toml"
        desk.parent.mkdir()
        shutil.copy(self.file, desk)
        former = shutil.copy(self.data / "tls/n1/ca.pem", desk.parent)
        token = self.succeed("operator", "add", self.file, "alice").strip()
        with mock.patch.dict(os.environ, DUNLIN_TOKEN=token):
            self.assertIn("DUNLIN_CA_FILE", dunlin("operator", "whoami", desk).stderr)
            with mock.patch.dict(os.environ, DUNLIN_CA_FILE=former):
                self.assertEqual(self.succeed("operator", "whoami", desk), "alice may read\n")

        with self.connect("n1") as line:
            before = line.getpeercert()["serialNumber"]
        self.succeed("renew", "certificates", self.file)
        with self.connect("n1") as line:
            self.assertNotEqual(line.getpeercert()["serialNumber"], before)
        self.succeed("renew", "ca", self.file)
        self.assertEqual(self.ask(name="n1"), 200)
        with mock.patch.dict(os.environ, DUNLIN_CA_FILE=former):
            self.assertIn("the TLS handshake failed", dunlin("operator", "list", self.file).stderr)

    def test_insecure_keeps_plain_http_and_require_tls_ends_it(self):
        for admin, host, plain in ("insecure = true", HOST, 200), ("", "127.0.0.1", 200), ("require_tls = true", "127.0.0.1", 403):
            with self.subTest(admin):
                self.make(admin, host=host).up()
                self.assertEqual([self.ask(), self.ask(name="n1")], [plain, 200])
                if plain == 403:
                    self.use_every_client()
                self.doCleanups()

    def test_silent_connections_give_way(self):
        self.make().up()
        for _ in range(80):
            self.addCleanup(socket.create_connection((HOST, self.cluster.ports["n1"]["admin"])).close)
        wait_for("a status gets through", 5, lambda: dunlin("ready", self.file).returncode == 0)

    def test_a_served_cluster_grows_over_tls(self):
        self.make()
        self.data.mkdir()

        def serve(name, port, *words):
            with open(self.data / f"{name}.log", "w", encoding="utf-8") as log:
                node = subprocess.Popen([os.environ["DUNLIN_BINARY"], "serve", self.data / name, "--listen", "0.0.0.0", "--advertise", HOST,
                                         "--address", f":{port}", *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            self.addCleanup(node.wait)
            self.addCleanup(node.kill)
            wait_for(f"{name} is ready", 60, lambda: dunlin("ready", self.data / name).returncode == 0)

        # The namespace has no other listener, so the ports are free.
        serve("first", 9000)
        invitation = self.data / "invitation"
        self.succeed("grow", self.data / "first", "--invitation", invitation, "--copies", "1")
        # A cluster that was founded without TLS has passed this on to each node that joined it.
        inherited = json.loads(invitation.read_text())
        inherited["settings"]["admin.insecure"] = "true"
        invitation.write_text(json.dumps(inherited))
        serve("second", 9100, "--join", invitation)
        for name, port in ("first", 9004), ("second", 9104):
            for host, expected in (HOST, 403), ("127.0.0.1", 401):
                line = http.client.HTTPConnection(host, port, timeout=10)
                self.addCleanup(line.close)
                line.request("GET", "/status")
                self.assertEqual(line.getresponse().status, expected)
            self.succeed("operator", "list", self.data / name)

    def test_a_node_without_tls_gets_no_token_and_needs_a_stop_of_all_nodes(self) -> None:
        tokens = []

        class WithoutTls(http.server.BaseHTTPRequestHandler):
            """Answers as the admin port of release 17 does."""

            def handle(self) -> None:
                if self.connection.recv(1, socket.MSG_PEEK).isalpha():
                    super().handle()
                else:
                    self.connection.recv(65536)
                    self.wfile.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")

            def do_GET(self) -> None:
                tokens.extend(self.headers.get_all("Authorization", []))
                self.send_response_only({"/health/live": 200, "/status": 401}.get(self.path, 404))
                self.send_header("Content-Length", "0")
                self.end_headers()

        self.make("insecure = true")
        self.succeed("init", self.file)
        server = http.server.ThreadingHTTPServer((HOST, self.cluster.ports["n1"]["admin"]), WithoutTls)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        for flags in [], ["--check"]:
            done = dunlin("upgrade", self.file, *flags)
            self.assertEqual(done.returncode, 1)
            self.assertIn("on n1: stop all nodes", done.stderr)
        self.assertIn("dunlin upgrade --check", json.dumps(self.cluster.status()))
        self.assertEqual(tokens, [])


if __name__ == "__main__":
    if not namespaces.is_inside():
        if why := namespaces.refusal():
            print(f"skipped: {why}")
            sys.exit(77)
        os.execvp("unshare", namespaces.inside([sys.executable, "-B", *sys.argv]))
    namespaces.run("ip", "link", "set", "lo", "up")
    namespaces.run("ip", "addr", "add", HOST + "/32", "dev", "lo")
    unittest.main(warnings="ignore")
