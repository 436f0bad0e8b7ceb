"""Takes the forms for users, tenants, operators and keys through form_checks.py."""
import pathlib

from tests.process.console.fixtures import card, page, row, row_with
from tests.process.console.form_checks import ACCOUNT, SignedIn, allowing, covers


class IdentityForms(SignedIn):
    @covers("user.create user.delete group.create group.delete role.create role.delete managed_policy.create managed_policy.delete "
            "managed_policy.edit trust_policy.edit")
    def test_lists_of_identities(self):
        def trust(name):
            return allowing("sts:AssumeRole", Principal={"AWS": f"{ACCOUNT}root"}, Sid=name)
        iam, arn = self.iam, ACCOUNT + "policy/old"
        for form, kind, plural, more in (("user", "User", "Users", {}), ("group", "Group", "Groups", {}),
                                         ("role", "Role", "Roles", {"AssumeRolePolicyDocument": trust("First")}),
                                         ("managed_policy", "Policy", "Policies", {"PolicyDocument": allowing("s3:GetObject")})):
            def create(name):
                getattr(iam, f"create_{kind.lower()}")(**{f"{kind}Name": name}, **more)

            def has_new():
                return "new" in [one[f"{kind}Name"] for one in getattr(iam, f"list_{plural.lower()}")()[plural]]
            create("old")
            self.visit(f"users?show={plural}", create)
            self.add(f"{form}.create", kind.lower(), {f"{kind}Name": "old"}, {f"{kind}Name": "new"}, has_new, True)
            self.do(f"{form}.delete", "new", has_new, False, row("new"), repeats=1)
        self.edit("managed_policy.edit", "old", "s3:GetObject", {"body": allowing("s3:PutObject")},
                  lambda: iam.get_policy(PolicyArn=arn)["Policy"]["DefaultVersionId"], "v3",
                  lambda: iam.create_policy_version(PolicyArn=arn, PolicyDocument=allowing("s3:ListBucket"), SetAsDefault=True), row("old"))
        self.visit("users?show=Roles&name=old")
        self.edit("trust_policy.edit", "old", "First", {"body": trust("Third")},
                  lambda: iam.get_role(RoleName="old")["Role"]["AssumeRolePolicyDocument"]["Statement"][0]["Sid"], "Third",
                  lambda: iam.update_assume_role_policy(RoleName="old", PolicyDocument=trust("Second")))

    @covers("key.create key.switch key.delete member.add member.remove managed_policy.attach managed_policy.detach grant.add "
            "inline_policy.edit inline_policy.remove")
    def test_one_user(self):
        iam, who = self.iam, {"UserName": "ida"}
        self.create_user("ida", {"Action": "s3:GetObject", "Resource": "*"})
        self.bucket("granted")
        iam.create_group(GroupName="staff")

        def crowd(name):
            iam.create_group(GroupName=name)
            iam.put_user_policy(**who, PolicyName=name, PolicyDocument=allowing("s3:ListBucket"))

        def keys():
            return {one["AccessKeyId"]: one["Status"] for one in iam.list_access_keys(**who)["AccessKeyMetadata"]}

        def groups():
            return [one["GroupName"] for one in iam.list_groups_for_user(**who)["Groups"]]

        def inline():
            return [one for one in iam.list_user_policies(**who)["PolicyNames"] if "aa" not in one]

        def attached():
            return len(iam.list_attached_user_policies(**who)["AttachedPolicies"])
        key, = keys()
        self.visit("users?name=ida", crowd)
        self.assertIn("AWS_SECRET_ACCESS_KEY=", self.do("key.create", "ida", lambda: len(keys()), 2))
        self.do("key.switch", key, lambda: keys()[key], "Inactive", row_with(key))
        self.do("key.delete", key, lambda: key in keys(), False, row_with(key))
        self.do("member.add", "ida", groups, ["staff"], GroupName="staff")
        self.do("member.remove", "staff", groups, [])
        self.crowd = None
        self.do("managed_policy.attach", "ida", attached, 1)
        self.do("managed_policy.detach", "AmazonS3ReadOnlyAccess", attached, 0)
        self.do("grant.add", "ida", inline, ["granted-write", "own"], bucket="granted")
        self.crowd = crowd
        self.edit("inline_policy.edit", "own", "s3:GetObject", {"body": allowing("s3:PutObject")},
                  lambda: iam.get_user_policy(**who, PolicyName="own")["PolicyDocument"]["Statement"][0]["Action"], "s3:PutObject",
                  lambda: iam.put_user_policy(**who, PolicyName="own", PolicyDocument=allowing("s3:ListBucket")), card("Inline policy own"))
        self.do("inline_policy.remove", "own", inline, ["granted-write"], card("Inline policy own"))

    @covers("tenant.create tenant.limits tenant.file_limits tenant.reset_key tenant.switch tenant.delete own_file_bucket.create "
            "sign_in.keys sign_in.token")
    def test_tenants(self):
        def order(action, tenant="zeta", **more):
            return self.admin("/v1/tenants", action=action, tenant=tenant, **more)

        def now(*names):
            return lambda: [order("LIST")["tenants"][0]["tenant"][one] for one in names]

        def exists():
            return "short" in [one["tenant"]["name"] for one in order("LIST", "")["tenants"] if one["tenant"]["state"] != "DELETED"]
        made = order("CREATE", weight=3, requests_per_second=500, space_bytes=5 << 30)
        former = self.client_of(f"AWS_ACCESS_KEY_ID={made['access_key']} AWS_SECRET_ACCESS_KEY={made['secret_key']}")
        order("FILES", files={"buckets": 2, "snapshots": 4, "root": True})
        self.visit("tenants", lambda name: order("CREATE", name))
        self.edit("tenant.limits", "zeta", {"weight": "3", "requests": "500", "bandwidth": "", "space": "5 GiB"},
                  {"bandwidth": "10 MiB", "space": ""},
                  now("weight", "requests_per_second", "bytes_per_second", "space_bytes"), [4, 500, 10 << 20, 0],
                  lambda: order("SET", weight=4), row("zeta"))
        self.crowd = None
        self.edit("tenant.file_limits", "zeta", {"buckets": "2", "networks": "", "classes": "", "snapshots": "4", "root": "yes"}, {"buckets": "5"},
                  lambda: [order("LIST")["tenants"][0]["files"][one] for one in ("buckets", "snapshots")], [5, 1],
                  lambda: order("FILES", files={"buckets": 2, "snapshots": 1}), row("zeta"))
        self.add("tenant.create", "tenant", {"name": "zeta"}, {"name": "short"}, exists, True)
        self.do("tenant.switch", "short", lambda: order("LIST", "short")["tenants"][0]["tenant"]["state"], "SUSPENDED", row("short"))
        self.do("tenant.delete", "short", exists, False, row("short"))
        client = self.client_of(self.do("tenant.reset_key", "zeta", lambda: former.request("GET", "/").status, 403, row("zeta")))
        self.check_looks("tenants")

        page.click("Sign out")
        self.go_on("sign_in.keys", "Root user of zeta", access=client.access, secret=client.secret)
        self.add("own_file_bucket.create", "file bucket", {"bucket": self.bucket("foreign")["Bucket"]}, {"bucket": "own"},
                 lambda: b">own<" in client.request("GET", "/").body, True)
        page.click("Sign out")
        self.go_on("sign_in.token", "Nodes and leaders", token=pathlib.Path(self.cluster.folder, "data/admin-token").read_text())

    @covers("operator.add operator.switch operator.revoke token.create token.revoke kms_key.create kms_key.rotate kms_key.switch")
    def test_operators_and_keys(self):
        def add(name):
            self.admin("/v1/operators", action="ADD", name=name, rights="change", lifetime_s=600)

        def now(name):
            return next((one for one in self.admin("/v1/operators")["operators"] if one["name"] == name), None)

        def key(name):
            return next((one for one in self.admin("/v1/kms", action="LIST")["keys"] if one["name"] == name), {})
        add("olga")
        token = now("olga")["tokens"][0]["id"]
        self.visit("operators", add)
        self.add("operator.add", "operator", {"name": "olga"}, {"name": "rita"}, lambda: [now("olga"), bool(now("rita"))], [now("olga"), True])
        self.do("token.create", "olga", lambda: len(now("olga")["tokens"]), 2, row_with("olga"))
        self.do("token.revoke", token, lambda: len(now("olga")["tokens"]), 1, row_with(token))
        # The button turns into its opposite while the dialog is open.
        self.crowd = lambda name: (self.admin("/v1/operators", action="SET_RIGHTS", name="olga", rights="read"), add(name))
        self.do("operator.switch", "Limit olga", lambda: now("olga")["may_change"], False, row_with("olga"))
        self.crowd = add
        self.do("operator.revoke", "olga", lambda: now("olga")["revoked"], True, row_with("olga"))
        self.admin("/v1/kms", action="CREATE", key_name="payroll")
        self.visit("kms", lambda name: self.admin("/v1/kms", action="CREATE", key_name=name))
        self.do("kms_key.rotate", "payroll", lambda: key("payroll")["version"], key("payroll")["version"] + 1, row_with("payroll"))
        self.do("kms_key.switch", "payroll", lambda: key("payroll")["enabled"], False, row_with("payroll"))
        self.add("kms_key.create", "key", {"name": "payroll"}, {"name": "taxes"},
                 lambda: [key("payroll"), bool(key("taxes"))], [key("payroll"), True])
