"""The audit log in the console, in Chromium. See test_console.py."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.console.fixtures import Served, page  # noqa: E402


class AuditLog(Served):
    nodes, extra = 1, '[audit]\nrequests = "writes"\n'

    def test_an_operator_and_an_auditor_find_who_wrote_an_object(self):
        key = "<img src=x onerror=alert(1)>"
        auditor = self.create_user("auditor", {"Action": "cloudtrail:LookupEvents", "Resource": "*"})
        plain = self.create_user("plain")
        self.s3.create_bucket(Bucket="payroll")
        self.s3.put_object(Bucket="payroll", Key=key, Body=b"")
        self.sign_in()
        page.click("Audit log")
        page.see("payroll/" + key)
        page.see("iam: CreateUser")
        page.see("writes")
        self.check_looks("audit")
        page.fill(operation="CreateBucket")
        page.click("Search")
        page.until("only the bucket", lambda: "s3: CreateBucket" in page.text() and "CreateUser" not in page.text())

        self.sign_in_with(*auditor)
        page.click("Audit log")
        page.see("payroll/" + key)
        self.assertNotIn("console:", page.text())
        self.sign_in_with(*plain)
        self.assertNotIn("Audit log", page.text())


if __name__ == "__main__":
    unittest.main(warnings="ignore")
