"""Client certificates at each kind of target, the Authorization header, and what `dunlin check` says about them."""
import ctypes
import shutil
import socket
import ssl
import subprocess
import tempfile
from pathlib import Path

from tests.process.events.fixtures import FOLDER, IDENTITY, WithTargets, rabbit, target
from tests.support.brokers import Mosquitto, Webhook
from tests.support.certificate import signed_by
from tests.support.cluster import BINARY, dunlin, wait_for

TOKEN = "Bearer hidden-7Kq"


class Identities(WithTargets):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp(dir=FOLDER)
        certificate, key = signed_by(IDENTITY, cls.folder, "dunlin")
        mosquitto = Mosquitto(cls.folder, *IDENTITY, more=f"cafile {IDENTITY[0]}\nrequire_certificate true\nuse_identity_as_username true\n")
        cls.hook, cls.kafka = Webhook(*IDENTITY, client_ca=IDENTITY[0]), socket.create_server(("127.0.0.1", 0))
        for server in mosquitto, cls.hook, cls.kafka:
            cls.addClassCleanup(server.close)
        Path(cls.folder, "token").write_text(TOKEN + "\n")
        cls.ports = {"https": cls.hook.server_port, "amqps": rabbit().amqps, "mqtts": mosquitto.mqtts, "stomps": rabbit().stomps}
        plain = {"secret_file": None, "ca_file": IDENTITY[0]}
        proving = plain | {"certificate_file": certificate, "key_file": key}
        tables = target("kafkas", f"kafkas://localhost:{cls.kafka.getsockname()[1]}", **proving)
        for scheme, port in cls.ports.items():
            more = {"authorization_file": f"{cls.folder}/token"} if scheme == "https" else {}
            tables += target(scheme, f"{scheme}://localhost:{port}", **proving, **more)
            tables += target(f"{scheme}-nobody", f"{scheme}://localhost:{port}", **plain, **more)
        cls.start(tables, nodes=1)

    def test_the_certificate_signs_in(self):
        rabbit().bind("dunlin.events")
        for scheme in self.ports:
            with self.subTest(scheme):
                self.command("events test", scheme)
                self.command("events test", f"{scheme}-nobody", code=1)

    def test_kafka_gets_the_certificate(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*IDENTITY)
        context.load_verify_locations(IDENTITY[0])
        context.verify_mode = ssl.CERT_REQUIRED
        self.kafka.settimeout(20)
        with subprocess.Popen([BINARY, "events", "test", self.cluster.file, "kafkas"], stderr=subprocess.DEVNULL) as command:
            with context.wrap_socket(self.kafka.accept()[0], server_side=True) as line:
                self.assertEqual(line.getpeercert()["subject"], ((("commonName", "dunlin"),),))
            command.kill()

    def test_the_authorization_header_follows_its_file_and_is_never_shown(self):
        self.command("events test", "https")
        self.assertEqual(self.hook.requests[-1][1]["Authorization"], TOKEN)
        self.assertNotIn("webhook-signature", self.hook.requests[-1][1])
        Path(self.folder, "token").write_text(TOKEN + "2")
        wait_for("the new token", 10, lambda: dunlin("events", "test", self.cluster.file, "https")
                 and self.hook.requests[-1][1]["Authorization"] == TOKEN + "2")
        shown = self.command("events") + self.command("check") + str(self.cluster.status()) + str(self.cluster.ask_admin("n1", "/nodes"))
        stored = b"".join(file.read_bytes() for file in Path(self.cluster.folder, "data").rglob("*") if file.is_file())
        self.assertNotIn(b"hidden-7Kq", shown.encode() + stored)

    def check_with(self, table):
        folder = tempfile.mkdtemp(dir=FOLDER)
        file = Path(shutil.copy(self.cluster.file, folder))
        file.write_text(file.read_text() + table)
        return dunlin("check", file).stderr

    def test_check_names_a_key_that_does_not_fit(self):
        files = {"secret_file": None, "certificate_file": f"{self.folder}/dunlin.pem", "key_file": IDENTITY[1]}
        said = self.check_with(target("odd", "amqps://localhost", **files))
        self.assertRegex(said, "key_file .* does not belong to certificate_file")

    def test_check_warns_of_scram_with_an_old_library(self):
        is_old = ctypes.CDLL("librdkafka.so.1").rd_kafka_version() < 0x02060100
        said = self.check_with(target("scram", "kafka://user@127.0.0.1", sasl_mechanism="SCRAM-SHA-256"))
        self.assertEqual("librdkafka 2.6.1 or later" in said, is_old, said)
