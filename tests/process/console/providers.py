"""These tests sign in to the console by OpenID Connect."""
import json
import urllib.request

from tests.process.console.fixtures import Served, page, place
from tests.support.issuer import Issuer


class Providers(Served):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.issuer = Issuer()
        cls.extra = f'[[oidc]]\nissuer = "{cls.issuer.url}"\nconsole_client = "console"\nconsole_role = "staff"'
        super().setUpClass()

    def try_provider(self, **person):
        self.issuer.person = person
        page.driver.get(f"http://127.0.0.1:{self.port}/")
        page.click("Continue")

    def test_Q16_a_provider_signs_users_in_and_keys_work_without_it(self):
        trust = json.dumps({"Statement": [self.issuer.trust(sub="alice")]})
        self.cluster.aws("iam", "create-role", "--role-name", "staff", "--assume-role-policy-document", trust)
        self.cluster.aws("iam", "attach-role-policy", "--role-name", "staff", "--policy-arn", "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess")
        self.s3.create_bucket(Bucket="reports")
        self.s3.put_object(Bucket="reports", Key="q1", Body=b"figures")
        self.try_provider(sub="bob")
        page.see("does not trust this identity")
        self.check_looks("sign-in")
        self.try_provider(nonce="replayed")
        page.see("nonce")
        page.driver.get(f"http://127.0.0.1:{self.port}/?code=foreign&state=foreign")
        page.see("This tab has not begun that sign-in")

        self.try_provider(email="alice@example.org")
        page.see("reports")
        self.assertNotIn("code=", page.driver.current_url)
        self.assertNotIn("Overview", page.text())
        self.assertNotIn("Create bucket", page.text())
        page.go(place(bucket="reports", object="q1"))
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.assertEqual(direct.open(page.act("Share")).read(), b"figures")

        page.click("Sign out")
        page.see("Use your buckets")
        self.issuer.close()
        self.try_provider()
        page.see("does not answer")
        root = self.cluster.environment()
        page.fill(access=root["AWS_ACCESS_KEY_ID"], secret=root["AWS_SECRET_ACCESS_KEY"])
        page.click("Sign in")
        page.see("reports")
