"""F23: file systems in the console, for a tenant's user and for an operator, in Chromium. See test_console.py."""
import json
import pathlib
import sys
import unittest

import boto3

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.console.fixtures import Served, add_addresses, card, page, row  # noqa: E402
from tests.support.cluster import Cluster, dunlin, free_ports  # noqa: E402

ACME, FOLDER = "111122223333", "<img src=x onerror=alert(1)>"


class FileSystems(Served):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(nodes=1, partitions=1, extra='[[class]]\nname = "own"\ncopies = 1')
        cls.addClassCleanup(cls.cluster.close)
        cls.port, common, cls.nfs = free_ports(3)
        add_addresses(cls.cluster, console=cls.port, nfs=common)
        with open(cls.cluster.file, "a", encoding="utf-8") as file:
            file.write(f'[[endpoint]]\nname = "office"\naccount = "{ACME}"\nnfs.n1 = "127.0.0.1:{cls.nfs}"\n')
        cls.cluster.up("--no-restart")

    def user_of(self, iam, name, *actions):
        iam.create_user(UserName=name)
        iam.put_user_policy(UserName=name, PolicyName="own", PolicyDocument=json.dumps(
            {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": actions, "Resource": "*"}}))
        key = iam.create_access_key(UserName=name)["AccessKey"]
        return key["AccessKeyId"], key["SecretAccessKey"]

    def does(self, label, within="", **values):
        self.assertEqual(page.act(label, within, **values), "")

    def test_F23_an_operator_sets_limits_and_a_user_manages_a_file_system(self):
        made = json.loads(dunlin("tenant", "create", self.cluster.file, "acme", "--account", ACME, "--json").stdout)
        iam, s3 = (boto3.client(service, "us-east-1", endpoint_url=self.cluster.url("n1"), aws_access_key_id=made["access_key"],
                                aws_secret_access_key=made["secret_key"]) for service in ("iam", "s3"))
        manager, plain = self.user_of(iam, "manager", "s3:*", "files:*"), self.user_of(iam, "plain", "s3:*")
        self.sign_in()
        page.click("Tenants")
        self.does("File limits", row("acme"), buckets="2", networks="10.1.0.0/16", classes="base, own", snapshots="5")
        page.see("2 file buckets; exports within 10.1.0.0/16")
        self.check_looks("limits")

        self.sign_in_with(*manager)
        self.assertIn("only within 10.1.0.0/16", page.act("Create file bucket", bucket="home", clients="10.0.0.0/8"))
        self.does("Create file bucket", bucket="home", clients="10.1.1.0/24")
        page.see(f"port={self.nfs} 127.0.0.1:/home")
        self.does("Add rule", clients="10.1.2.0/24", access="read", users="all", anonymous="1500:1600")
        page.see("everybody acts as 1500:1600")
        self.does("Set owner", owner="1500:1600", file="640")
        page.see("Uploads belong to 1500:1600. Files get the mode 0640")
        self.does("Change class", chosen="own")
        page.see("the class own")
        self.check_looks("export")
        self.does("Remove", '//tr[.//bdi[.="10.1.1.0/24"]]')
        self.assertIn("home: read-only for 10.1.2.0/24, all users squashed to 1500:1600; uploads 0640",
                      dunlin("bucket", "show", self.cluster.file, "home").stdout)

        s3.put_object(Bucket="home", Key=FOLDER + "/notes", Body=bytes(300_000))
        page.click("Quotas")
        self.does("Add quota", directory=FOLDER, size="1 MiB")
        page.see("293.0 KiB of 1.0 MiB")
        self.check_looks("quotas")
        page.click("Snapshots")
        self.does("Take snapshot", name="before")
        s3.delete_object(Bucket="home", Key=FOLDER + "/notes")
        self.does("Take snapshot", name="after", days="7")
        self.does("Add schedule", name="daily", unit="day", keep="3")
        page.see("1 day\t3 snapshots")
        self.check_looks("snapshots")
        page.click("before")
        page.see(FOLDER)

        self.sign_in_with(*plain)
        page.click("home")
        page.see("Settings")
        self.assertNotIn("Snapshots", page.text())

        self.sign_in()
        page.go("files?bucket=home&show=Quotas")
        page.until("only the limit that was set", lambda: page.text().count(" of ") == 2)  # the other is in the title
        page.click("Snapshots")
        self.does("Delete", '//tr[td="after"]')
        self.does("Remove", card("Schedules"))
        page.see("No schedule takes snapshots")
        page.click("Export")
        self.does("Edit", clients="192.0.2.0/24", users="none")
        page.see("root is trusted")
        self.check_looks("operator")
        self.sign_in(self.link("--reading"))
        page.go("files?bucket=home&show=Snapshots")
        page.see("before")
        self.assertNotIn("Take snapshot", page.text())


if __name__ == "__main__":
    unittest.main(warnings="ignore")
