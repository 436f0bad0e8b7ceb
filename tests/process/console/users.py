"""Q16: these tests drive the pages for buckets and access."""
import json
import os
import re
import signal

from selenium.webdriver import ActionChains, Keys
from tests.process.console.fixtures import Served, add_addresses, page, place, scratch
from tests.process.console.form_checks import FormChecks, covers
from tests.support.certificate import self_signed
from tests.support.cluster import content, dunlin, free_ports, sha, wait_for
from tests.support.world import WEST, World, make_in_west

MARKUP = "<img src=x onerror=alert(1)>"


class Users(Served):
    nodes = 1

    def test_Q16_uploads_versions_and_settings(self):
        self.sign_in()
        page.go("buckets")
        self.assertIn("InvalidBucketName: A bucket name has 3 to 63", page.act("Create bucket", bucket="A"))
        self.assertEqual(page.act("Create bucket", bucket="photos"), "")
        page.see("photos")
        self.check_looks("buckets")
        page.go(place(bucket="photos", show="Settings"))
        self.assertIn("MalformedPolicy", page.act("Edit document", body="{"))
        self.assertEqual([page.act("Enable versioning"), page.act("Add rule", abort="7"), page.act("Set quota", size="2 GiB")], [""] * 3)
        page.see("of 2.0 GiB")
        page.see("abort uploads after 7 days")
        self.check_looks("settings")

        file = scratch / "large file.bin"
        file.write_bytes(content(2, 20_000_000))
        dunlin("bucket", "create", self.cluster.file, "tree", "--files")
        for done, bucket in enumerate(("tree", "photos"), 1):
            page.go(place(bucket=bucket))
            page.upload(file)
            page.see(f"Uploaded {done} of {done}")
            self.assertEqual(sha(self.stored(bucket, file.name)), sha(file.read_bytes()))
        self.assertTrue(self.s3.head_object(Bucket="photos", Key=file.name)["ETag"].endswith('-2"'))

        (scratch / "trip/day 1").mkdir(parents=True)
        (scratch / "trip/day 1/notes").write_text("rain")
        file.write_text("second")
        zone = page.find(".drop")[0].rect
        for step in "dragEnter", "dragOver", "drop":
            data = {"items": [], "files": [str(file), str(scratch / "trip")], "dragOperationsMask": 1}
            page.driver.execute_cdp_cmd("Input.dispatchDragEvent", {"type": step, "x": zone["x"] + 20, "y": zone["y"] + 20, "data": data})
        page.see("Uploaded 3 of 4")
        page.see("trip/")
        self.check_looks("folder")
        page.click("Replace")
        page.see("Uploaded 4 of 4")
        self.assertEqual([self.stored("photos", key) for key in (file.name, "trip/day 1/notes")], [b"second", b"rain"])
        page.click("Versions")
        self.assertEqual(page.act("Restore"), "")
        self.assertEqual(len(self.stored("photos", file.name)), 20_000_000)
        self.check_looks("versions")

    def test_names_and_contents_stay_text(self):
        self.s3.create_bucket(Bucket="hostile")
        script = "<script>document.title = 'ran'</script>"
        keys = {MARKUP: "text/html", "a/../b+c d": "image/svg+xml", "\u202efdp\x01.exe": "application/pdf"}
        for key, kind in keys.items():
            self.s3.put_object(Bucket="hostile", Key=key, Body=script, ContentType=kind, Metadata={"note": MARKUP})
        self.sign_in()
        page.go(place(bucket="hostile"))
        page.see(MARKUP)
        page.see(r"\u{202e}fdp\u{1}.exe")
        for key in keys:
            page.go(place(bucket="hostile", object=key))
            page.see(script)
            self.assertEqual(page.find("main img, main script, iframe, object, embed"), [])
            before = set(scratch.iterdir())
            page.click("Download")
            saved, = wait_for(f"the download of {key!r}", 20,
                              lambda: [one for one in set(scratch.iterdir()) - before if not re.search("crdownload|chromium", one.name)])
            self.assertEqual(saved.read_text(), script)
        self.assertIn("X-Amz-Expires=86400", page.act("Share", time="1 day"))
        self.assertEqual(page.act("Add tag", key="kind", value="a b"), "")
        self.assertEqual(self.s3.get_object_tagging(Bucket="hostile", Key=key)["TagSet"], [{"Key": "kind", "Value": "a b"}])
        self.check_looks("object")
        page.go(place(bucket="hostile", prefix="a/../"))
        self.assertEqual(page.act("Delete"), "")
        page.see("Nothing is here")

        self.s3.put_object(Bucket="hostile", Key="picture", Body=page.driver.get_screenshot_as_png(), ContentType="image/png")
        page.go(place(bucket="hostile", object="picture"))
        page.until("the picture", lambda: page.run("return document.querySelector('main img')?.naturalWidth") == 1280)

    def test_a_folder_of_10000_keys_loads_one_page(self):
        self.fill("many", 10_000)
        self.sign_in()
        page.run("performance.clearResourceTimings()")
        page.go(place(bucket="many"))
        self.assertEqual(len(page.find("tbody tr")), 200)
        sizes = page.run("return performance.getEntriesByName(location.origin + '/pass').map(one => one.decodedBodySize)")
        self.assertTrue(0 < sum(sizes) < 100_000, sizes)
        page.click("Next page")
        page.see("00399")
        page.find("[type=search]")[0].send_keys("0999", Keys.ENTER)
        page.until("the search", lambda: len(page.find("tbody tr")) == 10)

    def test_Q16_a_new_user_signs_in_by_keyboard_and_has_only_its_rights(self):
        self.s3.create_bucket(Bucket="shared")
        self.sign_in()
        for plural, kind, words in ("Roles", "Role", "sts:AssumeRole"), ("Policies", "Policy", "s3:GetObject"), ("Groups", "Group", "managed policy"):
            page.go(f"users?show={plural}")
            self.assertEqual(page.act(f"Create {kind.lower()}", **{f"{kind}Name": "readers"}), "")
            page.click("readers")
            page.see(words)
        self.assertEqual(page.act("Attach"), "")
        page.go("users")
        page.act("Create user", UserName="reader", key="")
        self.check_looks("users")
        page.click("reader")
        self.assertEqual(page.act("Add", GroupName="readers"), "")
        access, secret = re.findall("=(.+)", page.act("Create key"))
        self.check_looks("user")
        page.click("Sign out")
        page.see("Use your buckets")
        ActionChains(page.driver).send_keys(Keys.TAB, access, Keys.TAB, secret + "x", Keys.ENTER).perform()
        page.see("SignatureDoesNotMatch")
        ActionChains(page.driver).send_keys(Keys.BACKSPACE, Keys.ENTER).perform()
        page.see("shared")
        self.assertNotIn("Overview", page.text())
        self.assertNotIn(secret, page.run("return JSON.stringify([sessionStorage, localStorage, document.cookie])"))
        self.assertNotIn("Create bucket", page.text())
        ActionChains(page.driver).send_keys(Keys.TAB * 4, Keys.ENTER).perform()
        page.see("Cancel")
        ActionChains(page.driver).send_keys("shared", Keys.ENTER).perform()
        page.see("Nothing is here")
        self.assertNotIn("Upload files", page.text())


class Encrypted(Served):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        certificate, key = self_signed(scratch)
        cls.extra = f'[s3]\ncertificate = "{certificate}"\nkey = "{key}"'
        super().setUpClass()

    def test_an_upload_counts_as_secure_transport(self):
        page.driver.execute_cdp_cmd("Security.setIgnoreCertificateErrors", {"ignore": True})
        self.sign_in()
        self.assertRegex(page.driver.current_url, "^https:")
        page.go("buckets")
        self.assertEqual(page.act("Create bucket", bucket="secure"), "")
        page.go(place(bucket="secure", show="Settings"))
        rule = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::secure/*",
                "Condition": {"Bool": {"aws:SecureTransport": "false"}}}
        self.assertEqual(page.act("Edit document", body=json.dumps({"Version": "2012-10-17", "Statement": [rule]})), "")
        page.go(place(bucket="secure"))
        page.upload(scratch / "certificate.pem")
        page.see("Uploaded 1 of 1")
        page.go(place(bucket="secure", object="certificate.pem"))
        page.see("BEGIN CERTIFICATE")
        self.assertIn("https://127.0.0.1", page.act("Share", time="1 day"))


class Regions(FormChecks, Served):
    @classmethod
    def setUpClass(cls):
        cls.world = world = World(nodes=1)
        cls.addClassCleanup(world.close)
        cls.cluster = world.east
        add_addresses(world.east, console=free_ports(1)[0])
        world.up()
        cls.s3 = world.east.s3("n1")

    def test_a_bucket_of_another_region_is_usable(self):
        make_in_west(self.s3, "far")
        self.sign_in()
        page.go("regions")
        page.see(WEST)
        self.check_looks("regions")
        page.go("buckets")
        page.click("far")
        page.see("Nothing is here")
        (scratch / "letter").write_text("across the gate")
        page.upload(scratch / "letter")
        page.see("Uploaded 1 of 1")
        self.assertEqual(self.stored("far", "letter"), b"across the gate")
        page.go(place(bucket="far", object="letter"))
        page.see("across the gate")

    @covers("standby.switch")
    def test_a_standby_shows_and_can_be_switched(self):
        self.s3.create_bucket(Bucket="copied")
        self.assertEqual(dunlin("standby", "add", self.cluster.file, "copied", WEST).returncode, 0)
        self.sign_in()
        self.visit("replication")
        page.see("serving")
        self.check_looks("replication")
        self.do("standby.switch", "copied", lambda: self.admin("/v1/replication")["links"][0]["state"], "standing by")
        page.see("standing by")

    def test_the_region_that_has_stopped_is_unreachable(self):
        self.sign_in()
        page.go("regions")
        page.see("joined")
        self.addCleanup(os.kill, self.world.west.signal("n1", signal.SIGSTOP), signal.SIGCONT)
        page.see("unreachable", 20)
        self.check_looks("regions-degraded")
