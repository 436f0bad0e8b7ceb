"""What unmodified clients send beyond a plain PUT and GET, against three real nodes (U2)."""
import datetime
import json
import os
import pathlib
import subprocess
import sys
import unittest
import urllib.error
import urllib.parse
import urllib.request

import boto3
from botocore.config import Config

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
from tests.process.test_first_object import code_of  # noqa: E402
from tests.support.cluster import ClusterTest, content, sha  # noqa: E402

ODD_KEY = "a b/ü+%41?&=#"
MIB = 1 << 20


def follow(url, method, body=None, headers=None):
    request = urllib.request.Request(url, body, {"Content-Type": "text/plain"} if body else headers or {}, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=20) as answer:
        return answer.read()


class Clients(ClusterTest):
    def setUp(self):
        self.s3 = self.cluster.s3("n1")
        self.bucket = sha(self.id().encode())[:20]
        self.s3.create_bucket(Bucket=self.bucket)

    def read(self, key, **more):
        return self.cluster.s3("n2").get_object(Bucket=self.bucket, Key=key, **more)["Body"].read()

    def client(self, service, keys=None, **config):
        env = self.cluster.environment()
        keys = keys or {"AccessKeyId": env["AWS_ACCESS_KEY_ID"], "SecretAccessKey": env["AWS_SECRET_ACCESS_KEY"]}
        return boto3.client(
            service, endpoint_url=self.cluster.url("n3"), region_name=env["AWS_DEFAULT_REGION"],
            aws_access_key_id=keys["AccessKeyId"], aws_secret_access_key=keys["SecretAccessKey"],
            aws_session_token=keys.get("SessionToken"), config=Config(**config))

    def test_u2_presigned_urls(self):
        where = {"Bucket": self.bucket, "Key": ODD_KEY}
        for version in ("s3v4", "s3"):
            link = self.client("s3", signature_version=version).generate_presigned_url
            follow(link("put_object", {**where, "ContentType": "text/plain"}), "PUT", b"linked")
            named = {**where, "ResponseContentDisposition": 'attachment; filename="a b"'}
            self.assertEqual(follow(link("get_object", named), "GET"), b"linked")
            follow(link("head_object", where), "HEAD")
            follow(link("delete_object", where), "DELETE")
            self.assertEqual(code_of(lambda: self.read(ODD_KEY)), (404, "NoSuchKey"))
            upload = {**where, "UploadId": self.s3.create_multipart_upload(**where)["UploadId"]}
            follow(link("upload_part", {**upload, "PartNumber": 2}), "PUT")
            self.assertEqual([part["PartNumber"] for part in self.s3.list_parts(**upload)["Parts"]], [2])

    def test_a_presigned_url_allows_only_what_was_signed(self):
        def refusal(url, method="GET"):
            with self.assertRaises(urllib.error.HTTPError) as caught:
                follow(url, method)
            with caught.exception as answer:
                return answer.read().decode()
        v2, v4 = (self.client("s3", signature_version=version).generate_presigned_url for version in ("s3", "s3v4"))
        at = {"Bucket": self.bucket}
        self.s3.put_bucket_versioning(**at, VersioningConfiguration={"Status": "Enabled"})
        where = {**at, "Key": "ann/a"}
        first = self.s3.put_object(**where, Body=b"shared")["VersionId"]
        self.s3.put_object(**where, Body=b"written later")

        self.assertIn(b"ann/a", follow(v4("list_objects", {**at, "Prefix": "ann/"}), "GET"))
        listing = v2("list_objects", {**at, "Prefix": "bob/"})
        for changed in listing.replace("prefix=bob", "prefix=ann"), listing.replace("prefix=bob%2F&", ""), v2("list_buckets"):
            self.assertIn("s3v4", refusal(changed))
        self.assertIn("s3v4", refusal(v2("list_objects_v2", at)))

        link = v2("get_object", {**where, "VersionId": first, "ResponseContentDisposition": "a&b"})
        self.assertEqual(follow(link, "GET"), b"shared")
        merged = link.replace(f"versionId={first}&", "").replace("a%26b", f"a%26b%26versionId%3D{first}")
        self.assertIn("s3v4", refusal(merged))

        upload = v4("put_object", where)
        for name, value in ("x-amz-copy-source", f"{self.bucket}/ann/a"), ("x-amz-acl", "private"), ("x-amz-tagging", "a=b"):
            self.assertIn("SignatureDoesNotMatch", refusal(f"{upload}&{name}={urllib.parse.quote(value, safe='')}", "PUT"))
            self.assertRaisesRegex(urllib.error.HTTPError, "403", follow, upload, "PUT", headers={name: value})

    def test_a_deny_of_listings_also_hides_the_versions(self):
        self.s3.put_bucket_policy(Bucket=self.bucket, Policy=json.dumps({"Statement": {
            "Effect": "Deny", "Principal": "*", "Action": "s3:ListBucket", "Resource": "*", "Condition": {"StringLike": {"s3:prefix": "bob/*"}}}}))
        self.s3.list_object_versions(Bucket=self.bucket, Prefix="ann/")
        self.assertEqual(code_of(lambda: self.s3.list_object_versions(Bucket=self.bucket, Prefix="bob/")), (403, "AccessDenied"))

    def test_moves_and_parts(self):
        body = content("moved", 17 * MIB + 1)
        self.s3.put_object(Bucket=self.bucket, Key=ODD_KEY, Body=body, Metadata={"colour": "blue"})
        self.cluster.aws("s3", "mv", f"s3://{self.bucket}/{ODD_KEY}", f"s3://{self.bucket}/parts")
        head = self.s3.head_object(Bucket=self.bucket, Key="parts", PartNumber=3)
        self.assertEqual((head["PartsCount"], head["ContentLength"], head["Metadata"]), (3, MIB + 1, {"colour": "blue"}))
        self.assertEqual(sha(self.read("parts", PartNumber=2)), sha(body[8 * MIB:16 * MIB]))
        self.assertEqual(code_of(lambda: self.read("parts", PartNumber=4)), (416, "InvalidPartNumber"))
        self.assertEqual(code_of(lambda: self.read("parts", PartNumber=1, Range="bytes=0-1")), (400, "InvalidRequest"))
        self.s3.copy_object(Bucket=self.bucket, Key="shared", CopySource=f"{self.bucket}/parts")
        self.s3.copy_object(Bucket=self.bucket, Key="whole", CopySource=f"{self.bucket}/parts", ChecksumAlgorithm="CRC32")
        self.s3.delete_object(Bucket=self.bucket, Key="parts")
        self.assertEqual(sha(self.read("shared", PartNumber=2)), sha(body[8 * MIB:16 * MIB]))
        self.assertEqual(sha(self.read("whole", PartNumber=1)), sha(body))

    def test_restic_signs_chunks(self):
        folder = pathlib.Path(self.cluster.folder)
        body = content("kept", 3 * MIB)
        (folder / "kept").write_bytes(body)
        env = {"RESTIC_PASSWORD": "test", "RESTIC_REPOSITORY": f"s3:{self.cluster.url('n1')}/{self.bucket}",
               **self.cluster.environment()}
        for words in ("init", "backup kept", "restore latest --target back"):
            subprocess.run(["/usr/bin/restic", "--quiet", "--no-cache", *words.split()], env=env, cwd=folder,
                           stdin=subprocess.DEVNULL, timeout=60, check=True)
        self.assertEqual(sha((folder / "back/kept").read_bytes()), sha(body))

    def test_null_versions(self):
        keys = [ODD_KEY, "b", "c"]
        for key in keys:
            self.s3.put_object(Bucket=self.bucket, Key=key, Body=b"x")
        pages = self.s3.get_paginator("list_object_versions").paginate(Bucket=self.bucket, MaxKeys=1)
        self.assertEqual([(one["Key"], one["VersionId"], one["IsLatest"]) for one in pages.search("Versions")],
                         [(key, "null", True) for key in keys])
        self.assertEqual(code_of(lambda: self.s3.delete_object(Bucket=self.bucket, Key="c", VersionId="7")),
                         (400, "InvalidArgument"))
        self.assertEqual(self.read("c", VersionId="null"), b"x")
        self.s3.delete_object(Bucket=self.bucket, Key="c", VersionId="null")
        self.s3.delete_objects(Bucket=self.bucket, BypassGovernanceRetention=True,
                               Delete={"Objects": [{"Key": key, "VersionId": "null"} for key in keys[:2]]})
        self.s3.delete_bucket(Bucket=self.bucket)

    def test_versions_and_locks(self):
        at, where = {"Bucket": self.bucket}, {"Bucket": self.bucket, "Key": ODD_KEY}
        self.s3.put_bucket_versioning(**at, VersioningConfiguration={"Status": "Enabled"})
        self.s3.put_object_lock_configuration(**at, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
        first = self.client("s3").put_object(**where, Body=b"one", ObjectLockMode="GOVERNANCE",
                                             ObjectLockRetainUntilDate=until)["VersionId"]
        self.s3.put_object(**where, Body=b"two")
        self.assertTrue(self.s3.delete_object(**where)["DeleteMarker"])
        self.assertEqual(code_of(lambda: self.read(ODD_KEY)), (404, "NoSuchKey"))
        self.assertEqual(self.read(ODD_KEY, VersionId=first), b"one")
        self.assertEqual(code_of(lambda: self.s3.delete_object(**where, VersionId=first)), (403, "AccessDenied"))
        pages = self.s3.get_paginator("list_object_versions").paginate(**at, MaxKeys=1)
        every = [{"Key": one["Key"], "VersionId": one["VersionId"]}
                 for one in pages.search("[Versions, DeleteMarkers][]")]
        self.assertEqual(len(every), 3)
        self.s3.delete_objects(**at, Delete={"Objects": every}, BypassGovernanceRetention=True)
        self.s3.delete_bucket(**at)

    def test_settings_are_read_as_they_were_written(self):
        at = {"Bucket": self.bucket}
        rules = [{"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "old/"},
                  "Expiration": {"Date": datetime.datetime(2020, 1, 1, tzinfo=datetime.timezone.utc)}}]
        cors = [{"AllowedMethods": ["GET"], "AllowedOrigins": ["https://*.example.org"], "MaxAgeSeconds": 60}]
        tags = [{"Key": "team", "Value": "grün 1"}]
        self.s3.put_bucket_lifecycle_configuration(**at, LifecycleConfiguration={"Rules": rules})
        self.s3.put_bucket_cors(**at, CORSConfiguration={"CORSRules": cors})
        self.s3.put_bucket_tagging(**at, Tagging={"TagSet": tags})
        other = self.client("s3")
        self.assertEqual(other.get_bucket_lifecycle_configuration(**at)["Rules"], rules)
        self.assertEqual(other.get_bucket_cors(**at)["CORSRules"], cors)
        self.assertEqual(other.get_bucket_tagging(**at)["TagSet"], tags)

    def test_encrypted_parts_with_checksums(self):
        folder = pathlib.Path(self.cluster.folder)
        body = content("secret", 9 * MIB + 5)
        (folder / "secret").write_bytes(body)
        own = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}
        for key, stored, read in (("sealed", {"ServerSideEncryption": "AES256"}, {}), ("own", own, own)):
            self.s3.upload_file(str(folder / "secret"), self.bucket, key, {**stored, "ChecksumAlgorithm": "SHA256"})
            self.assertEqual(self.read(key, Range=f"bytes={8 * MIB - 7}-{8 * MIB + 6}", **read),
                             body[8 * MIB - 7:8 * MIB + 7])
            head = self.s3.head_object(Bucket=self.bucket, Key=key, ChecksumMode="ENABLED", **read)
            self.assertRegex(head["ChecksumSHA256"], "=-2$")
        self.assertEqual(code_of(lambda: self.read("own")), (400, "InvalidRequest"))
        extents = [file for file in folder.rglob("extents/*") if file.is_file()]
        self.assertTrue(extents)
        self.assertFalse([file for file in extents if body[100:164] in file.read_bytes()])

    def test_a_form_is_posted_and_read_without_a_key(self):
        self.s3.put_bucket_policy(Bucket=self.bucket, Policy=json.dumps({"Statement": {
            "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{self.bucket}/*"}}))
        for version in ("s3v4", "s3"):
            form = self.client("s3", signature_version=version).generate_presigned_post(
                self.bucket, version + "/${filename}")
            fields = [word for name, value in form["fields"].items() for word in ("--form-string", f"{name}={value}")]
            subprocess.run(["curl", "-sS", "--fail-with-body", "--noproxy", "*", *fields, "-F", "file=@-;filename=a.txt",
                            form["url"]], input=b"posted", timeout=20, check=True)
            self.assertEqual(follow(f"{self.cluster.url('n2')}/{self.bucket}/{version}/a.txt", "GET"), b"posted")

    def test_a_role_is_assumed(self):
        iam = self.client("iam")
        user = iam.create_user(UserName="alice", Path="/staff/")["User"]
        role = iam.create_role(RoleName="reader", AssumeRolePolicyDocument=json.dumps({"Statement": {
            "Effect": "Allow", "Principal": {"AWS": user["Arn"]}, "Action": "sts:AssumeRole"}}))["Role"]
        iam.attach_role_policy(RoleName="reader", PolicyArn="arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess")
        sts = self.client("sts", iam.create_access_key(UserName="alice")["AccessKey"])
        self.assertEqual(sts.get_caller_identity()["Arn"], user["Arn"])
        keys = sts.assume_role(RoleArn=role["Arn"], RoleSessionName="test")["Credentials"]
        self.s3.put_object(Bucket=self.bucket, Key="k", Body=b"x")
        for version in ("s3v4", "s3"):
            link = self.client("s3", keys, signature_version=version).generate_presigned_url
            self.assertEqual(follow(link("get_object", {"Bucket": self.bucket, "Key": "k"}), "GET"), b"x")
        self.assertEqual(code_of(lambda: self.client("s3", keys).delete_object(Bucket=self.bucket, Key="k")),
                         (403, "AccessDenied"))

    def test_fixed_settings(self):
        def get(what, **more):
            got = getattr(self.s3, "get_" + what)(Bucket=self.bucket, **more)
            del got["ResponseMetadata"]
            return got

        for what, code in {"bucket_cors": "NoSuchCORSConfiguration",
                           "bucket_encryption": "ServerSideEncryptionConfigurationNotFoundError",
                           "bucket_lifecycle_configuration": "NoSuchLifecycleConfiguration",
                           "bucket_replication": "ReplicationConfigurationNotFoundError",
                           "bucket_tagging": "NoSuchTagSet",
                           "bucket_website": "NoSuchWebsiteConfiguration",
                           "object_lock_configuration": "ObjectLockConfigurationNotFoundError",
                           "public_access_block": "NoSuchPublicAccessBlockConfiguration"}.items():
            self.assertEqual(code_of(lambda: get(what)), (404, code))
        for what in ("accelerate_configuration", "logging", "notification_configuration", "versioning"):
            self.assertEqual(get("bucket_" + what), {})
        self.assertEqual(get("bucket_request_payment"), {"Payer": "BucketOwner"})
        self.assertEqual(get("bucket_ownership_controls")["OwnershipControls"]["Rules"],
                         [{"ObjectOwnership": "BucketOwnerEnforced"}])
        for what in ("object_acl", "object_tagging"):
            self.assertEqual(code_of(lambda: get(what, Key="k")), (404, "NoSuchKey"))
        self.s3.put_object(Bucket=self.bucket, Key="k", ACL="bucket-owner-full-control", Tagging="")
        self.assertEqual(get("object_tagging", Key="k"), {"TagSet": []})
        for acl in (get("bucket_acl"), get("object_acl", Key="k")):
            self.assertEqual(acl["Grants"],
                             [{"Grantee": {**acl["Owner"], "Type": "CanonicalUser"}, "Permission": "FULL_CONTROL"}])


if __name__ == "__main__":
    unittest.main()
