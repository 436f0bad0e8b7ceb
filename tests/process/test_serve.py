"""`dunlin serve`, `ready` and `grow`, used as a container would use them."""
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import sys
import threading
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.certificate import self_signed  # noqa: E402
from tests.support.cluster import Cluster, can_mount, dunlin, wait_for  # noqa: E402
from tests.support.served import KEYS, ServedNode  # noqa: E402


class OneNode(unittest.TestCase):
    def test_only_a_copy_of_its_folder_is_held_at_another_address(self):
        node, copy = ServedNode(self), ServedNode(self)
        archive = node.home / "archive"
        self.assertEqual(node.start(**KEYS).await_ready().stop(), 0)
        shutil.copytree(node.folder, copy.folder)
        node.start().await_ready()
        for words in ["ready"], ["status"], ["bucket", "create", "rehearsal"]:
            code, output = copy.run(*words)
            self.assertEqual((code != 0, "another node answers at its address" in output), (True, True), output)
        self.assertEqual(node.stop(), 0)
        self.assertIn("down", node.run("status")[1])
        node.host = "127.0.0.2"
        self.assertNotIn("is held", node.start().await_ready().run("status")[1])
        self.assertEqual(node.run("backup", "create", archive)[0], 0)
        self.assertIn(f"run dunlin claim {copy.folder}", copy.start().await_ready().run("status")[1])
        code, output = copy.run("backup", "create", archive)
        self.assertEqual((code, "outgoing work is held" in output), (1, True), output)
        self.assertEqual(copy.run("claim")[0], 0)
        self.assertEqual(copy.run("backup", "create", archive)[0], 0)

    def test_it_takes_the_place_of_minio(self):
        node = ServedNode(self).start(MINIO_ROOT_USER="minioadmin", MINIO_ROOT_PASSWORD="mini#o'admin", DUNLIN_BUCKETS="first,minio",
                                      DUNLIN_S3__DOMAIN="s3.test", DUNLIN_PORT="tcp://10.0.0.1:9000").await_ready()
        s3 = node.s3("minioadmin", "mini#o'admin")
        self.assertEqual(s3.request("PUT", "/minio/health/live", body=b"an object").status, 200)
        self.assertEqual(s3.request("GET", "/minio/health/live").body, b"an object")
        for path in "live", "ready", "cluster", "cluster/read":
            self.assertEqual([node.anonymous("/minio/health/" + path, method) for method in ("GET", "HEAD")], [200, 200])
        self.assertEqual(node.anonymous("/minio/health/cluster?maintenance=true"), 412)
        self.assertEqual(node.anonymous("/minio/health/other"), 403)
        for bucket, host in ("second", "host.docker.internal:9000"), ("third", "first.storage.svc.cluster.local"):
            self.assertEqual(s3.request("PUT", "/" + bucket, headers={"host": host}).status, 200)
        self.assertEqual(s3.request("GET", "/health/live", headers={"host": "minio.s3.test"}).body, b"an object")
        self.assertEqual(node.run("settings", "set", "s3.domain=later.test")[0], 0)
        self.assertEqual(node.anonymous("/minio/health/live", host="first.later.test"), 403)
        self.assertEqual(node.run("ready")[0], 0)
        # A new node is ready a moment before its partitions have saved their first members.
        wait_for("the status is ok", 30, lambda: json.loads(node.run("status", "--json")[1])["health"]["verdict"] == "ok")
        self.assertEqual(node.stop(), 0)
        self.assertNotIn("mini#o", node.log() + (node.folder / "dunlin.toml").read_text())
        self.assertEqual(node.run("ready")[0], 1)

    def test_other_root_keys_replace_the_former_ones(self):
        node = ServedNode(self).start(DUNLIN_BUCKETS="kept", **KEYS).await_ready()
        self.assertEqual(node.s3().request("PUT", "/kept/key", body=b"value").status, 200)
        former = tuple(KEYS.values())
        for keys in ("admin", "second-secret"), ("operator", "third-secret"):
            node.kill()
            (node.home / "secret").write_text("\ufeff" + keys[1] + "\r\n")
            node.start(DUNLIN_ROOT_ACCESS_KEY=keys[0], DUNLIN_ROOT_SECRET_KEY_FILE=str(node.home / "secret")).await_ready()
            self.assertEqual(node.s3(*keys).request("GET", "/kept/key").body, b"value")
            self.assertEqual(node.s3(*former).request("GET", "/kept/key").status, 403)
            self.assertIn(keys[1], node.run("env")[1])
            former = keys
        node.kill()
        self.assertEqual(node.start().await_ready().s3(*former).request("GET", "/kept/key").status, 200)

    def test_root_keys_that_were_renewed_or_deleted_do_not_come_back(self):
        node = ServedNode(self).start(**KEYS).await_ready()

        def renew(*words):
            self.assertEqual(node.run("renew", "keys", *words)[0], 0)
            return tuple(re.findall(r"= (\S+)", (node.folder / "credentials").read_text())[:2])

        def restart_with(keys, *others):
            node.kill()
            node.start(**dict(zip(KEYS, keys))).await_ready()
            return [node.s3(*one).request("GET", "/").status for one in (keys, *others)]

        first = tuple(KEYS.values())
        second = renew()
        self.assertEqual(restart_with(first, second), [403, 200])
        self.assertIn("ignores the root keys in its variables", node.run("status")[1])
        third = renew("--keep-former")
        self.assertEqual(restart_with(second, third), [200, 200])
        fourth = first[0], "another-secret"
        self.assertEqual(restart_with(fourth, third), [200, 403])
        self.assertEqual(restart_with(third, fourth), [403, 200])
        self.assertEqual(restart_with(first, fourth), [403, 200])

    def test_the_environment_overrides_the_settings_file(self):
        node = ServedNode(self)
        (node.home / "more.toml").write_text('[s3]\nregion = "eu-west-1"\nrequests_max = 7\n[node]\nrack = "left"\n')
        node.start("--settings", node.home / "more.toml", DUNLIN_S3__REQUESTS_MAX="9", DUNLIN_CLASS__0__NAME="scratch",
                   DUNLIN_CLASS__0__COPIES="1").await_ready()
        text = (node.folder / "dunlin.toml").read_text()
        for line in 'region = "eu-west-1"', "requests_max = 9", 'rack = "left"':
            self.assertIn(line, text)
        wait_for("the class exists", 30, lambda: "scratch" in node.run("class", "list")[1])
        code, said = node.run("grow", "--timeout", "1s")
        self.assertEqual((code, "waiting for 2 more nodes" in said), (1, True), said)
        node.kill()
        self.assertIn("cannot change", node.refusal(DUNLIN_METADATA__PARTITIONS="7")[1])

    def test_mistakes_are_named_before_anything_is_stored(self):
        node = ServedNode(self)
        (node.home / "typo.toml").write_text('[[bucket]]\nname = "first"\n\n[[bucket]]\nname = "second"\nversionning = true\n')
        (node.home / "hostless.toml").write_text('[backup]\nto = "s3://offsite/dunlin"\n')
        for variables, words in [({"DUNLIN_SETTINGS": str(node.home / "typo.toml")}, "typo.toml:6: unknown key"),
                                 ({"DUNLIN_SETTINGS": str(node.home / "hostless.toml")}, "hostless.toml:2: backup.to names no host"),
                                 ({"DUNLIN_S3__DOMIAN": "x.test"}, "DUNLIN_S3__DOMIAN: unknown key 's3.domian'; did you mean 'domain'"),
                                 ({"DUNLIN_NODE__WEIGHT": "heavy"}, "DUNLIN_NODE__WEIGHT: node.weight is text"),
                                 ({"DUNLIN_S3_DOMAIN": "x.test"}, "did you mean DUNLIN_S3__DOMAIN"),
                                 ({"DUNLIN_BUCKETS": "Upper"}, "not a valid bucket name"),
                                 ({"MINIO_ROOT_USER": "alone"}, "set MINIO_ROOT_PASSWORD too"),
                                 ({**KEYS, "DUNLIN_ROOT_SECRET_KEY": "short"}, "needs 8 to 128"),
                                 ({"DUNLIN_SETTINGS": "/nowhere.toml"}, "cannot read the file /nowhere.toml")]:
            code, said = node.refusal(**variables)
            self.assertEqual((code, words in said), (2, True), said)
            self.assertEqual(list(node.folder.glob("*")), [])
        (node.folder / ".minio.sys").mkdir()
        self.assertIn("holds the data of MinIO", node.refusal()[1])
        node.folder = node.home / "log" / "below-a-file"
        self.assertIn("cannot write to", node.refusal()[1])

    @unittest.skipUnless(can_mount(), "it needs a mount namespace")
    def test_threads_and_caches_follow_the_control_group(self):
        script = ("mount -t tmpfs tmpfs /sys/fs/cgroup && cd /sys/fs/cgroup && for version in . cpu memory; do mkdir -p $version && "
                  'echo 50000 100000 > $version/cpu.max && echo 268435456 > $version/memory.max; done && exec "$@"')
        node = ServedNode(self).start(wrap=["unshare", "-rm", "sh", "-c", script, "sh"], PATH=os.environ["PATH"],
                                      DUNLIN_CACHE__USER__BYTES_MAX="9MiB").await_ready()
        self.assertIn('"processors":1,"memory_limit":268435456', node.log())
        sizes = set(re.findall(r'"bytes_max":(\d+)', node.run("coherence", "--json")[1]))
        self.assertEqual(sizes, {str(mib << 20) for mib in (4, 9, 64)})

    def test_links_use_a_name_of_the_certificate(self):
        for names, domain, wanted in [("DNS:s3.test,IP:127.0.0.1", "other.test", "127.0.0.1"), ("DNS:s3.test,DNS:x.test", "x.test", "x.test"),
                                      ("DNS:*.s3.test,DNS:s3.test", "", "s3.test")]:
            node = ServedNode(self)
            certificate, key = self_signed(node.home, names)
            node.start(DUNLIN_S3__CERTIFICATE=certificate, DUNLIN_S3__KEY=key, DUNLIN_S3__DOMAIN=domain)
            wait_for("the node is ready", 60, lambda: node.run("ready")[0] == 0)
            self.assertIn(f"AWS_ENDPOINT_URL=https://{wanted}:{node.port} ", node.run("env")[1])
            trust = ssl.create_default_context(cafile=certificate)
            trust.check_hostname = False
            console = http.client.HTTPSConnection("127.0.0.1", node.port + 1, context=trust)
            console.request("GET", "/site")
            self.assertEqual(json.load(console.getresponse())["s3"], f"https://{wanted}:{node.port}")
            node.kill()


class Writer(threading.Thread):
    """Writes small and large objects without pause, and remembers them."""

    def __init__(self, s3):
        super().__init__(daemon=True)
        self.s3, self.stored, self.failures, self.goes_on = s3, {}, [], True

    def put(self, path, size):
        body = os.urandom(size)
        answer = self.s3.request("PUT", path, body=body)
        if answer.status == 200:
            self.stored[path] = body
        else:
            self.failures.append((path, answer.status))

    def run(self):
        try:
            while self.goes_on:
                number = len(self.stored)
                self.put(f"/bucket{number % 5}/{number}", [100, 40_000, 200_000][number % 3])
                time.sleep(0.03)
        except Exception as error:
            self.failures.append(error)


class Growth(unittest.TestCase):
    def assert_succeeds(self, node, *words):
        code, said = node.run(*words)
        self.assertEqual(code, 0, said)
        return said

    def await_ok(self, node):
        wait_for("the cluster is ok", 90, lambda: json.loads(node.run("status", "--json")[1])["health"]["verdict"] == "ok", every=0.5)

    def assert_has_all(self, node, stored):
        s3 = node.s3()
        for path, body in stored.items():
            self.assertEqual(wait_for(path, 30, lambda: (got := s3.request("GET", path)).status < 500 and got).body, body, path)

    def test_one_node_grows_to_three_under_load_and_is_then_destroyed(self):
        first, second, third, fourth = (ServedNode(self, f"127.0.0.{number}") for number in range(1, 5))
        first.start(DUNLIN_BUCKETS=",".join(f"bucket{number}" for number in range(5)), **KEYS).await_ready()
        s3, writer = first.s3(), Writer(first.s3())
        writer.put("/bucket0/large", 5 << 20)
        upload = {"uploadId": re.search(b"<UploadId>(.*?)<", s3.request("POST", "/bucket1/open", {"uploads": ""}).body)[1].decode()}
        part = os.urandom(300_000)
        etag = s3.request("PUT", "/bucket1/open", {**upload, "partNumber": "1"}, part).etag
        writer.start()

        invitation = first.folder / "invitation"
        second.start("--join", invitation, **KEYS)
        with first.command("grow") as interrupted:
            third.start("--join", invitation)
            self.assertTrue(any("get 3 copies" in line for line in interrupted.stdout))
            interrupted.send_signal(signal.SIGINT)
        self.assertIn("the metadata have 3 copies, and the data of class base have 3", self.assert_succeeds(first, "grow"))
        self.assertFalse(invitation.exists())
        self.assert_succeeds(first, "grow", "--invitation", invitation)
        self.assertTrue(invitation.exists())
        writer.goes_on = False
        writer.join()
        first.kill()
        shutil.rmtree(first.folder)
        self.assertEqual(writer.failures, [])

        self.assert_has_all(second, writer.stored)
        writer.s3 = third.s3()
        parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
        self.assertEqual(writer.s3.request("POST", "/bucket1/open", upload, parts.encode()).status, 200)
        writer.stored["/bucket1/open"] = part
        self.assertEqual(writer.s3.request("PUT", "/later").status, 200)
        writer.put("/later/key", 100_000)
        self.assertEqual((writer.failures, third.anonymous("/minio/health/cluster")), ([], 200))

        # The survivors take in a replacement, and one of them comes back at another address.
        invitation = third.folder / "invitation"
        with third.command("grow", "--timeout", "120s") as growing:
            fourth.start("--join", invitation).await_ready()
            self.assert_succeeds(second, "node", "remove", "n1", "--watch")
            said = growing.communicate()[0]
            self.assertEqual(growing.returncode, 0, said)
        self.assertEqual(second.stop(), 0)
        second.host = "127.0.0.5"
        second.start().await_ready()
        self.await_ok(fourth)
        third.kill()
        self.assert_has_all(fourth, writer.stored)
        second.kill()
        wait_for("the last node knows that it is alone", 30, lambda: fourth.anonymous("/minio/health/cluster") == 503)
        fourth.kill()
        self.assertNotIn("one copy", fourth.run("status")[1])
        for partition in json.loads(fourth.run("status", "--json")[1])["partitions"]:
            self.assertEqual(sorted(partition["replicas"]), ["n2", "n3", "n4"])
        self.assertRegex(fourth.run("check")[1], "partitions x 3, .* sets x 3, write quorum 2")

    def test_a_node_joins_at_the_second_attempt_and_a_lost_majority_is_recovered(self):
        first, second, third = (ServedNode(self, f"127.0.0.{number}") for number in range(1, 4))
        with socket.create_server((first.host, first.port)):
            self.assertIn("another process listens there", first.refusal()[1])
        self.assertEqual(list(first.folder.glob("*")), [])
        writer = Writer(first.start(DUNLIN_BUCKETS="kept", **KEYS).await_ready().s3())
        writer.put("/kept/key", 100_000)
        invitation = third.home / "invitation"
        first.run("grow", "--invitation", invitation, "--timeout", "1s")

        # It was admitted, but it has never received a map, and its address has changed.
        second.start("--join", invitation).await_ready().kill()
        shutil.rmtree(second.folder / "n2")
        (second.folder / "tls/n2/folder").unlink(missing_ok=True)
        second.host = "127.0.0.4"
        second.start().await_ready()
        third.start("--join", invitation).await_ready()
        self.assert_succeeds(third, "grow", "--timeout", "120s")

        # The first node has lost its folder, and its peers are first away and then there.
        first.kill()
        shutil.rmtree(first.folder)
        for node in second, third:
            node.process.send_signal(signal.SIGSTOP)
        first.start(**KEYS).await_ready()
        for node in second, third:
            node.process.send_signal(signal.SIGCONT)
        self.assertEqual(first.process.wait(30), 2)
        self.assertIn("move this one aside", first.refusal(**KEYS)[1])
        shutil.rmtree(first.folder)
        code, output = first.refusal(**KEYS)
        self.assertEqual((code, "another cluster expects one of its nodes" in output, "Node n1 serves" in output), (2, True, False), output)
        self.assertIn("write a new one", first.refusal("--join", invitation)[1])
        self.assertIn("a folder without a node", first.run("status")[1])

        for node in first, second:
            node.kill()
            shutil.rmtree(node.folder)
        invitation.unlink()
        third.run("grow", "--invitation", invitation, "--timeout", "1s")
        for node in first, second:
            node.start("--join", invitation)
        wait_for("the cluster is recovered", 90, lambda: third.run("recover", "--yes")[0] == 0 and first.anonymous("/minio/health/ready") == 200,
                 every=1)
        self.assert_has_all(first, writer.stored)

        shutil.copy(self_signed(third.home, "DNS:other.test")[0], third.folder / "tls/ca/certificate.pem")
        self.assertIn("not the cluster's present CA", third.run("grow", "--invitation", invitation)[1])

    def test_a_cluster_from_a_file_grows_and_names_the_class_that_is_left_out(self):
        cluster = Cluster(nodes=1, partitions=1)
        self.addCleanup(cluster.close)
        cluster.up()
        self.assertEqual(dunlin("class", "add", cluster.file, "scratch", "--copies", "1").returncode, 0)
        self.assertIn("add 2 more [[node]]", dunlin("grow", cluster.file).stderr)
        for name in "n2", "n3":
            cluster.add_to_file(name, '["database", "storage", "access"]')
        self.assertIn("waiting for n2, n3", dunlin("grow", cluster.file, "--timeout", "2s").stderr)
        cluster.up()
        grown = dunlin("grow", cluster.file)
        self.assertIn("the data of class base have 3", grown.stdout)
        self.assertEqual((grown.returncode, "class scratch still has one copy" in grown.stderr), (1, True), grown.stderr)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
