"""Ten daily tasks, each from the page that follows the sign-in. None may take more steps than in MinIO's console.

A step is a click, a filled field or a chosen file. Decision 0074 lists the steps that MinIO needs."""
import contextlib
import json
import re
import urllib.request

from tests.process.console.fixtures import Served, page, row, scratch


class Tasks(Served):
    nodes, extra = 1, "[s3]\nlist_reachable_buckets = true"

    @contextlib.contextmanager
    def task(self, steps_in_minio):
        page.go("")
        page.steps = 0
        yield
        self.assertLessEqual(page.steps, steps_in_minio)
        print(f"{page.steps} steps, and {steps_in_minio} in MinIO")

    def test_as_an_operator(self):
        self.sign_in()
        with self.task(2):
            page.see("The cluster is healthy")
            page.until("the space", lambda: re.search(r"Space taken\s+\d+ %\s+[\d.]+ .iB of [\d.]+ .iB are free", page.text()))
        with self.task(5):
            page.click("Buckets")
            self.assertEqual(page.act("Create bucket", bucket="site", versions="yes"), "")
        self.assertEqual(self.s3.get_bucket_versioning(Bucket="site")["Status"], "Enabled")
        self.s3.put_object(Bucket="site", Key="index.html", Body=b"welcome")
        self.s3.create_bucket(Bucket="secret")

        # MinIO needs 12 steps for a user, but only 5 for a restricted key of the operator.
        with self.task(5):
            page.click("Access")
            client = self.client_of(page.act("Create user", UserName="builder", bucket="site"))
        self.assertEqual([client.request(*one).status for one in (("PUT", "/site/a"), ("GET", "/secret"), ("DELETE", "/site"))], [200, 403, 403])
        self.assertEqual(re.findall(b"<Name>(.*?)<", client.request("GET", "/").body), [b"site"])

        self.assertEqual(self.anonymous("/site/index.html"), 403)
        with self.task(5):
            page.click("Buckets")
            page.click("Settings", row("site"))
            self.assertEqual(page.act("Make public"), "")
        self.assertEqual([self.anonymous("/site/index.html"), self.anonymous("/site")], [200, 403])

        with self.task(6):
            page.click("Buckets")
            page.click("Settings", row("site"))
            self.assertEqual(page.act("Set quota", size="2 GiB"), "")
        page.go("buckets")
        page.until("the list", lambda: re.search(r"secret\s+0 B\s+0\s+objects\s+base.*site public\s+7 B of 2.0 GiB\s+2\s", page.text(), re.S))
        self.check_looks("buckets")

        document = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::secret"}]}
        page.go("users?show=Policies")
        page.act("Create policy", PolicyName="auditors")
        page.go("users?name=builder")
        page.act("Attach", PolicyArn="arn:aws:iam::000000000000:policy/auditors")
        with self.task(5):
            page.click("Access")
            page.click("Policies")
            self.assertEqual(page.act("Edit", row("auditors"), body=json.dumps(document)), "")
        self.assertEqual(client.request("GET", "/secret").status, 200)

    def test_as_a_user_with_one_bucket(self):
        for bucket in "team", "payroll":
            self.s3.create_bucket(Bucket=bucket)
        self.s3.put_bucket_versioning(Bucket="team", VersioningConfiguration={"Status": "Enabled"})
        for key, body in ("a", "1"), ("b", "2"), ("old/1", ""), ("old/deep/2", ""), ("older", ""), ("report", "good"), ("report", "bad"):
            self.s3.put_object(Bucket="team", Key=key, Body=body)
        self.sign_in_with(*self.create_user("alice", {"Action": "s3:*", "Resource": ["arn:aws:s3:::team", "arn:aws:s3:::team/*"]}))
        page.see("team")
        self.assertRegex(page.text(), r"alice\s+User")
        self.assertEqual(page.find("[role=alert]"), [])
        for hidden in "payroll", "Create bucket", "Access", "Overview", "Usage":
            self.assertNotIn(hidden, page.text())
        self.check_looks("restricted")

        (scratch / "plan").write_text("first draft")
        with self.task(4):
            page.click("team")
            page.upload(scratch / "plan")
            page.see("Uploaded 1 of 1")
        self.assertEqual(self.stored("team", "plan"), b"first draft")

        with self.task(4):
            page.click("team")
            link = page.copy("Copy link", row("plan"))
        with urllib.request.urlopen(link) as answer:
            self.assertEqual(answer.read(), b"first draft")

        with self.task(6):
            page.click("team")
            page.select("a", "b", "old/")
            self.check_looks("selection")
            self.assertEqual(page.act("Delete selected"), "")
        self.assertEqual(self.keys("team"), ["older", "plan", "report"])

        with self.task(5):
            page.click("team")
            page.click("report")
            page.click("Versions")
            self.assertEqual(page.act("Restore"), "")
        self.assertEqual(self.stored("team", "report"), b"good")
