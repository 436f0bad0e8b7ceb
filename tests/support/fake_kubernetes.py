"""The few parts of Kubernetes that `dunlin kubernetes` uses: an API server with versioned objects, and a StatefulSet whose pods are
plain processes. tools/try-kubernetes tries the real one."""
import base64
import copy
import http.server
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import threading
import urllib.request
import uuid

from tests.support.certificate import self_signed
from tests.support.cluster import BINARY, free_ports


def answers(url):
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5).status == 200
    except OSError:
        return False


class Pod:
    def __init__(self, revision):
        self.revision, self.uid = revision, str(uuid.uuid4())
        self.process, self.is_ready, self.is_terminating = None, False, False


class FakeKubernetes:
    def __init__(self, folder):
        self.folder, self.has_disks = pathlib.Path(folder), False
        self.ports = dict(zip(("api", "probe", "control", "bulk", "admin", "s3"), free_ports(6)))
        self.objects, self.pods, self.evicted, self.unschedulable = {}, {}, [], set()
        self.lock, self.has_ended = threading.RLock(), threading.Event()
        self.environment = {**os.environ, "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.ports["api"])}
        self.log = open(self.folder / "log", "a", encoding="utf-8")
        certificate, key = self_signed(folder)
        self.mount("account", {"token": "secret", "namespace": "test", "ca.crt": pathlib.Path(certificate).read_text()})
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.ports["api"]), self.handler())
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.threads = [threading.Thread(target=work) for work in (self.server.serve_forever, self.run_pods)]
        for thread in self.threads:
            thread.start()

    def close(self):
        self.has_ended.set()
        self.server.shutdown()
        for thread in self.threads:
            thread.join()
        self.kill(*self.pods)
        self.server.server_close()
        self.log.close()

    def handler(self):
        owner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def serve(self):
                body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
                with owner.lock:
                    status, said = owner.serve(self.command, self.path.partition("/namespaces/test/")[2].partition("?")[0], body)
                    text = json.dumps(said).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            do_GET = do_PUT = do_POST = serve

            def log_message(self, *_):
                pass

        return Handler

    def serve(self, method, path, body):
        if path == "pods":
            return 200, {"items": [{"metadata": {"name": name, "uid": pod.uid, "labels": {"controller-revision-hash": pod.revision},
                                                 "deletionTimestamp": "now" if pod.is_terminating else None},
                                    "status": {"conditions": [{"type": "Ready", "status": str(pod.is_ready)}]}} for name, pod in self.pods.items()]}
        if path.endswith("/eviction"):
            self.evicted.append((body["metadata"]["name"], sum(pod.is_ready and not pod.is_terminating for pod in self.pods.values())))
            self.terminate(body["metadata"]["name"])
            return 201, {}
        if method == "POST":
            path += "/" + body["metadata"]["name"]
            return (409, {"message": "it exists"}) if path in self.objects else (201, self.store(path, body))
        if path not in self.objects:
            return 404, {}
        if method == "PUT" and body["metadata"]["resourceVersion"] != self.objects[path]["metadata"]["resourceVersion"]:
            return 409, {"message": "it has changed"}
        return 200, self.store(path, body) if method == "PUT" else self.objects[path]

    def store(self, path, made):
        with self.lock:
            made = copy.deepcopy(made)
            made.setdefault("metadata", {})["resourceVersion"] = str(uuid.uuid4())
            if path.startswith("statefulsets"):
                made["status"] = {"updateRevision": json.dumps(made["spec"]["template"], sort_keys=True)}
            self.objects[path] = made
            return made

    def secret(self):
        return {name: base64.b64decode(value).decode() for name, value in self.objects["secrets/store-keys"]["data"].items()}

    def mount(self, folder, files):
        for name, text in files.items():
            path = self.folder / folder / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if not path.exists() or path.read_text() != text:
                path.with_name("new").write_text(text)
                path.with_name("new").rename(path)

    def command(self, verb, pod, *words):
        return [BINARY, "kubernetes", verb, "store", *words, "--root", self.folder / pod, "--account", self.folder / "account"]

    def url(self, name, plane):
        return f"http://127.0.0.1{name.rpartition('-')[2]}:{self.ports[plane]}"

    def terminate(self, name):
        pod = self.pods[name]
        if pod.process and not pod.is_terminating:
            pod.process.terminate()
        pod.is_terminating = True

    def kill(self, *names):
        with self.lock:
            for name in names:
                if process := self.pods.pop(name).process:
                    process.kill()
                    process.wait()
                shutil.rmtree(self.folder / name, ignore_errors=True)

    def run_pods(self):
        while not self.has_ended.wait(0.2):
            with self.lock:
                stateful_set = self.objects.get("statefulsets/store")
                wanted = [f"store-{ordinal}" for ordinal in range(stateful_set["spec"]["replicas"] if stateful_set else 0)]
                for name in wanted:
                    self.pods.setdefault(name, Pod(stateful_set["status"]["updateRevision"]))
                for name, pod in list(self.pods.items()):
                    if name not in wanted:
                        self.terminate(name)
                    self.tend(name, pod)

    def tend(self, name, pod):
        is_running = pod.process and pod.process.poll() is None
        pod.is_ready = bool(is_running) and (pod.is_ready or answers(self.url(name, "admin") + "/health/ready"))
        if pod.is_terminating:
            return is_running or self.kill(name)
        if name in self.unschedulable or not {"secrets/store-keys", "configmaps/store-topology"} <= self.objects.keys():
            return None
        keys = self.secret()
        self.mount(f"{name}/topology", self.objects["configmaps/store-topology"]["data"])
        self.mount(f"{name}/secrets", {key: keys[key] for key in ("credentials", "admin-token", "sealing-keys", "tls.crt")})
        self.mount(f"{name}/authority", {"ca/certificate.pem": keys["tls.crt"], "ca/key.pem": keys["tls.key"]})
        if is_running:
            return None
        is_prepared = pod.process and ("prepare" not in pod.process.args or pod.process.returncode == 0)
        run = self.command("run", name, name) if self.has_disks else [BINARY, "node", self.folder / name / "topology/cluster.toml", name]
        words = run if is_prepared else self.command("prepare", name, name)
        pod.process = subprocess.Popen(words, env=self.environment, stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log)
        return None
