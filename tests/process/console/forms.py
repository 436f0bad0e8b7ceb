"""These tests drive the forms for a bucket's settings and for identities, and check what S3 and IAM then store."""
import json

from tests.process.console.fixtures import Served, card, page, place, row
from tests.support.cluster import dunlin, wait_for


class Forms(Served):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.extra = cls.webhook_target("thumbnails", "told")
        super().setUpClass()

    def open_settings(self, bucket):
        self.s3.create_bucket(Bucket=bucket)
        self.sign_in()
        page.go(place(bucket=bucket, show="Settings"))

    def test_a_lifecycle_form_keeps_the_rules_that_it_cannot_show(self):
        self.open_settings("aging")
        expert = {"ID": "by tag", "Status": "Enabled", "Expiration": {"Days": 9},
                  "Filter": {"And": {"Prefix": "a<b&c", "Tags": [{"Key": "kind", "Value": "old"}]}}}
        self.assertIn("at least one", page.act("Add rule", card("Lifecycle")))
        # The page has not seen this rule.
        self.s3.put_bucket_lifecycle_configuration(Bucket="aging", LifecycleConfiguration={"Rules": [expert]})
        self.assertEqual(page.act("Add rule", card("Lifecycle"), prefix="logs/", expire="30", abort="7"), "")
        page.see("delete after 30 days; abort uploads after 7 days")
        self.assertNotIn("Edit", page.find("tbody tr")[0].text)
        self.assertEqual(page.act("Edit", card("Lifecycle"), expire="45", enabled=""), "")
        first, second = self.s3.get_bucket_lifecycle_configuration(Bucket="aging")["Rules"]
        self.assertEqual(first, expert)
        self.assertEqual([second[one] for one in ("Status", "Filter", "Expiration")], ["Disabled", {"Prefix": "logs/"}, {"Days": 45}])
        for words in "after 45 days", "after 9 days":
            self.assertEqual(page.act("Remove", f'//tr[contains(., "{words}")]'), "")
        page.see("Objects stay until")
        self.assertIn("MalformedXML", page.act("Edit document", card("Lifecycle"), body="<LifecycleConfiguration>"))

    def test_cors_notifications_encryption_and_locks(self):
        self.open_settings("told")
        self.assertEqual(page.act("Add rule", card("Cross-origin access"), origins="https://a.example, https://b.example", methods="get put"), "")
        rule, = self.s3.get_bucket_cors(Bucket="told")["CORSRules"]
        self.assertEqual([rule["AllowedOrigins"], rule["AllowedMethods"]], [["https://a.example", "https://b.example"], ["GET", "PUT"]])

        self.assertEqual(page.act("Set encryption", algorithm="AES256"), "")
        self.assertEqual(self.s3.put_object(Bucket="told", Key="one")["ServerSideEncryption"], "AES256")
        self.assertEqual(page.act("Set encryption", algorithm="aws:kms"), "")
        self.assertEqual(self.s3.put_object(Bucket="told", Key="one")["ServerSideEncryption"], "aws:kms")
        self.assertEqual(page.act("Set lock", isOn="yes", mode="GOVERNANCE", time="3"), "")
        page.see("locked for 3 days")
        self.s3.put_object(Bucket="told", Key="one")
        self.assertEqual(self.s3.head_object(Bucket="told", Key="one")["ObjectLockMode"], "GOVERNANCE")

        self.assertEqual(page.act("Add rule", card("Notifications"), prefix="c++ 100%/", suffix=".jpg"), "")
        page.see("c++ 100%/*.jpg")
        self.assertEqual(page.act("Edit", card("Notifications"), suffix=".png"), "")
        self.s3.put_object(Bucket="told", Key="c++ 100%/cat.png")
        wait_for("the event", 30, lambda: any(b"cat.png" in body for *_, body in self.hook.requests))
        self.check_looks("settings")
        self.assertEqual(page.act("Remove", card("Notifications")), "")
        self.assertNotIn("QueueConfigurations", self.s3.get_bucket_notification_configuration(Bucket="told"))

        page.go(place(bucket="told", object="one"))
        self.assertEqual([page.act("Set legal hold"), page.act("Set retention", until="2090-01-01T00:00")], ["", ""])
        self.assertEqual(self.s3.head_object(Bucket="told", Key="one")["ObjectLockLegalHoldStatus"], "ON")
        page.go(place(bucket="told"))
        self.assertRegex(page.act("Delete", row("one"), versions="yes"), "Deleted 1 object, but could not delete 1.*object lock")

    def test_one_form_sets_up_replication(self):
        self.s3.create_bucket(Bucket="mirror")
        self.open_settings("origin")
        self.assertIn("There is no bucket absent", page.act("Add rule", card("Replication"), destination="absent"))
        self.assertNotIn("Status", self.s3.get_bucket_versioning(Bucket="origin"))
        for prefix in "a/", "b/":
            self.assertEqual(page.act("Add rule", card("Replication"), destination="mirror", prefix=prefix), "")
        for key in "c/1", "a/1", "b/1":
            self.s3.put_object(Bucket="origin", Key=key)
        wait_for("the copies", 60, lambda: self.keys("mirror") == ["a/1", "b/1"])

    def test_a_bucket_becomes_public_only_after_a_question(self):
        self.open_settings("shop")
        for key in "img*/a", "imgs/a":
            self.s3.put_object(Bucket="shop", Key=key)
        self.assertEqual(page.act("Make public", folder="img*"), "")
        self.assertEqual([self.anonymous("/shop/img%2A/a"), self.anonymous("/shop/imgs/a")], [200, 403])
        self.assertEqual(page.act("Make private"), "")
        self.assertEqual(self.anonymous("/shop/img%2A/a"), 403)
        self.s3.delete_public_access_block(Bucket="shop")
        page.see("Make public")
        everybody = json.dumps({"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::shop/*"}]})
        self.assertIn("Confirm this first", page.act("Edit document", body=everybody))
        self.assertEqual(self.anonymous("/shop/imgs/a"), 403)
        self.assertEqual(page.act("Edit document", body=everybody, opens="yes"), "")
        self.assertEqual(self.anonymous("/shop/imgs/a"), 200)

    def test_making_a_folder_public_does_not_wake_a_blocked_statement(self):
        self.open_settings("dormant")
        self.s3.put_object(Bucket="dormant", Key="closed/a")
        self.s3.delete_public_access_block(Bucket="dormant")

        def block(condition):
            self.s3.put_bucket_policy(Bucket="dormant", Policy=json.dumps({"Statement": [
                {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::dormant/*", "Condition": condition}]}))
            self.s3.put_public_access_block(Bucket="dormant", PublicAccessBlockConfiguration={"RestrictPublicBuckets": True})
        page.see("Make public")
        # The page has not seen this policy.
        block({"Bool": {"aws:SecureTransport": "false"}})
        page.act("Make public", folder="open")
        self.assertEqual(self.anonymous("/dormant/closed/a"), 403)
        page.see("requests without a key are still refused")

        # A statement for one network is not public, so the block does not hold it back.
        block({"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}})
        page.driver.refresh()
        self.assertEqual(page.act("Make public", folder="open"), "")
        self.s3.put_object(Bucket="dormant", Key="open/a")
        self.assertEqual([self.anonymous("/dormant/open/a"), self.anonymous("/dormant/closed/a")], [200, 403])

    def test_a_bucket_with_a_public_acl_becomes_private(self):
        self.s3.create_bucket(Bucket="listed", ObjectOwnership="ObjectWriter")
        self.s3.delete_public_access_block(Bucket="listed")
        self.s3.put_bucket_acl(Bucket="listed", ACL="public-read")
        self.s3.put_object(Bucket="listed", Key="a", ACL="public-read")
        self.sign_in()
        page.go(place(bucket="listed", show="Settings"))
        page.see("ACL lets everybody in")
        self.assertEqual([self.anonymous("/listed"), self.anonymous("/listed/a")], [200, 200])
        self.assertEqual(page.act("Make private"), "")
        self.assertEqual([self.anonymous("/listed"), self.anonymous("/listed/a")], [403, 403])

    def test_a_grant_for_a_folder_shows_only_that_folder(self):
        self.open_settings("library")
        for key in "open/book", "closed/diary":
            self.s3.put_object(Bucket="library", Key=key)
        keys = self.create_user("visitor")
        self.assertEqual(page.act("Grant access", user="visitor", level="read", folder="open"), "")
        page.see("user/visitor")
        self.sign_in_with(*keys)
        page.click("library")
        page.click("open/")
        page.see("book")
        self.assertEqual(page.find("[role=alert]"), [])
        self.assertEqual([one.text for one in page.find("main button")], ["Download", "Copy link"])
        self.assertNotIn("Settings", page.text())
        page.go(place(bucket="library", prefix="closed/"))
        self.assertNotIn("diary", page.text())

    def test_identities_are_edited_and_deleted_with_their_parts(self):
        self.sign_in()
        page.go("users")
        self.s3.create_bucket(Bucket="anything")
        self.assertIn("Nothing was changed", page.act("Create user", UserName="temp", bucket="anything", folder="x" * 30_000))
        client = self.client_of(page.act("Create user", UserName="temp", bucket="anything"))
        page.go("users?show=Policies")
        page.act("Create policy", PolicyName="changing")
        page.click("changing")
        # IAM keeps five versions.
        for number in range(6):
            statement = {"Effect": "Allow", "Action": "s3:CreateBucket", "Resource": f"arn:aws:s3:::made-{number}"}
            self.assertEqual(page.act("Edit", body=json.dumps({"Version": "2012-10-17", "Statement": [statement]})), "")
        page.go("users?name=temp")
        page.see("May ListBucket, ListBucketVersions on anything")
        self.assertEqual(page.act("Attach", PolicyArn="arn:aws:iam::000000000000:policy/changing"), "")
        self.assertEqual([client.request("PUT", f"/made-{number}").status for number in (4, 5)], [403, 200])
        page.go("users?show=Policies")
        self.assertIn("is attached", page.act("Delete", row("changing")))
        page.go("users")
        self.assertEqual(page.act("Delete", row("temp")), "")
        self.assertEqual(client.request("GET", "/").status, 403)
        page.go("users?show=Policies")
        self.assertEqual(page.act("Delete", row("changing")), "")

    def test_a_folder_is_deleted_with_odd_keys_versions_and_directories(self):
        self.fill("crowded", 1125, "logs/")
        self.s3.put_bucket_versioning(Bucket="crowded", VersioningConfiguration={"Status": "Enabled"})
        for key in "logs/", "logs/\x01<&\r", "logs/ a+b ", "logs/../up", "logs/00001", "logs-kept":
            self.s3.put_object(Bucket="crowded", Key=key)
        dunlin("bucket", "create", self.cluster.file, "tree", "--files")
        for key in "logs/a/b/c", "logs/d", "logs-kept":
            self.s3.put_object(Bucket="tree", Key=key)
        self.sign_in()
        page.go(place(bucket="crowded"))
        page.select("logs/", "logs-kept")
        self.assertEqual(page.copy("Copy keys"), "logs/\nlogs-kept")
        self.assertEqual(page.act("Delete", row("logs/"), versions="yes"), "")
        listed = self.s3.list_object_versions(Bucket="crowded")
        self.assertEqual([one["Key"] for one in listed["Versions"] + listed.get("DeleteMarkers", [])], ["logs-kept"])
        page.go(place(bucket="tree"))
        self.assertEqual(page.act("Delete", row("logs/")), "")
        self.assertEqual(self.keys("tree"), ["logs-kept"])
