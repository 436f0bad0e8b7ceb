"""Secrets reach served nodes, which share no folder, without a copy by hand (docs/encryption.md)."""
import datetime
import json
import os
import pathlib
import shutil
import sys
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.cluster import dunlin, wait_for  # noqa: E402
from tests.support.node_certificates import AGED_SERIAL, age_certificate, lifetime_of, shown_at  # noqa: E402
from tests.support.served import KEYS, ServedNode  # noqa: E402


def shown_by(node):
    return shown_at(node.host, node.port + 4)


class Secrets(unittest.TestCase):
    def does(self, node, *words, code=0):
        ended, output = node.run(*words)
        self.assertEqual(ended, code, output)
        return output

    def grown(self):
        nodes = [ServedNode(self, f"127.0.0.{number}") for number in (1, 2, 3)]
        nodes[0].start(**KEYS).await_ready()
        self.invitation = nodes[0].home / "invitation"
        for number, node in enumerate(nodes[1:], 2):
            node.start("--join", self.invitation, DUNLIN_NODE__NAME=f"n{number}")
        self.does(nodes[0], "grow", "--invitation", self.invitation, "--timeout", "120s")
        return nodes

    def assert_same(self, nodes, *paths):
        for path in paths:
            self.assertEqual(len({(node.folder / path).read_text() for node in nodes}), 1, path)

    def test_an_invitation_expires_and_holds_no_secret(self):
        first, second = ServedNode(self).start(**KEYS).await_ready(), ServedNode(self)
        invitation = first.home / "invitation"
        self.does(first, "grow", "--invitation", invitation, "--copies", "1", "--valid", "1s")
        for secret in "PRIVATE KEY", "first-secret", *((first.folder / name).read_text().strip() for name in ("admin-token", "sealing-keys")):
            self.assertNotIn(secret, invitation.read_text())
        until = json.loads(invitation.read_text())["until"]
        wait_for("its end", 5, lambda: datetime.datetime.now().timestamp() >= until)
        code, output = second.refusal("--join", invitation)
        self.assertEqual(code, 1)
        self.assertRegex(output, "the invitation has expired.*dunlin grow")
        self.assertEqual(list(second.folder.glob("*")), [])

        # The new node gets the secrets of the time at which it joins.
        self.does(first, "grow", "--invitation", invitation, "--copies", "1")
        self.does(first, "renew", "token", "--overlap", "0")
        second.start("--join", invitation).await_ready()
        self.assert_same([first, second], "admin-token")
        self.assertIn("token:invitation", self.does(first, "audit"))

        # No majority knows the next token.
        second.stop()
        self.does(first, "renew", "token", code=1)
        second.start().await_ready()
        self.does(first, "renew", "send")
        self.assert_same([first, second], "admin-token")

    def test_certificates_are_renewed_on_demand_and_when_they_are_due(self):
        first, second, third = nodes = self.grown()
        self.assertIn("its growth has ended", ServedNode(self, "127.0.0.4").refusal("--join", self.invitation)[1])
        shutil.rmtree(third.folder / "tls/ca")  # it must ask another node

        before = [shown_by(node).serial_number for node in nodes]
        with mock.patch.dict(os.environ, DUNLIN_TOKEN=(first.folder / "admin-token").read_text(), DUNLIN_CA_FILE=str(first.folder / "tls/n1/ca.pem")):
            done = dunlin("renew", "certificates", f"https://{second.host}:{second.port + 4}", "--days", "90", "--json")
        self.assertEqual(json.loads(done.stdout), {"ok": True, "errors": []})
        self.assertEqual([lifetime_of(shown_by(node)) for node in nodes], [90] * 3)
        self.assertFalse(set(before) & {shown_by(node).serial_number for node in nodes})

        second.stop()
        authority = (first.folder / "tls/ca/key.pem").read_text()
        age_certificate(second.folder / "tls/n2", authority, days=30, days_left=-1)
        self.assertIn("its certificate has expired", second.refusal()[1])
        self.does(second, "renew", "certificates", "--node", "n2")
        second.start(DUNLIN_NODE__NAME="n2").await_ready()

        third.stop()
        age_certificate(third.folder / "tls/n3", authority, days=30, days_left=2)
        third.start("--join", self.invitation, DUNLIN_NODE__NAME="n3").await_ready()
        wait_for("a new certificate", 30, lambda: shown_by(third).serial_number != AGED_SERIAL)
        self.assertEqual(lifetime_of(shown_by(third)), 30)

        age_certificate(third.folder / "tls/n3", authority, days=30, days_left=2)
        for node in first, second:
            shutil.rmtree(node.folder / "tls/ca")
        wait_for("the trouble", 30, lambda: "trouble: its certificate expires on" in first.run("status")[1])
        self.assertIn("n3 (no node that answers has the CA's key", self.does(first, "renew", "certificates", "--node", "n3", "--wait", "2", code=1))

    def test_the_other_secrets_reach_all_machines_and_one_that_was_down(self):
        first, second, third = nodes = self.grown()
        shutil.copytree(third.folder / "tls/ca", third.home / "ca")
        self.does(second, "renew", "ca")
        self.assert_same(nodes, "tls/ca/key.pem", "tls/ca/certificate.pem")

        # A machine that has missed the new CA must not sign with the former one.
        shutil.copytree(third.home / "ca", third.folder / "tls/ca", dirs_exist_ok=True)
        for secret in "certificates", "ca":
            self.assertIn("not the cluster's present CA", self.does(third, "renew", secret, code=1))

        third.stop()
        shared = "admin-token", "credentials", "sealing-keys"
        for words in ("renew", "token", "--overlap", "0"), ("renew", "keys"), ("sealing", "add"):
            self.assertRegex(self.does(first, *words, code=1), "did not reach n3 .*dunlin renew send")
        self.assert_same([first, second], *shared)
        newest = [(first.folder / path).read_text() for path in shared]
        revoked = (third.folder / "admin-token").read_text()
        third.start(DUNLIN_NODE__NAME="n3")
        with mock.patch.dict(os.environ, DUNLIN_TOKEN=revoked, DUNLIN_CA_FILE=str(first.folder / "tls/n1/ca.pem")):
            def is_refused():
                done = dunlin("key", "create", f"https://{third.host}:{third.port + 4}", "root")
                self.assertNotEqual(done.returncode, 0, "the revoked token has made a key")
                return "refuses" in done.stderr
            wait_for("n3 refuses the revoked token", 30, is_refused, every=0.01)
        third.await_ready()
        self.assert_same(nodes, "admin-token")
        self.assertIn("lacks the key", self.does(third, "renew", "send", code=1))
        wait_for("n3 gets the files", 30, lambda: second.run("renew", "send")[0] == 0)
        for node in nodes:
            self.assertEqual([(node.folder / path).read_text() for path in shared], newest)
        self.assert_same(nodes, "tls/ca/key.pem")

        (second.folder / "sealing-keys").unlink()
        self.assertNotIn("sealing-keys", self.does(second, "renew", "send"))


if __name__ == "__main__":
    unittest.main()
