"""What dialogs, summaries and errors say, and what actions leave behind. form_checks.py has the checks that all forms share."""
import base64
import contextlib
import datetime
import json
import re

from botocore.exceptions import ClientError
from selenium.webdriver import ActionChains, Keys
from tests.process.console.fixtures import Served, card, page, place, row, row_with
from tests.support.cluster import content, dunlin, wait_for


def press(*keys):
    ActionChains(page.driver).send_keys(*keys).perform()


def tab_to(label):
    page.settle()
    page.until(f"the focus on {label}", lambda: press(Keys.TAB) or page.run("return document.activeElement.innerText") == label)
    press(Keys.ENTER)


class Helpers(Served):
    def setUp(self):
        super().setUp()
        self.sign_in()

    @contextlib.contextmanager
    def case(self, name):
        """The test goes on after a failure in it."""
        with self.subTest(name):
            try:
                yield
            finally:
                page.dismiss()

    def dialog_of(self, label, within="", **values):
        page.click(label, within)
        page.fill(**values)
        text = page.dialog()
        page.dismiss()
        return text


class Actions(Helpers):
    nodes = 1

    def test_a_dialog_keeps_its_bucket_when_the_list_changes(self):
        for name in "home", "media":
            self.file_bucket(name)
        page.go("files")
        page.click("Encrypt", row("media"))
        self.file_bucket("archive")
        page.run("dispatchEvent(new Event('reload'))")
        page.see("archive")
        if "algorithm" in page.values():
            page.fill(algorithm="AES256")
        self.assertEqual(page.submit(), "")
        self.assertEqual([one["name"] for one in self.admin("/v1/buckets")["buckets"] if one["encryption"]], ["media"])

    def test_encryption_that_is_off_stays_off(self):
        at = self.bucket("plain")
        page.go(place(bucket="plain", show="Settings"))
        for values in {"algorithm": "AES256"}, {"algorithm": ""}, {}:
            self.assertEqual(page.act("Set encryption", **values), "")
        self.assertNotIn("ServerSideEncryption", self.s3.put_object(**at, Key="a"))

    def test_a_document_does_not_bring_back_a_grant_that_was_revoked_after_the_page_was_loaded(self):
        at = self.bucket("revoked")
        statements = [{"Effect": "Allow", "Principal": {"AWS": self.iam.create_user(UserName=name)["User"]["Arn"]}, "Action": "s3:GetObject",
                       "Resource": "arn:aws:s3:::revoked/*"} for name in ("stays", "leaves")]
        self.s3.put_bucket_policy(**at, Policy=json.dumps({"Statement": statements}))
        page.go(place(bucket="revoked", show="Settings"))
        page.see("leaves")
        self.s3.put_bucket_policy(**at, Policy=json.dumps({"Statement": statements[:1]}))
        page.click("Edit document")
        page.settle()
        page.fill(body=page.values()["body"].replace("GetObject", "PutObject"))
        self.assertEqual(page.submit(), "")
        self.assertNotIn("leaves", self.s3.get_bucket_policy(**at)["Policy"])

    def test_a_deletion_keeps_an_object_that_was_replaced_after_the_list_was_loaded(self):
        self.bucket("stale")
        self.file_bucket("stale-files")
        for name in "stale", "stale-files":
            self.s3.put_object(Bucket=name, Key="note", Body="old")
            page.go(place(bucket=name))
            self.s3.put_object(Bucket=name, Key="note", Body="new")
            self.assertIn("Somebody has replaced it", page.act("Delete"))
            self.assertEqual(self.stored(name, "note"), b"new")
            page.go(place(bucket=name, prefix="n"))
            self.assertEqual([page.act("Delete"), self.keys(name)], ["", []])

    def test_neither_cancel_nor_escape_nor_back_loses_a_new_tenants_key(self):
        page.go("tenants")
        page.click("Create tenant")
        page.fill(name="acme")
        page.hold_requests()
        page.click("Create tenant", "//dialog")
        page.until("the request", lambda: page.run("return held.length"))
        page.run("document.querySelector('dialog button').click()")
        press(Keys.ESCAPE, Keys.ESCAPE, Keys.ESCAPE)
        page.driver.back()
        page.release_requests()
        self.assertEqual(self.client_of(page.outcome()).request("GET", "/").status, 200)
        press(Keys.ESCAPE, Keys.ESCAPE)
        self.assertIn("AWS_SECRET_ACCESS_KEY", page.dialog())
        page.dismiss()

    def test_a_refused_lock_or_publication_changes_nothing(self):
        at = self.bucket("refused")
        page.go(place(bucket="refused", show="Settings"))
        page.click("Set lock")
        page.fill(mode="GOVERNANCE", time="99", unit="Years")
        page.fill(**{name: "yes" for name in page.values() if name == "isOn"}, time="999")
        self.assertRegex(page.submit(), "1 (day )?to 100")
        page.dismiss()
        self.assertNotIn("Status", self.s3.get_bucket_versioning(**at))
        block = dict.fromkeys(("BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"), True)
        self.s3.put_public_access_block(**at, PublicAccessBlockConfiguration=block)
        self.assertIn("Nothing was changed", page.act("Make public", folder="x" * 30_000))
        self.assertEqual(self.s3.get_public_access_block(**at)["PublicAccessBlockConfiguration"], block)

    def test_a_publication_without_a_reply_is_not_called_undone(self):
        self.s3.put_object(**self.bucket("unsure"), Key="a")
        page.go(place(bucket="unsure", show="Settings"))
        page.run("""const {get} = Object.getOwnPropertyDescriptor(XMLHttpRequest.prototype, 'status');
            Object.defineProperty(XMLHttpRequest.prototype, 'status', {get() { return this['Pass-Method'] === 'PUT' ? 0 : get.call(this); }})""")
        self.assertIn("may be public now", page.act("Make public"))
        self.assertEqual(self.anonymous("/unsure/a"), 200)

    def test_stop_ends_a_deletion_after_its_batch(self):
        self.fill("stopped", 1125, "logs/")
        page.go(place(bucket="stopped"))
        page.hold_requests()
        page.click("Delete")
        page.click("Delete", "//dialog")
        page.until("the first batch", lambda: page.run("return held.length"))
        page.click("Stop")
        page.release_requests()
        self.assertIn("stopped after 1,000 objects", page.outcome())
        self.assertEqual(len(self.keys("stopped")), 125)

    def test_back_does_not_stop_the_deletion_of_a_folder(self):
        self.fill("long", 1125, "logs/")
        page.go(place(bucket="long"))
        page.hold_requests()
        page.click("Delete")
        page.click("Delete", "//dialog")
        page.until("the first batch", lambda: page.run("return held.length"))
        page.driver.back()
        page.see("Nodes and leaders")
        page.release_requests()
        page.see("Deleted 1,125 objects from long", 10)
        self.assertEqual(self.keys("long"), [])

    def test_dialogs_say_what_is_lost(self):
        at = self.bucket("suspended", "Enabled")
        self.s3.put_object(**at, Key="only", Body="old")
        self.versioning("suspended", "Suspended")
        self.s3.put_object(**at, Key="only", Body="new")
        for show, label in ("Objects", "Delete"), ("Versions", "Restore"):
            page.go(place(bucket="suspended", show=show))
            with self.case(label):
                self.assertIn("Versioning is suspended, so this destroys", self.dialog_of(label))

        # A schedule takes one snapshot a minute at most, so the page is told of seven.
        self.file_bucket("often")
        page.go("files?bucket=often&show=Snapshots")
        page.run("""const real = fetch, snapshots = Array(7).fill({schedule: 'hourly'});
            window.fetch = (url, options) => url.includes('file-snapshots') ? Promise.resolve(Response.json({snapshots})) : real(url, options)""")
        self.assertIn("deletes the oldest 6 snapshots", self.dialog_of("Add schedule", name="hourly", keep="1"))

    def test_the_key_of_the_operators_is_not_deactivated_by_mistake(self):
        page.go("users?name=root")
        self.assertIn("all operators lose the pages Buckets and Access", self.dialog_of("Deactivate"))
        self.assertIn("Confirm this first", page.act("Deactivate"))
        self.s3.list_buckets()

    def test_folders_and_buckets_in_grants_are_corrected_or_refused(self):
        at = self.bucket("team")
        for key in "pics/a", "team/erin/a":
            self.s3.put_object(**at, Key=key)
        page.go("users")
        for number, (typed, key) in enumerate([("/pics", "pics/a"), ("pics/*", "pics/a"), ("team/erin ", "team/erin/a")]):
            with self.case(typed):
                client = self.client_of(page.act("Create user", UserName=f"typist{number}", bucket="team", folder=typed))
                self.assertEqual([client.request("GET", f"/team/{one}").status for one in (key, "other")], [200, 403], typed)
        with self.case("a pattern"):
            self.assertIn("no wildcards", page.act("Create user", UserName="nobody", bucket="team", folder="pic*"))
        self.assertIn("There is no bucket taem", page.act("Create user", UserName="nobody", bucket="taem"))
        self.assertRaises(ClientError, self.iam.get_user, UserName="nobody")

    def test_origins_prefixes_and_codes_are_corrected_or_refused(self):
        at = self.bucket("site")
        page.go(place(bucket="site", show="Settings"))
        with self.case("no scheme"):
            self.assertIn("is no origin", page.act("Add rule", card("Cross-origin access"), origins="app.example.com"))
        with self.case("other spellings"):
            typed = "https://App.example.com/, https://*.example.com:443, http://localhost:*, *"
            self.assertEqual(page.act("Add rule", card("Cross-origin access"), origins=typed), "")
            self.assertEqual(self.s3.get_bucket_cors(**at)["CORSRules"][0]["AllowedOrigins"],
                             ["https://app.example.com", "https://*.example.com", "http://localhost:*", "*"])
        with self.case("a prefix"):
            self.assertIn("no wildcard", page.act("Add rule", card("Lifecycle"), prefix="logs/*", expire="1"))
        with self.case("one day"):
            self.assertEqual(page.act("Add rule", card("Lifecycle"), expire="1.0"), "")
            page.until("the rule", lambda: re.search(r"delete after 1 day\b", page.text()))
        page.go("classes")
        with self.case("a code"):
            self.assertIn("such as 4+2", page.act("Add class", name="odd", protection="2+1+7"))
        page.until("the names of buckets", lambda: page.find("datalist [value=site]"))

    def test_a_restored_version_keeps_its_encryption_and_class(self):
        at = {**self.bucket("open", "Enabled"), "Key": "secret"}
        self.admin("/v1/kms", action="CREATE", key_name="restored")
        self.s3.put_object(**at, Body="old", ServerSideEncryption="aws:kms", SSEKMSKeyId="restored", StorageClass="STANDARD_IA", Tagging="a=b",
                           ContentType="text/x-old")
        names = "ServerSideEncryption", "SSEKMSKeyId", "StorageClass", "ContentType", "ContentLength"
        before = self.s3.head_object(**at)
        self.s3.delete_object(**at)
        page.go(place(bucket="open", show="Versions"))
        self.assertEqual(page.act("Restore"), "")
        self.assertEqual([self.s3.head_object(**at).get(one) for one in names], [before[one] for one in names])

    def test_a_deleted_folder_is_rewound_measured_and_emptied(self):
        self.fill("undone", 250, "work/")
        self.versioning("undone", "Enabled")
        written = self.s3.head_object(Bucket="undone", Key="work/00249")["LastModified"] + datetime.timedelta(seconds=1)
        wait_for("the next second", 5, lambda: datetime.datetime.now(datetime.UTC) > written + datetime.timedelta(seconds=1))
        page.go(place(bucket="undone"))
        self.assertEqual(page.act("Delete"), "")
        page.click("Versions")
        page.click("Rewind")
        page.fill(folder="/work", time=written.astimezone().strftime("%FT%T"))
        page.click("Show plan")
        page.see("This restores 250 objects, and removes 0")
        self.check_looks("rewind")
        self.assertRegex(page.submit(), "Restored 250 objects.*To undo it, rewind to 20")
        page.dismiss()
        page.click("Sizes")
        page.see("work/\t\n\t250 B\t250\t250 (250 B)\t250")
        self.check_looks("sizes")
        page.go("buckets")
        self.assertIn("BucketNotEmpty", page.act("Delete", row("undone")))
        self.assertIn("another name", page.act("Delete", row("undone"), contents="yes", name="done"))
        self.assertEqual(page.act("Delete", row("undone"), contents="yes", name="undone"), "")
        self.assertRegex(page.result(), "Removed 750 objects and versions.*is deleted")

    def test_a_snapshot_shows_a_users_folder_and_offers_no_change(self):
        order = self.file_bucket("tree")
        self.s3.put_object(Bucket="tree", Key="erin/draft", Body="good")
        order("CREATE_SNAPSHOT", snapshot="monday")
        self.s3.put_object(Bucket="tree", Key="erin/draft", Body="bad")
        page.go(place(bucket="tree", prefix=".snapshot/monday/erin/"))
        page.see("draft")
        with self.case("the root user"):
            self.assertNotRegex(page.text(), "Upload|Delete|Create folder")
        page.go(place(bucket="tree", prefix="erin/"))
        with self.case("the rewind"):
            self.assertIn("To undo it, rewind to the snapshot before-rewind", page.act("Rewind", snapshot="monday"))
            self.assertEqual(self.stored("tree", "erin/draft"), b"good")
        page.go("users")
        erin = self.client_of(page.act("Create user", UserName="erin", bucket="tree", folder="erin"))
        self.sign_in_with(erin.access, erin.secret)
        page.go(place(bucket="tree", prefix=".snapshot/monday/"))
        page.click(".snapshot/monday/erin/")
        page.click("draft")
        page.see("good")

    def test_the_search_follows_the_typing_and_leaves_the_next_click_alone(self):
        at = self.bucket("sought")
        for key in "apple", "pear":
            self.s3.put_object(**at, Key=key, Body=f"a ripe {key}")
        page.go(place(bucket="sought"))
        page.find("[type=search]")[0].send_keys("px")
        page.see('No name begins with "px"', 5)
        press(Keys.BACKSPACE)
        page.see("pear")
        self.assertNotIn("apple", page.text())
        page.click("pear")
        page.see("a ripe pear")

    def test_the_main_tasks_need_only_the_keyboard(self):
        page.driver.refresh()
        tab_to("Buckets")
        tab_to("Create bucket")
        press("keyed", Keys.TAB, Keys.SPACE, Keys.ENTER)
        page.see("The bucket keyed is created")
        for body in "first", "second":
            self.s3.put_object(Bucket="keyed", Key="note", Body=body)
        for label in "keyed", "Versions", "Restore", "Restore":
            tab_to(label)
        page.see("Done: Restore note")
        self.assertEqual(self.stored("keyed", "note"), b"first")
        for label in "Objects", "Delete", "Delete":
            tab_to(label)
        page.see("Deleted 1 object")
        for label in "Settings", "Set quota":
            tab_to(label)
        page.settle()
        press("2 GiB", Keys.ENTER)
        page.see("of 2.0 GiB")
        for label in "Access", "Create user":
            tab_to(label)
        press("keyboard", Keys.TAB, "keyed", Keys.ENTER)
        self.assertEqual(self.client_of(page.outcome()).request("PUT", "/keyed/own").status, 200)
        tab_to("Close")
        self.assertEqual(page.run("return document.activeElement.innerText"), "Create user")


class Summaries(Helpers):
    def test_the_file_service_shows_the_widest_rule(self):
        self.file_bucket("wide", clients=["10.1.0.0/16"], read_only=True, security=["sys"], rules=[{"clients": ["0.0.0.0/0"], "trust_root": True}])
        page.go("files")
        self.assertRegex(page.text(), r"wide\s+10.1.0.0/16, 0.0.0.0/0\s+read and write\s+trusted\s+any")

    def test_a_bucket_with_a_public_object_is_not_called_private(self):
        at = self.bucket("leaky", ObjectOwnership="ObjectWriter")
        self.s3.delete_public_access_block(**at)
        self.s3.put_object(**at, Key="a", ACL="public-read")
        page.go("buckets")
        self.assertIn("leaky objects may be public", page.text())
        page.go(place(bucket="leaky", show="Settings"))
        self.assertEqual([page.act("Make private"), self.anonymous("/leaky/a")], ["", 403])
        page.see("Access private")

    def test_caches_and_disks_show_each_node_as_it_is(self):
        self.admin("/cache?node=n3", type="bucket", set={"staleness_max": "7s"})
        page.go("caches")
        with self.case("caches"):
            page.until("both bounds", lambda: re.search(r"7 s on n3\s+1 s on n1, n2", page.text()), 10)
        parts = []
        for where in "overview", "nodes":
            page.go(where)
            parts.append(page.run("return parseFloat(document.querySelector('.meter i').style.width)"))
        self.assertAlmostEqual(*parts, delta=1)

    def test_a_change_of_class_shows_its_plan(self):
        self.s3.put_object(**self.bucket("films"), Key="one", Body=content(1, 2 << 20))
        self.admin("/v1/classes", action="ADD", name="thin", definition={"data": 2, "parity": 1})
        page.go("classes?bucket=films")
        page.click("Change class")
        page.fill(name="thin")
        page.click("Show plan")
        self.assertRegex(page.dialog(), r"(?s)loss of 2 nodes.*loss of 1 node\..*lowers the protection.*2.0 MiB must move")
        self.check_looks("class-plan")
        self.assertEqual(page.submit(), "")
        page.see("thin\t2+1\t2")

    def test_an_object_that_cannot_be_read_says_why(self):
        at = self.bucket("unread")
        self.admin("/v1/kms", action="CREATE", key_name="off")
        self.s3.put_object(**at, Key="disabled", Body="x", ServerSideEncryption="aws:kms", SSEKMSKeyId="off")
        self.admin("/v1/kms", action="DISABLE", key_name="off")
        self.s3.put_object(**at, Key="own-key", Body="x", SSECustomerAlgorithm="AES256", SSECustomerKey=base64.b64encode(bytes(24)).decode())
        for key, words in ("missing", "does not exist"), ("disabled", "is disabled"), ("own-key", "SSE-C"):
            page.go(place(bucket="unread", object=key))
            with self.case(key):
                self.assertIn(words, "".join(one.text for one in page.find("[role=alert]")))
        self.sign_in_with(*self.create_user("lister", {"Action": "s3:ListBucket", "Resource": "*"}))
        page.go(place(bucket="unread", object="disabled"))
        page.see("s3:GetObject", 5)

    def test_wrong_numbers_and_settings_are_explained(self):
        self.file_bucket("typed")
        self.s3.put_object(Bucket="typed", Key="work/a")
        page.go("files?bucket=typed&show=Quotas")
        with self.case("a size"):
            self.assertIn("with its unit", page.act("Add quota", directory="work", size="1.0"))
        page.click("Export")
        with self.case("an id"):
            self.assertIn("below 4294967295", page.act("Add rule", clients="10.0.0.0/8", anonymous="9999999999:1"))
        self.assertIn("means all of 10.0.0.0/8", page.act("Add rule", clients="10.1.2.3/8"))
        page.go("balance")
        page.find("summary")[0].click()
        self.assertRegex(page.act("Edit", row_with("accept.against"), value="literl"), "^balance.accept.against 'literl' is not known")

    def test_a_session_that_has_lost_its_key_ends(self):
        access, secret = self.create_user("gone")
        self.sign_in_with(access, secret)
        self.iam.update_access_key(UserName="gone", AccessKeyId=access, Status="Inactive")
        page.until("the end of the session", lambda: page.driver.refresh() or page.settle() or "Your session has ended" in page.text(), 10)
        self.assertIn("dunlin env prints those of the root user", page.text())

    def test_the_audit_page_finds_a_batch_by_words_keys_and_time(self):
        at = self.bucket("audited")
        self.s3.delete_objects(**at, Delete={"Objects": [{"Key": f"batch/{number}"} for number in range(20)]})
        page.go("audit?operation=delete&prefix=batch/19")
        self.assertIn("audited/batch/19", page.text())
        self.assertIn("writes of objects are not recorded", page.text())
        self.check_looks("audit-batch")
        for values, words in ({"since": "2099-01-01T00:00"}, "No record"), ({"since": "", "until": "2099-01-01T00:00"}, "batch/19"):
            page.fill(**values)
            page.click("Search")
            page.see(words)
        page.go("audit?prefix=/batch/*")
        page.see("A prefix is plain text")
        self.assertIn("DeleteObjects", dunlin("audit", self.cluster.file, "--operation", "*delete*").stdout)
        self.assertNotIn("DeleteObjects", dunlin("audit", self.cluster.file, "--operation", "DeleteObject").stdout)

    def test_a_request_is_found_by_its_id_and_shows_its_error(self):
        with self.assertRaises(ClientError) as refused:
            self.cluster.s3("n2").get_object(**self.bucket("asked"), Key="absent")
        page.go("requests?show=Failed")
        with self.case("the error"):
            page.see("404 NoSuchKey", 5)
        page.fill(id=refused.exception.response["ResponseMetadata"]["RequestId"])
        page.click("Search")
        page.until("its steps", lambda: re.search(r"(?s)GET /asked/absent.*GetObject.*404 NoSuchKey.*dunlin explain", page.text()))
