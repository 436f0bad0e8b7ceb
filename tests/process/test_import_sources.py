"""dunlin import from stores that differ from Dunlin and from a recent MinIO."""
import base64
import json
import pathlib
import sys
import unittest
import zlib

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.test_import import IDENTITIES, SECRETS, Move, client, status_of  # noqa: E402
from tests.support.cluster import free_ports  # noqa: E402
from tests.support.other_store import OtherStore  # noqa: E402

IMPORT = 'dunlin import "$SOURCE" '
MINIO_ACL = ("<AccessControlPolicy><AccessControlList><Grant><Grantee><Type>CanonicalUser</Type></Grantee>"
             "<Permission>FULL_CONTROL</Permission></Grant></AccessControlList></AccessControlPolicy>")


def policy(effect, **more):
    return json.dumps({"Version": "2012-10-17", "Statement": [
        {"Effect": effect, "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::old/*", **more}]})


class Sources(Move):
    variables = (("DUNLIN_TARGET__0__NAME", "primary"), ("DUNLIN_TARGET__0__BUCKETS", '["old"]'),
                 ("DUNLIN_TARGET__0__URL", f"mqtt://127.0.0.1:{free_ports(1)[0]}"))

    def start_source(self):
        self.store = OtherStore(self)
        self.store.objects = {"a": b"first", "b": b"second"}
        return self.store.url

    def keys(self):
        return [one["Key"] for page in self.new.get_paginator("list_objects_v2").paginate(Bucket="old") for one in page.get("Contents", [])]

    def test_a_bucket_of_the_cluster_is_not_opened(self):
        self.store.settings["policy"] = policy("Allow")
        self.new.create_bucket(Bucket="old")
        self.new.put_object(Bucket="old", Key="private", Body=b"ours")
        for option in "--plan", "", "--last":
            self.assertIn("stops the import: bucket old: this cluster has its own", self.shell(IMPORT + option, code=1))
        self.assertEqual((self.keys(), self.node.anonymous("/old/private")), (["private"], 403))
        self.assertIn('differs: old "private"', self.shell(IMPORT + "--into old", code=1))
        self.assertEqual(self.keys(), ["a", "b", "private"])

    def test_an_old_ceph_is_listed_whole_and_the_last_pass_only_lists(self):
        self.store.encodes_marker = False
        self.store.settings["publicAccessBlock"] = ("<BlockPublicAccessBlockConfiguration><BlockPublicPolicy>true</BlockPublicPolicy>"
                                                    "</BlockPublicAccessBlockConfiguration>")
        self.store.objects = {f"10%3A00/part-{number:04}": b"x" for number in range(1100)}
        self.shell(IMPORT)
        self.assertEqual(self.keys(), sorted(self.store.objects))
        self.assertTrue(self.new.get_public_access_block(Bucket="old")["PublicAccessBlockConfiguration"]["BlockPublicPolicy"])
        self.store.requests.clear()
        self.assertIn("nothing differs", self.shell(IMPORT + "--last"))
        self.assertLessEqual(len(self.store.requests), 25)

    def test_the_comparison_does_not_trust_the_listing_of_the_copy(self):
        self.store.unlisted_versions = {"b"}
        self.assertIn('differs: old "b": ListObjects shows it', self.shell(IMPORT + "--last", code=1))

    def test_a_store_without_a_listing_of_versions(self):
        self.store.lists_versions = False
        self.shell(IMPORT + "--last")
        self.assertEqual(self.new.get_object(Bucket="old", Key="b")["Body"].read(), b"second")

    def test_minio_is_known_behind_a_proxy_and_browsers_keep_working(self):
        self.store.headers = {"Server": "nginx", "Access-Control-Allow-Origin": "https://any.invalid"}
        self.store.settings = {"acl": MINIO_ACL, "policy": policy("Deny")}
        self.assertIn("CORS rule for all origins", self.shell(IMPORT + "--plan"))
        self.shell(IMPORT + "--last")
        self.assertEqual(status_of(self.new.get_object, Bucket="old", Key="a"), 200)
        preflight = {"Origin": "https://app.example.org", "Access-Control-Request-Method": "PUT"}
        self.assertEqual(self.node.anonymous("/old/c", "OPTIONS", **preflight), 200)

    def test_a_public_bucket_stays_as_mc_can_close_it(self):
        self.store.headers, self.store.settings = {"Server": "MinIO"}, {"policy": policy("Allow")}
        self.shell(IMPORT)
        self.assertEqual(json.loads(self.new.get_bucket_policy(Bucket="old")["Policy"])["Statement"],
                         [{"Effect": "Allow", "Principal": "*", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::old/*"]}])

    def test_a_pass_follows_the_status_of_a_user(self):
        def with_bob(status, options="", code=0):
            self.export({**IDENTITIES, "users": {**IDENTITIES["users"], "bob": {**IDENTITIES["users"]["bob"], "status": status}}})
            self.shell(IMPORT + "--iam-export old-iam-info.zip " + options, code)
            return status_of(client(self.url, ("bob", SECRETS["bob"])).get_object, Bucket="docs", Key="a")
        self.new.create_bucket(Bucket="docs")
        self.new.put_object(Bucket="docs", Key="a")
        self.assertEqual(with_bob("disabled"), 403)
        self.assertNotRegex(self.shell("dunlin key list bob"), "(?i)inactive")
        self.assertEqual([with_bob("enabled", "--compare", 1), with_bob("enabled")], [403, 200])

    def test_a_deny_that_describes_the_source_stops_the_plan(self):
        self.store.settings["policy"] = policy("Deny", Condition={"StringNotEquals": {"aws:SourceVpce": "vpce-1"}})
        for option in "--plan", "":
            self.assertRegex(self.shell(IMPORT + option, code=1), "(?i)stops the import: .*aws:SourceVpce")
        self.assertEqual(self.new.list_buckets()["Buckets"], [])

    def test_damaged_and_cut_objects_are_named_and_the_rest_arrives(self):
        self.store.headers = {"x-amz-server-side-encryption": "AES256"}
        self.store.objects["c"] = b"third"
        self.store.damaged, self.store.cut = {"a"}, {"b"}
        output = self.shell(IMPORT, code=1)
        self.assertRegex(output, 'left out: old "a".*do not match its ETag')
        self.assertIn('left out: old "b"', output)
        self.assertEqual(self.keys(), ["c"])

    def test_the_checksum_is_verified_where_the_etag_cannot_be(self):
        self.store.objects = {"a": b"same", "b": b"same"}
        self.store.headers = {"x-amz-server-side-encryption": "aws:kms",
                              "x-amz-checksum-crc32": base64.b64encode(zlib.crc32(b"same").to_bytes(4, "big")).decode()}
        self.store.damaged = {"a"}
        self.assertRegex(self.shell(IMPORT, code=1), 'left out: old "a".*do not match its checksum')
        self.assertEqual(self.keys(), ["b"])

    def test_an_unknown_expiry_is_asked_for(self):
        without = {name: value for name, value in IDENTITIES["svcaccts"]["nightly"].items() if name != "expiration"}
        self.export({**IDENTITIES, "svcaccts": {"nightly": without}})
        command = IMPORT + "--iam-export old-iam-info.zip --root-user " + IDENTITIES["svcaccts"]["nightly"]["parent"]
        self.assertIn('service account "nightly": its expiry is unknown', self.shell(command + " --plan", code=1))
        self.shell(command + " --key-expiry nightly=2020-01-01")
        with self.assertRaisesRegex(Exception, "InvalidAccessKeyId"):
            client(self.url, ("nightly", SECRETS["nightly"])).list_buckets()

    def test_settings_in_the_words_of_other_stores_are_carried_over(self):
        def notification(target):
            events = "".join(f"<Event>s3:{one}:*</Event>" for one in ("ObjectCreated", "ObjectRemoved", "ObjectAccessed"))
            return (f"<NotificationConfiguration><QueueConfiguration>{events}<Queue>arn:minio:sqs::{target}:webhook</Queue>"
                    "</QueueConfiguration></NotificationConfiguration>")
        self.store.settings = {
            "notification": notification("_"),
            "tagging": "<Tagging><TagSet><Tag><Key>aws:cloudformation:stack-name</Key><Value>web</Value></Tag></TagSet></Tagging>",
            "lifecycle": "<LifecycleConfiguration><Rule><ID>three</ID><Status>Enabled</Status><NoncurrentVersionExpiration>"
                         "<NewerNoncurrentVersions>3</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"}
        self.assertIn('needs a [[target]] with the name "default"', self.shell(IMPORT + "--plan", code=1))
        self.store.settings["notification"] = notification("PRIMARY")
        self.shell(IMPORT + "--plan")
        self.shell(IMPORT + "--last")
        self.assertEqual(self.new.get_bucket_tagging(Bucket="old")["TagSet"], [{"Key": "aws-cloudformation:stack-name", "Value": "web"}])
        self.assertEqual(self.new.get_bucket_lifecycle_configuration(Bucket="old")["Rules"][0]["NoncurrentVersionExpiration"],
                         {"NoncurrentDays": 1, "NewerNoncurrentVersions": 3})
        self.assertEqual(self.new.get_bucket_notification_configuration(Bucket="old")["QueueConfigurations"][0]["Events"],
                         ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"])


if __name__ == "__main__":
    unittest.main(warnings="ignore")
