"""Debian's RabbitMQ and Mosquitto, and a webhook. All listen on loopback only, with and without TLS."""
import contextlib
import getpass
import http.server
import os
import signal
import socket
import ssl
import subprocess
import threading
from pathlib import Path

import pika

from tests.support.cluster import free_ports, wait_for

PASSWORD = "broker:pass-8Qz"


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def spawn(words, log, **environment):
    with open(log, "a") as output:
        return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=os.environ | environment,
                                cwd=Path(log).parent, start_new_session=True)


def kill(process):
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class RabbitMq:
    def __init__(self, folder, certificate, key):
        self.folder = Path(folder)
        self.amqp, self.amqps, self.stomp, self.stomps, self.mqtt, names, peers = free_ports(7)
        self.url = f"amqp://dunlin:{PASSWORD.replace(':', '%3A')}@127.0.0.1:{self.amqp}/%2F"
        (self.folder / "plugins").write_text("[rabbitmq_stomp, rabbitmq_mqtt, rabbitmq_auth_mechanism_ssl].")
        (self.folder / "rabbitmq.conf").write_text(
            f"listeners.tcp.1 = 127.0.0.1:{self.amqp}\nlisteners.ssl.1 = 127.0.0.1:{self.amqps}\n"
            f"stomp.listeners.tcp.1 = 127.0.0.1:{self.stomp}\nstomp.listeners.ssl.1 = 127.0.0.1:{self.stomps}\n"
            f"ssl_options.certfile = {certificate}\nssl_options.keyfile = {key}\n"
            f"mqtt.listeners.tcp.1 = 127.0.0.1:{self.mqtt}\nssl_options.cacertfile = {certificate}\nssl_options.verify = verify_peer\n"
            "ssl_options.fail_if_no_peer_cert = false\nauth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = EXTERNAL\n"
            "ssl_cert_login_from = common_name\nstomp.ssl_cert_login = true\n")
        self.environment = dict(
            HOME=folder, ERL_EPMD_ADDRESS="127.0.0.1", ERL_EPMD_PORT=str(names), RABBITMQ_NODENAME="rabbit@localhost", RABBITMQ_DIST_PORT=str(peers),
            RABBITMQ_CONFIG_FILE=f"{folder}/rabbitmq.conf", RABBITMQ_ENABLED_PLUGINS_FILE=f"{folder}/plugins",
            RABBITMQ_MNESIA_BASE=f"{folder}/rabbit", RABBITMQ_LOG_BASE=folder, RABBITMQ_LOGS="-", RABBITMQ_CONF_ENV_FILE=f"{folder}/none",
            # In the configuration file, RabbitMQ 4.0 takes a password with a colon for an encrypted one.
            RABBITMQ_DEFAULT_USER="dunlin", RABBITMQ_DEFAULT_PASS=PASSWORD,
            ERL_FLAGS="-kernel inet_dist_use_interface {127,0,0,1}")
        self.names = spawn(["epmd"], self.folder / "epmd.log", **self.environment)
        wait_for("epmd", 10, lambda: listens(names))
        self.process = self.names

    def start(self):
        self.process = spawn(["/usr/lib/rabbitmq/bin/rabbitmq-server"], self.folder / "rabbit.log", **self.environment)
        ports = self.amqp, self.amqps, self.stomp, self.stomps, self.mqtt
        wait_for("RabbitMQ", 120, lambda: self.process.poll() is not None or all(map(listens, ports)))
        assert self.process.poll() is None, (self.folder / "rabbit.log").read_text()

    def kill(self):
        kill(self.process)
        wait_for("the end of RabbitMQ", 10, lambda: not listens(self.amqp))

    def close(self):
        self.kill()
        kill(self.names)

    @contextlib.contextmanager
    def channel(self):
        with pika.BlockingConnection(pika.URLParameters(self.url)) as connection:
            yield connection.channel()

    def bind(self, topic, arguments=None):
        """Makes a durable queue that is named like the topic."""
        with self.channel() as channel:
            channel.queue_declare(topic, durable=True, arguments=arguments)
            channel.queue_bind(topic, "amq.topic", topic)

    def take(self, queue):
        """Empties the queue, and returns the properties and the body of each message."""
        with self.channel() as channel:
            count = channel.queue_declare(queue, passive=True).method.message_count
            return [channel.basic_get(queue, auto_ack=True)[1:] for _ in range(count)]


class Mosquitto:
    def __init__(self, folder, certificate, key, more=""):
        """`more` are further lines of its configuration, which follow the listener with TLS."""
        self.folder = Path(folder)
        self.mqtt, self.mqtts = free_ports(2)
        subprocess.run(["mosquitto_passwd", "-b", "-c", f"{folder}/users", "dunlin", PASSWORD], check=True)
        (self.folder / "mosquitto.conf").write_text(
            f"user {getpass.getuser()}\npassword_file {folder}/users\nlistener {self.mqtt} 127.0.0.1\n"
            f"listener {self.mqtts} 127.0.0.1\ncertfile {certificate}\nkeyfile {key}\n{more}")
        self.start()

    def start(self):
        self.process = spawn(["/usr/sbin/mosquitto", "-c", "mosquitto.conf"], self.folder / "mosquitto.log")
        wait_for("Mosquitto", 10, lambda: listens(self.mqtts))

    def close(self):
        kill(self.process)


class Webhook(http.server.ThreadingHTTPServer):
    """Keeps the path, headers and body of each request. Its answers have no length."""

    request_queue_size = 128

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.server.requests.append((self.path, self.headers, self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response_only(self.server.status)
            self.send_header("Location", "/redirected")
            self.end_headers()
            with contextlib.suppress(OSError):
                self.wfile.write(self.server.answer)

    def __init__(self, *certificate_and_key, client_ca=None):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.requests, self.status, self.answer = [], 200, b"thanks"
        if certificate_and_key:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate_and_key)
            if client_ca:
                context.verify_mode = ssl.CERT_REQUIRED
                context.load_verify_locations(client_ca)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()
