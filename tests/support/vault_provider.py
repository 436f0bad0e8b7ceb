"""The OpenID Connect provider of a real Vault on loopback. DUNLIN_VAULT names the program, or it is in PATH."""
import json
import os
import shutil
import subprocess
import urllib.parse
import urllib.request

from tests.support.cluster import free_ports, wait_for

VAULT = os.environ.get("DUNLIN_VAULT") or shutil.which("vault")


class VaultProvider:
    def __init__(self, folder):
        self.origin = f"http://127.0.0.1:{free_ports(1)[0]}"
        self.url = self.origin + "/v1/identity/oidc/provider/company"
        self.process = subprocess.Popen(
            [VAULT, "server", "-dev", "-dev-no-store-token", "-dev-root-token-id=root", "-dev-listen-address=" + self.origin[7:]],
            env={"HOME": str(folder), "PATH": os.environ["PATH"]}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def close(self):
        self.process.kill()
        self.process.wait()

    def call(self, path, body=None, token="root"):
        request = urllib.request.Request(f"{self.origin}/v1/{path}", body and json.dumps(body).encode(), {"X-Vault-Token": token})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as answer:
            return json.loads(answer.read() or "{}")

    def add_client(self, return_url):
        """Returns the id and the secret of a confidential client."""
        def is_ready():
            try:
                return self.call("sys/mounts/secret")
            except OSError:
                return False
        wait_for("Vault", 60, is_ready)
        self.call("sys/auth/userpass", {"type": "userpass"})
        self.call("identity/oidc/scope/staff", {"template": '{"username": {{identity.entity.name}}, "groups": {{identity.entity.groups.names}}}'})
        self.call("identity/oidc/client/console", {"redirect_uris": [return_url], "assignments": ["allow_all"]})
        self.call("identity/oidc/provider/company", {"allowed_client_ids": ["*"], "scopes_supported": ["staff"]})
        client = self.call("identity/oidc/client/console")["data"]
        return client["client_id"], client["client_secret"]

    def add_person(self, name, group):
        self.call(f"auth/userpass/users/{name}", {"password": "secret"})
        entity = self.call("identity/entity", {"name": name})["data"]["id"]
        accessor = self.call("sys/auth")["data"]["userpass/"]["accessor"]
        self.call("identity/entity-alias", {"name": name, "canonical_id": entity, "mount_accessor": accessor})
        self.call("identity/group", {"name": group, "member_entity_ids": [entity]})

    def authorize(self, name, page_url):
        """Makes the two calls of Vault's sign-in page, which some builds lack. Returns where that page sends the browser."""
        query = urllib.parse.urlsplit(page_url).query
        token = self.call(f"auth/userpass/login/{name}", {"password": "secret"})["auth"]["client_token"]
        granted = self.call(f"identity/oidc/provider/company/authorize?{query}", token=token)
        return dict(urllib.parse.parse_qsl(query))["redirect_uri"] + "?" + urllib.parse.urlencode(granted)
