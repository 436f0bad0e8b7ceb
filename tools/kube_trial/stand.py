"""A Kubernetes cluster of one machine. This process stands in for DNS, for a volume provisioner, and for kube-proxy on its own connections."""
import json
import os
import random
import secrets
import socket
import ssl
import struct
import subprocess
import threading
import time
import urllib.request
from pathlib import Path
from typing import Any, Callable, TypeVar

from kube_trial import sandbox

BRIDGE, API, MACHINE = "10.88.0.1", "10.96.0.1", "machine"
Found = TypeVar("Found")


class Failed(Exception):
    pass


def run(*words: object, text: str | None = None, check: bool = True) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(list(map(str, words)), input=text or "", capture_output=True, text=True, timeout=900, check=False)
    if check and done.returncode != 0:
        raise Failed(f"{' '.join(map(str, words))} exited with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done


def wait_for(what: str, look: Callable[[], Found], seconds: float = 300) -> Found:
    deadline = time.monotonic() + seconds
    while not (found := look()):
        if time.monotonic() > deadline:
            raise Failed(f"not within {seconds} s: {what}")
        time.sleep(1)
    return found


class Stand:
    def __init__(self, work: Path) -> None:
        self.work, self.token = work, secrets.token_hex(16)
        self.certificate = work / "api/apiserver.crt"
        self.slices: list[Any] = []
        os.environ["KUBECONFIG"] = str(work / "kubeconfig")

    def write(self, name: str, content: object) -> Path:
        path = self.work / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        return path

    def spawn(self, *words: object) -> None:
        sandbox.refuse_if(sandbox.missing_guards())
        with open(self.work / f"{words[0]}.log", "w", encoding="utf-8") as log:
            subprocess.Popen(list(map(str, words)), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def call(self, path: str, body: object = None) -> Any:
        """Sends a GET, or a POST if there is a body."""
        request = urllib.request.Request(f"https://{API}{path}", None if body is None else json.dumps(body).encode(),
                                         {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=60, context=ssl.create_default_context(cafile=self.certificate)) as answer:
            return json.load(answer)

    def start(self, archives: list[Path]) -> None:
        run("hostname", MACHINE)
        for words in ("link set lo up", "link add cni0 type bridge", f"address add {BRIDGE}/16 dev cni0", f"address add {API}/32 dev cni0",
                      "link set cni0 address 02:00:00:00:00:01 up", "route add default dev cni0"):
            run("ip", *words.split())
        self.start_control_plane()
        self.start_runtime(archives)
        self.start_kubelet()
        self.route_services()
        for serve in self.answer_dns, self.follow_objects:
            threading.Thread(target=serve, daemon=True).start()
        wait_for("the machine is ready", lambda: any(
            not node["spec"].get("taints") and {"type": "Ready", "status": "True"}.items() <= condition.items()
            for node in self.call("/api/v1/nodes")["items"] for condition in node["status"]["conditions"]))

    def start_control_plane(self) -> None:
        key = self.work / "accounts.key"
        run("openssl", "genrsa", "-out", key, 2048)
        config = self.write("kubeconfig", {
            "apiVersion": "v1", "kind": "Config", "current-context": "trial", "users": [{"name": "admin", "user": {"token": self.token}}],
            "clusters": [{"name": "trial", "cluster": {"server": f"https://{API}", "certificate-authority": str(self.certificate)}}],
            "contexts": [{"name": "trial", "context": {"cluster": "trial", "user": "admin"}}]})
        config.chmod(0o600)
        self.spawn("etcd", "--data-dir=/var/lib/etcd")
        self.spawn("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={BRIDGE}", "--secure-port=443",
                   f"--cert-dir={self.certificate.parent}", "--service-cluster-ip-range=10.96.0.0/16", "--authorization-mode=RBAC",
                   "--token-auth-file", self.write("tokens", f"{self.token},admin,admin,system:masters\n"),
                   f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}", f"--service-account-issuer=https://{API}",
                   "--kubelet-preferred-address-types=InternalIP")
        wait_for("the API server answers", self.has_api)
        common = f"--kubeconfig={config}", "--leader-elect=false", "--secure-port=0"
        self.spawn("kube-controller-manager", *common, f"--service-account-private-key-file={key}", f"--root-ca-file={self.certificate}",
                   "--flex-volume-plugin-dir=/var/lib/plugins", "--pvclaimbinder-sync-period=2s", "--node-monitor-grace-period=10m")
        self.spawn("kube-scheduler", *common)

    def has_api(self) -> bool:
        try:
            return bool(self.call("/api/v1/namespaces/default/services/kubernetes"))
        except OSError:
            return False

    def start_runtime(self, archives: list[Path]) -> None:
        self.write("cni/bridge.conflist", {"cniVersion": "1.0.0", "name": "pods", "plugins": [{
            "type": "bridge", "bridge": "cni0",
            "ipam": {"type": "host-local", "ranges": [[{"subnet": "10.88.0.0/16"}]], "routes": [{"dst": "0.0.0.0/0"}]}}]})
        self.spawn("containerd", "--config", self.write("containerd.toml", f"""version = 2
root = "{self.work}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:trial"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {{ bin_dir = "/usr/lib/cni", conf_dir = "{self.work}/cni" }}
"""))
        wait_for("containerd answers", lambda: os.path.exists("/run/containerd/containerd.sock"))
        for archive in archives:
            run("ctr", "-n", "k8s.io", "images", "import", archive)

    def start_kubelet(self) -> None:
        self.spawn("kubelet", f"--kubeconfig={self.work}/kubeconfig", f"--node-ip={BRIDGE}", "--config", self.write("kubelet.json", {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupsPerQOS": False, "enforceNodeAllocatable": [],
            "failSwapOn": False, "makeIPTablesUtilChains": False, "resolvConf": "", "featureGates": {"KubeletInUserNamespace": True},
            "clusterDNS": [BRIDGE], "clusterDomain": "cluster.local", "volumePluginDir": "/var/lib/plugins", "oomScoreAdj": 0,
            "evictionHard": {"memory.available": "50Mi"}, "imageGCHighThresholdPercent": 100,
            # Only this network namespace can reach the kubelet.
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"}}))

    def endpoints(self, service: str) -> list[Any]:
        return [one for part in self.slices if part["metadata"]["labels"].get("kubernetes.io/service-name") == service
                for one in part.get("endpoints") or []]

    def ready_addresses(self, service: str) -> list[str]:
        return [one["addresses"][0] for one in self.endpoints(service) if one["conditions"].get("ready")]

    def route_services(self) -> None:
        """Leads each new connection of this process to SERVICE.NAMESPACE.svc to a random ready pod."""
        look_up = socket.getaddrinfo

        def choose(host: Any, *rest: Any, **named: Any) -> Any:
            return look_up(random.choice(self.ready_addresses(host.split(".")[0])) if host.endswith(".svc") else host, *rest, **named)

        socket.getaddrinfo = choose

    def answer_dns(self) -> None:
        """Answers the A queries for POD.SERVICE.NAMESPACE.svc.cluster.local."""
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        server.bind((BRIDGE, 53))
        while True:
            query, sender = server.recvfrom(512)
            labels, end = [], 12
            while size := query[end]:
                labels.append(query[end + 1:end + 1 + size].decode())
                end += size + 1
            found = [one["addresses"][0] for one in self.endpoints(labels[1]) if one.get("hostname") == labels[0]] if len(labels) == 6 else []
            records = [struct.pack("!HHHIH", 0xc00c, 1, 1, 1, 4) + socket.inet_aton(one) for one in found if query[end + 2] == 1]
            head = struct.pack("!HHHHH", 0x8180 if found else 0x8183, 1, len(records), 0, 0)
            server.sendto(query[:2] + head + query[12:end + 5] + b"".join(records), sender)

    def follow_objects(self) -> None:
        provided = set()
        while True:
            try:
                self.slices = self.call("/apis/discovery.k8s.io/v1/endpointslices")["items"]
                for claim in self.call("/api/v1/persistentvolumeclaims")["items"]:
                    if claim["metadata"]["uid"] not in provided:
                        self.provide_volume(claim)
                        provided.add(claim["metadata"]["uid"])
            except OSError as error:
                print(f"the API server did not answer: {error}")
            time.sleep(1)

    def provide_volume(self, claim: Any) -> None:
        """Unlike a hostPath volume, a local one belongs to root until the kubelet applies the pod's fsGroup."""
        about = claim["metadata"]
        folder = self.work / "volumes" / about["uid"]
        folder.mkdir(parents=True, exist_ok=True)
        self.call("/api/v1/persistentvolumes", {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": about["uid"]}, "spec": {
            "capacity": claim["spec"]["resources"]["requests"], "accessModes": ["ReadWriteOnce"], "local": {"path": str(folder)},
            "claimRef": {key: about[key] for key in ("name", "namespace", "uid")},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}}})
