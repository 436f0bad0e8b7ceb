"""U5 and Q16: the web console in Chromium, against real nodes. DUNLIN_SCREENSHOTS names a folder for pictures of all pages."""
import hmac
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.parse

from selenium.webdriver import ActionChains, Keys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.browser import Browser  # noqa: E402
from tests.support.cluster import BINARY, Cluster, content, dunlin, free_ports, sha, wait_for  # noqa: E402
from tests.support.world import WEST, World, make_in_west  # noqa: E402

OPERATOR_PAGES = {"overview": "Nodes and leaders", "nodes": "certificate until", "partitions": "0x0000000000000000", "caches": "cluster_map",
                  "balance": "All settings in use", "files": "Sessions", "regions": "not connected", "requests": "Refresh",
                  "actors?name=partition/0": "term:", "log": "node.started"}
MARKUP = "<img src=x onerror=alert(1)>"


def setUpModule():
    global page, scratch
    scratch = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    page = Browser(scratch)
    unittest.addModuleCleanup(page.driver.quit)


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


class Operators(Served):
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
        self.assertIn("has not done it", page.act("Set", '//tr[td="bucket"]', staleness_max="soon"))
        self.assertEqual(page.act("Drop"), "")
        page.go("balance")
        self.assertEqual(page.act("Change", key="accept.ceiling", value="0.91"), "")
        page.see("0.91")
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
        page.until("the refusal of a drain without a spare node", lambda: page.find("dialog [role=alert]") and page.find("dialog :disabled"))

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
        routes += [("POST", f"node/n2/{one}", 404, 404) for one in ("backup", "inspect", "recover", "faults", "nodes", "region")]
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


class Users(Served):
    nodes = 1

    def test_Q16_uploads_versions_and_settings(self):
        self.sign_in()
        page.go("buckets")
        self.assertIn("InvalidBucketName", page.act("Create bucket", bucket="A"))
        self.assertEqual(page.act("Create bucket", bucket="photos"), "")
        page.see("photos")
        self.check_looks("buckets")
        page.go(place(bucket="photos", show="Settings"))
        self.assertIn("MalformedPolicy", page.act("Set policy", body="{"))
        self.assertEqual([page.act("Enable versioning"), page.act("Set lifecycle"), page.act("Set quota", gib="2")], [""] * 3)
        page.see("of 2.0 GiB")
        page.see("DaysAfterInitiation")
        self.check_looks("settings")

        file = scratch / "large file.bin"
        file.write_bytes(content(2, 20_000_000))
        dunlin("bucket", "create", self.cluster.file, "tree", "--files")
        for done, bucket in enumerate(("tree", "photos"), 1):
            page.go(place(bucket=bucket))
            page.find("[type=file]")[0].send_keys(str(file))
            page.see(f"Uploaded {done} of {done}")
            self.assertEqual(sha(self.stored(bucket, file.name)), sha(file.read_bytes()))
        self.assertTrue(self.s3.head_object(Bucket="photos", Key=file.name)["ETag"].endswith('-2"'))

        (scratch / "trip/day 1").mkdir(parents=True)
        (scratch / "trip/day 1/notes").write_text("rain")
        file.write_text("second")
        zone = page.find(".drop")[0].rect
        for step in "dragEnter", "dragOver", "drop":
            data = {"items": [], "files": [str(file), str(scratch / "trip")], "dragOperationsMask": 1}
            page.driver.execute_cdp_cmd("Input.dispatchDragEvent", {"type": step, "x": zone["x"] + 20, "y": zone["y"] + 20, "data": data})
        page.see("Uploaded 3 of 4")
        page.see("trip/")
        self.check_looks("folder")
        page.click("Replace")
        page.see("Uploaded 4 of 4")
        self.assertEqual([self.stored("photos", key) for key in (file.name, "trip/day 1/notes")], [b"second", b"rain"])
        page.click("Versions")
        self.assertEqual(page.act("Restore"), "")
        self.assertEqual(len(self.stored("photos", file.name)), 20_000_000)
        self.check_looks("versions")

    def test_names_and_contents_stay_text(self):
        self.s3.create_bucket(Bucket="hostile")
        script = "<script>document.title = 'ran'</script>"
        keys = {MARKUP: "text/html", "a/../b+c d": "image/svg+xml", "\u202efdp\x01.exe": "application/pdf"}
        for key, kind in keys.items():
            self.s3.put_object(Bucket="hostile", Key=key, Body=script, ContentType=kind, Metadata={"note": MARKUP})
        self.sign_in()
        page.go(place(bucket="hostile"))
        page.see(MARKUP)
        page.see(r"\u{202e}fdp\u{1}.exe")
        for key in keys:
            page.go(place(bucket="hostile", object=key))
            page.see(script)
            self.assertEqual(page.find("main img, main script, iframe, object, embed"), [])
            before = set(scratch.iterdir())
            page.click("Download")
            saved, = wait_for(f"the download of {key!r}", 20,
                              lambda: [one for one in set(scratch.iterdir()) - before if not re.search("crdownload|chromium", one.name)])
            self.assertEqual(saved.read_text(), script)
        self.assertIn("X-Amz-Expires=86400", page.act("Share", time="1 day"))
        self.assertEqual(page.act("Set tag", key="kind", value="a b"), "")
        self.assertEqual(self.s3.get_object_tagging(Bucket="hostile", Key=key)["TagSet"], [{"Key": "kind", "Value": "a b"}])
        self.check_looks("object")
        page.go(place(bucket="hostile", prefix="a/../"))
        self.assertEqual(page.act("Delete"), "")
        page.see("Nothing is here")

        self.s3.put_object(Bucket="hostile", Key="picture", Body=page.driver.get_screenshot_as_png(), ContentType="image/png")
        page.go(place(bucket="hostile", object="picture"))
        page.until("the picture", lambda: page.run("return document.querySelector('main img')?.naturalWidth") == 1280)

    def test_a_folder_loads_one_page_of_keys(self):
        self.s3.create_bucket(Bucket="many")
        for number in range(230):
            self.s3.put_object(Bucket="many", Key=f"{number:03}", Body=b"")
        self.sign_in()
        page.go(place(bucket="many"))
        self.assertEqual(len(page.find("tbody tr")), 200)
        page.click("Next page")
        page.until("the rest", lambda: len(page.find("tbody tr")) == 30)
        page.find("[type=search]")[0].send_keys("11", Keys.ENTER)
        page.until("the search", lambda: len(page.find("tbody tr")) == 10)

    def test_Q16_a_new_user_signs_in_by_keyboard_and_has_only_its_rights(self):
        self.s3.create_bucket(Bucket="shared")
        self.sign_in()
        for plural, kind, words in ("Roles", "Role", "sts:AssumeRole"), ("Policies", "Policy", "s3:GetObject"), ("Groups", "Group", "Attached"):
            page.go(f"users?show={plural}")
            self.assertEqual(page.act(f"Create {kind.lower()}", **{f"{kind}Name": "readers"}), "")
            page.click("readers")
            page.see(words)
        self.assertEqual(page.act("Attach"), "")
        page.go("users")
        page.act("Create user", UserName="reader")
        self.check_looks("users")
        page.click("reader")
        self.assertEqual(page.act("Add", GroupName="readers"), "")
        access, secret = re.findall("=(.+)", page.act("Create key"))
        self.check_looks("user")
        page.click("Sign out")
        page.see("Use your buckets")
        ActionChains(page.driver).send_keys(Keys.TAB, access, Keys.TAB, secret + "x", Keys.ENTER).perform()
        page.see("SignatureDoesNotMatch")
        ActionChains(page.driver).send_keys(Keys.BACKSPACE, Keys.ENTER).perform()
        page.see("shared")
        self.assertNotIn("Overview", page.text())
        self.assertNotIn(secret, page.run("return JSON.stringify([sessionStorage, localStorage, document.cookie])"))
        ActionChains(page.driver).send_keys(Keys.TAB * 5, Keys.ENTER).perform()
        page.see("Cancel")
        ActionChains(page.driver).send_keys("mine", Keys.ENTER).perform()
        page.see("AccessDenied")


class Degraded(Served):
    def test_U5_a_paused_node_and_a_dead_majority(self):
        pids = {name: self.cluster.pid(name) for name in self.cluster.names}
        self.sign_in()
        os.kill(pids["n3"], signal.SIGSTOP)
        try:
            page.see("The cluster is degraded")
            page.see("Last heard")
            os.kill(pids["n2"], signal.SIGKILL)
            self.sign_in()
            page.see("The cluster is down")
            for name, words in OPERATOR_PAGES.items():
                page.go(name)
                page.see(words)
                self.check_looks(name)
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


class Encrypted(Served):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        certificate, key = scratch / "certificate.pem", scratch / "key.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=console",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key], check=True, capture_output=True)
        cls.extra = f'[s3]\ncertificate = "{certificate}"\nkey = "{key}"'
        super().setUpClass()

    def test_an_upload_counts_as_secure_transport(self):
        page.driver.execute_cdp_cmd("Security.setIgnoreCertificateErrors", {"ignore": True})
        self.sign_in()
        self.assertRegex(page.driver.current_url, "^https:")
        page.go("buckets")
        self.assertEqual(page.act("Create bucket", bucket="secure"), "")
        page.go(place(bucket="secure", show="Settings"))
        rule = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::secure/*",
                "Condition": {"Bool": {"aws:SecureTransport": "false"}}}
        self.assertEqual(page.act("Set policy", body=json.dumps({"Version": "2012-10-17", "Statement": [rule]})), "")
        page.go(place(bucket="secure"))
        page.find("[type=file]")[0].send_keys(str(scratch / "certificate.pem"))
        page.see("Uploaded 1 of 1")
        page.go(place(bucket="secure", object="certificate.pem"))
        page.see("BEGIN CERTIFICATE")
        self.assertIn("https://127.0.0.1", page.act("Share", time="1 day"))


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
            for number = 1, 120 do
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
        page.click("Show locks")
        page.see(f"{inode}\t2 to 9\twrite\t{client}")
        self.check_looks("locks")
        page.click("Next page")
        page.see("120 to end")
        listed = dunlin("bucket", "locks", self.cluster.file, "home").stdout
        self.assertEqual(re.findall("bytes (.*):", listed), ["2 to 9", *(f"{first} to end" for first in (1000, *range(3, 121)))])
        self.assertIn("no file bucket", dunlin("bucket", "locks", self.cluster.file, "other").stderr)


class Regions(Served):
    @classmethod
    def setUpClass(cls):
        world = World(nodes=1)
        cls.addClassCleanup(world.close)
        cls.cluster = world.east
        add_addresses(world.east, console=free_ports(1)[0])
        world.up()
        cls.s3 = world.east.s3("n1")

    def test_a_bucket_of_another_region_is_usable(self):
        make_in_west(self.s3, "far")
        self.sign_in()
        page.go("regions")
        page.see(WEST)
        self.check_looks("regions")
        page.go("buckets")
        page.click("far")
        page.see("Nothing is here")
        (scratch / "letter").write_text("across the gate")
        page.find("[type=file]")[0].send_keys(str(scratch / "letter"))
        page.see("Uploaded 1 of 1")
        self.assertEqual(self.stored("far", "letter"), b"across the gate")
        page.go(place(bucket="far", object="letter"))
        page.see("across the gate")


class Lab(InBrowser):
    def open_lab(self, **shape):
        cluster = Cluster(**shape)
        self.addCleanup(cluster.close)
        lab = self.enterContext(subprocess.Popen([BINARY, "console", cluster.file, "--seed", "7"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(lab.terminate)
        page.driver.get(lab.stdout.readline())
        page.see("The cluster is healthy")
        return cluster.file

    def select(self, *numbers):
        for number in numbers:
            page.run("document.querySelectorAll('.node')[arguments[0] - 1].click()", number)

    def test_clicks_become_a_scenario_that_replays(self):
        file = self.open_lab()
        self.assertEqual(page.run("return fetch('api/lab', {method: 'POST', body: '\"heal()\"'}).then(answer => answer.status)"), 401)
        self.select(1)
        page.click("Crash")
        page.click("+10 s")
        page.see("The cluster is degraded")
        self.select(2, 3)
        page.click("Cut their link")
        page.click("+10 s")
        page.see("No link to n3")
        page.see("The cluster is down")
        self.check_looks("lab")
        for line, words in ("crsh 'n1'", "did you mean"), ("print('at' .. 'time', now())", "attime"):
            page.fill(line=line)
            page.click("Run")
            page.see(words)
        page.click("Save as a scenario")
        wait_for("the scenario", 20, (scratch / "lab.lua").exists)
        ran = dunlin("run", file, str(scratch / "lab.lua"), "--seed", "7")
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        self.assertIn(re.search(r"attime \S+", page.text())[0], ran.stdout)

    def test_fifty_nodes_fit_on_one_screen(self):
        roles = {f"n{number}": '["database", "storage", "access"]' if number <= 5 else '["storage"]' for number in range(1, 51)}
        self.open_lab(nodes=50, roles=roles)
        self.select(17)
        page.click("Crash")
        page.see("49 of 50")
        self.check_looks("fifty")
        self.assertLess(page.find(".racks")[0].rect["height"], 860)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
