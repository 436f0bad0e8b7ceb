"""Takes the forms for buckets, objects and their settings through form_checks.py."""
import datetime
import json
import zlib

from botocore.exceptions import ClientError
from tests.process.console.fixtures import card, place, row, row_with
from tests.process.console.form_checks import ACCOUNT, SignedIn, allowing, covers
from tests.support.cluster import wait_for


def or_none(read):
    def state():
        try:
            return read()
        except ClientError:
            return None
    return state


class BucketForms(SignedIn):
    @classmethod
    def setUpClass(cls):
        cls.extra = cls.webhook_target("hook", "*")
        super().setUpClass()

    @covers("bucket.create bucket.open bucket.delete folder.create objects.delete bucket.rewind bucket.empty version.restore version.delete")
    def test_buckets_and_objects(self):
        at = self.bucket("full", "Enabled")
        self.visit("buckets", self.bucket)
        self.add("bucket.create", "bucket", {"bucket": "full"}, {"bucket": "fresh"}, lambda: "fresh" in self.buckets(), True)
        self.do("bucket.delete", "fresh", lambda: "fresh" in self.buckets(), False, row("fresh"))
        first, _ = (self.s3.put_object(**at, Key="docs/plan", Body=body)["VersionId"] for body in ("first", "second"))
        self.s3.put_object(**at, Key="memo")
        self.go_on("bucket.open", "memo", bucket="full")

        def keys():
            return [one for one in self.keys("full") if "aa" not in one]
        self.visit(place(bucket="full"), lambda name: self.s3.put_object(**at, Key=name + "/"))
        self.add("folder.create", "full", {"name": "docs"}, {"name": "new"}, keys, ["docs/plan", "memo", "new/"])
        self.do("objects.delete", "memo", keys, ["docs/plan", "new/"], row("memo"))
        self.visit(place(bucket="full", prefix="docs/", show="Versions"), lambda name: self.s3.put_object(**at, Key="docs/" + name))
        self.do("version.restore", "docs/plan", lambda: self.stored("full", "docs/plan"), b"first")
        self.do("version.delete", "docs/plan", lambda: self.stored("full", "docs/plan"), b"second", row_with("docs/plan"))
        second = self.s3.head_object(**at, Key="docs/plan")["LastModified"]
        wait_for("the next second", 5, lambda: self.s3.put_object(**at, Key="docs/plan", Body="bad") and
                 self.s3.head_object(**at, Key="docs/plan")["LastModified"] > second + datetime.timedelta(seconds=1))
        self.do("bucket.rewind", "full", lambda: self.stored("full", "docs/plan") == b"second" or self.s3.list_object_versions(
            **at, Prefix="docs/plan")["Versions"][1]["LastModified"] > second, True, time=second.astimezone().strftime("%FT%T"))
        self.do("bucket.empty", "full", keys, ["new/"], name="full")

    @covers("object.share tag.add tag.edit tag.remove retention.edit legal_hold.switch")
    def test_one_object(self):
        at, years = {**self.bucket("locked", ObjectLockEnabledForBucket=True), "Key": "deed"}, datetime.datetime(2090, 1, 2, 3, 4, 5).astimezone()
        self.s3.put_object(**at, Tagging="kind=old", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=years)

        def tags():
            return {one["Key"]: one["Value"] for one in self.s3.get_object_tagging(**at)["TagSet"]}

        def tag(key, value="x"):
            self.s3.put_object_tagging(**at, Tagging={"TagSet": [{"Key": a, "Value": b} for a, b in sorted({**tags(), key: value}.items())]})
        self.visit(place(bucket="locked", object="deed"), tag)
        self.add("tag.add", "deed", {"key": "kind", "value": "new"}, {"key": "size", "value": "s"},
                 lambda: [tags()["kind"], tags().get("size")], ["old", "s"])
        self.edit("tag.edit", "kind", {"value": "old"}, {"value": "new"}, lambda: tags()["kind"], "new", lambda: tag("kind"), row_with("kind"))
        self.do("tag.remove", "kind", lambda: "kind" in tags(), False, row_with("kind"))
        self.edit("retention.edit", "deed", {"Mode": "GOVERNANCE", "until": "2090-01-02T03:04:05"}, {"until": "2092-01-02T03:04"},
                  lambda: self.s3.head_object(**at)["ObjectLockRetainUntilDate"].year, 2092,
                  lambda: self.s3.put_object_retention(**at, Retention={"Mode": "GOVERNANCE", "RetainUntilDate": years.replace(year=2091)}))
        self.do("legal_hold.switch", "deed", lambda: self.s3.head_object(**at).get("ObjectLockLegalHoldStatus"), "ON")
        self.open_form("object.share", "actions", "deed", "")
        self.assertIn("/locked/deed?", self.finish({}, lambda: None, None, 0))

    @covers("versioning.switch quota.edit quota.remove encryption.edit encryption.document object-lock.edit object-lock.document")
    def test_settings_of_a_bucket(self):
        at = self.bucket("tuned")
        self.admin("/v1/kms", action="CREATE", key_name="spare")

        def quota(size):
            self.admin("/quota", bucket="tuned", action="set", bytes_max=size, objects_max=77)

        def limits():
            return [(self.admin("/quota", bucket="tuned", action="show")["quota"] or {}).get(one) for one in ("bytes_max", "objects_max")]

        def encrypt(algorithm, **key):
            self.s3.put_bucket_encryption(**at, ServerSideEncryptionConfiguration={"Rules": [
                {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": algorithm, **key}, "BucketKeyEnabled": False}]})

        def encryption():
            rule, = self.s3.get_bucket_encryption(**at)["ServerSideEncryptionConfiguration"]["Rules"]
            return [*rule["ApplyServerSideEncryptionByDefault"].values(), rule.get("BucketKeyEnabled")]

        def lock(years):
            self.s3.put_object_lock_configuration(**at, ObjectLockConfiguration={
                "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Years": years}}})

        def retention():
            return self.s3.get_object_lock_configuration(**at)["ObjectLockConfiguration"].get("Rule", {}).get("DefaultRetention")
        quota(1_500_001)
        encrypt("aws:kms", KMSMasterKeyID="spare")
        self.visit(place(bucket="tuned", show="Settings"))
        self.do("versioning.switch", "tuned", lambda: self.s3.get_bucket_versioning(**at).get("Status"), "Enabled")
        self.edit("quota.edit", "tuned", {"size": "1500001 B", "objects": "77"}, {"size": "1.5 gib"}, limits, [3 << 29, 77], lambda: quota(1))
        self.do("quota.remove", "tuned", limits, [None, None])
        self.edit("encryption.edit", "tuned", {"algorithm": "aws:kms", "key": encryption()[1]}, {"algorithm": "aws:kms", "key": ""},
                  encryption, ["aws:kms", False], lambda: encrypt("aws:kms", KMSMasterKeyID="default"))
        document = ("<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
                    "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>")
        self.edit("encryption.document", "tuned", "aws:kms", {"body": document}, encryption, ["AES256", None], lambda: encrypt("AES256"))
        lock(2)
        self.edit("object-lock.edit", "tuned", {"mode": "GOVERNANCE", "time": "2", "unit": "Years"}, {"time": "4"}, retention,
                  {"Mode": "GOVERNANCE", "Years": 4}, lambda: lock(3))
        document = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>"
        self.edit("object-lock.document", "tuned", "<Years>4<", {"body": document}, retention, None, lambda: lock(5))

    def check_rules(self, name, title, read, write, rule, shown, field):
        """`rule` makes a rule that has the text in `field`, and `read` returns these texts."""
        def put(*texts):
            write([rule(one) for one in texts])

        def own():
            return [one for one in or_none(read)() or [] if "aa" not in one]
        kept, newer, wanted, added = (shown[field].replace("kept", one) for one in ("kept", "newer", "wanted", "added"))
        self.bucket(name, "Enabled")
        put(kept)
        self.visit(place(bucket=name, show="Settings"), lambda crowd: put(kept.replace("kept", crowd), *read()))
        self.edit(f"{name}.edit", name, shown, {field: wanted}, own, [wanted], lambda: put(newer), card(title))
        self.add(f"{name}.add", name, {**shown, field: wanted}, {**shown, field: added}, own, [wanted, added])
        self.do(f"{name}.remove", name, own, [added], row_with("wanted"))
        self.crowd = None
        self.edit(f"{name}.document", name, "added", {"body": ""}, own, [], lambda: put(newer))

    @covers(" ".join(f"{name}.{form}" for name in ("lifecycle", "cors", "notification", "replication")
                     for form in ("add", "edit", "remove", "document")))
    def test_rules_of_a_bucket(self):
        s3 = self.s3
        self.check_rules(
            "lifecycle", "Lifecycle", lambda: [one["Filter"]["Prefix"] for one in s3.get_bucket_lifecycle_configuration(Bucket="lifecycle")["Rules"]],
            lambda rules: s3.put_bucket_lifecycle_configuration(Bucket="lifecycle", LifecycleConfiguration={"Rules": rules}),
            lambda text: {"ID": text, "Status": "Disabled", "Filter": {"Prefix": text}, "Expiration": {"Days": 9}},
            {"prefix": "kept/", "expire": "9", "old": "", "abort": "", "move": "", "enabled": ""}, "prefix")
        self.check_rules(
            "cors", "Cross-origin access", lambda: [one["AllowedOrigins"][0] for one in s3.get_bucket_cors(Bucket="cors")["CORSRules"]],
            lambda rules: s3.put_bucket_cors(Bucket="cors", CORSConfiguration={"CORSRules": rules}),
            lambda text: {"AllowedOrigins": [text], "AllowedMethods": ["PUT"], "MaxAgeSeconds": 5},
            {"origins": "https://kept.example", "methods": "PUT", "headers": "", "exposed": "", "age": "5"}, "origins")
        self.check_rules(
            "notification", "Notifications",
            lambda: [one["Filter"]["Key"]["FilterRules"][0]["Value"]
                     for one in s3.get_bucket_notification_configuration(Bucket="notification").get("QueueConfigurations", [])],
            lambda rules: s3.put_bucket_notification_configuration(Bucket="notification", NotificationConfiguration={"QueueConfigurations": rules}),
            lambda text: {"Id": text, "QueueArn": "arn:aws:sqs:us-east-1:000000000000:hook", "Events": ["s3:ObjectRemoved:*"],
                          "Filter": {"Key": {"FilterRules": [{"Name": "Prefix", "Value": text}]}}},
            {"target": "hook", "created": "", "removed": "yes", "expired": "", "prefix": "kept", "suffix": ""}, "prefix")
        self.bucket("mirror", "Enabled")
        self.iam.create_role(RoleName="copier", AssumeRolePolicyDocument=allowing("sts:AssumeRole", Principal={"Service": "s3.amazonaws.com"}))
        self.check_rules(
            "replication", "Replication",
            lambda: [one["Filter"]["Prefix"] for one in s3.get_bucket_replication(Bucket="replication")["ReplicationConfiguration"]["Rules"]],
            lambda rules: s3.put_bucket_replication(Bucket="replication", ReplicationConfiguration={
                "Role": ACCOUNT + "role/copier", "Rules": [{**one, "Priority": zlib.crc32(one["ID"].encode()) % 1000} for one in rules]}),
            lambda text: {"ID": text, "Status": "Disabled", "Filter": {"Prefix": text}, "DeleteMarkerReplication": {"Status": "Enabled"},
                          "Destination": {"Bucket": "arn:aws:s3:::mirror"}},
            {"destination": "mirror", "prefix": "kept/", "markers": "yes", "enabled": ""}, "prefix")

    @covers("policy.grant policy.remove policy.make_public policy.make_private policy.document")
    def test_access_to_a_bucket(self):
        at = self.bucket("shared")
        self.s3.put_object(**at, Key="a")
        self.iam.create_user(UserName="guest")

        def statements():
            return json.loads(or_none(lambda: self.s3.get_bucket_policy(**at)["Policy"])() or '{"Statement": []}')["Statement"]

        def admit(name):
            self.iam.create_user(UserName=name)
            added = {"Effect": "Allow", "Principal": {"AWS": f"{ACCOUNT}user/{name}"}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::shared/*"}
            self.s3.put_bucket_policy(**at, Policy=json.dumps({"Statement": [added, *statements()]}))
        self.visit(place(bucket="shared", show="Settings"), admit)
        self.do("policy.grant", "shared", lambda: str(statements()).count("guest"), 3, user="guest")
        self.do("policy.remove", "guest", lambda: ["guest" in str(statements()), len(statements())], [False, 2], row_with("guest"))
        self.do("policy.make_public", "shared", lambda: self.anonymous("/shared/a"), 200)
        self.crowd = None
        self.do("policy.make_private", "shared", lambda: self.anonymous("/shared/a"), 403)
        self.edit("policy.document", "shared", "user/aa", {"body": ""}, statements, [], lambda: admit("later"))
