"""These tests drive the overview's figures, and a tenant's own pages."""
import re

from tests.process.console.fixtures import Served, page
from tests.support.cluster import content, dunlin


class Figures(Served):
    def test_the_history_is_older_than_the_page_and_a_failure_has_advice(self):
        self.s3.create_bucket(Bucket="busy")
        self.cluster.s3("n2").put_object(Bucket="busy", Key="large", Body=content(1, 4 << 20))

        def received():
            return sum(one["received"] for one in (self.cluster.ask_admin("n2", "/v1/history", 10) or {"intervals": []})["intervals"])
        page.until("the node's next sample", lambda: received() == 4 << 20)
        self.sign_in()
        # 4 MiB in a little over ten seconds are about 400 KiB/s.
        page.until("the axis of the throughput", lambda: re.search(r"S3 throughput\s+now\s+(400|600) KiB/s\s+(200|300) KiB/s\s+0 B/s", page.text()))
        page.until("both figures", lambda: re.search(r"May still fail\s+1 node\s.*May still be lost\s+2 nodes", page.text(), re.S))
        self.check_looks("overview")
        self.cluster.kill("n3")
        page.until("both figures", lambda: re.search(r"May still fail\s+0 nodes.*May still be lost\s+1 node\s", page.text(), re.S))
        page.until("the advice", lambda: re.search(r"down: n3\s+What to do: Start the node", page.text()))
        page.see("The charts lack the history of n3")
        self.assertIn("may be lost without losing data: 1", dunlin("status", self.cluster.file).stdout)
        self.check_looks("overview-degraded")


class Tenant(Served):
    nodes = 1

    def test_a_tenant_sees_its_own_buckets_and_usage(self):
        self.s3.create_bucket(Bucket="foreign")
        made = dunlin("tenant", "create", self.cluster.file, "acme", "--space", "1GiB").stdout
        client = self.client_of(made)
        self.assertEqual([client.request("PUT", "/billed").status, client.request("PUT", "/billed/a", body=bytes(3072)).status], [200, 200])
        # The operator's report makes the nodes deliver their records at once.
        self.assertIn("billed", dunlin("usage", self.cluster.file).stdout)
        self.sign_in_with(client.access, client.secret)
        page.see("billed")
        self.assertIn("Root user of acme", page.text())
        self.assertNotIn("foreign", page.text())
        page.click("Usage")
        page.see("of 1.0 GiB")
        self.assertRegex(page.text(), r"billed\s+space\s+\d+\s+3.0 KiB")
        self.check_looks("own-usage")
