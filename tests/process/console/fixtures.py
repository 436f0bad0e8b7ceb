"""Importing this module starts the one browser that all tests of the console share."""
import atexit
import http.client
import os
import pathlib
import shutil
import tempfile
import unittest
import urllib.parse

from tests.support.browser import Browser
from tests.support.cluster import Cluster, dunlin, free_ports

scratch = pathlib.Path(tempfile.mkdtemp(prefix="dunlin-console-"))
atexit.register(shutil.rmtree, scratch)
page = Browser(scratch)
atexit.register(page.driver.quit)


def place(**values):
    return "buckets?" + urllib.parse.urlencode(values)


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

    def ask(self, method, path, token="", **headers):
        line = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        self.addCleanup(line.close)
        line.request(method, path, "{}" if method == "POST" else None, {"Authorization": f"Bearer {token}", **headers})
        return line.getresponse()

    def stored(self, bucket, key):
        return self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()
