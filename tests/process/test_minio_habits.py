"""What scripts and clients that were written for MinIO or AWS expect: `mc admin`, MINIO_ variables, and details of S3, IAM and STS."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
import boto3  # noqa: E402
from botocore.config import Config  # noqa: E402
from botocore.exceptions import ClientError  # noqa: E402

from tests.support.cluster import BINARY, wait_for  # noqa: E402
from tests.support.served import ServedNode  # noqa: E402
from tests.support.world import World, make_in_west  # noqa: E402

ROOT = ("operator", "choose-a-secret")
MANUAL = (pathlib.Path(__file__).resolve().parents[2] / "docs/mc-admin.md").read_text()
INIT_JOB = re.search(r"```sh\n(.*?)```", MANUAL, re.S)[1]


def document(action, resource="*", effect="Allow"):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": effect, "Action": [action], "Resource": [resource]}]})


def code_of(call, **arguments):
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return "ok"


def folder_of_mc():
    """Installs MinIO's client from conda-forge, unless DUNLIN_PEERS names a folder that has it."""
    folder = pathlib.Path(os.environ.get("DUNLIN_PEERS") or pathlib.Path(BINARY).resolve().parents[3] / "mc/bin")
    if not (folder / "mc").exists() and shutil.which("micromamba"):
        subprocess.run(["micromamba", "create", "-qy", "--override-channels", "-c", "conda-forge", "-p", folder.parent, "minio-client"], check=False)
    if not (folder / "mc").exists():
        raise unittest.SkipTest("there is no mc")
    return folder


class Served(unittest.TestCase):
    def start(self, **variables):
        self.node = ServedNode(self).start(**{"MINIO_ROOT_USER": ROOT[0], "MINIO_ROOT_PASSWORD": ROOT[1], **variables}).await_ready()
        self.url = f"http://127.0.0.1:{self.node.port}"

    def client(self, service="s3", keys=ROOT, region="us-east-1"):
        names = ("aws_access_key_id", "aws_secret_access_key", "aws_session_token")
        return boto3.client(service, endpoint_url=self.url, region_name=region, **dict(zip(names, keys, strict=False)),
                            config=Config(retries={"total_max_attempts": 4}, parameter_validation=False))


class McAdmin(Served):
    def setUp(self):
        programs = folder_of_mc()
        self.start()
        self.environment = {"PATH": f"{programs}:/usr/bin:/bin", "HOME": str(self.node.home), "MC_UPDATE": "off"}
        self.job = INIT_JOB.replace("http://storage:9000", self.url)
        self.shell(self.job)
        self.client().put_object(Bucket="uploads", Key="a", Body=b"text")

    def shell(self, script, code=0):
        done = subprocess.run(["bash", "-ec", script], cwd=self.node.home, env=self.environment, text=True, timeout=120, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def admin(self, command):
        return [json.loads(line) for line in self.shell("mc --json admin " + command).splitlines()]

    def reads(self, *keys):
        return code_of(self.client(keys=keys).get_object, Bucket="uploads", Key="a")

    def test_u14_the_init_job_runs_twice_and_is_audited(self):
        self.shell(self.job)
        app = self.client(keys=("app", "app-secret"))
        self.assertEqual([one["Key"] for one in app.list_objects_v2(Bucket="uploads")["Contents"]], ["a"])
        self.assertEqual(code_of(app.put_object, Bucket="public", Key="b"), "AccessDenied")
        self.assertEqual(self.node.anonymous("/public/none"), 404)
        self.assertEqual([(one["accessKey"], one["policyName"]) for one in self.admin("user ls store")], [("app", "app-uploads")])
        self.assertEqual(len(self.client("iam").list_policy_versions(PolicyArn="arn:aws:iam::000000000000:policy/app-uploads")["Versions"]), 1)
        wait_for("the audit log has the calls", 30, lambda: all(
            name in self.node.run("audit")[1] for name in ("CreateUser", "ImportAccessKey", "CreatePolicy", "AttachUserPolicy")))
        self.assertNotIn("app-secret", self.node.run("audit", "--json")[1])

    def test_users_groups_and_policies(self):
        self.shell("mc admin user add store ada ada-secret; mc admin group add store staff ada; mc admin policy attach store readonly --group staff")
        self.assertEqual(self.reads("ada", "ada-secret"), "ok")
        self.assertEqual(self.admin("policy entities store --policy readonly")[0]["result"]["policyMappings"][0]["groups"], ["staff"])
        for kind, name in ("user", "ada"), ("group", "staff"):
            self.shell(f"mc admin {kind} disable store {name}")
            self.assertEqual((self.reads("ada", "ada-secret"), self.admin(f"{kind} info store {name}")[0][kind + "Status"]),
                             ("AccessDenied", "disabled"))
            self.shell(f"mc admin {kind} enable store {name}")
            self.assertEqual(self.reads("ada", "ada-secret"), "ok")
        self.assertIn("Names ignore case", self.shell("mc admin user add store ADA other-secret", code=1))
        self.assertIn("cannot be found", self.shell("mc admin policy detach store raedonly --group staff", code=1))
        self.shell("mc admin user rm store ADA", code=1)
        self.assertIn("has members", self.shell("mc admin group rm store staff", code=1))
        self.shell("mc admin user add store ada second-secret")
        self.assertEqual((self.reads("ada", "ada-secret"), self.reads("ada", "second-secret")), ("SignatureDoesNotMatch", "ok"))
        self.shell("mc admin user rm store ada; mc admin group rm store staff; mc admin policy rm store readonly")
        self.assertEqual(self.reads("ada", "second-secret"), "InvalidAccessKeyId")
        self.shell("mc admin user rm store root", code=1)
        self.assertEqual(self.reads(*ROOT), "ok")
        (self.node.home / "admin.json").write_text(document("admin:*"))
        self.assertIn("not admin:*", self.shell("mc admin policy create store boss admin.json", code=1))

    def test_a_long_list_is_encrypted_in_pieces(self):
        iam = self.client("iam")
        for number in range(220):
            iam.create_user(UserName=f"{number:064}")
        self.assertEqual(len(self.admin("user ls store")), 221)

    def test_service_accounts(self):
        (self.node.home / "list.json").write_text(document("s3:ListBucket", "arn:aws:s3:::uploads"))
        self.shell("mc admin user svcacct add store app --access-key job --secret-key job-secret --name nightly --expiry 2099-01-01")
        self.assertEqual(self.reads("job", "job-secret"), "ok")
        self.shell("mc admin user svcacct edit store job --policy list.json")
        self.assertEqual(self.reads("job", "job-secret"), "AccessDenied")
        info = self.admin("user svcacct info store job")[0]
        self.assertEqual((info["parentUser"], info["name"], info["expiration"][:4]), ("app", "nightly", "2099"))
        self.shell("mc admin accesskey disable store job; mc admin user disable store app; mc admin user enable store app")
        self.assertEqual(self.reads("job", "job-secret"), "InvalidAccessKeyId")
        made = self.admin("accesskey create store")[0]
        self.assertEqual(self.reads(made["accessKey"], made["secretKey"]), "ok")
        self.assertNotIn("expiration", self.admin("user svcacct info store " + made["accessKey"])[0])
        listed = self.shell("mc admin accesskey ls store")
        self.assertTrue("job" in listed and made["accessKey"] in listed, listed)
        self.shell(f"mc admin accesskey rm store {made['accessKey']}")
        self.assertEqual(self.reads(made["accessKey"], made["secretKey"]), "InvalidAccessKeyId")
        for key in "app", ROOT[0]:
            self.assertIn("cannot be found", self.shell("mc admin accesskey rm store " + key, code=1))

    def test_a_caller_has_its_rights_of_iam(self):
        self.shell(f"mc alias set own {self.url} app app-secret --api s3v4")
        for command in ("admin user add own eve eve-secret", "admin policy attach own readwrite --user app", "admin user ls own",
                        "admin accesskey create own", "admin user rm own app", "quota clear own/uploads"):
            self.assertRegex(self.shell("mc " + command, code=1), "not authorized|Only the root|Nobody can", command)
        self.shell("mc admin accesskey ls own")
        self.shell("mc admin policy attach store consoleAdmin --user app; mc admin user add own eve eve-secret")

    def test_quota_info_and_other_calls(self):
        self.shell("mc quota set store/uploads --size 1KiB")
        self.assertIn("1.0 KiB", self.shell("mc quota info store/uploads"))
        large = {"Bucket": "uploads", "Key": "large", "Body": bytes(2000)}
        self.assertEqual(code_of(self.client().put_object, **large), "QuotaExceeded")
        self.shell("mc quota clear store/uploads")
        self.assertEqual(code_of(self.client().put_object, **large), "ok")
        self.assertRegex(self.shell("mc admin info store"), r"(?s)n1.*Dunlin \d+.*2 Buckets, 2 Objects")
        for command in "config get store region", "kms key list store":
            self.assertIn("not supported", self.shell("mc admin " + command, code=1))


class McAdminInRegions(unittest.TestCase):
    def test_users_belong_to_the_home_and_a_quota_to_its_bucket(self):
        program, world = folder_of_mc() / "mc", World()
        self.addCleanup(world.close)
        world.up()
        keys = [world.east.environment()[name] for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")]

        def mc(*words):
            return subprocess.check_output([program, *words], env={"HOME": str(world.folder), "MC_UPDATE": "off"}, text=True, timeout=60)
        for name, region in ("east", world.east), ("west", world.west):
            mc("alias", "set", "--api", "s3v4", "--", name, region.url("n1"), *keys)
        make_in_west(boto3.client("s3", "us-east-1", endpoint_url=world.east.url("n1"), aws_access_key_id=keys[0], aws_secret_access_key=keys[1]),
                     "far")
        mc("admin", "user", "add", "west", "ada", "ada-secret")
        self.assertIn("ada", mc("admin", "user", "ls", "east"))
        mc("quota", "set", "east/far", "--size", "1KiB")
        self.assertIn("1.0 KiB", mc("quota", "info", "west/far"))


class Variables(Served):
    def test_variables_are_mapped_or_named(self):
        self.start(MINIO_ROOT_USER="", MINIO_ROOT_PASSWORD="", MINIO_ACCESS_KEY=ROOT[0], MINIO_SECRET_KEY=ROOT[1], MINIO_KMS_AUTO_ENCRYPTION="on",
                   MINIO_SITE_REGION="attic", MINIO_DOMAIN="s3.example.org,s3.example.net", MINIO_SERVER_URL="https://s3.example.org/",
                   MINIO_API_CORS_ALLOW_ORIGIN="https://app.example.org", MINIO_DEFAULT_BUCKETS="first;second:public", MINIO_SCANNER_SPEED="slow")
        s3 = self.client()
        self.assertEqual(s3.put_object(Bucket="first", Key="a")["ServerSideEncryption"], "AES256")
        self.assertEqual(s3.get_bucket_location(Bucket="second")["LocationConstraint"], "attic")
        self.assertRegex(self.node.log(), "(?s)MINIO_SCANNER_SPEED.*MINIO_DEFAULT_BUCKETS")
        self.assertIn("https://s3.example.org", (self.node.folder / "dunlin.toml").read_text())

        def preflight(origin):
            return self.node.anonymous("/a", "OPTIONS", **{"Host": "first.s3.example.net", "Origin": origin, "Access-Control-Request-Method": "PUT"})
        self.assertEqual((preflight("https://app.example.org"), preflight("https://other.example.org")), (200, 403))
        s3.put_bucket_cors(Bucket="first", CORSConfiguration={"CORSRules": [{"AllowedOrigins": ["*"], "AllowedMethods": ["GET"]}]})
        self.assertEqual(preflight("https://app.example.org"), 403)

    def test_a_variable_for_protection_stops_the_start(self):
        node = ServedNode(self)
        for name, value in (("MINIO_KMS_KES_ENDPOINT", "https://127.0.0.1:1"), ("MINIO_AUDIT_WEBHOOK_ENABLE_A", "on"),
                            ("MINIO_API_ROOT_ACCESS", "off"), ("MINIO_API_ROOT_ACCESS", "of"),
                            ("MINIO_STORAGE_CLASS_STANDARD", "EC:2"), ("MINIO_API_CORS_ALLOW_ORIGIN", "https://app.example.org/")):
            code, log = node.refusal(**{name: value})
            self.assertEqual((code, name in log), (2, True), log)

    def test_a_pattern_names_disks(self):
        node = ServedNode(self, ports=11)
        for name in "disk09", "disk10":
            (node.home / name).mkdir()
        node.folder = "http://host{1...4}/disk{1...2}"
        self.assertIn("dunlin grow", node.refusal()[1])
        node.folder = node.home / "disk{09...10}"
        node.start("--shared-disks").await_ready()
        self.assertEqual(sorted(one.parent.name for one in node.home.glob("*/label")), ["disk09", "disk10"])
        self.assertFalse(node.folder.exists())
        self.assertEqual(node.stop(), 0)


class Clients(Served):
    def setUp(self):
        self.start()
        self.s3, self.iam = self.client(), self.client("iam")
        self.s3.create_bucket(Bucket="docs")

    def test_one_region_takes_any_name(self):
        for region in "minio", "auto":
            s3 = self.client(region=region)
            s3.create_bucket(Bucket=region, CreateBucketConfiguration={"LocationConstraint": region})
            self.assertEqual(code_of(s3.put_object, Bucket=region, Key="a"), "ok")
            self.assertEqual(code_of(self.client("sts", region=region).get_caller_identity), "ok")

    def test_a_wrong_signature_shows_what_was_signed(self):
        with self.assertRaises(ClientError) as refusal:
            self.client(keys=(ROOT[0], "another-secret")).list_objects_v2(Bucket="docs")
        error = refusal.exception.response["Error"]
        self.assertRegex(error["CanonicalRequest"], f"^GET\n/docs\n.*\nhost:127.0.0.1:{self.node.port}\n")
        self.assertRegex(error["StringToSign"], "^AWS4-HMAC-SHA256\n")

    def test_assume_role_without_a_role_only_narrows(self):
        self.iam.create_user(UserName="ada")
        self.iam.put_user_policy(UserName="ada", PolicyName="own", PolicyDocument=document("s3:*Object"))
        key = self.iam.create_access_key(UserName="ada")["AccessKey"]
        ada = key["AccessKeyId"], key["SecretAccessKey"]

        def rights(keys, **arguments):
            got = self.client("sts", keys).assume_role(**arguments)["Credentials"]
            s3 = self.client(keys=(got["AccessKeyId"], got["SecretAccessKey"], got["SessionToken"]))
            return code_of(s3.put_object, Bucket="docs", Key="a") == "ok", code_of(s3.list_objects_v2, Bucket="docs") == "ok"
        self.assertEqual(rights(ada), (True, False))
        self.assertEqual(rights(ada, RoleArn="arn:xxx:xxx:xxx:xxxx", Policy=document("s3:ListBucket")), (False, False))
        self.assertEqual(rights(ROOT, Policy=document("s3:ListBucket")), (False, True))
        self.assertEqual(code_of(rights, keys=ada, RoleArn="arn:aws:aim::000000000000:role/reader", RoleSessionName="job"), "AccessDenied")

    def test_names_ignore_case_also_for_a_deny(self):
        iam = self.iam
        iam.create_user(UserName="Ada")
        iam.create_group(GroupName="Staff")
        arn = iam.create_policy(PolicyName="Read", PolicyDocument=document("s3:GetObject"))["Policy"]["Arn"]
        self.assertEqual(iam.get_user(UserName="ada")["User"]["UserName"], "Ada")
        iam.add_user_to_group(UserName="ADA", GroupName="staff")
        iam.attach_user_policy(UserName="ada", PolicyArn=arn.lower())
        self.assertEqual(code_of(iam.create_policy, PolicyName="read", PolicyDocument=document("s3:*")), "EntityAlreadyExists")
        for name in "Own", "own":
            iam.put_user_policy(UserName="ada", PolicyName=name, PolicyDocument=document("iam:*"))
        self.assertEqual(iam.list_user_policies(UserName="ada")["PolicyNames"], ["Own"])
        iam.put_user_policy(UserName="ada", PolicyName="no", PolicyDocument=document("iam:*", "arn:aws:iam::000000000000:group/Staff", "Deny"))
        key = iam.create_access_key(UserName="ada")["AccessKey"]
        self.assertEqual(code_of(self.client("iam", (key["AccessKeyId"], key["SecretAccessKey"])).get_group, GroupName="STAFF"), "AccessDenied")

    def test_entities_a_renamed_group_and_the_summary(self):
        iam = self.iam
        arn = iam.create_policy(PolicyName="read", PolicyDocument=document("s3:GetObject"))["Policy"]["Arn"]
        iam.create_group(GroupName="staff")
        iam.attach_group_policy(GroupName="staff", PolicyArn=arn)
        iam.put_group_policy(GroupName="staff", PolicyName="own", PolicyDocument=document("s3:ListBucket"))
        for name in "ada", "bob":
            iam.create_user(UserName=name)
            iam.attach_user_policy(UserName=name, PolicyArn=arn)
            iam.add_user_to_group(UserName=name, GroupName="staff")
        iam.update_group(GroupName="staff", NewGroupName="crew")
        iam.update_group(GroupName="crew", NewPath="/deck/")
        crew = iam.get_group(GroupName="crew")
        self.assertEqual((crew["Group"]["Path"], len(crew["Users"]), iam.list_group_policies(GroupName="crew")["PolicyNames"]),
                         ("/deck/", 2, ["own"]))
        pages = iam.get_paginator("list_entities_for_policy").paginate(PolicyArn=arn, PaginationConfig={"PageSize": 1})
        self.assertEqual([[one.get("UserName") or one["GroupName"] for one in page["PolicyUsers"] + page["PolicyGroups"]] for page in pages],
                         [["ada"], ["bob"], ["crew"]])
        summary = iam.get_account_summary()["SummaryMap"]
        self.assertEqual([summary[name] for name in ("Users", "Groups", "Policies")], [len(iam.list_users()["Users"]), 1, 1])

    def test_reduced_redundancy_and_an_empty_context(self):
        self.s3.put_object(Bucket="docs", Key="a", Body=b"x", StorageClass="REDUCED_REDUNDANCY")
        self.assertEqual(self.s3.list_objects_v2(Bucket="docs")["Contents"][0]["StorageClass"], "REDUCED_REDUNDANCY")
        self.assertEqual(self.node.run("bucket", "create", "home", "--files")[0], 0)
        self.s3.put_bucket_encryption(Bucket="home", ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}}]})
        self.assertEqual(code_of(self.s3.put_object, Bucket="home", Key="a", ServerSideEncryption="aws:kms", SSEKMSEncryptionContext="e30="), "ok")


if __name__ == "__main__":
    unittest.main(warnings="ignore")
