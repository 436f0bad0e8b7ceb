"""Uploads from the console, beside other writers and across a restart."""
import hashlib

from selenium.webdriver import ActionChains, Keys
from tests.process.console.fixtures import Served, page, place, scratch
from tests.process.console.form_checks import FormChecks, covers
from tests.support.cluster import content


class Uploads(FormChecks, Served):
    nodes = 1

    def open_bucket(self, name):
        self.bucket(name, "Enabled")
        self.sign_in()
        page.go(place(bucket=name))

    def files(self, folder, count):
        (scratch / folder).mkdir()
        for number in range(count):
            (scratch / folder / f"{number:03}").write_text(f"file {number}")
        return "\n".join(map(str, sorted((scratch / folder).iterdir())))

    def versions(self, bucket):
        return len(self.s3.list_object_versions(Bucket=bucket)["Versions"])

    def test_an_upload_keeps_what_somebody_writes_while_it_runs(self):
        self.open_bucket("race")
        for size in 10, 17 << 20:
            (file := scratch / f"size-{size}").write_bytes(content(1, size))
            page.hold_requests()
            page.upload(file)
            for theirs, words in (b"first", "An object has this name"), (b"second", "written this object again"):
                page.until("the upload begins", lambda: page.run("return held.length"))
                self.s3.put_object(Bucket="race", Key=file.name, Body=theirs)
                page.release_requests()
                page.until("its end", lambda: words in page.text() or "Uploaded 1 of 1" in page.text())
                self.assertEqual(self.stored("race", file.name)[:20], theirs)
                page.hold_requests()
                page.click("Replace")
            page.release_requests()
            page.see("Uploaded 1 of 1")
            self.assertEqual(hashlib.sha256(self.stored("race", file.name)).digest(), hashlib.sha256(file.read_bytes()).digest())
            page.click("Dismiss")

    def test_a_double_click_on_replace_stores_each_file_once(self):
        self.open_bucket("twice")
        files = self.files("twice", 3)
        page.upload(files)
        page.see("Uploaded 3 of 3")
        page.upload(files)
        page.see("Replace all 3")
        ActionChains(page.driver).double_click(next(one for one in page.find("button") if one.text == "Replace all 3")).perform()
        page.see("Uploaded 6 of 6")
        page.see("Dismiss")
        self.assertEqual(self.versions("twice"), 6)

    def test_failed_uploads_are_retried_together(self):
        self.open_bucket("tight")
        self.admin("/quota", bucket="tight", action="set", objects_max=0)
        page.upload(self.files("tight", 3))
        page.see("Retry all 3")
        self.admin("/quota", bucket="tight", action="reset")
        page.click("Retry all 3")
        page.see("Uploaded 3 of 3")

    def test_files_are_dropped_on_the_list_and_a_folder_is_chosen_by_keyboard(self):
        self.open_bucket("dropped")
        self.s3.put_object(Bucket="dropped", Key="there")
        page.driver.refresh()
        spot = page.until("the list", lambda: page.find("tbody tr"))[0].rect
        data = {"items": [], "files": [self.files("single", 1)], "dragOperationsMask": 1}
        for step in "dragEnter", "dragOver", "drop":
            page.driver.execute_cdp_cmd("Input.dispatchDragEvent", {"type": step, "x": spot["x"] + 200, "y": spot["y"] + 10, "data": data})
        page.see("Uploaded 1 of 1", 5)

        self.files("album", 2)
        page.run("onclick = event => { if (event.target.type === 'file') { window.picker = event.target; event.preventDefault(); } }")
        page.find("[type=search]")[0].send_keys("")
        page.until("the button", lambda: ActionChains(page.driver).send_keys(Keys.TAB).perform() or
                   page.driver.switch_to.active_element.text == "Upload a folder", 5)
        ActionChains(page.driver).send_keys(Keys.ENTER).perform()
        page.run("return picker").send_keys(str(scratch / "album"))
        page.see("Uploaded 3 of 3")
        self.assertEqual(self.keys("dropped"), ["000", "album/000", "album/001", "there"])

    @covers("audit.acknowledge")
    def test_a_restart_fails_no_upload(self):
        self.open_bucket("patient")
        page.upload(self.files("many", 100))
        page.until("the first uploads", lambda: len(self.keys("patient")) > 5)
        self.cluster.kill("n1")
        refused = []
        page.until("four attempts of each upload", lambda: refused.extend(page.take_log(lambda one: "REFUSED" in one["message"])) or len(refused) > 9)
        self.cluster.start_node("n1")
        page.see("Dismiss", 60)
        self.assertIn("Uploaded 100 of 100", page.text())
        self.assertEqual(self.versions("patient"), 100)
        self.visit("audit")
        self.do("audit.acknowledge", "audit", lambda: self.admin("/v1/audit")["nodes"][0]["unclean_stops"], 0)
