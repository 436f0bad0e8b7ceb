"""dunlin import, with the commands of docs/moving-in.md. The source is a second Dunlin with a stored export in MinIO's format, and a
real MinIO if DUNLIN_PEERS names a folder with the programs minio and mc."""
import datetime
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import threading
import unittest
import zipfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
import boto3  # noqa: E402
from botocore import UNSIGNED  # noqa: E402
from botocore.config import Config  # noqa: E402
from botocore.exceptions import ClientError  # noqa: E402

from tests.support.cluster import BINARY, content, free_ports, sha, wait_for  # noqa: E402
from tests.support.served import KEYS, ServedNode  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
STEPS = re.findall(r"```sh\n(.*?)```", (HERE.parents[1] / "docs/moving-in.md").read_text(), re.S)
_, EXPORT, PLAN, COPY, DETAILS, LAST, CLEAN_UP, COMPARE = STEPS
IDENTITIES = json.loads((HERE / "minio_export.json").read_text())
SECRETS = {name: one["secretKey"] for name, one in {**IDENTITIES["users"], **IDENTITIES["svcaccts"]}.items()}
ROOT = tuple(KEYS.values())
PEERS = os.environ.get("DUNLIN_PEERS")
MIB = 1 << 20
BUCKETS = ("docs", "locked", "plain")
ODD_KEYS = ["a b+c", "100%25 ?&#=", "ünï/çödé ☃", "<x>&\"'", "folder/", "folder/inside", "tab\there", " lead", "x" * 200]
UNTIL = datetime.datetime(2099, 1, 1, tzinfo=datetime.timezone.utc)
EVERYTHING = "get get-version list list-versions put delete-version public secret secret-version other".split()
ALLOWED = {
    "alice@example.com": "get get-version list list-versions put delete-version public",
    "heir": "get get-version list list-versions put delete-version public",
    "bob": "get get-version list list-versions public secret secret-version", "reports": "get get-version public", "nightly": "other",
    "carol": "", "dave": "", "idle": "", "monitor": "", None: "public"}


def client(url, keys=ROOT):
    """It retries, because a node slows down a client that it has refused many times."""
    options = {"signature_version": UNSIGNED} if keys is None else {}
    if "request_checksum_calculation" in Config.OPTION_DEFAULTS:
        options["request_checksum_calculation"] = "when_required"
    keys = dict(zip(("aws_access_key_id", "aws_secret_access_key"), keys or ()))
    return boto3.client("s3", endpoint_url=url, region_name="us-east-1", config=Config(retries={"total_max_attempts": 8}, **options), **keys)


def status_of(call, **arguments):
    try:
        return call(**arguments)["ResponseMetadata"]["HTTPStatusCode"]
    except ClientError as error:
        return error.response["ResponseMetadata"]["HTTPStatusCode"]


def upload(s3, bucket, key, sizes, step=1, **more):
    where = {"Bucket": bucket, "Key": key}
    where["UploadId"] = s3.create_multipart_upload(**where, **more)["UploadId"]
    parts = [{"PartNumber": number, "ETag": s3.upload_part(**where, PartNumber=number, Body=content(number, size))["ETag"]}
             for number, size in zip(itertools.count(1, step), sizes)]
    s3.complete_multipart_upload(**where, MultipartUpload={"Parts": parts})


def versions_in(s3, bucket):
    """Small pages make the client continue at imported version ids."""
    pages = list(s3.get_paginator("list_object_versions").paginate(Bucket=bucket, PaginationConfig={"PageSize": 7}))
    fields = ("Key", "VersionId", "IsLatest", "LastModified", "ETag", "Size")
    return [[{name: one[name] for name in fields if name in one} for page in pages for one in page.get(kind, [])]
            for kind in ("Versions", "DeleteMarkers")]


def details_of(s3, bucket, version):
    where = {"Bucket": bucket, "Key": version["Key"], "VersionId": version["VersionId"]}
    got = s3.get_object(**where)
    fields = ("ETag", "LastModified", "ContentType", "CacheControl", "Metadata", "ObjectLockMode", "ObjectLockRetainUntilDate")
    found = {"bytes": sha(got["Body"].read()), "held": got.get("ObjectLockLegalHoldStatus") == "ON", "id": got.get("VersionId", "null"),
             **{name: got.get(name) for name in fields}}
    if got.get("TagCount"):
        found["tags"] = sorted((one["Key"], one["Value"]) for one in s3.get_object_tagging(**where)["TagSet"])
    if version["ETag"].endswith('-3"'):
        found["parts"] = [sha(s3.get_object(**where, PartNumber=number)["Body"].read()) for number in (1, 2, 3)]
    return found


class Move(unittest.TestCase):
    """Has a cluster, and the means to run commands against it."""

    variables = ()

    def setUp(self):
        self.node = ServedNode(self).start(**KEYS, **dict(self.variables))
        self.home = self.node.home
        self.source_url = self.start_source()
        self.url = f"http://127.0.0.1:{self.node.await_ready().port}"
        self.old, self.new = client(self.source_url), client(self.url)
        (self.home / "bin").mkdir()
        (self.home / "bin/dunlin").symlink_to(os.path.abspath(BINARY))
        self.environment = {"PATH": f"{self.home}/bin:{PEERS or '/usr/bin'}:/usr/bin:/bin", "HOME": str(self.home), "SOURCE": self.source_url,
                            "DUNLIN_CLUSTER": str(self.node.folder), "AWS_ACCESS_KEY_ID": ROOT[0], "AWS_SECRET_ACCESS_KEY": ROOT[1]}

    def start_source(self):
        return f"http://127.0.0.1:{ServedNode(self).start(**KEYS).await_ready().port}"

    def shell(self, script, code=0):
        done = subprocess.run(["bash", "-ec", script], cwd=self.home, env=self.environment, text=True, timeout=240,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def export(self, identities=IDENTITIES):
        with zipfile.ZipFile(self.home / "old-iam-info.zip", "w", zipfile.ZIP_DEFLATED) as archive:
            for name, members in identities.items():
                archive.writestr(f"iam-assets/{name}.json", json.dumps(members))
        with zipfile.ZipFile(self.home / "old-bucket-metadata.zip", "w") as archive:
            archive.writestr("plain/quota.json", '{"quota": 1073741824, "size": 0, "quotatype": "hard"}')

    def versioning(self, bucket, status):
        self.old.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": status})


class Trial:
    odd_keys = ODD_KEYS

    def seed(self):
        old = self.old
        for bucket in BUCKETS:
            old.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=bucket == "locked")
        old.put_object(Bucket="docs", Key="report", Body=b"before versioning")
        self.versioning("docs", "Enabled")
        self.ids = {key: [old.put_object(Bucket="docs", Key=key, Body=content(turn, 100 + 20_000 * turn), Metadata={"turn": str(turn)},
                                         ContentType="text/plain", CacheControl="no-cache", Tagging="a=1&b=x%20y")["VersionId"] for turn in range(3)]
                    for key in ("report", "secret", "gone")}
        old.delete_object(Bucket="docs", Key="gone")
        for key in self.odd_keys + ["public"]:
            old.put_object(Bucket="docs", Key=key, Body=b"" if key.endswith("/") else key.encode())
        upload(old, "docs", "parts", [5 * MIB + 1, 9 * MIB, 17], Tagging="large=yes")
        upload(old, "docs", "with gaps", [5 * MIB, 9], step=2)
        upload(old, "plain", "one part", [300])
        old.put_object(Bucket="plain", Key="whole", Body=content(7, 9 * MIB))
        for key in ("changed", "deleted", "kept"):
            old.put_object(Bucket="plain", Key=key, Body=b"first")
        old.put_object(Bucket="locked", Key="retained", Body=b"r", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=UNTIL,
                       ChecksumAlgorithm="CRC32")
        self.held = old.put_object(Bucket="locked", Key="held", Body=b"h", ObjectLockLegalHoldStatus="ON", ChecksumAlgorithm="CRC32")["VersionId"]
        old.put_object(Bucket="locked", Key="later", Body=b"l")
        old.put_object_lock_configuration(Bucket="locked", ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 3}}})
        old.put_bucket_tagging(Bucket="docs", Tagging={"TagSet": [{"Key": "team", "Value": "red"}]})
        # MinIO gives these in another order each time.
        old.put_bucket_tagging(Bucket="plain", Tagging={"TagSet": [{"Key": key, "Value": "1"} for key in "abcdefg"]})
        old.put_bucket_lifecycle_configuration(Bucket="docs", LifecycleConfiguration={"Rules": [
            {"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 30}}]})
        old.put_bucket_policy(Bucket="docs", Policy=json.dumps({"Version": "2012-10-17", "Statement": [self.public_statement]}))

    def keep_writing(self, stop):
        s3 = client(self.source_url)
        for turn in range(40):
            s3.put_object(Bucket="docs", Key=f"busy/{turn % 3}", Body=content(turn, 500))
            s3.put_object(Bucket="plain", Key=f"busy/{turn % 3}", Body=content(turn, 500))
            s3.delete_object(Bucket=("docs", "plain")[turn % 2], Key=f"busy/{(turn + 1) % 3}")
            if stop.wait(0.3):
                return

    def kill_half_way(self):
        """The limit holds the second part of the multipart object back for minutes."""
        def has_a_part():
            self.assertIsNone(importing.poll())
            uploads = status_of(self.new.head_bucket, Bucket="docs") == 200 and self.new.list_multipart_uploads(Bucket="docs").get("Uploads")
            return uploads and self.new.list_parts(Bucket="docs", Key="parts", UploadId=uploads[0]["UploadId"]).get("Parts")
        with subprocess.Popen(["bash", "-c", "exec " + COPY.replace("200MiB", "1MiB --jobs 1")], cwd=self.home, env=self.environment) as importing:
            try:
                wait_for("the first part has arrived", 120, has_a_part)
            finally:
                importing.kill()
        self.assertEqual(status_of(self.new.head_object, Bucket="docs", Key="parts"), 404)

    def change_what_was_copied(self):
        old = self.old
        old.put_object(Bucket="plain", Key="changed", Body=b"second")
        old.delete_object(Bucket="plain", Key="deleted")
        old.delete_object(Bucket="docs", Key="report", VersionId=self.ids["report"][2])
        old.put_object_tagging(Bucket="docs", Key="report", VersionId=self.ids["report"][0], Tagging={"TagSet": [{"Key": "c", "Value": "3"}]})
        old.put_object_retention(Bucket="locked", Key="later", Retention={"Mode": "GOVERNANCE", "RetainUntilDate": UNTIL})
        old.put_object_legal_hold(Bucket="locked", Key="held", LegalHold={"Status": "OFF"})
        old.delete_object(Bucket="locked", Key="held", VersionId=self.held)
        self.versioning("docs", "Suspended")
        old.put_object(Bucket="docs", Key="report", Body=b"the null version moves to the top")

    def allowed_at(self, url, name):
        s3, docs = client(url, name and (name, SECRETS[name])), {"Bucket": "docs"}
        answers = [
            status_of(s3.get_object, **docs, Key="report"), status_of(s3.get_object, **docs, Key="report", VersionId=self.ids["report"][0]),
            status_of(s3.list_objects_v2, **docs), status_of(s3.list_object_versions, **docs),
            status_of(s3.put_object, **docs, Key="probe", Body=b""),
            status_of(s3.delete_object, **docs, Key="report", VersionId=self.ids["report"][2]), status_of(s3.get_object, **docs, Key="public"),
            status_of(s3.get_object, **docs, Key="secret"), status_of(s3.get_object, **docs, Key="secret", VersionId=self.ids["secret"][0]),
            status_of(s3.get_object, Bucket="plain", Key="kept")]
        self.assertLessEqual(set(answers), {200, 204, 403}, name)
        return " ".join(what for what, status in zip(EVERYTHING, answers) if status != 403)

    def test_the_manual_moves_a_busy_store(self):
        self.seed()
        self.export()
        plan = self.shell(PLAN)
        self.assertIn("adds arn:aws:s3:::docs, which MinIO includes in arn:aws:s3:::docs/*", plan)
        self.assertIn("drops admin:*", plan)
        self.assertIn("bucket plain: 5 keys, 5 versions, 0 delete markers, 9.0 MiB", plan)
        self.assertEqual(self.new.list_buckets()["Buckets"], [])

        stop = threading.Event()
        writer = threading.Thread(target=self.keep_writing, args=[stop])
        writer.start()
        try:
            self.kill_half_way()
            self.shell(COPY)
        finally:
            stop.set()
            writer.join()
        self.assertNotIn("Uploads", self.new.list_multipart_uploads(Bucket="docs"))
        self.assertEqual(status_of(self.new.get_bucket_lifecycle_configuration, Bucket="docs"), 404)
        self.change_what_was_copied()
        differences = self.shell(COMPARE, code=1)
        for expected in ('"deleted", version null: the source no longer has it', "other tags", "other retention", "setting lifecycle"):
            self.assertIn(expected, differences)
        self.shell(DETAILS)
        self.assertIn("nothing differs", self.shell(LAST))
        self.assertIn("nothing differs", self.shell(COMPARE))
        self.assertEqual(self.shell(CLEAN_UP).count("of its imported versions are equal"), len(BUCKETS))

        for bucket in BUCKETS:
            theirs, ours = versions_in(self.old, bucket), versions_in(self.new, bucket)
            self.assertEqual(theirs, ours)
            for version in theirs[0]:
                self.assertEqual(details_of(self.old, bucket, version), details_of(self.new, bucket, version), version)
        for call, bucket, field in (("get_bucket_tagging", "docs", "TagSet"), ("get_bucket_versioning", "docs", "Status"),
                                    ("get_bucket_lifecycle_configuration", "docs", "Rules"),
                                    ("get_object_lock_configuration", "locked", "ObjectLockConfiguration")):
            self.assertEqual(getattr(self.old, call)(Bucket=bucket)[field], getattr(self.new, call)(Bucket=bucket)[field])
        self.assertIn("1.0 GiB", self.shell("dunlin admin quota show plain"))
        for url in self.judges():
            self.assertEqual({name: self.allowed_at(url, name) for name in ALLOWED}, ALLOWED, url)

        self.shell("dunlin backup create archive --bucket docs && dunlin restore archive --bucket docs --as restored")
        self.assertEqual(versions_in(self.new, "restored"), versions_in(self.new, "docs"))

        # Applications use the old ids, and another import does not undo what they delete.
        first = {"Key": "secret", "VersionId": self.ids["secret"][0]}
        copied = self.new.copy_object(Bucket="plain", Key="copy", CopySource={"Bucket": "docs", **first})
        self.assertEqual(copied["CopySourceVersionId"], first["VersionId"])
        self.assertEqual(self.new.put_object_tagging(Bucket="docs", Key="secret", Tagging={"TagSet": []})["VersionId"], self.ids["secret"][2])
        self.assertEqual(self.new.delete_objects(Bucket="docs", Delete={"Objects": [first]})["Deleted"], [first])
        self.assertRegex(self.shell('dunlin import "$SOURCE" --details', code=1), 'differs: docs "secret".*other tags')
        self.assertIn("its import has ended", self.shell('dunlin import "$SOURCE"', code=1))
        self.assertEqual(status_of(self.new.get_object, Bucket="docs", **first), 404)


class FromDunlin(Trial, Move):
    odd_keys = ODD_KEYS + ["up/../down", "/rooted", "two//slashes"]
    public_statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::docs/public",
                        "Condition": {"StringEquals": {"aws:PrincipalType": "Anonymous"}}}

    def judges(self):
        return [self.url]


@unittest.skipUnless(PEERS, "DUNLIN_PEERS names no folder with minio and mc")
class FromMinio(Trial, Move):
    public_statement = {"Effect": "Allow", "Principal": {"AWS": ["*"]}, "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::docs/public"],
                        "Condition": {"IpAddress": {"aws:SourceIp": ["127.0.0.0/8"]}}}

    def judges(self):
        return [self.source_url, self.url]

    def start_source(self):
        address = f"127.0.0.1:{free_ports(1)[0]}"
        minio = subprocess.Popen([f"{PEERS}/minio", "server", "--quiet", "--address", address, self.home / "minio"], env={
            "HOME": str(self.home), "MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_ROOT_USER": ROOT[0], "MINIO_ROOT_PASSWORD": ROOT[1]})
        self.addCleanup(minio.wait)
        self.addCleanup(minio.kill)
        subprocess.run([f"{PEERS}/mc", "ready", "old"], env={"HOME": str(self.home), "MC_HOST_old": f"http://{address}"}, timeout=60, check=True)
        return "http://" + address

    def export(self):
        """Gives MinIO the identities of the stored export, and lets it write its own."""
        def policy_file(name, document):
            (self.home / f"{name}.json").write_text(json.dumps(document))
            return f"{name}.json"
        lines = [f"policy create old {name} {policy_file(name, document)}" for name, document in IDENTITIES["policies"].items()]
        lines += [f"user add old {name} {SECRETS[name]}" for name in IDENTITIES["users"]]
        lines += [f"group add old {name} {' '.join(one['members'])}" for name, one in IDENTITIES["groups"].items()]
        for kind in ("user", "group"):
            lines += [f"policy attach old {one['policy'].replace(',', ' ')} --{kind} {name}" for name, one in IDENTITIES[kind + "_mappings"].items()]
        for name, one in IDENTITIES["svcaccts"].items():
            policy = f"--policy {policy_file(name, one['sessionPolicy'])}" if one["sessionPolicy"] else ""
            lines.append(f"user svcacct add old {one['parent']} --access-key {name} --secret-key {SECRETS[name]} {policy}")
        lines += ["user disable old carol", "group disable old former", "user svcacct disable old idle"]
        self.shell("\n".join([EXPORT.splitlines()[0], "mc quota set old/plain --size 1GiB", *("mc admin " + line for line in lines)]))
        self.shell(EXPORT)


class Refusals(Move):
    def test_clients_writes_are_kept_and_encryption_is_respected(self):
        for bucket in ("flat", "versions"):
            self.old.create_bucket(Bucket=bucket)
            self.new.create_bucket(Bucket=bucket)
        self.versioning("versions", "Enabled")
        self.new.put_bucket_versioning(Bucket="versions", VersioningConfiguration={"Status": "Enabled"})
        self.new.put_bucket_encryption(Bucket="flat", ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}}]})
        for bucket in ("flat", "versions"):
            self.new.put_object(Bucket=bucket, Key="both", Body=b"the client's")
            theirs = self.old.put_object(Bucket=bucket, Key="both", Body=b"the source's")
        self.old.put_object(Bucket="flat", Key="small", Body=b"a plain secret")
        upload(self.old, "flat", "large", [5 * MIB, 9 * MIB])
        self.old.put_object(Bucket="versions", Key="sealed", Body=content(1, 50_000), ServerSideEncryption="AES256")
        self.old.put_object(Bucket="flat", Key="theirs", Body=b"unreadable", SSECustomerAlgorithm="AES256", SSECustomerKey=b"k" * 32)
        self.old.put_bucket_lifecycle_configuration(Bucket="flat", LifecycleConfiguration={"Rules": [
            {"ID": "all", "Status": "Enabled", "Filter": {"Prefix": ""}, "Expiration": {"Days": 1}}]})
        said = self.shell('dunlin import "$SOURCE" --into flat --into versions --last', code=1)
        self.assertIn("left out: bucket flat: its lifecycle rules", said)
        self.assertEqual(status_of(self.new.get_bucket_lifecycle_configuration, Bucket="flat"), 404)
        self.assertRegex(said, 'left out: flat "theirs", .*SSE-C')
        for bucket in ("flat", "versions"):
            self.assertIn(f'differs: {bucket} "both": a client has written to it', said)
            self.assertEqual(self.new.get_object(Bucket=bucket, Key="both")["Body"].read(), b"the client's")
        self.assertEqual(self.new.get_object(Bucket="versions", Key="both", VersionId=theirs["VersionId"])["Body"].read(), b"the source's")
        for bucket, key, method in (("flat", "small", "aws:kms"), ("flat", "large", "aws:kms"), ("versions", "sealed", "AES256")):
            got = self.new.get_object(Bucket=bucket, Key=key)
            self.assertEqual(got["ServerSideEncryption"], method)
            self.assertEqual(sha(got["Body"].read()), sha(self.old.get_object(Bucket=bucket, Key=key)["Body"].read()))

    def test_nobody_gains_rights(self):
        self.old.create_bucket(Bucket="docs")
        deny = {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::docs/${jwt:sub}/*"]}]}
        self.export({**IDENTITIES, "policies": {**IDENTITIES["policies"], "no-secrets": deny}})
        self.assertIn('stops the import: "policy/no-secrets"', self.shell(COPY, code=1))
        self.assertEqual((self.new.list_buckets()["Buckets"], "alice" in self.shell("dunlin user list")), ([], False))

        # The cluster has another alice, whose rights the service accounts must not get.
        (self.home / "deny.json").write_text(json.dumps(IDENTITIES["policies"]["no-secrets"]))
        self.shell("dunlin user create alice@example.com")
        said = self.shell(COPY.strip() + " --replace-policy policy/no-secrets=deny.json", code=1)
        self.assertIn('left out: user "alice@example.com": this cluster has another one', said)
        self.assertIn("has no keys", self.shell("dunlin key list alice@example.com"))

        bob = client(self.url, ("bob", SECRETS["bob"]))
        self.assertEqual(status_of(bob.list_objects_v2, Bucket="docs"), 200)
        made = json.loads(self.shell("dunlin key create bob --policy-file deny.json --expires 30d --json"))
        self.assertEqual(status_of(client(self.url, (made["access_key"], made["secret_key"])).list_objects_v2, Bucket="docs"), 403)
        self.assertRegex(self.shell("dunlin key list bob"), "valid until .*, with a policy of its own")
        self.shell("dunlin user delete alice@example.com")
        self.export({**IDENTITIES, "users": {name: one for name, one in IDENTITIES["users"].items() if name != "bob"}})
        self.assertIn('differs: access key "bob"', self.shell('dunlin import "$SOURCE" --iam-export old-iam-info.zip --compare', code=1))
        self.assertEqual(status_of(bob.list_objects_v2, Bucket="docs"), 200)
        said = self.shell(LAST)
        self.assertIn('deactivated the access key "bob"', said)
        self.assertIn(f'kept the access key "{made["access_key"]}"', said)
        self.assertEqual(status_of(bob.list_objects_v2, Bucket="docs"), 403)

        # The import has ended, so another export is compared instead of being applied or ignored.
        self.assertIn("nothing differs", self.shell(LAST))
        self.export()
        self.assertIn('differs: access key "bob"', self.shell(LAST, code=1))
        self.assertEqual(status_of(bob.list_objects_v2, Bucket="docs"), 403)

        # A further bucket does not reopen the identities.
        self.old.create_bucket(Bucket="later")
        self.assertIn("only --again would change identities", self.shell(LAST, code=1))
        self.assertEqual(status_of(bob.list_objects_v2, Bucket="docs"), 403)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
