"""A cache of the objects below one prefix of a Dunlin bucket. No read is staler than `staleness_max` seconds (docs/watch.md).

Copy this file into your project. It needs botocore, and finds the keys and the region as boto3 does.
"""
import contextlib
import json
import math
import threading
import time
from collections.abc import Callable, Iterable
from typing import Any
from urllib.parse import quote, urlencode

from botocore import auth, awsrequest, exceptions, httpsession, session

CONSISTENT = "x-dunlin-consistent-read"


def now() -> float:
    """This clock goes on while the machine is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Cache:
    def __init__(self, endpoint: str | Iterable[str], bucket: str, prefix: str = "", staleness_max: float = 2, bytes_max: int = 64 << 20,
                 timeout: float = 10):
        """`endpoint` is a URL, several with commas between them, or a list. The cache moves on to the next when one fails."""
        endpoints = endpoint.split(",") if isinstance(endpoint, str) else endpoint
        self.urls = [f"{one.strip().rstrip('/')}/{bucket}" for one in endpoints if one.strip()]
        if not self.urls or not all(url.startswith(("http://", "https://")) for url in self.urls):
            raise ValueError("a cache needs endpoints that begin with http:// or https://")
        self.current, self.prefix, self.staleness_max, self.bytes_max = 0, prefix, staleness_max, bytes_max
        self.counts, self.last_error, self.moved_at = {"hits": 0, "misses": 0, "resets": 0}, "", now()
        self.listener: Callable[[str], object] | None = None
        self.listener_error = ""
        self.wait, self.aws = min(max((staleness_max - 0.4) / 2, 0.1), 5), session.get_session()
        self.reader, self.poller = httpsession.URLLib3Session(timeout=timeout), httpsession.URLLib3Session(timeout=self.wait + 3)
        self.lock, self.closed, self.token, self.proven, self.bytes = threading.Lock(), threading.Event(), "", -math.inf, 0
        self.entries: dict[str, tuple[bytes | None, float]] = {}  # each value, and when its read began
        self.reads: dict[object, str] = {}  # the keys of the reads in flight whose results may be kept
        with contextlib.suppress(ConnectionError, exceptions.ConnectionError, exceptions.HTTPClientError):
            self.poll()  # raises if the bucket cannot be watched, but not during an outage
        threading.Thread(target=self.follow, daemon=True).start()

    def get(self, key: str) -> bytes | None:
        """Returns None for a missing object. Raises if the cache has no proof and the store does not answer."""
        if not key or not key.startswith(self.prefix):
            raise ValueError(f"{key!r} is no key with the prefix {self.prefix!r}")
        began, ticket = now(), object()
        with self.lock:
            if key in self.entries and began - max(self.proven, self.entries[key][1]) <= self.staleness_max:
                self.counts["hits"] += 1
                return self.entries[key][0]
            self.counts["misses"] += 1
            self.reads[ticket] = key
        try:
            answer = self.send(self.reader, f"/{quote(key)}")
            value = answer.content if answer.status_code == 200 and CONSISTENT in answer.headers else None
            if value is None and not (answer.status_code == 404 and b"<Code>NoSuchKey<" in answer.content):
                raise OSError(f"no consistent read of {key!r}: {answer.status_code} {answer.content[:200]!r}")
            with self.lock:
                if ticket in self.reads:
                    self.drop(key)
                    self.entries[key], self.bytes = (value, began), self.bytes + 200 + len(key) + len(value or b"")
                while self.bytes > self.bytes_max:
                    self.drop(next(iter(self.entries)))
            return value
        finally:
            with self.lock:
                self.reads.pop(ticket, None)

    def on_change(self, listener: Callable[[str], object] | None) -> None:
        """The listener gets each changed key, or "" if any object may have changed. It runs on the cache's thread, and may call get()."""
        self.listener = listener

    def stats(self) -> dict[str, Any]:
        """Returns hits, misses, resets, bytes, is_proven, and the last_error of the watch or the listener, which is empty if all is well."""
        with self.lock:
            return {**self.counts, "bytes": self.bytes, "is_proven": now() - self.proven <= self.staleness_max, "last_error": self.last_error}

    def close(self) -> None:
        self.closed.set()

    def follow(self) -> None:
        while not self.closed.is_set():
            try:
                if self.poll():
                    self.closed.wait(0.05)
            except Exception as error:  # Without answers the proof grows old, so get() asks the store.
                self.last_error = str(error)
                self.closed.wait(1)

    def poll(self) -> bool:
        """Returns whether the cache was reset."""
        sent, query = now(), {"watch": "", "prefix": self.prefix, "after": self.token, "wait-ms": int(self.wait * 1000)}
        answer = self.send(self.poller, "?" + urlencode(query, quote_via=quote))
        if answer.status_code != 200 or not answer.content.startswith(b"{"):  # An older node sends a listing.
            kind = OSError if 300 <= answer.status_code <= 499 or answer.status_code == 501 else ConnectionError
            raise kind(f"the watch was refused: {answer.status_code} {answer.content[:200]!r}")
        news, before = json.loads(answer.content), self.proven
        with self.lock:
            self.counts["resets"] += bool(news["reset"])
            changed = {*self.entries, *self.reads.values()} if news["reset"] else set(news["changed"])
            self.reads = {ticket: key for ticket, key in self.reads.items() if key not in changed}
            for key in changed:
                self.drop(key)
            self.token, self.proven = news["token"], max(self.proven, sent + news.get("proven_ms", -math.inf) / 1000)
        if self.proven == before and now() - max(self.proven, self.moved_at) > self.staleness_max:  # This node may be cut off.
            self.current, self.moved_at = (self.current + 1) % len(self.urls), now()
        if news["reset"] or news["changed"]:
            self.listener_error = self.notify([""] if news["reset"] else news["changed"])
        self.last_error = self.listener_error
        return news["reset"]

    def notify(self, keys: list[str]) -> str:
        """Returns the listener's last error. It hears of all keys even so."""
        problem, listener = "", self.listener
        for key in keys:
            try:
                if listener and not self.closed.is_set():
                    listener(key)
            except Exception as error:
                problem = f"the listener failed: {error!r}"
        return problem

    def drop(self, key: str) -> None:
        if key in self.entries:
            self.bytes -= 200 + len(key) + len(self.entries.pop(key)[0] or b"")

    def send(self, through: httpsession.URLLib3Session, target: str) -> Any:
        """Tries each endpoint once, until one gives an answer that is no server error."""
        first = self.current
        for step in range(len(self.urls) - 1):
            with contextlib.suppress(exceptions.ConnectionError, exceptions.HTTPClientError):
                answer = self.send_to(through, self.urls[(first + step) % len(self.urls)] + target)
                if answer.status_code < 500:
                    return answer
            self.current = (first + step + 1) % len(self.urls)
        return self.send_to(through, self.urls[first - 1] + target)

    def send_to(self, through: httpsession.URLLib3Session, url: str) -> Any:
        request = awsrequest.AWSRequest("GET", url, {CONSISTENT: "true"})
        keys = self.aws.get_credentials().get_frozen_credentials()
        auth.S3SigV4Auth(keys, "s3", self.aws.get_config_variable("region") or "us-east-1").add_auth(request)
        return through.send(request.prepare())
