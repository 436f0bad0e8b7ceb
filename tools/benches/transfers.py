"""The memory of nodes while many very large objects go in and out at once."""
import contextlib
import http.client
import time
from concurrent.futures import ThreadPoolExecutor

from .common import figure, take_peak_mib
from .signing import signed_headers
from .wrk import Failed

OBJECT_BYTES = 1 << 30
EACH_WAY = 16
PEAK_MIB_MAX = 300


def transfer(url, method, path, headers, payload):
    with contextlib.closing(http.client.HTTPConnection(url.removeprefix("http://"), timeout=300)) as connection:
        connection.request(method, path, payload, headers)
        answer = connection.getresponse()
        received = sum(map(len, iter(lambda: answer.read(1 << 20), b"")))
        if answer.status != 200 or (method == "GET" and received != OBJECT_BYTES):
            raise Failed(f"{method} {path}: {answer.status}, {received} bytes")


def peak_memory(url, env, pids):
    payload = b"x" * OBJECT_BYTES

    def request(method, path, body=b""):
        return url, method, path, signed_headers(env, method, url + path, body), body

    transfer(*request("PUT", "/bench/down", payload))
    requests = [request("PUT", "/bench/up", payload), request("GET", "/bench/down")] * EACH_WAY
    take_peak_mib(pids)
    began = time.monotonic()
    with ThreadPoolExecutor(len(requests)) as pool:
        list(pool.map(lambda one: transfer(*one), requests))
    peak = take_peak_mib(pids)
    return figure(f"{EACH_WAY} uploads and downloads of 1 GiB: largest node", peak, "MiB", PEAK_MIB_MAX, peak <= PEAK_MIB_MAX,
                  f"all through one node, {time.monotonic() - began:.0f} s")
