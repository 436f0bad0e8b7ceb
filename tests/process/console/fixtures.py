"""Importing this module starts the one browser that all tests of the console share."""
import atexit
import contextlib
import functools
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import tempfile
import unittest
import urllib.parse

import boto3
from tests.support.brokers import Webhook
from tests.support.browser import Browser
from tests.support.cluster import Cluster, dunlin, free_ports
from tests.support.s3_client import S3Client

scratch = pathlib.Path(tempfile.mkdtemp(prefix="dunlin-console-"))
atexit.register(shutil.rmtree, scratch)
page = Browser(scratch)
atexit.register(page.driver.quit)

# The entries of the menu and the buttons that a window of 1280 by 800 does not show, although the page is scrolled to them.
OUT_OF_SIGHT = """return [...document.querySelectorAll('nav a, aside button, main button')].filter(one => {
    const own = one.getBoundingClientRect(), box = (one.closest('.scroll, nav') ?? document.body).getBoundingClientRect();
    return one.checkVisibility() && (own.right > box.right + 1 || own.bottom > box.bottom + 1);
}).map(one => one.innerText)"""


def place(**values):
    return "buckets?" + urllib.parse.urlencode(values)


def row(name):
    """Returns the XPath of the table row that has a link of this name."""
    return f'//tr[.//a[.="{name}"]]'


def row_with(text):
    return f'//tr[contains(., "{text}")]'


def card(title):
    return f'//section[header/h2="{title}"]'


def root_client(cluster, service):
    root = cluster.environment()
    return boto3.client(service, "us-east-1", endpoint_url=cluster.url("n1"), aws_access_key_id=root["AWS_ACCESS_KEY_ID"],
                        aws_secret_access_key=root["AWS_SECRET_ACCESS_KEY"])


def add_addresses(cluster, **ports):
    file = pathlib.Path(cluster.file)
    lines = "".join(f'{key} = "127.0.0.1:{port}"\n' for key, port in ports.items())
    file.write_text(file.read_text().replace('name = "n1"\n', 'name = "n1"\n' + lines))


class InBrowser(unittest.TestCase):
    def setUp(self):
        page.look_like(1280, "light")

    def tearDown(self):
        page.driver.get("about:blank")
        self.assertEqual(page.errors(), [])

    def check_looks(self, name):
        backgrounds = set()
        for width, scheme in (400, "light"), (400, "dark"), (1280, "dark"), (1280, "light"):
            page.look_like(width, scheme)
            self.assertLessEqual(page.run("return document.documentElement.scrollWidth"), width, name)
            backgrounds.add(page.run("return getComputedStyle(document.body).backgroundColor"))
            if folder := os.environ.get("DUNLIN_SCREENSHOTS"):
                page.driver.save_screenshot(f"{folder}/{type(self).__name__}-{name.split('?')[0]}-{width}-{scheme}.png")
        self.assertEqual(len(backgrounds), 2)
        self.assertEqual(page.run(OUT_OF_SIGHT), [], name)


class Served(InBrowser):
    nodes, extra = 3, ""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(nodes=cls.nodes, extra=cls.extra, roles='["database", "storage", "access", "queue", "balancer"]')
        cls.addClassCleanup(cls.cluster.close)
        cls.port, nfs = free_ports(2)
        add_addresses(cls.cluster, console=cls.port, nfs=nfs)
        cls.card = cls.cluster.up("--no-restart")
        cls.s3 = cls.cluster.s3("n1")

    def link(self, *options):
        return dunlin("console", self.cluster.file, *options).stdout.strip()

    def sign_in(self, link=None):
        page.driver.get("about:blank")
        page.driver.get(link or self.link())
        page.see("Nodes and leaders")

    def sign_in_with(self, access, secret):
        page.driver.get(f"http://127.0.0.1:{self.port}/site")
        page.run("sessionStorage.clear()")
        page.driver.get(f"http://127.0.0.1:{self.port}/")
        page.fill(access=access, secret=secret)
        page.click("Sign in")
        page.see("Sign out")

    def check_sign_out(self):
        """Signs out, and puts the tab's former session back."""
        former = page.run("return sessionStorage.session")
        page.click("Sign out")
        page.see("Use your buckets")
        self.assertNotIn("may work", page.text())
        page.driver.get(f"http://127.0.0.1:{self.port}/site")
        page.run(f"sessionStorage.session = {json.dumps(former)}")
        page.driver.get(f"http://127.0.0.1:{self.port}/")
        page.until("the node refuses the session", lambda: page.run("return sessionStorage.session") == "{}")
        page.see("Use your buckets")

    @functools.cached_property
    def iam(self):
        return root_client(self.cluster, "iam")

    def admin(self, path, **order):
        """Returns the admin API's reply, which must not be a refusal."""
        token = pathlib.Path(self.cluster.folder, "data/admin-token").read_text().strip()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.cluster.ports["n1"]["admin"], timeout=60)) as line:
            line.request("POST" if order else "GET", path, json.dumps(order) if order else None, {"Authorization": f"Bearer {token}"})
            reply = json.load(line.getresponse())
        self.assertFalse(reply.get("error") or reply.get("refusal"), reply)
        return reply

    @classmethod
    def webhook_target(cls, name, buckets):
        """Starts `hook`, and returns its table for the topology file."""
        cls.hook = Webhook()
        cls.addClassCleanup(cls.hook.close)
        (scratch / "hook-secret").write_text("a key that signs the requests of this test")
        return (f'[[target]]\nname = "{name}"\nurl = "http://127.0.0.1:{cls.hook.server_port}/"\nbuckets = "{buckets}"\n'
                f'secret_file = "{scratch}/hook-secret"')

    def bucket(self, name, versioning=None, **options):
        self.s3.create_bucket(Bucket=name, **options)
        if versioning:
            self.versioning(name, versioning)
        return {"Bucket": name}

    def versioning(self, name, status):
        self.s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": status})

    def buckets(self):
        return [one["Name"] for one in self.s3.list_buckets()["Buckets"]]

    def file_bucket(self, name, **files):
        """Returns a function that gives orders about it."""
        self.admin("/v1/buckets", action="CREATE", bucket=name, files=files)
        return lambda action, **order: self.admin("/v1/buckets", action=action, bucket=name, **order)

    def create_user(self, name, *allowed):
        """Returns the user's access key and secret."""
        iam = self.iam
        iam.create_user(UserName=name)
        if allowed:
            document = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **one} for one in allowed]}
            iam.put_user_policy(UserName=name, PolicyName="own", PolicyDocument=json.dumps(document))
        key = iam.create_access_key(UserName=name)["AccessKey"]
        return key["AccessKeyId"], key["SecretAccessKey"]

    def client_of(self, text):
        """Returns a client for the keys that a dialog or a command has shown."""
        keys = dict(re.findall(r"(AWS_\w+)=(\S+)", text))
        client = S3Client("127.0.0.1", self.cluster.ports["n1"]["s3"], {"AWS_DEFAULT_REGION": "us-east-1", **keys}, 30)
        self.addCleanup(client.close)
        return client

    def anonymous(self, path):
        line = http.client.HTTPConnection("127.0.0.1", self.cluster.ports["n1"]["s3"], timeout=30)
        self.addCleanup(line.close)
        line.request("GET", path)
        return line.getresponse().status

    def keys(self, bucket):
        return [one["Key"] for one in self.s3.list_objects_v2(Bucket=bucket).get("Contents", [])]

    def fill(self, bucket, keys, prefix=""):
        """Unsigned requests on plain sockets are many times as fast as an SDK."""
        self.s3.create_bucket(Bucket=bucket)
        self.s3.delete_public_access_block(Bucket=bucket)
        rule = {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/*"}
        self.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Statement": [rule]}))
        address = "127.0.0.1", int(self.cluster.url("n1").rsplit(":", 1)[1])
        lines = [self.enterContext(socket.create_connection(address, 60)) for _ in range(125)]
        for first in range(0, keys, len(lines)):
            for number, line in enumerate(lines, first):
                line.sendall(f"PUT /{bucket}/{prefix}{number:05} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 1\r\n\r\nx".encode())
            for line in lines:
                self.assertIn(b"HTTP/1.1 200", line.recv(4096))

    def ask(self, method, path, token="", **headers):
        line = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        self.addCleanup(line.close)
        line.request(method, path, "{}" if method == "POST" else None, {"Authorization": f"Bearer {token}", **headers})
        return line.getresponse()

    def stored(self, bucket, key):
        return self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()
