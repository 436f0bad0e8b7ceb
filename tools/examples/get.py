#!/usr/bin/python3
"""get.py SOCKET BUCKET/KEY: writes an object to stdout. No keys, no SDK: a proxy says where its pages are (docs/proxy.md)."""
import base64
import http.client
import json
import socket
import sys
import urllib.parse
import urllib.request


def ask_proxy(path):
    connection = http.client.HTTPConnection("proxy")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(sys.argv[1])
    connection.request("GET", path)
    answer = connection.getresponse()
    if answer.status != 200:
        sys.exit(answer.read().decode())
    return answer


def read_page(run, index):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for node in run["nodes"]:
        request = urllib.request.Request(f"{node['url']}/v1/pages/{index}", headers={"x-dunlin-ticket": run["ticket"]})
        try:
            return direct.open(request, timeout=30).read()
        except (OSError, http.client.HTTPException):
            continue
    return sys.exit("no node has the page: the object may have been replaced")


name, out = urllib.parse.quote(sys.argv[2]), sys.stdout.buffer
place = json.load(ask_proxy(f"/v1/objects/{name}"))
if place["through"]:
    flowing = ask_proxy(f"/v1/bytes/{name}")
    while piece := flowing.read(1 << 20):
        out.write(piece)
    sys.exit("the object broke off" if flowing.length else 0)
out.write(base64.b64decode(place.get("bytes", "")))
for each in place["runs"]:
    for number in range(each["pages"]):
        out.write(read_page(each, number))
