"""Operators and users sign in to the console with their company's account."""
import json
import unittest

from botocore.exceptions import ClientError

from tests.process.console.fixtures import InBrowser, Served, add_addresses, page, root_client, scratch
from tests.process.console.form_checks import FormChecks, covers
from tests.support.cluster import Cluster, dunlin, free_ports, wait_for
from tests.support.issuer import Issuer
from tests.support.slapd import Slapd
from tests.support.vault_provider import VAULT, VaultProvider

ROLES = "arn:aws:iam::000000000000:role/"
GRANTS = """grant = [{value = "admins", operator = "change"}, {claim = "/access/roles", value = "auditors", operator = "read"},
                     {value = "staff", role = "staff"}, {value = "builders", role = "builder"}]\n"""


def add_roles(cluster, *trust):
    iam = root_client(cluster, "iam")
    for role, policy in ("staff", "AmazonS3ReadOnlyAccess"), ("builder", "AmazonS3FullAccess"):
        iam.create_role(RoleName=role, AssumeRolePolicyDocument=json.dumps({"Statement": trust}))
        iam.attach_role_policy(RoleName=role, PolicyArn="arn:aws:iam::aws:policy/" + policy)
    cluster.s3("n1").create_bucket(Bucket="reports")


def open_afresh(port):
    page.driver.get(f"http://127.0.0.1:{port}/site")
    page.run("sessionStorage.clear()")
    page.driver.get(f"http://127.0.0.1:{port}/")


def session():
    return json.loads(page.run("return sessionStorage.getItem('session')"))


class Company(FormChecks, Served):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.issuer, cls.directory, cls.secret = Issuer(), Slapd(scratch / "slapd"), scratch / "client-secret"
        cls.addClassCleanup(cls.directory.close)
        cls.addClassCleanup(cls.issuer.close)
        cls.issuer.secret = "a:b+c d%"
        cls.secret.write_text(cls.issuer.secret + "\n")
        cls.extra = (f'[sign_in]\nprobe_interval = "200ms"\n{cls.directory.table(cls.directory.ldaps)}'
                     f'[[oidc]]\nissuer = "{cls.issuer.url}"\nconsole_client = "console"\nconsole_secret_file = "{cls.secret}"\n{GRANTS}')
        super().setUpClass()
        add_roles(cls.cluster, cls.issuer.trust(aud="console"),
                  {"Effect": "Allow", "Action": "sts:AssumeRoleWithLDAPIdentity", "Principal": {"Federated": "ldap"}})

    def by_provider(self, **person):
        self.issuer.person = person
        open_afresh(self.port)
        page.click("Continue")

    def by_password(self, name, password=None):
        open_afresh(self.port)
        page.fill(user=name, password=password or f"{name} secret")
        page.click("Sign in with password")

    def expect_operator(self, name, may_change):
        page.see("Nodes and leaders")
        page.see(name)
        self.assertEqual((session()["name"], session()["mayChange"]), (name, may_change))

    @covers("sign_in.provider sign_in.role")
    def test_claims_give_operator_rights_and_roles(self):
        self.issuer.person = {"email": "olga@example.org", "groups": ["staff", "admins"]}
        open_afresh(self.port)
        self.go_on("sign_in.provider", "Nodes and leaders")
        self.expect_operator("olga@example.org", True)
        self.issuer.methods = ["client_secret_post"]
        self.by_provider(sub="rita-17", email="olga@example.org", email_verified=False, access={"roles": ["auditors"]})
        self.expect_operator("rita-17", False)

        self.by_provider(groups=["staff", "builders"])
        page.fill(role=ROLES + "builder")
        self.check_looks("choose-a-role")
        self.go_on("sign_in.role", "reports")
        self.assertNotIn("ticket", session())
        self.assertEqual(page.act("Create bucket", bucket="built"), "")
        self.check_sign_out()

        self.by_provider(groups=["guests"])
        page.see("No grant gives alice a right")
        self.assertRaisesRegex(ClientError, "No grant gives this role", root_client(self.cluster, "sts").assume_role_with_web_identity,
                               RoleArn=ROLES + "builder", RoleSessionName="direct",
                               WebIdentityToken=self.issuer.token(aud="console", groups=["staff"]))
        self.by_provider(groups=["admins"], azp="another")
        page.see("for another client")
        self.addCleanup(self.secret.write_text, self.issuer.secret)
        self.secret.write_text("outdated")
        self.by_provider(groups=["admins"])
        page.see("invalid_client")
        self.secret.unlink()
        wait_for("a warning", 30, lambda: "console_secret_file" in dunlin("status", self.cluster.file).stdout)

    @covers("sign_in.password")
    def test_directory_groups_give_operator_rights_and_roles(self):
        for name, password, refusal in ("olga", "wrong", "password is wrong"), ("nobody", None, "No grant gives you"):
            self.by_password(name, password)
            page.see(refusal)
        self.check_looks("company-sign-in")
        self.go_on("sign_in.password", "Nodes and leaders", user="rita", password="rita secret")
        self.expect_operator("rita", False)
        self.check_sign_out()
        self.by_password("alice")
        page.see("reports")
        self.assertNotIn("ticket", session())
        self.assertNotIn("alice secret", page.run("return JSON.stringify(sessionStorage)"))
        self.check_sign_out()

        self.by_password("OLGA", "olga secret")
        self.expect_operator("olga", True)
        self.assertEqual(dunlin("operator", "revoke", self.cluster.file, "olga").returncode, 0)
        self.by_password("Olga", "olga secret")
        page.see("revoked")


@unittest.skipUnless(VAULT, "needs the program vault")
class RealProvider(InBrowser):
    def test_people_sign_in_through_vault(self):
        vault, (port,), secret = VaultProvider(scratch), free_ports(1), scratch / "vault-secret"
        self.addCleanup(vault.close)
        client, client_secret = vault.add_client(f"http://127.0.0.1:{port}/")
        secret.write_text(client_secret)
        cluster = Cluster(nodes=1, extra=f'[sign_in]\nprobe_interval = "200ms"\n[[oidc]]\nissuer = "{vault.url}"\nconsole_client = "{client}"\n'
                          f'console_secret_file = "{secret}"\nconsole_scopes = ["openid", "staff"]\nname_claim = "username"\n{GRANTS}')
        self.addCleanup(cluster.close)
        add_addresses(cluster, console=port)
        cluster.up("--no-restart")
        add_roles(cluster, {"Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity", "Principal": {"Federated": vault.url[7:]}})
        for name, group, sight in ("olga", "admins", "Nodes and leaders"), ("alice", "staff", "reports"):
            vault.add_person(name, group)
            open_afresh(port)
            page.click("Continue")
            page.until("Vault's page", lambda: page.driver.current_url.startswith(vault.origin))
            page.driver.get(vault.authorize(name, page.driver.current_url))
            page.see(sight)
            self.assertEqual((session()["name"], session().get("mayChange", False)), (name, group == "admins"))
        page.errors()  # those of Vault's own page
        vault.close()
        wait_for("a warning", 30, lambda: "sign-in fails: " + vault.url in dunlin("status", cluster.file).stdout)
