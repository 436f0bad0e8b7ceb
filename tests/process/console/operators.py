"""U5: these tests drive the operators' pages and their sign-in."""
import hmac
import http.client
import itertools
import json
import os
import pathlib
import re
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from tests.process.console.fixtures import Served, page, scratch
from tests.support.cluster import content, dunlin, free_ports
from tests.support.s3_client import S3Client

USER_PAGES = {"buckets": ("buckets", "kept"), "folder": ("buckets?bucket=kept", "note"), "object": ("buckets?bucket=kept&object=note", "still here"),
              "versions": ("buckets?bucket=kept&show=Versions", "note"), "settings": ("buckets?bucket=kept&show=Settings", "Versioning"),
              "users": ("users", "root"), "replication": ("replication", "No bucket has")}
OPERATOR_PAGES = {"overview": "Nodes and leaders", "nodes": "certificate until", "partitions": "0x0000000000000000", "caches": "cluster_map",
                  "balance": "All settings in use", "files": "Sessions", "regions": "not connected", "requests": "Refresh",
                  "actors?name=partition/0": "term:", "log": "node.started", "pools": "No node belongs", "jobs": "recode\tn1",
                  "damage": "No object or file is known to be lost", "settings": "target.thumbnails", "backups": "takes no backups",
                  "sealing": "seals new data"}


class Operators(Served):
    extra = f'[[target]]\nname = "thumbnails"\nurl = "amqp://127.0.0.1:{free_ports(1)[0]}"\nbuckets = "*"'

    def test_U5_every_page_shows_the_cluster(self):
        self.s3.create_bucket(Bucket="traced")
        self.cluster.s3("n2").put_object(Bucket="traced", Key="large", Body=content(1, 100_000))
        link = re.search(r"http\S+#code=\S+", self.card)[0]
        self.sign_in(link)
        self.assertNotIn("code", page.driver.current_url)
        page.see("The cluster is healthy")
        for name, words in OPERATOR_PAGES.items():
            page.go(name)
            page.see(words)
            self.assertEqual(page.find("[role=alert]"), [], page.text())
            self.check_looks(name)
        page.go("requests")
        page.click("PUT /traced/large")
        page.see("write a page at n3")
        self.check_looks("waterfall")
        page.go("requests?show=Failed")
        self.assertNotIn("/traced/large", page.text())
        page.driver.get(link)
        page.see("the link is used")
        self.check_looks("sign-in")

    def test_actions_show_their_commands_and_take_effect(self):
        self.sign_in()
        page.go("caches")
        self.assertEqual(page.act("Set", '//tr[td="bucket"]', staleness_max="7s"), "")
        self.assertIn('"staleness_max_ms": 7000', json.dumps(self.cluster.ask_admin("n3", "/coherence")))
        self.assertIn("is not a duration", page.act("Set", '//tr[td="bucket"]', staleness_max="soon"))
        page.go("files")
        self.assertEqual(page.act("Create file bucket", bucket="home", clients="10.0.0.0/8"), "")
        page.see("squashed")
        page.go("partitions")
        page.click("Split")
        page.see("dunlin partition split FILE 1")
        page.see("partition 4 takes")
        self.check_looks("plan")
        self.assertEqual(len(self.cluster.status()["partitions"]), 4)
        page.click("Split", "//dialog")
        page.until("a fifth partition", lambda: len(page.find("tbody tr")) == 5, 60)
        page.go("nodes")
        page.click("Drain")
        page.until("the refusal of a drain without a spare node", lambda: page.find("dialog [role=alert]") and "Show plan" in page.text())

    def test_a_class_needs_enough_nodes(self):
        self.s3.create_bucket(Bucket="films")
        self.s3.put_object(Bucket="films", Key="one", Body=content(1, 2 << 20))
        self.sign_in()
        page.go("classes")
        self.assertIn("needs 6 storage nodes", page.act("Add class", name="wide", protection="4+2"))
        self.assertEqual(page.act("Add class", name="thin", protection="2+1"), "")
        page.see("2+1, 1 per host")
        self.check_looks("classes")
        page.go("classes?bucket=films")
        self.check_looks("protection")

    def test_a_dead_target_shows_its_backlog_and_its_error(self):
        self.s3.create_bucket(Bucket="told")
        rules = {"QueueConfigurations": [{"QueueArn": "arn:aws:sqs:us-east-1:000000000000:thumbnails", "Events": ["s3:ObjectCreated:*"]}]}
        self.s3.put_bucket_notification_configuration(Bucket="told", NotificationConfiguration=rules, SkipDestinationValidation=True)
        self.s3.put_object(Bucket="told", Key="one")
        self.addCleanup(dunlin, "events", "purge", self.cluster.file, "thumbnails")
        self.sign_in()
        page.go("events")
        page.see("\t1 (")
        page.see("cannot be reached")
        self.check_looks("events")
        self.assertIn("did not take the test event", page.act("Test"))

    def test_a_reading_session_has_no_actions_and_no_data(self):
        self.sign_in(self.link("--reading"))
        page.go("partitions")
        self.assertEqual([one.text for one in page.find("button")], ["Sign out"])
        self.assertIsNone(json.loads(page.run("return sessionStorage.session"))["signer"])

    def test_tickets_expire_and_links_work_on_one_node(self):
        token = pathlib.Path(self.cluster.folder, "data/admin-token").read_bytes().strip()

        def sealed(seconds, node=""):
            claim = f"a{int((time.time() + seconds) * 1000)}"
            return f"{claim}-{hmac.digest(token, f'console/{node}/{claim}'.encode(), 'sha256').hex()}"
        self.assertEqual([self.ask("GET", "/api/cluster", sealed(left)).status for left in (300, -1)], [200, 401])
        links = sealed(300, "n1"), sealed(300, "n2"), sealed(-1, "n1")
        self.assertEqual([self.ask("POST", "/api/session", one).status for one in links], [200, 401, 401])

    def test_every_route_checks_its_ticket(self):
        token = pathlib.Path(self.cluster.folder, "data/admin-token").read_text().strip()
        tokens = token, dunlin("admin", "reading-token", self.cluster.file).stdout.strip()
        admin, reader = (json.load(self.ask("POST", "/api/session", one))["ticket"] for one in tokens)
        views = "status coherence balance layout actors requests traffic v1/buckets nfs-clients nfs-locks/home".split()
        routes = [("GET", path, 200, 200) for path in ["cluster", "all/traffic", *(f"node/n2/{one}" for one in views)]]
        routes += [("POST", f"node/n2/{one}", 403, 400) for one in ("layout", "cache", "balance", "quota")]
        routes += [("POST", f"node/n2/v1/{one}", 403, 200) for one in ("settings", "backups")]
        routes += [("POST", f"node/n2/{one}", 404, 404) for one in ("backup", "inspect", "recover", "faults", "nodes", "region")]
        routes += [("POST", "node/n2/v1/audit/records", 403, 200)]
        routes += [("GET", "node/n2/log", 403, 200), ("POST", "node/n2/v1/buckets", 403, 200), ("GET", "all/log", 404, 404),
                   ("GET", "node/n9/status", 404, 404)]
        strangers = "", token, "a" + reader[1:], reader.replace("-", "0-"), self.link().split("=")[1]
        for method, path, *expected in routes:
            self.assertEqual([self.ask(method, f"/api/{path}", one).status for one in (*strangers, reader, admin)], [401] * 5 + expected, path)
            self.doCleanups()
        self.assertEqual(self.ask("POST", "/api/session", admin).status, 401, "a ticket renews itself")
        self.assertEqual(self.ask("GET", "/api/cluster", admin, Origin=self.cluster.url("n1")).status, 403)
        self.assertEqual(self.ask("GET", "/", Host="other.example").status, 421)

        listing = {"Pass-Method": "GET", "Pass-Target": "/", "Pass-Header-Host": "127.0.0.1"}
        passed = self.ask("POST", "/pass", admin, **listing)
        self.assertEqual((passed.getheader("Pass-Status"), passed.getheader("Content-Type")), ("403", "application/octet-stream"))
        self.assertEqual(self.ask("GET", "/pass", **listing).status, 404)
        for wrong in {"Pass-Target": "/a b"}, {"Pass-Method": "CONNECT"}, {"Pass-Header-X-Forwarded-For": "10.0.0.1"}:
            self.assertEqual(self.ask("POST", "/pass", **listing | wrong).status, 400)


class Customers(Served):
    nodes = 1

    def test_a_kms_key_is_disabled_and_another_is_created(self):
        self.sign_in()
        page.go("kms")
        page.see("built-in key store")
        page.act("Disable")
        page.see("disabled")
        page.act("Create key", name="payroll")
        page.see("key/payroll")
        self.check_looks("kms")
        keys = json.loads(dunlin("kms", "list", self.cluster.file, "--json").stdout)["keys"]
        self.assertEqual({key["name"]: key["enabled"] for key in keys}, {"default": False, "payroll": True})

    def test_F15_a_tenant_is_created_and_its_usage_shows(self):
        self.sign_in()
        page.go("tenants")
        keys = dict(re.findall(r"(AWS_\w+)=(\S+)", page.act("Create tenant", name="acme")))
        client = S3Client("127.0.0.1", self.cluster.ports["n1"]["s3"], {**self.cluster.environment(), **keys})
        self.addCleanup(client.close)
        self.assertEqual([client.request("PUT", "/billed").status, client.request("PUT", "/billed/a", body=bytes(3072)).status], [200, 200])
        page.see("acme")
        page.act("Suspend")
        page.see("suspended")
        self.check_looks("tenants")
        self.assertEqual(client.request("GET", "/billed/a").status, 403)
        page.go("usage")
        page.fill(tenant="acme")
        page.click("Search")
        page.see("billed")
        self.assertRegex(page.text(), r"billed\s+space\s+1\s+3(.0)? KiB")
        self.check_looks("usage")


class Degraded(Served):
    def test_U5_a_paused_node_and_a_dead_majority(self):
        pids = {name: self.cluster.pid(name) for name in self.cluster.names}
        self.s3.create_bucket(Bucket="kept")
        self.s3.put_object(Bucket="kept", Key="note", Body=b"still here")
        self.sign_in()
        os.kill(pids["n3"], signal.SIGSTOP)
        try:
            page.see("The cluster is degraded")
            page.see("Last heard")
            for name, (where, words) in USER_PAGES.items():
                page.go(where)
                page.see(words)
                self.check_looks(name)
            os.kill(pids["n2"], signal.SIGKILL)
            self.sign_in()
            page.see("The cluster is down")
            for name, words in {**OPERATOR_PAGES, "pools": "the root partition does not answer", "damage": "got no answer",
                                "settings": "root partition does not answer", "sealing": "Sealing keys"}.items():
                page.go(name)
                page.see(words)
                self.check_looks(name)
            page.go("buckets")
            self.assertTrue(page.find("[role=alert]"))
            self.check_looks("buckets-down")
        finally:
            os.kill(pids["n3"], signal.SIGKILL)
        page.go("overview")
        os.kill(pids["n1"], signal.SIGKILL)
        page.see("These data are")
        self.assertTrue(page.find(".old .node"))
        self.assertIn("no node with a console answers", dunlin("console", self.cluster.file).stderr)


class Exposed(Served):
    nodes, extra = 1, '[console]\nhosts = ["store.example"]'

    def test_other_machines_need_tls_and_operators_need_consent(self):
        self.assertEqual(self.ask("GET", "/", Host="store.example").status, 200)
        self.assertEqual(self.ask("POST", "/api/session", self.link().split("=")[1]).status, 403)
        file = scratch / "open.toml"
        file.write_text(pathlib.Path(self.cluster.file).read_text().replace('console = "127.0.0.1', 'console = "10.0.0.1'))
        self.assertIn("without TLS", dunlin("check", str(file)).stderr)


class Clients(Served):
    nodes, extra = 1, '[nfs]\nclients = ["127.0.0.1"]'

    def test_connections_file_sessions_and_locks_are_listed(self):
        self.sign_in()
        line = http.client.HTTPConnection("127.0.0.1", self.cluster.ports["n1"]["balancer"], timeout=30)
        self.addCleanup(line.close)
        line.request("GET", "/")
        page.go("balance")
        page.see(f"127.0.0.1:{line.sock.getsockname()[1]}")
        self.check_looks("balance")
        (scratch / "mount.lua").write_text("""
            file_bucket "/home"
            local client = files("n1", "/home")
            for number = 1, 320 do
              local file = client:open("f" .. number, "w").file
              expect(file:lock(number).ok, "refused")
              if number == 1 then file:unlock() end
              if number == 2 then file:unlock(10, 990) end
            end
            print("inode=" .. client:stat("f2").inode)""")
        ran = dunlin("run", self.cluster.file, str(scratch / "mount.lua"), "--live")
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        page.go("files")
        page.until("the session", lambda: re.search(r"Served by.*127\.0\.0\.1.*n1", page.text(), re.S))
        self.check_looks("files")
        inode, client = re.search(r"inode=(\d+)", ran.stdout)[1], page.find("td code")[0].text
        page.click("home")
        page.click("Locks")
        page.see(f"{inode}\t2 to 9\twrite\t{client}")
        self.check_looks("locks")
        page.click("Next page")
        page.see("320 to end")
        listed = dunlin("bucket", "locks", self.cluster.file, "home").stdout
        self.assertEqual(re.findall("bytes (.*):", listed), ["2 to 9", *(f"{first} to end" for first in (1000, *range(3, 321)))])
        self.assertIn("no file bucket", dunlin("bucket", "locks", self.cluster.file, "other").stderr)

    def test_transactions_and_directory_graphs(self):
        for words in ("create", "--files", "--partitions", "3"), ("tune", "--leaf-entries", "4"):
            self.assertEqual(dunlin("bucket", words[0], self.cluster.file, "wide", *words[1:]).returncode, 0)
        numbers, stop = itertools.count(), threading.Event()

        def write():
            while (number := next(numbers)) < 60 or not stop.is_set():
                self.s3.put_object(Bucket="wide", Key=str(number % 60), Body=b"")
        self.sign_in()
        with ThreadPoolExecutor() as writers:
            for _ in range(4):
                writers.submit(write)
            try:
                page.go("files?bucket=wide&show=Transactions")
                page.until("an open transaction", lambda: re.search(r"[0-9a-f]{32}\s+put_object\s+prepared", page.text()), 90)
                self.check_looks("transactions")
            finally:
                stop.set()
        page.click("Directories")
        leaves = int(re.search(r"leaves (\d+)", dunlin("bucket", "graphs", self.cluster.file, "wide").stdout)[1])
        page.until("all leaves", lambda: len(page.find(".graph rect:not(.quiet)")) == leaves)
        self.check_looks("graphs")
        page.click("Tuning")
        page.see("The settings suit")
        self.check_looks("tuning")
