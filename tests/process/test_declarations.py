"""Declared buckets, users and policies on a node of `dunlin serve`, with the example of the manual."""
import contextlib
import json
import pathlib
import re
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))
from tests.support.cluster import wait_for  # noqa: E402
from tests.support.served import KEYS, ServedNode  # noqa: E402

FIRST, SECOND = "0123456789-first", "0123456789-second"


class Declarations(unittest.TestCase):
    def test_u13_the_example_of_the_manual(self):
        node = ServedNode(self)
        secret, settings = node.home / "secret", node.home / "settings.toml"
        example = re.search(r"```toml\n(.*?)```", (ROOT / "docs/declarations.md").read_text(), re.S)[1]
        archive = node.home / "archive"
        archive.mkdir()
        settings.write_text(example.replace("/run/secrets/shop", str(secret)) + f'[backup]\nto = "{archive}"\nevery = "6h"\nkeep = "30d"\n')
        secret.write_text(FIRST + "\n")

        def start():
            node.start("--settings", settings, **KEYS).await_ready()

        def request(key, *words, **more):
            with contextlib.closing(node.s3(*key)) as client:
                return client.request(*words, **more)

        def put(key_secret):
            return request(("shop", key_secret), "PUT", "/uploads/key", body=b"value").status

        def changes():
            return [line for line in node.run("audit", "--json")[1].splitlines() if re.search(r'"on_behalf_of": ?"settings"', line)]

        start()
        self.assertEqual(put(FIRST), 200)
        self.assertIn(b"uploads", request(("shop", FIRST), "GET", "/").body)
        self.assertIn("shop may read and write uploads/*", node.run("grant", "list", "shop")[1])
        wait_for("the changes are recorded", 20, lambda: len(changes()) == 7)
        wait_for("the first backup", 20, lambda: json.loads(node.run("backup", "status", "--json")[1].splitlines()[-1])["verified"])
        for words in ("key", "list", "shop"), ("kms", "list"), ("sealing", "status"):
            self.assertIs(json.loads(node.run(*words, "--json")[1].splitlines()[-1])["ok"], True, words)

        (node.home / "other").write_text(SECOND)
        for words in (("key", "delete", "shop", "shop"), ("grant", "remove", "shop", "uploads"), ("user", "delete", "shop"),
                      ("key", "create", "shop", "--id", "shop", "--secret-file", node.home / "other", "--replace"),
                      ("grant", "add", "shop", "uploads", "--prefix", "narrow")):
            code, output = node.run(*words)
            self.assertEqual((code, "change or unset user.shop" in output), (1, True), output)
        self.assertEqual(put(FIRST), 200)
        for words in ("set", "s3.domain=s3.test", "objects.scrub_interval=9d"), ("unset", "s3.domain", "objects.scrub_interval"):
            self.assertEqual(node.run("settings", *words)[0], 0, words)

        self.assertEqual(node.stop(), 0)
        secret.write_text("\ufeff" + SECOND + "\r\n")
        start()
        self.assertEqual((put(FIRST), put(SECOND)), (403, 200))
        wait_for("only the rotation is recorded", 20, lambda: len(changes()) == 8)
        self.assertNotIn("0123456789-", node.log() + node.run("audit", "--json")[1] + node.run("settings", "--all")[1])

        self.assertEqual(node.stop(), 0)
        secret.unlink()
        start()
        self.assertEqual(put(SECOND), 200)
        wait_for("the status names the key", 20, lambda: "the declared key of shop is not applied" in node.run("status")[1])

        self.assertEqual(node.stop(), 0)
        settings.write_text("")
        start()
        wait_for("the key is revoked", 20, lambda: "has no keys" in node.run("key", "list", "shop")[1])
        self.assertEqual(put(SECOND), 403)
        self.assertEqual(request((), "GET", "/uploads/key").body, b"value")


if __name__ == "__main__":
    unittest.main()
