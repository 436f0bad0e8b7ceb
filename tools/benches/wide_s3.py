"""The S3 loads of `tools/bench wide`. Every reply is checked."""
import base64
import hashlib
import http.client
import random
import re
import threading
from collections.abc import Callable, Container
from typing import NamedTuple
from urllib.parse import urlencode, urlsplit

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

KIB, MIB = 1 << 10, 1 << 20
NOISE = memoryview(random.Random(1).randbytes(72 * MIB))
PLAIN, VERSIONED = "/plain", "/versioned"
SMALL_KEYS = 4500


def content(size: int, number: int) -> memoryview:
    start = number * 1021 % (len(NOISE) - size)
    return NOISE[start:start + size]


class UnsignedPayload(S3SigV4Auth):
    def payload(self, _: object) -> str:
        return "UNSIGNED-PAYLOAD"


class Store:
    """Each thread has its own connection, and they take the store's nodes in turn."""

    def __init__(self, urls: list[str], env: dict[str, str]) -> None:
        self.hosts, self.connections, self.own = [urlsplit(url).netloc for url in urls], 0, threading.local()
        self.signer = UnsignedPayload(Credentials(env["AWS_ACCESS_KEY_ID"], env["AWS_SECRET_ACCESS_KEY"]), "s3", env["AWS_DEFAULT_REGION"])

    def reconnect(self) -> None:
        self.connections += 1
        self.own.host = self.hosts[self.connections % len(self.hosts)]
        self.own.connection = http.client.HTTPConnection(self.own.host, timeout=120)

    def send(self, method: str, path: str, query: dict | None = None, body: bytes | memoryview = b"", headers: dict[str, str] | None = None,
             statuses: Container[int] = (200, 204, 206)) -> tuple[http.client.HTTPResponse, bytes]:
        if not hasattr(self.own, "host"):
            self.reconnect()
        target = path + ("?" + urlencode(query) if query else "")
        request = AWSRequest(method, f"http://{self.own.host}{target}", headers)
        self.signer.add_auth(request)
        self.own.connection.request(method, target, body, dict(request.headers))
        reply = self.own.connection.getresponse()
        data = reply.read()
        if reply.status not in statuses or (reply.status == 200 and b"<Error>" in data[:200]):
            raise RuntimeError(f"{method} {target}: {reply.status} {data[:200]!r}")
        return reply, data

    def send_xml(self, method: str, path: str, resource: str, text: str) -> None:
        digest = base64.b64encode(hashlib.md5(text.encode()).digest()).decode()
        self.send(method, path, {resource: ""}, text.encode(), {"Content-MD5": digest})

    def put(self, path: str, size: int, number: int) -> None:
        self.send("PUT", path, body=content(size, number))

    def get(self, path: str, expected: memoryview, headers: dict[str, str] | None = None) -> None:
        data = self.send("GET", path, headers=headers)[1]
        if len(data) != len(expected) or not data.startswith(expected):
            raise RuntimeError(f"GET {path} has returned other bytes")

    def list_at_least(self, count: int, element: str, bucket: str, query: dict) -> None:
        listing = self.send("GET", bucket, query)[1]
        if (found := listing.count(f"<{element}>".encode())) < count:
            raise RuntimeError(f"a listing of {self.own.host} has {found} times {element} instead of {count}: {listing[:500]!r}")

    def upload(self, path: str, parts: int, send_part: Callable[[dict, int], str]) -> None:
        upload = element_of(self.send("POST", path, {"uploads": ""})[1], "UploadId")
        tags = [send_part({"partNumber": at + 1, "uploadId": upload}, at) for at in range(parts)]
        listed = "".join(f"<Part><PartNumber>{at + 1}</PartNumber><ETag>{tag}</ETag></Part>" for at, tag in enumerate(tags))
        self.send("POST", path, {"uploadId": upload}, f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode())

    def prepare(self) -> None:
        for bucket in PLAIN, VERSIONED:
            self.send("PUT", bucket)
        self.send_xml("PUT", VERSIONED, "versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")


def element_of(xml: bytes, name: str) -> str:
    return re.findall(f"<{name}>(.*?)<", xml.decode())[0]


class Load(NamedTuple):
    """Later loads use the objects of earlier ones."""
    name: str
    operations: int
    in_flight: int
    run: Callable[[Store, int], object]


def key(size: int, number: int) -> str:
    return f"{PLAIN}/{size}/{number % 100}/{number}"


def puts(size: int) -> Callable[[Store, int], None]:
    return lambda store, number: store.put(key(size, number), size, number)


def gets(size: int) -> Callable[[Store, int], None]:
    return lambda store, number: store.get(key(size, number), content(size, number))


def copies(size: int) -> Callable[[Store, int], object]:
    return lambda store, number: store.send("PUT", f"{PLAIN}/copies/{size}/{number}", headers={"x-amz-copy-source": key(size, number)})


def get_on_new_connection(store: Store, number: int) -> None:
    store.reconnect()
    gets(KIB)(store, number)


def get_range(store: Store, number: int) -> None:
    start = number * 7919 * 4096 % (63 * MIB)
    store.get(key(64 * MIB, 0), content(64 * MIB, 0)[start:start + 4096], {"Range": f"bytes={start}-{start + 4095}"})


def write_and_read(store: Store, number: int) -> None:
    store.put(f"{PLAIN}/busy", KIB, number)
    store.get(f"{PLAIN}/busy", content(KIB, number))


def read_and_write(store: Store, number: int) -> None:
    gets(KIB)(store, number)
    puts(KIB)(store, number)


def upload_in_parts(store: Store, number: int) -> None:
    path = f"{PLAIN}/parts/{number}"
    store.upload(path, 4, lambda query, at: store.send("PUT", path, query, content(8 * MIB, number + at))[0].headers["ETag"])


def copy_in_parts(store: Store, number: int) -> None:
    def copy_part(query: dict, at: int) -> str:
        source = {"x-amz-copy-source": key(64 * MIB, number), "x-amz-copy-source-range": f"bytes={at * 8 * MIB}-{(at + 1) * 8 * MIB - 1}"}
        return element_of(store.send("PUT", path, query, headers=source)[1], "ETag")
    path = f"{PLAIN}/copied-parts/{number}"
    store.upload(path, 8, copy_part)


def delete_many(store: Store, batch: int) -> None:
    keys = (key(KIB, number).removeprefix(PLAIN + "/") for number in range(1000 * batch, 1000 * (batch + 1)))
    store.send_xml("POST", PLAIN, "delete", "<Delete>" + "".join(f"<Object><Key>{one}</Key></Object>" for one in keys) + "</Delete>")


TAGS = "<Tagging><TagSet><Tag><Key>team</Key><Value>sales</Value></Tag></TagSet></Tagging>"
SMALL_LISTING = {"list-type": 2, "prefix": f"{KIB}/"}
LOADS = [
    Load("PUT 1 KiB", SMALL_KEYS, 8, puts(KIB)),
    Load("PUT 700 B, one at a time", 450, 1, puts(700)),
    Load("PUT 20 KiB", 900, 8, puts(20 * KIB)),
    Load("PUT 300 KiB", 450, 8, puts(300 * KIB)),
    Load("PUT 2 MiB", 120, 8, puts(2 * MIB)),
    Load("PUT 64 MiB, one at a time", 6, 1, puts(64 * MIB)),
    Load("upload of 4 parts of 8 MiB", 12, 4, upload_in_parts),
    Load("GET 1 KiB, each once", 3000, 8, gets(KIB)),
    Load("GET 1 KiB, on new connections", 900, 8, get_on_new_connection),
    Load("GET 20 KiB, each once", 900, 8, gets(20 * KIB)),
    Load("GET 300 KiB, each once", 450, 8, gets(300 * KIB)),
    Load("GET 64 MiB, one at a time", 6, 1, gets(64 * MIB)),
    Load("GET a range of 4 KiB", 1500, 8, get_range),
    Load("HEAD of a missing key", 3000, 8, lambda store, number: store.send("HEAD", f"{PLAIN}/none/{number}", statuses=(404,))),
    Load("write and then read one key", 300, 1, write_and_read),
    Load("overwrite a key that was read", 300, 1, read_and_write),
    Load("list 1,000 keys", 30, 2, lambda store, _: store.list_at_least(1000, "Key", PLAIN, SMALL_LISTING)),
    Load("list 100 folders", 120, 2, lambda store, _: store.list_at_least(100, "CommonPrefixes", PLAIN, SMALL_LISTING | {"delimiter": "/"})),
    Load("PUT tags", 900, 8, lambda store, number: store.send_xml("PUT", key(KIB, number), "tagging", TAGS)),
    Load("copy 1 KiB", 900, 8, copies(KIB)),
    Load("copy 64 MiB", 3, 1, copies(64 * MIB)),
    Load("copy 64 MiB in parts", 3, 1, copy_in_parts),
    Load("PUT a version of 1 KiB", 1200, 8, lambda store, number: store.put(f"{VERSIONED}/{number % 100}", KIB, number)),
    Load("list 1,000 versions", 18, 2, lambda store, _: store.list_at_least(1000, "Version", VERSIONED, {"versions": ""})),
    Load("DELETE one key", 900, 8, lambda store, number: store.send("DELETE", key(20 * KIB, number))),
    Load("delete 1,000 keys", 3, 1, delete_many),
    Load("create and delete a bucket", 30, 1, lambda store, number: [store.send(method, f"/short-{number}") for method in ("PUT", "DELETE")]),
]
