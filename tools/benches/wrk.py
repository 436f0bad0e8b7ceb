"""Load by wrk, with requests that were made and signed before the clock starts. A request is (method, path); each PUT has
`size` bytes. Without `env` nothing is signed. A request may have an `env` of its own as a third member."""
import contextlib
import http.client
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from .signing import signed_headers

LUA = """
local requests, at = {{}}, 0
local body = string.rep("x", {size})
function init(args)
{adds}
end
function request()
  at = at % #requests + 1
  return requests[at]
end
function done(summary, latency, _)
  io.write(string.format("RESULT %d %d %d %d %d %d\\n", summary.requests, summary.duration,
    latency:percentile(50), latency:percentile(99), summary.errors.status,
    summary.errors.connect + summary.errors.read + summary.errors.write + summary.errors.timeout))
end
"""


class Failed(RuntimeError):
    """Not every request was answered well: a rate would mean nothing."""


class Rate(NamedTuple):
    requests: int
    per_second: float
    p50_ms: float
    p99_ms: float


def headers_of(url, env, method, path, payload):
    return signed_headers(env, method, url + path, payload if method == "PUT" else b"") if env else {}


def write_script(url, env, requests, size, pause_ms=0):
    payload = b"x" * size
    adds = []
    for method, path, *own_env in requests:
        headers = headers_of(url, own_env[0] if own_env else env, method, path, payload)
        listed = ", ".join(f'["{name}"]={value!r}' for name, value in headers.items() if name.lower() != "content-length")
        adds.append(f'  table.insert(requests, wrk.format("{method}", "{path}", {{{listed}}}, {"body" if method == "PUT" else "nil"}))')
    script = tempfile.NamedTemporaryFile("w", suffix=".lua", encoding="utf-8")
    script.write(LUA.format(size=size, adds="\n".join(adds)))
    if pause_ms:  # wrk waits whole milliseconds, so the pauses vary around their mean
        script.write(f"function delay() return math.floor({pause_ms} + math.random()) end")
    script.flush()
    return script


def run_script(url, script, connections, seconds):
    run = subprocess.run(["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout", "60s", "-s", script.name, url],
                         capture_output=True, text=True, check=False)
    for line in run.stdout.splitlines():
        if line.startswith("RESULT"):
            count, microseconds, p50, p99, refused, broken = map(int, line.split()[1:])
            if refused or broken or not count:
                raise Failed(f"{count} requests, {refused} refused, {broken} broken")
            return Rate(count, count / (microseconds / 1e6), p50 / 1e3, p99 / 1e3)
    raise Failed((run.stderr or run.stdout).strip()[-120:])


def drive(url, env, requests, size, connections, seconds, pause_ms=0):
    with write_script(url, env, requests, size, pause_ms) as script:
        return run_script(url, script, connections, seconds)


def drive_spread(urls: list[str], env: dict | None, requests: list, size: int, connections: int, seconds: int) -> Rate:
    """Divides the connections among the URLs; the first ones get the remainder. The latencies are those of the slowest URL."""
    urls = urls[:connections]
    shares = [len(range(at, connections, len(urls))) for at in range(len(urls))]
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(urls)) as pool:
        # Each process starts at another key.
        starts = [at * len(requests) // len(urls) for at in range(len(urls))]
        scripts = [stack.enter_context(write_script(url, env, requests[at:] + requests[:at], size)) for url, at in zip(urls, starts)]
        counts, rates, medians, tails = zip(*pool.map(run_script, urls, scripts, shares, [seconds] * len(urls)))
    return Rate(sum(counts), sum(rates), max(medians), max(tails))


def put_each(url, env, paths, size):
    """Once, whatever it takes: timed PUTs may not reach them all. With size 0 and the path of a bucket it makes that."""
    payload = b"x" * size
    with contextlib.closing(http.client.HTTPConnection(url.removeprefix("http://"), timeout=120)) as connection:
        for path in paths:
            connection.request("PUT", path, payload, headers_of(url, env, "PUT", path, payload))
            answer = connection.getresponse()
            said = answer.read()
            if answer.status >= 300:
                raise Failed(f"PUT {path}: {answer.status} {said[:120]}")
