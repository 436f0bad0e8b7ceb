"""An OpenID Connect provider on loopback. It signs with PyJWT, and signs everybody in as `person`."""
import base64
import hashlib
import http.server
import json
import secrets
import threading
import time
import urllib.parse

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, rsa


def unpadded(raw):
    return base64.urlsafe_b64encode(raw).rstrip(b"=").decode()


def public_jwk(key):
    if isinstance(key, rsa.RSAPublicKey):
        return json.loads(jwt.algorithms.RSAAlgorithm.to_jwk(key))
    point, size = key.public_numbers(), (key.key_size + 7) // 8
    return {"kty": "EC", "crv": f"P-{key.key_size}", "x": unpadded(point.x.to_bytes(size, "big")), "y": unpadded(point.y.to_bytes(size, "big"))}


class Routes(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, status, body, **headers):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        for name, value in {"Content-Type": "application/json", **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        issuer, (path, _, query) = self.server, self.path.partition("?")
        issuer.requests += 1
        if path == "/Realm/.well-known/openid-configuration":
            return self.answer(200, {"issuer": issuer.url, "jwks_uri": issuer.url + "/keys", "token_endpoint_auth_methods_supported": issuer.methods,
                                     "authorization_endpoint": issuer.url + "/login", "token_endpoint": issuer.url + "/token"})
        if path != "/Realm/login":
            return self.answer(200 if path == "/Realm/keys" else 404, issuer.key_set())
        wish, code = dict(urllib.parse.parse_qsl(query)), secrets.token_hex()
        issuer.codes[code] = wish
        self.answer(302, {}, Location=f"{wish['redirect_uri']}?code={code}&state={wish['state']}")

    def secret_in(self, form):
        if self.server.methods == ["client_secret_post"]:
            return form.get("client_id"), form.get("client_secret")
        return tuple(map(urllib.parse.unquote_plus, base64.b64decode(self.headers.get("Authorization", "")[6:]).decode().split(":")))

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        wish = self.server.codes.pop(form["code"])
        if unpadded(hashlib.sha256(form["code_verifier"].encode()).digest()) != wish["code_challenge"]:
            return self.answer(400, {"error": "invalid_grant"})
        if self.server.secret and self.secret_in(form) != (wish["client_id"], self.server.secret):
            return self.answer(401, {"error": "invalid_client"})
        token = self.server.token(**{"aud": wish["client_id"], "nonce": wish["nonce"], **self.server.person})
        self.answer(200, {"access_token": "unused", "token_type": "Bearer", "id_token": token})


class Issuer(http.server.ThreadingHTTPServer):
    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), Routes)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.name = f"127.0.0.1:{self.server_port}/Realm"
        self.url = ("https://" if tls else "http://") + self.name
        self.codes, self.person, self.requests = {}, {}, 0
        self.secret, self.methods = None, ["client_secret_basic", "client_secret_post"]
        self.rotate()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def rotate(self):
        self.keys = dict.fromkeys(["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"], rsa.generate_private_key(65537, 2048))
        for name, curve in ("ES256", ec.SECP256R1), ("ES384", ec.SECP384R1), ("ES512", ec.SECP521R1):
            self.keys[name] = ec.generate_private_key(curve())

    def key_set(self):
        return {"keys": [{"kid": name, **public_jwk(key.public_key())} for name, key in self.keys.items()]}

    def token(self, algorithm="RS256", key=None, **claims):
        """A claim with the value None is left out."""
        claims = {"iss": self.url, "sub": "alice", "aud": "dunlin", "iat": int(time.time()), "exp": int(time.time()) + 600, **claims}
        present = {name: value for name, value in claims.items() if value is not None}
        return jwt.encode(present, key or self.keys.get(algorithm), algorithm, {"kid": algorithm})

    def trust(self, effect="Allow", test="StringEquals", **claims):
        """Returns a statement for a role's trust policy."""
        return {"Effect": effect, "Action": "sts:AssumeRoleWithWebIdentity",
                "Principal": {"Federated": f"arn:aws:iam::000000000000:oidc-provider/{self.name}"},
                "Condition": {test: {f"{self.name}:{claim}": value for claim, value in claims.items()}}}
