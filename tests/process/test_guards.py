"""AWS's policy recipes hold, and the metadata proxy names its server and outlives a node."""
import datetime
import json
import os
import socket
import subprocess
import sys
import unittest
import urllib.error
import urllib.request

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.support.cluster import BINARY, ClusterTest, dunlin  # noqa: E402


class Guards(ClusterTest):
    def client(self, service, keys=None, **config):
        root = self.cluster.environment()
        keys = keys or {"AccessKeyId": root["AWS_ACCESS_KEY_ID"], "SecretAccessKey": root["AWS_SECRET_ACCESS_KEY"]}
        return boto3.client(service, endpoint_url=self.cluster.url("n1"), region_name="us-east-1", config=Config(**config),
                            aws_access_key_id=keys["AccessKeyId"], aws_secret_access_key=keys["SecretAccessKey"],
                            aws_session_token=keys.get("SessionToken"))

    def user_with_bucket(self, name):
        iam = self.client("iam")
        iam.create_user(UserName=name)
        iam.attach_user_policy(UserName=name, PolicyArn="arn:aws:iam::aws:policy/AmazonS3FullAccess")
        self.client("s3").create_bucket(Bucket=name)
        self.client("s3").put_object(Bucket=name, Key="k", Body=b"first")
        return iam.create_access_key(UserName=name)["AccessKey"]

    def deny(self, bucket, condition):
        self.client("s3").put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Version": "2012-10-17", "Statement": [{
            "Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": f"arn:aws:s3:::{bucket}/*", "Condition": condition}]}))

    def test_a_write_once_policy_is_not_passed_with_an_etag(self):
        s3, header = self.client("s3", self.user_with_bucket("once")), {}
        s3.meta.events.register("before-call.s3.PutObject", lambda params, **_: params["headers"].update(header))
        self.deny("once", {"Null": {"s3:if-none-match": "true"}})
        for header["If-None-Match"], code in ('"0123"', "AccessDenied"), (",", "AccessDenied"), ("*", "PreconditionFailed"):
            self.assertRaisesRegex(ClientError, code, s3.put_object, Bucket="once", Key="k", Body=b"second")
        s3.put_object(Bucket="once", Key="new", Body=b"")

    def test_a_deny_on_the_issue_time_revokes_older_sessions_only(self):
        keys = self.user_with_bucket("sessions")
        older = self.client("s3", self.client("sts", keys).get_session_token()["Credentials"])
        now = datetime.datetime.utcnow().isoformat(timespec="milliseconds") + "Z"
        self.deny("sessions", {"DateLessThan": {"aws:TokenIssueTime": now}})
        self.assertRaisesRegex(ClientError, "AccessDenied", older.get_object, Bucket="sessions", Key="k")
        for allowed in keys, self.client("sts", keys).get_session_token()["Credentials"]:
            self.client("s3", allowed).head_object(Bucket="sessions", Key="k")

    def test_a_link_of_version_2_is_older_than_any_limit(self):
        keys = self.user_with_bucket("links")
        self.deny("links", {"NumericGreaterThan": {"s3:signatureAge": "600000"}})
        v2, v4 = (self.client("s3", keys, signature_version=version).generate_presigned_url("get_object", {"Bucket": "links", "Key": "k"})
                  for version in ("s3", "s3v4"))
        self.assertEqual(urllib.request.urlopen(v4).read(), b"first")
        self.assertRaisesRegex(urllib.error.HTTPError, "403", urllib.request.urlopen, v2)

    def test_a_deny_on_a_key_without_a_value_is_refused(self):
        self.user_with_bucket("blind")
        for key in "aws:SourceVpc", "aws:ResourceTag/team", "aws:MultiFactorAuthAge", "s3:DataAccessPointArn", "asw:SourceIp":
            self.assertRaisesRegex(ClientError, "a Deny cannot depend", self.deny, "blind", {"StringEquals": {key: "x"}})

    def proxy(self, endpoint):
        path = f"{self.cluster.folder}/proxy.sock"
        proxy = self.enterContext(subprocess.Popen([BINARY, "proxy", "--socket", path, "--endpoint", endpoint],
                                                   env=self.cluster.environment(), stdout=subprocess.PIPE))
        self.addCleanup(proxy.kill)
        proxy.stdout.readline()
        return path

    def test_the_proxy_sends_the_name_of_its_server(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(10)
        path = self.proxy(f"https://localhost:{server.getsockname()[1]}")
        client = self.enterContext(subprocess.Popen([BINARY, "ls", "any", "--proxy", path], stderr=subprocess.DEVNULL))
        self.addCleanup(client.kill)
        self.assertIn(b"localhost", self.enterContext(server.accept()[0]).recv(4096))

    def test_the_proxy_survives_the_node_that_it_was_pointed_at(self):
        self.user_with_bucket("proxied")
        path = self.proxy(self.cluster.url("n3"))
        self.assertEqual(dunlin("ls", "proxied", "--proxy", path).returncode, 0)
        dunlin("node", "stop", self.cluster.file, "n3")
        done = dunlin("put", __file__, "proxied/later", "--proxy", path)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_unit_may_bind_port_443(self):
        with open(os.path.join(os.path.dirname(__file__), "../../tools/install/dunlin@.service"), encoding="utf-8") as unit:
            lines = unit.read().splitlines()
        for setting in "AmbientCapabilities", "CapabilityBoundingSet":
            self.assertIn(setting + "=CAP_NET_BIND_SERVICE", lines)


if __name__ == "__main__":
    unittest.main()
