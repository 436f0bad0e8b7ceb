"""dunlin bucket du, inventory, rewind, empty and delete --force, with the commands of docs/buckets.md."""
import csv
import json
import os
import pathlib
import re
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.test_minio_habits import Served, code_of, document  # noqa: E402
from tests.support.cluster import BINARY, wait_for  # noqa: E402

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
DU, INVENTORY, EMPTY = re.findall(r"```sh\n(.*?)```", (DOCS / "buckets.md").read_text(), re.S)
PLAN, REWIND, FILES, HISTORY = re.findall(r"```sh\n(.*?)```", (DOCS / "rewind.md").read_text(), re.S)
ODD_KEYS = ["=1+1", "007", 'a,"b"', "line\nbreak", "ü ☃ +%"]


class Contents(Served):
    def setUp(self):
        self.start(DUNLIN_BUCKETS="photos")
        self.s3 = self.client()
        (self.node.home / "bin").mkdir()
        (self.node.home / "bin/dunlin").symlink_to(os.path.abspath(BINARY))

    def shell(self, script, code=0, typed="", **variables):
        done = subprocess.run(["bash", "-ec", script], cwd=self.node.home, text=True, timeout=120, check=False, input=typed,
                              env={"PATH": f"{self.node.home}/bin:/usr/bin", "DUNLIN_CLUSTER": str(self.node.folder), **variables},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def put(self, *keys, bucket="photos"):
        for key in keys:
            self.s3.put_object(Bucket=bucket, Key=key, Body=b"12345")

    def keys(self, bucket="photos"):
        return [one["Key"] for one in self.s3.list_objects_v2(Bucket=bucket).get("Contents", [])]

    def test_the_manual(self):
        self.s3.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
        self.put("drafts/a/1", "drafts/a/1", "drafts/a/deep/2", "drafts/b", "draftsman", *ODD_KEYS)
        self.assertRegex(self.shell(DU), r"9 +45 B +1 +5 B +0  photos/\n"
                                         r" +3 +15 B +1 +5 B +0  photos/drafts/\n +2 +10 B +1 +5 B +0  photos/drafts/a/\n$")
        self.shell(INVENTORY)
        with open(self.node.home / "photos.csv", encoding="utf-8") as file:
            rows = [(one["uri"].removeprefix("s3://photos/"), one["encoding"]) for one in csv.DictReader(file) if "draft" not in one["uri"]]
        self.assertEqual(rows, [("007", ""), ("=1+1", ""), ('a,"b"', ""), ("line%0Abreak", "url"), ("ü ☃ +%", "")])
        self.assertIn("not confirmed", self.shell(EMPTY, code=1, typed="yes\n"))
        self.assertIn("versions and markers removed: 4 ", self.shell(EMPTY, typed="photos\n"))
        self.assertEqual(self.keys(), sorted(["draftsman", *ODD_KEYS]))
        self.assertIn("the prefix is empty", self.shell('dunlin bucket empty photos --yes --prefix ""', code=2))
        self.shell("dunlin bucket delete photos --force --yes")
        self.assertEqual(code_of(self.s3.list_objects_v2, Bucket="photos"), "NoSuchBucket")
        wait_for("the order and its deletions are audited", 30, lambda: all(
            name in self.node.run("audit")[1] for name in ("EmptyBucket", "DeleteObjects")))

    def test_x6_the_manual_of_the_rewind(self):
        before = self.shell("date -u +%FT%T.%3NZ").strip()
        self.put("2027/unversioned")
        self.assertIn("has no versions", self.shell(f"dunlin bucket rewind photos --to {before}", code=1))
        self.s3.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
        self.assertIn("was created later", self.shell(REWIND, code=1))
        self.assertIn("past is unknown", self.shell(f"dunlin bucket rewind photos --to {before} --plan", code=1))
        self.put("2027/deleted", "2027/same", "2027/tagged", "other")
        self.s3.put_object(Bucket="photos", Key="2027/a b+", Body=b"good" * 50_000, ServerSideEncryption="aws:kms", Tagging="kind=raw")
        then = max(one["last_modified"] for one in csv.DictReader(self.shell("dunlin bucket inventory photos").splitlines()))
        self.put("2027/a b+", "2027/note", "2027/same")
        self.s3.put_object(Bucket="photos", Key="2027/tagged", Body=b"12345", Metadata={"by": "thief"})
        self.s3.delete_object(Bucket="photos", Key="2027/deleted")
        self.s3.put_bucket_encryption(Bucket="photos", ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
        ruined = self.keys()
        plan, rewind = (re.sub(r"--to \S+", "--to " + then, one) for one in (PLAN, REWIND))
        self.assertRegex(self.shell(plan), r'(?s)restore "2027/a b\+".*remove  "2027/note".* 3 would come back, and 1 would go')
        done = self.shell(rewind)
        self.assertIn("0 would come back, and 0 would go", self.shell(plan))
        got = self.s3.get_object(Bucket="photos", Key="2027/a b+")
        self.assertEqual((got["Body"].read(), got["ServerSideEncryption"], got["TagCount"]), (b"good" * 50_000, "aws:kms", 1))
        self.shell(re.sub(r"--to \S+", re.search(r"--to \S+", done)[0], REWIND))
        self.assertEqual(self.keys(), ruined)

    def test_the_manual_of_the_rewind_without_versions(self):
        self.shell(HISTORY)
        self.shell("dunlin bucket create home --files")
        for bucket in "photos", "home":
            self.put("2027/good", bucket=bucket)
        self.shell("dunlin snapshot create home nightly-0412")
        then = self.shell("date -u +%FT%T.%3NZ").strip()
        for bucket in "photos", "home":
            self.s3.delete_object(Bucket=bucket, Key="2027/good")
            self.put("2027/note", bucket=bucket)
        self.shell(re.sub(r"--to \S+", "--to " + then, REWIND) + FILES)
        self.assertEqual((self.keys(), self.keys("home")), (["2027/good"], ["2027/good"]))
        self.shell("dunlin backup create archive --bucket photos; dunlin restore archive --bucket photos --as again")
        self.assertIn("has come from a backup", self.shell(f"dunlin bucket rewind again --to {then}", code=1))
        self.assertEqual(self.keys("again"), ["2027/good"])

    def test_a_file_bucket_loses_its_directories_too(self):
        self.shell("dunlin bucket create home --files")
        for key in "a/", "a/b/", "a/b/c/":
            self.s3.put_object(Bucket="home", Key=key)
        self.put("a/b/c/file", "top", bucket="home")
        self.assertEqual(json.loads(self.shell("dunlin bucket du home --json"))["folders"][0]["bytes"], 10)
        self.shell("dunlin bucket delete home --force --yes")

    def test_a_user_removes_only_what_its_policies_allow(self):
        self.put("own/a", "own/kept", "other")
        iam = self.client("iam")
        iam.create_user(UserName="ada")
        for name, text in (("list", document("s3:ListBucket")),
                           ("own", document("s3:DeleteObject", "arn:aws:s3:::photos/own/*")),
                           ("kept", document("s3:DeleteObject", "arn:aws:s3:::photos/own/kept", "Deny"))):
            iam.put_user_policy(UserName="ada", PolicyName=name, PolicyDocument=text)
        key = iam.create_access_key(UserName="ada")["AccessKey"]
        session = self.client("sts", (key["AccessKeyId"], key["SecretAccessKey"])).get_session_token()["Credentials"]
        ada = {"AWS_ACCESS_KEY_ID": session["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": session["SecretAccessKey"],
               "AWS_SESSION_TOKEN": session["SessionToken"]}
        self.assertIn("AccessDenied", self.shell(f"dunlin bucket empty {self.url} photos --yes", code=1, **ada))
        self.assertIn('left "own/kept"', self.shell(f"dunlin bucket empty {self.url} photos --prefix own/ --yes", code=1, **ada))
        self.assertEqual(self.keys(), ["other", "own/kept"])


if __name__ == "__main__":
    unittest.main(warnings="ignore")
