"""Named operators sign in with personal tokens, and lose an open tab when they are revoked."""
import json
import os
import re
import urllib.request
from unittest import mock

from tests.process.console.fixtures import Served, page, place
from tests.support.cluster import dunlin, wait_for

EMPTY_HASH = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
LISTING = {"Pass-Method": "GET", "Pass-Target": "/", "Pass-Header-Host": "127.0.0.1", "Pass-Scope": "us-east-1/s3",
           "Pass-Header-X-Amz-Content-Sha256": EMPTY_HASH}


def download(link):
    return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(link).read()


class NamedOperators(Served):
    nodes = 1

    def operator(self, verb, *words, token="", code=0):
        with mock.patch.dict(os.environ, DUNLIN_TOKEN=token):
            done = dunlin("operator", verb, self.cluster.file, *words)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else done.stdout.strip()

    def ticket(self, token):
        return json.load(self.ask("POST", "/api/session", token))["ticket"]

    def sign_link(self, ticket, target):
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/api/link", json.dumps({"host": "127.0.0.1", "target": target}).encode(),
                                         {"Authorization": f"Bearer {ticket}"})
        with self.assertRaises(urllib.error.HTTPError) as refused:
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request)
        return refused.exception.code

    def test_a_revoked_operator_loses_the_open_tab(self):
        token = self.operator("add", "alice@example.org", "--rights", "change")
        self.s3.create_bucket(Bucket="kept")
        self.s3.put_object(Bucket="kept", Key="a b/../ü+", Body=b"still here")
        page.driver.get(f"http://127.0.0.1:{self.port}/")
        page.see("Operate the cluster")
        page.fill(token=token)
        page.click("Sign in as operator")
        page.see("alice@example.org")
        page.go(place(bucket="kept", object="a b/../ü+"))
        page.see("still here")
        link = re.search(r"http\S+", page.act("Share"))[0]
        self.assertEqual(download(link), b"still here")
        page.go("users")
        page.see("root")
        page.go("operators")
        reader = re.search(r"DUNLIN_TOKEN=(\S+)", page.act("Add operator", name="<b>bob"))[1]
        page.see("<b>bob")
        self.check_looks("operators")
        self.assertEqual(self.operator("whoami", token=reader), "<b>bob may read")

        session = json.loads(page.run("return sessionStorage.session"))
        self.assertNotIn("secret", session["signer"])
        self.assertEqual(self.ask("POST", "/pass", session["ticket"], **LISTING).getheader("Pass-Status"), "200")
        self.operator("revoke", "alice@example.org")
        self.assertEqual(self.ask("POST", "/pass", session["ticket"], **LISTING).status, 401)
        self.assertEqual(self.sign_link(session["ticket"], "/kept/a?"), 401)
        self.assertRaisesRegex(urllib.error.HTTPError, "403", download, link)
        page.go("buckets")
        page.see("Operate the cluster")
        self.assertEqual(self.ask("POST", "/api/session", token).status, 401)

    def test_signing_out_ends_an_operators_session(self):
        self.sign_in()
        ticket = json.loads(page.run("return sessionStorage.session"))["ticket"]
        self.check_sign_out()
        self.assertEqual(self.ask("GET", "/api/cluster", ticket).status, 401)

    def test_signing_out_ends_a_users_session_but_not_the_shared_link(self):
        self.s3.create_bucket(Bucket="lent")
        self.s3.put_object(Bucket="lent", Key="a+ü", Body=b"on loan")
        self.sign_in_with(*self.create_user("dora", {"Action": "s3:*", "Resource": "*"}))
        page.go(place(bucket="lent", object="a+ü"))
        page.see("on loan")
        link = re.search(r"http\S+", page.act("Share"))[0]
        self.check_sign_out()
        self.assertEqual(download(link), b"on loan")

    def test_the_node_signs_only_for_an_operator_who_may_change(self):
        reader, writer = (self.ticket(self.operator("add", name, "--rights", name)) for name in ("read", "change"))
        self.assertEqual([self.ask("POST", "/pass", one, **LISTING).status for one in ("", reader, "a" + reader[1:])], [401, 403, 401])
        self.assertEqual(self.sign_link(reader, "/kept/a?"), 403)
        future = ("/kept/a?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=KEY%2F20990101%2Fus-east-1%2Fs3%2Faws4_request&"
                  "X-Amz-Date=20990101T000000Z&X-Amz-Expires=60&X-Amz-SignedHeaders=host")
        self.assertEqual([self.sign_link(writer, one) for one in (future, "", "/%zz?", 7)], [400] * 4)
        self.assertEqual(self.ask("POST", "/pass", writer, **LISTING | {"Pass-Scope": "none"}).status, 400)
        self.operator("set", "change", "--rights", "read")
        self.assertEqual(self.ask("POST", "/pass", writer, **LISTING).status, 403)
        self.assertEqual([self.ask(method, "/api/node/n1/layout", writer).status for method in ("GET", "POST")], [200, 403])

    def test_the_console_gives_a_personal_token_no_setting_that_needs_the_admin_token(self):
        self.admin("/v1/settings", set={"backup.to": '""'})
        page.driver.get(f"http://127.0.0.1:{self.port}/site")
        page.run("sessionStorage.clear()")
        page.driver.get(f"http://127.0.0.1:{self.port}/#backups")
        page.fill(token=self.operator("add", "dave", "--rights", "change"))
        page.click("Sign in as operator")
        self.assertIn("needs the admin token", page.act("Edit schedule", to="/mnt/elsewhere"))
        self.assertEqual(page.act("Edit schedule", every="6h"), "")
        self.assertIn("operator:dave", dunlin("settings", self.cluster.file).stdout)

    def test_commands_use_a_personal_token(self):
        token = self.operator("add", "carol", "--rights", "change", "--expires", "never", "--label", "laptop")
        with mock.patch.dict(os.environ, DUNLIN_TOKEN=token):
            self.assertEqual(dunlin("status", self.cluster.file).returncode, 0)
            self.assertEqual(dunlin("user", "create", self.cluster.file, "made-by-carol").returncode, 0)
            for words in ("admin", "reading-token"), ("members", "token"), ("console",):
                self.assertIn("needs the admin token", dunlin(*words, self.cluster.file).stderr)
        brief = self.operator("token", "carol", "--expires", "1s", token=token)
        wait_for("the token expires", 10, lambda: self.ask("POST", "/api/session", brief).status == 401)
        self.assertIn("has expired", self.operator("whoami", token=brief, code=1))
        ticket = self.ticket(token)
        token_id = re.search(r"token (\w+) +change +never expires, issued by the admin token: laptop", self.operator("list"))[1]
        self.operator("revoke", "carol", "--token", token_id)
        self.assertEqual(self.ask("GET", "/api/cluster", ticket).status, 401)
        self.assertIn("revoked", self.operator("list", token=token, code=1))
        self.assertIn("no operator", self.operator("revoke", "karol", code=1))
        self.assertIn("--expires", self.operator("token", "carol", "--expires", "soon", code=2))
        self.assertNotIn(token[-64:], self.cluster.logs(10_000))
