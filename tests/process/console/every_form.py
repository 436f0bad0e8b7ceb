"""Takes every form through the checks of form_checks.py. Those that need another cluster are covered in the modules that have one."""
import datetime
import json
import pathlib
import re
import unittest
import zlib

from botocore.exceptions import ClientError
from tests.process.console import company, lab, uploads, users  # noqa: F401
from tests.process.console.fixtures import Served, add_addresses, card, page, place, row, row_with, scratch
from tests.process.console.form_checks import KINDS, FormChecks, covered, covers
from tests.support.brokers import Webhook
from tests.support.cluster import Cluster, dunlin, free_ports, wait_for

ACCOUNT = "arn:aws:iam::000000000000:"


def or_none(read):
    def state():
        try:
            return read()
        except ClientError:
            return None
    return state


def allowing(action, **more):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": action, **(more or {"Resource": "*"})}]})


class TheList(unittest.TestCase):
    def test_each_form_has_a_test(self):
        self.assertEqual(sorted(covered), sorted(KINDS))


class EveryForm(FormChecks, Served):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.hook = Webhook()
        cls.addClassCleanup(cls.hook.close)
        (scratch / "form-secret").write_text("a key that signs the requests of this test")
        cls.extra = "".join(f'[[class]]\nname = "{name}"\ncopies = 1\n' for name in ("one", "two", "three"))
        cls.extra += (f'[[target]]\nname = "hook"\nurl = "http://127.0.0.1:{cls.hook.server_port}/"\nbuckets = "*"\n'
                      f'secret_file = "{scratch}/form-secret"')
        super().setUpClass()

    def setUp(self):
        super().setUp()
        self.sign_in()

    def bucket(self, name, versioning=None, **options):
        self.s3.create_bucket(Bucket=name, **options)
        if versioning:
            self.s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": versioning})
        return {"Bucket": name}

    def buckets(self):
        return [one["Name"] for one in self.s3.list_buckets()["Buckets"]]

    def file_bucket(self, name, **files):
        self.admin("/v1/buckets", action="CREATE", bucket=name, files=files)
        return lambda action, **order: self.admin("/v1/buckets", action=action, bucket=name, **order)

    def setting(self, key):
        return next((one["value"] for one in self.admin("/v1/settings")["settings"] if one["key"] == key), None)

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

    @covers("user.create user.delete group.create group.delete role.create role.delete managed_policy.create managed_policy.delete "
            "managed_policy.edit trust_policy.edit")
    def test_lists_of_identities(self):
        def trust(name):
            return allowing("sts:AssumeRole", Principal={"AWS": f"{ACCOUNT}root"}, Sid=name)
        iam, arn = self.iam, ACCOUNT + "policy/old"
        for form, kind, plural, more in (("user", "User", "Users", {}), ("group", "Group", "Groups", {}),
                                         ("role", "Role", "Roles", {"AssumeRolePolicyDocument": trust("First")}),
                                         ("managed_policy", "Policy", "Policies", {"PolicyDocument": allowing("s3:GetObject")})):
            def create(name):
                getattr(iam, f"create_{kind.lower()}")(**{f"{kind}Name": name}, **more)

            def has_new():
                return "new" in [one[f"{kind}Name"] for one in getattr(iam, f"list_{plural.lower()}")()[plural]]
            create("old")
            self.visit(f"users?show={plural}", create)
            self.add(f"{form}.create", kind.lower(), {f"{kind}Name": "old"}, {f"{kind}Name": "new"}, has_new, True)
            self.do(f"{form}.delete", "new", has_new, False, row("new"), repeats=1)
        self.edit("managed_policy.edit", "old", "s3:GetObject", {"body": allowing("s3:PutObject")},
                  lambda: iam.get_policy(PolicyArn=arn)["Policy"]["DefaultVersionId"], "v3",
                  lambda: iam.create_policy_version(PolicyArn=arn, PolicyDocument=allowing("s3:ListBucket"), SetAsDefault=True), row("old"))
        self.visit("users?show=Roles&name=old")
        self.edit("trust_policy.edit", "old", "First", {"body": trust("Third")},
                  lambda: iam.get_role(RoleName="old")["Role"]["AssumeRolePolicyDocument"]["Statement"][0]["Sid"], "Third",
                  lambda: iam.update_assume_role_policy(RoleName="old", PolicyDocument=trust("Second")))

    @covers("key.create key.switch key.delete member.add member.remove managed_policy.attach managed_policy.detach grant.add "
            "inline_policy.edit inline_policy.remove")
    def test_one_user(self):
        iam, who = self.iam, {"UserName": "ida"}
        self.create_user("ida", {"Action": "s3:GetObject", "Resource": "*"})
        self.bucket("granted")
        iam.create_group(GroupName="staff")

        def crowd(name):
            iam.create_group(GroupName=name)
            iam.put_user_policy(**who, PolicyName=name, PolicyDocument=allowing("s3:ListBucket"))

        def keys():
            return {one["AccessKeyId"]: one["Status"] for one in iam.list_access_keys(**who)["AccessKeyMetadata"]}

        def groups():
            return [one["GroupName"] for one in iam.list_groups_for_user(**who)["Groups"]]

        def inline():
            return [one for one in iam.list_user_policies(**who)["PolicyNames"] if "aa" not in one]

        def attached():
            return len(iam.list_attached_user_policies(**who)["AttachedPolicies"])
        key, = keys()
        self.visit("users?name=ida", crowd)
        self.assertIn("AWS_SECRET_ACCESS_KEY=", self.do("key.create", "ida", lambda: len(keys()), 2))
        self.do("key.switch", key, lambda: keys()[key], "Inactive", row_with(key))
        self.do("key.delete", key, lambda: key in keys(), False, row_with(key))
        self.do("member.add", "ida", groups, ["staff"], GroupName="staff")
        self.do("member.remove", "staff", groups, [])
        self.crowd = None
        self.do("managed_policy.attach", "ida", attached, 1)
        self.do("managed_policy.detach", "AmazonS3ReadOnlyAccess", attached, 0)
        self.do("grant.add", "ida", inline, ["granted-write", "own"], bucket="granted")
        self.crowd = crowd
        self.edit("inline_policy.edit", "own", "s3:GetObject", {"body": allowing("s3:PutObject")},
                  lambda: iam.get_user_policy(**who, PolicyName="own")["PolicyDocument"]["Statement"][0]["Action"], "s3:PutObject",
                  lambda: iam.put_user_policy(**who, PolicyName="own", PolicyDocument=allowing("s3:ListBucket")), card("Inline policy own"))
        self.do("inline_policy.remove", "own", inline, ["granted-write"], card("Inline policy own"))

    @covers("file_bucket.create file_encryption.edit export.add export.edit export.remove uploads.edit file_class.edit tuning.apply")
    def test_a_file_bucket(self):
        order = self.file_bucket("media", clients=["10.1.0.0/16"], read_only=True, trust_root=True, security=["sys"])
        self.admin("/v1/kms", action="CREATE", key_name="films")
        order("ENCRYPT", encryption="aws:kms", kms_key="films")
        order("SET_UPLOADS", files={"uploads": {"owner": {"uid": 15, "gid": 16}, "file_mode": 0o600, "directory_mode": 0o700}})
        order("SET_CLASS", class_name="one")

        def now():
            return order("DESCRIBE")["buckets"][0]

        def rules():
            return [(one["clients"], one["read_only"], one["trust_root"]) for one in (now()["files"], *now()["files"]["rules"])]
        self.visit("files", self.file_bucket)
        self.add("file_bucket.create", "file bucket", {"bucket": "media", "clients": "10.0.0.0/8"}, {"bucket": "tree", "clients": "10.0.0.0/8"},
                 lambda: ["tree" in self.buckets(), rules()], [True, rules()])
        self.edit("file_encryption.edit", "media", {"algorithm": "aws:kms", "key": "films"}, {"algorithm": "AES256"}, lambda: now()["encryption"],
                  "AES256", lambda: order("ENCRYPT", encryption="aws:kms", kms_key="default"), row("media"))
        self.visit("files?bucket=media")
        shown = {"clients": "10.1.0.0/16", "access": "read", "users": "none", "security": "sys", "tls": "", "groups": "", "ports": ""}
        first, second = (["10.1.0.0/16"], False, False), (["10.2.0.0/16"], False, False)
        self.edit("export.edit", "10.1.0.0/16", shown, {"access": "write"}, rules, [first],
                  lambda: order("EXPORT", files={"clients": ["10.1.0.0/16"], "read_only": True}))
        self.add("export.add", "media", {"clients": "10.1.0.0/16", "access": "read"}, {"clients": "10.2.0.0/16"}, rules, [first, second])
        self.do("export.remove", "10.1.0.0/16", rules, [second], row_with("10.1.0.0/16"))
        self.edit("uploads.edit", "media", {"like": "", "owner": "15:16", "file": "0600", "directory": "0700"}, {"owner": "25:26"},
                  lambda: [now()["files"]["uploads"][one] for one in ("owner", "file_mode")], [{"uid": 25, "gid": 26}, 0o640],
                  lambda: order("SET_UPLOADS", files={"uploads": {"file_mode": 0o640}}))
        self.edit("file_class.edit", "media", {"chosen": "one"}, {"chosen": "three"}, lambda: now()["class_name"], "three",
                  lambda: order("SET_CLASS", class_name="two"))
        self.visit("files?bucket=media&show=Tuning")
        self.open_form("tuning.apply", "actions", "media", "")
        self.assertIn("nothing to apply", self.finish({}, now, now(), 0))

    @covers("directory_quota.add directory_quota.edit directory_quota.remove snapshot.create snapshot.delete snapshot.open "
            "schedule.add schedule.edit schedule.remove")
    def test_quotas_and_snapshots(self):
        order = self.file_bucket("home")

        def limit(directory, size=5 << 20):
            self.s3.put_object(Bucket="home", Key=f"{directory}/file")
            order("SET_QUOTA", directory=directory, limits={"bytes": size, "objects": 9})

        def quotas():
            return {one["directory"].strip("/"): one["limits"]["bytes"] for one in order("QUOTAS")["quotas"] if "aa" not in one["directory"]}

        def schedule(name, keep=7):
            order("SCHEDULE_SNAPSHOTS", schedule={"name": name, "every_s": 3 * 86400, "keep": keep})

        def schedules():
            return {one["name"]: one["keep"] for one in order("LIST_SNAPSHOTS")["schedules"] if "aa" not in one["name"]}

        def snapshots():
            return [one["name"] for one in order("LIST_SNAPSHOTS")["snapshots"] if not one["schedule"] and "aa" not in one["name"]]
        limit("work")
        self.s3.put_object(Bucket="home", Key="play/file")
        self.visit("files?bucket=home&show=Quotas", limit)
        self.edit("directory_quota.edit", "work", {"size": "5 MiB", "objects": "9"}, {"size": "7 MiB"}, quotas, {"work": 7 << 20},
                  lambda: limit("work", 6 << 20), row_with("work"))
        self.add("directory_quota.add", "home", {"directory": "/work/", "size": "1 MiB"}, {"directory": "play", "size": "1 MiB"}, quotas,
                 {"work": 7 << 20, "play": 1 << 20})
        self.do("directory_quota.remove", "work", quotas, {"play": 1 << 20}, row_with("work"))
        order("CREATE_SNAPSHOT", snapshot="monday")
        self.visit("files?bucket=home&show=Snapshots", lambda name: order("CREATE_SNAPSHOT", snapshot=name))
        self.add("snapshot.create", "home", {"name": "monday"}, {"name": "friday"}, snapshots, ["monday", "friday"])
        self.do("snapshot.delete", "monday", snapshots, ["friday"], row_with("monday"))
        schedule("rare")
        self.visit("files?bucket=home&show=Snapshots", schedule)
        line = card("Schedules") + row_with("rare")
        self.edit("schedule.edit", "rare", {"every": "3", "unit": "day", "keep": "7"}, {"keep": "9"}, schedules, {"rare": 9},
                  lambda: schedule("rare", 8), line)
        self.add("schedule.add", "home", {"name": "rare", "keep": "1"}, {"name": "hourly", "keep": "2"}, schedules, {"rare": 9, "hourly": 2})
        self.do("schedule.remove", "rare", schedules, {"hourly": 2}, line)
        self.visit(place(bucket="home", prefix="play/"))
        self.go_on("snapshot.open", "This is a snapshot", snapshot="friday")

    @covers("tenant.create tenant.limits tenant.file_limits tenant.reset_key tenant.switch tenant.delete own_file_bucket.create "
            "sign_in.keys sign_in.token")
    def test_tenants(self):
        def order(action, tenant="zeta", **more):
            return self.admin("/v1/tenants", action=action, tenant=tenant, **more)

        def now(*names):
            return lambda: [order("LIST")["tenants"][0]["tenant"][one] for one in names]

        def exists():
            return "short" in [one["tenant"]["name"] for one in order("LIST", "")["tenants"] if one["tenant"]["state"] != "DELETED"]
        made = order("CREATE", weight=3, requests_per_second=500, space_bytes=5 << 30)
        former = self.client_of(f"AWS_ACCESS_KEY_ID={made['access_key']} AWS_SECRET_ACCESS_KEY={made['secret_key']}")
        order("FILES", files={"buckets": 2, "snapshots": 4, "root": True})
        self.visit("tenants", lambda name: order("CREATE", name))
        self.edit("tenant.limits", "zeta", {"weight": "3", "requests": "500", "bandwidth": "", "space": "5 GiB"},
                  {"bandwidth": "10 MiB", "space": ""},
                  now("weight", "requests_per_second", "bytes_per_second", "space_bytes"), [4, 500, 10 << 20, 0],
                  lambda: order("SET", weight=4), row("zeta"))
        self.crowd = None
        self.edit("tenant.file_limits", "zeta", {"buckets": "2", "networks": "", "classes": "", "snapshots": "4", "root": "yes"}, {"buckets": "5"},
                  lambda: [order("LIST")["tenants"][0]["files"][one] for one in ("buckets", "snapshots")], [5, 1],
                  lambda: order("FILES", files={"buckets": 2, "snapshots": 1}), row("zeta"))
        self.add("tenant.create", "tenant", {"name": "zeta"}, {"name": "short"}, exists, True)
        self.do("tenant.switch", "short", lambda: order("LIST", "short")["tenants"][0]["tenant"]["state"], "SUSPENDED", row("short"))
        self.do("tenant.delete", "short", exists, False, row("short"))
        client = self.client_of(self.do("tenant.reset_key", "zeta", lambda: former.request("GET", "/").status, 403, row("zeta")))
        self.check_looks("tenants")

        page.click("Sign out")
        self.go_on("sign_in.keys", "Root user of zeta", access=client.access, secret=client.secret)
        self.add("own_file_bucket.create", "file bucket", {"bucket": self.bucket("foreign")["Bucket"]}, {"bucket": "own"},
                 lambda: b">own<" in client.request("GET", "/").body, True)
        page.click("Sign out")
        self.go_on("sign_in.token", "Nodes and leaders", token=pathlib.Path(self.cluster.folder, "data/admin-token").read_text())

    @covers("operator.add operator.switch operator.revoke token.create token.revoke kms_key.create kms_key.rotate kms_key.switch")
    def test_operators_and_keys(self):
        def add(name):
            self.admin("/v1/operators", action="ADD", name=name, rights="change", lifetime_s=600)

        def now(name):
            return next((one for one in self.admin("/v1/operators")["operators"] if one["name"] == name), None)

        def key(name):
            return next((one for one in self.admin("/v1/kms", action="LIST")["keys"] if one["name"] == name), {})
        add("olga")
        token = now("olga")["tokens"][0]["id"]
        self.visit("operators", add)
        self.add("operator.add", "operator", {"name": "olga"}, {"name": "rita"}, lambda: [now("olga"), bool(now("rita"))], [now("olga"), True])
        self.do("token.create", "olga", lambda: len(now("olga")["tokens"]), 2, row_with("olga"))
        self.do("token.revoke", token, lambda: len(now("olga")["tokens"]), 1, row_with(token))
        # The button turns into its opposite while the dialog is open.
        self.crowd = lambda name: (self.admin("/v1/operators", action="SET_RIGHTS", name="olga", rights="read"), add(name))
        self.do("operator.switch", "Limit olga", lambda: now("olga")["may_change"], False, row_with("olga"))
        self.crowd = add
        self.do("operator.revoke", "olga", lambda: now("olga")["revoked"], True, row_with("olga"))
        self.admin("/v1/kms", action="CREATE", key_name="payroll")
        self.visit("kms", lambda name: self.admin("/v1/kms", action="CREATE", key_name=name))
        self.do("kms_key.rotate", "payroll", lambda: key("payroll")["version"], key("payroll")["version"] + 1, row_with("payroll"))
        self.do("kms_key.switch", "payroll", lambda: key("payroll")["enabled"], False, row_with("payroll"))
        self.add("kms_key.create", "key", {"name": "payroll"}, {"name": "taxes"},
                 lambda: [key("payroll"), bool(key("taxes"))], [key("payroll"), True])

    @covers("class.add protection.open bucket_class.edit scrub.start target.test cache.drop")
    def test_classes_and_upkeep(self):
        def choose(name):
            self.admin("/v1/classes", action="SET", bucket="films", policy={"tiers": [{"storage_class": "STANDARD", "class_name": name}]})

        def classes():
            return {one["name"]: one["description"] for one in self.admin("/v1/classes")["classes"]}

        def cached():
            return sum(one["figures"]["items"] for one in self.admin("/coherence")["caches"] if one["type"] == "bucket")
        self.bucket("films")
        choose("one")
        self.visit("classes")
        self.add("class.add", "class", {"name": "one", "protection": "1", "domain": "rack"}, {"name": "four", "protection": "1"}, classes,
                 {**classes(), "four": classes()["one"]})
        self.go_on("protection.open", "Wanted", bucket="films")
        self.edit("bucket_class.edit", "films", {"name": "one"}, {"name": "three"},
                  lambda: self.admin("/protection/films")["policy"]["tiers"][0]["class_name"], "three", lambda: choose("two"))
        self.visit("damage")
        self.do("scrub.start", "cluster", lambda: len(self.admin("/v1/damage")["scrubs"]), 1)
        self.visit("events")
        self.assertIn("has taken the test event", self.do("target.test", "hook", lambda: len(self.hook.requests), len(self.hook.requests) + 1))
        self.keys("films")
        self.visit("caches")
        self.do("cache.drop", "bucket", cached, 0, '//tr[td="bucket"]')

    @covers("setting.add setting.edit setting.reset cache.edit balance.edit backup.edit backup.run")
    def test_settings_of_the_cluster(self):
        def change(key, value):
            self.admin("/v1/settings", set={key: value})

        def ceiling():
            return re.search(r"accept.ceiling = (.*)", self.admin("/balance")["settings"]["in_use"])[1]

        def balance(value):
            self.admin("/balance", set={"accept.ceiling": value})
            wait_for("the node uses it", 10, lambda: ceiling() == value)
        change("objects.scrub_interval", "9d")
        self.visit("settings", lambda name: change(f"bucket.{name}.versioning", "true"))
        line, now = row_with("objects.scrub_interval"), lambda: self.setting("objects.scrub_interval")
        self.edit("setting.edit", "scrub_interval", {"value": now()}, {"value": '"11d"'}, lambda: now().strip("'\""), "11d",
                  lambda: change("objects.scrub_interval", "10d"), line)
        self.add("setting.add", "setting", {"key": "objects.scrub_interval", "value": "12d"}, {"key": "objects.repair_per_second", "value": "9MiB"},
                 lambda: [now(), bool(self.setting("objects.repair_per_second"))], [now(), True])
        self.check_looks("cluster-settings")
        self.do("setting.reset", "scrub_interval", lambda: bool(now()), False, line)
        change("cache.object.staleness_max", "3s")
        self.visit("caches")
        self.edit("cache.edit", "object", {"mode": "validated", "staleness_max": "3s"}, {"staleness_max": "5s"},
                  lambda: [one["figures"]["staleness_max_ms"] for one in self.admin("/coherence")["caches"] if one["type"] == "object"][0], 5000,
                  lambda: change("cache.object.staleness_max", "4s"), '//tr[td="object"]')
        balance("0.91")
        self.visit("balance")
        self.edit("balance.edit", "accept.ceiling", {"value": "0.91"}, {"value": "0.93"}, ceiling, "0.93", lambda: balance("0.92"),
                  row_with("accept.ceiling"))

        (archive := scratch / "archive").mkdir()
        self.admin("/v1/settings", set={"backup.to": f'"{archive}"', "backup.every": "6h", "backup.keep": "30d"})
        self.addCleanup(self.admin, "/v1/settings", unset=["backup"])
        self.visit("backups")
        shown = {"to": str(archive), "every": "6h", "keep": "30d", "per_second": "100MiB", "key_file": "", "credentials_file": ""}
        self.edit("backup.edit", "backups", shown, {"every": "2h"}, lambda: [self.admin("/v1/backups")[one] // 3_600_000 for one in (
            "every_ms", "keep_ms")], [2, 48], lambda: change("backup.keep", "2d"))
        page.see("Last verified\t")
        self.do("backup.run", str(archive), lambda: self.admin("/v1/backups")["state"]["ended_run"], 2)
        self.check_looks("backups")
        self.assertEqual([page.act("Edit schedule", to=""), self.admin("/v1/backups")["to"]], ["", ""])


class FourNodes(FormChecks, Served):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster = Cluster(nodes=4, partitions=1)
        cls.addClassCleanup(cluster.close)
        add_addresses(cluster, console=free_ports(1)[0])
        dunlin("init", cluster.file)
        for name in "n1", "n2", "n4":
            cluster.start_node(name)
        common, other = cluster.file, pathlib.Path(cluster.folder, "other.toml")
        other.write_text(pathlib.Path(common).read_text() + '[audit]\nrequests = "all"\n')
        cluster.file = str(other)
        cluster.start_node("n3")
        cluster.file = common
        wait_for("a dispute", 30, lambda: "DISPUTED" in dunlin("settings", common).stdout, every=0.3)

    @covers("setting.settle partition.split partition.merge node.drain node.resume node.remove")
    def test_orders_with_a_plan(self):
        def duty():
            return next(one["state"] for one in self.admin("/layout")["members"] if one["name"] == "n4") == "serving"

        def partitions():
            return not self.admin("/layout")["handover"] and len(self.cluster.status()["partitions"])
        self.sign_in()
        self.visit("settings")
        self.do("setting.settle", "audit.requests", lambda: any(one["is_disputed"] for one in self.admin("/v1/settings")["settings"]), False)
        self.visit("partitions")
        self.do("partition.split", "partition 1", partitions, 3)
        self.do("partition.merge", "partition 2", partitions, 2, '//tr[td[1]="2"]')
        self.visit("nodes?node=n4")
        for form, serves in ("node.drain", False), ("node.resume", True), ("node.remove", False):
            # A plan is outdated by each move that ends.
            page.until("the moves end", lambda: not any(self.admin("/layout")[one] for one in ("sets_to_move", "partitions_to_move")), 90)
            self.do(form, "n4", duty, serves)
