"""The cluster holds its settings (docs/settings.md). DUNLIN_FORMER_BINARY names the program of release 22."""
import base64
import http.server
import json
import os
import pathlib
import re
import sys
import threading
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.cluster import Cluster, dunlin, wait_for  # noqa: E402
from tests.support.served import KEYS, ServedNode  # noqa: E402

FORMER = os.environ.get("DUNLIN_FORMER_BINARY")
ENCRYPT = "kms.encrypt_new_buckets"
FIRST = {**KEYS, "DUNLIN_AUDIT__REQUESTS": "writes", "DUNLIN_KMS__ENCRYPT_NEW_BUCKETS": "AES256"}
# A test that names a node means that node, even on a busy machine.
CALM = {"DUNLIN_BALANCE__ACCEPT__FLEET_FLOOR": "0.9", "DUNLIN_BALANCE__REBALANCE__FLOOR": "0.9"}


def encrypts(node):
    """Whether a new bucket that is made through the node is encrypted."""
    s3, bucket = node.s3(), "/b" + os.urandom(6).hex()
    answers = [s3.request("PUT", bucket), s3.request("PUT", bucket + "/key", body=b"x")]
    assert [one.status for one in answers] == [200, 200], [one.body for one in answers]
    return "x-amz-server-side-encryption" in answers[1].headers


def text_of(folder):
    return b"".join(one.read_bytes() for one in folder.rglob("*") if one.is_file() and one.name != "ballast").decode("latin-1")


def values_in(output):
    return {one["key"]: one["value"] for one in json.loads(output)["settings"] if one["value"]}


class Served(unittest.TestCase):
    def does(self, node, *words, code=0):
        ended, output = node.run(*words)
        self.assertEqual(ended, code, output)
        return output

    def grown(self, *variables):
        nodes = [ServedNode(self, f"127.0.0.{number}") for number in (1, 2, 3)]
        nodes[0].start(**variables[0]).await_ready()
        invitation = nodes[0].home / "invitation"
        with nodes[0].command("grow", "--invitation", invitation, "--timeout", "120s") as growing:
            for node, own in zip(nodes[1:], variables[1:]):
                node.start("--join", invitation, **own).await_ready()
            said = growing.communicate()[0]
        self.assertEqual(growing.returncode, 0, said)
        return nodes

    def restart(self, node, **variables):
        self.assertEqual(node.stop(), 0)
        node.start(**variables).await_ready()

    def await_status(self, node, text):
        wait_for(f"the status has {text!r}", 60, lambda: text in node.run("status")[1], every=0.5)

    def await_ok(self, node):
        wait_for("the cluster is ok", 60, lambda: json.loads(node.run("status", "--json")[1])["health"]["verdict"] == "ok", every=0.5)

    def await_record(self, node, *texts):
        wait_for(f"an audit record with {texts}", 20, lambda: any(
            all(text in line for text in ("ChangeSetting", *texts)) for line in node.run("audit", "--json")[1].splitlines()), every=0.5)

    def test_u13_all_nodes_follow_commands_and_changed_variables(self):
        first, second, third = nodes = self.grown({**FIRST, **CALM}, {}, {"DUNLIN_AUDIT__REQUESTS": "all"})
        self.assertEqual([encrypts(one) for one in nodes], [True] * 3)
        self.assertRegex(self.does(second, "settings"), 'audit.requests = "writes" +# the file or variables of n1')
        self.await_status(first, "it ignores audit.requests")

        self.assertIn("did you mean", self.does(second, "settings", "set", "audit.reqests=all", "s3.domain=a.test", code=2))
        self.assertIn("stays with each node", self.does(second, "settings", "set", "s3.region=other", code=2))
        self.assertEqual(third.stop(), 0)
        self.assertIn("n3 has not confirmed", self.does(second, "settings", "unset", ENCRYPT))
        self.assertEqual([encrypts(first), encrypts(second), encrypts(third.start().await_ready())], [False] * 3)
        self.await_record(first, ENCRYPT, "token:admin", "AES256")

        self.restart(first, **FIRST, **CALM)
        self.assertFalse(encrypts(first))
        self.restart(second, DUNLIN_AUDIT__REQUESTS="all")
        values = values_in(self.does(first, "settings", "--json"))
        self.assertEqual([values.get(key) for key in ("audit.requests", ENCRYPT, "s3.domain")], ['"all"', None, None])
        self.await_record(first, "audit.requests", "file:n2")

        # One node's variables remove nothing that another's still have.
        self.restart(second)
        self.await_status(first, "no longer have audit.requests")
        self.assertIn("audit.requests", values_in(self.does(first, "settings", "--json")))
        self.restart(first, **KEYS, **CALM)
        wait_for("the key is unset", 30, lambda: "audit.requests" not in values_in(self.does(first, "settings", "--json")), every=0.5)

        # Relative paths begin at each node's folder, and only two nodes have the file.
        token, secret = "token-in-the-url", "secret-in-the-file"
        for node in first, second:
            (node.folder / "hook").write_text(secret)
        shown = self.does(first, "settings", "set", f"target.hook.url=http://{first.host}:{first.port}/{token}", "target.hook.secret_file=hook")
        self.assertRegex(self.does(first, "status"), "n3.*cannot read files that the settings name: hook of target.hook")
        self.assertNotRegex(shown, "n[12]: it cannot read")
        self.await_record(first, "target.hook")
        archive = first.home / "archive"
        self.does(first, "backup", "create", archive)
        fresh = ServedNode(self)
        fresh.folder.mkdir(0o700)
        (fresh.folder / "sealing-keys").write_bytes((first.folder / "sealing-keys").read_bytes())
        restored = self.does(fresh.start().await_ready(), "restore", archive)
        self.assertRegex(restored, "settings set FILE 'target.hook=.*complete the URL")
        self.assertNotIn("target.hook", self.does(fresh, "settings"))
        saved = text_of(archive)
        self.assertIn("target.hook", saved)
        places = {"folder": text_of(third.folder), "set": shown, "backup": saved, "restore": restored, "log": first.log() + third.log(),
                  **{words: first.run(*words.split())[1] for words in ("settings --all", "settings --json", "audit --json", "status --json")}}
        self.assertEqual([name for name, text in places.items() if token in text or secret in text], [])
        self.does(third, "settings", "unset", "target.hook")
        self.await_ok(first)

    def test_a_forgotten_settings_file_stops_the_start(self):
        node = ServedNode(self)
        settings = node.home / "settings.toml"
        settings.write_text('[kms]\nencrypt_new_buckets = "AES256"\n')
        self.assertEqual(node.start("--settings", settings, **KEYS).await_ready().stop(), 0)
        self.assertEqual(node.refusal()[0], 2)
        self.assertIn(f"the last start had --settings {settings}", node.log())
        (node.folder / "settings-file").unlink()
        node.start().await_ready()
        wait_for("the key is unset", 30, lambda: not encrypts(node), every=0.5)

    @unittest.skipUnless(FORMER, "needs DUNLIN_FORMER_BINARY")
    def test_an_upgrade_names_the_settings_in_which_nodes_differ_and_changes_none(self):
        variables = FIRST, {}, {"DUNLIN_AUDIT__REQUESTS": "all"}
        with mock.patch("tests.support.served.BINARY", FORMER):
            nodes = self.grown(*variables)
        for node, own in zip(nodes, variables):
            self.restart(node, **own)
            self.assertEqual([encrypts(one) for one in nodes], [True, False, False])
            if node is nodes[0]:
                self.assertIn("when all nodes run release 23", self.does(node, "settings", "set", "s3.domain=a.test", code=1))
        wait_for("two nodes differ", 90, lambda: nodes[1].run("settings")[1].count("it keeps settings of its own") == 2, every=0.5)
        status = self.does(nodes[1], "status")
        for key in "audit.requests", ENCRYPT:
            self.assertIn(key, status)
            self.assertRegex(self.does(nodes[2], "settings"), key + ".*DISPUTED")
        self.restart(nodes[0], **FIRST)
        self.assertEqual([encrypts(one) for one in nodes], [True, False, False])
        self.does(nodes[2], "settings", "set", "audit.requests=writes", ENCRYPT + "=AES256")
        self.assertEqual([encrypts(one) for one in nodes], [True] * 3)
        self.await_ok(nodes[1])


class FromFile(unittest.TestCase):
    def test_a_changed_file_counts_once_by_apply_or_by_a_restart(self):
        cluster = Cluster(nodes=1, partitions=1, extra='[audit]\nrequests = "writes"\n[s3]\nrequests_max = 100')
        self.addCleanup(cluster.close)
        cluster.up()
        file = pathlib.Path(cluster.file)

        def does(*words):
            done = dunlin(*words)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout

        def after(command, was="", now=""):
            file.write_text(file.read_text().replace(was, now))
            does(command, file)
            return values_in(does("settings", file, "--json")).get("audit.requests")

        for deep in "a." * 50_000 + "a=1", "audit={" + "a." * 50_000 + "a=1}":
            self.assertIn("more than 2000 dots", dunlin("settings", "set", file, deep).stderr)
        self.assertEqual(after("apply", '"writes"', '"all"'), '"all"')
        self.assertEqual(after("restart", '"all"', '"writes"'), '"writes"')
        self.assertIn("needs a restart for s3.requests_max", does("settings", "set", file, "audit.requests=all", "s3.requests_max=50"))
        self.assertNotEqual(cluster.verdict(), "ok")
        self.assertEqual([after("apply"), after("restart")], ['"all"'] * 2)
        self.assertEqual([after("restart", '"writes"', '"changes"'), after("restart", 'requests = "changes"', "")], ['"changes"', None])
        cluster.wait_verdict("ok")

    def test_a_sealed_url_follows_a_new_sealing_key(self):
        cluster = Cluster(nodes=1, partitions=1)
        self.addCleanup(cluster.close)
        cluster.up()
        paths = []

        class Hook(http.server.BaseHTTPRequestHandler):
            def log_message(self, *words):
                pass

            def do_POST(self):
                paths.append(self.path)
                self.send_response(204)
                self.end_headers()

        hook = http.server.HTTPServer(("127.0.0.1", 0), Hook)
        threading.Thread(target=hook.serve_forever, daemon=True).start()
        self.addCleanup(hook.shutdown)
        pathlib.Path(cluster.folder, "secret").write_text("a-secret-of-the-hook")
        dunlin("settings", "set", cluster.file, f"target.hook.url=http://127.0.0.1:{hook.server_port}/a?token", "target.hook.secret_file=secret")
        keys = pathlib.Path(cluster.folder, "data/sealing-keys")
        new = base64.b64encode(os.urandom(32)).decode() + "\n"
        record = pathlib.Path(cluster.folder, "data/n1/node/settings")
        former = re.search(b"sealed:[0-9a-f]+", record.read_bytes())[0]
        old = keys.read_text()
        keys.write_text(old + new)
        dunlin("restart", cluster.file)
        self.assertEqual(dunlin("events", "test", cluster.file, "hook").returncode, 0)
        keys.write_text(new + old)
        dunlin("restart", cluster.file)
        wait_for("the URL has the new key", 30, lambda: former not in record.read_bytes() and dunlin("settings", cluster.file).returncode == 0)
        cluster.down()
        keys.write_text(new)
        cluster.up()
        self.assertEqual((dunlin("events", "test", cluster.file, "hook").returncode, paths), (0, ["/a?token"] * 2))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
