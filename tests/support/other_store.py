"""A small S3 store in memory, with the oddities of other stores that an import must cope with. It checks no signatures."""
import hashlib
import http.server
import threading
import urllib.parse
from xml.sax.saxutils import escape

PAGE = 1000


class OtherStore(http.server.ThreadingHTTPServer):
    """It has one bucket, "old", without versioning."""
    request_queue_size = 128

    def __init__(self, test):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.objects, self.settings, self.headers = {}, {}, {}
        self.damaged, self.cut, self.unlisted_versions = set(), set(), set()
        self.lists_versions, self.encodes_marker, self.requests = True, True, []
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def listing(self, query):
        of_versions = "versions" in query
        after = query.get("key-marker") or bytes.fromhex(query.get("continuation-token", "")).decode()
        keys = sorted(key for key in self.objects if key > after and not (of_versions and key in self.unlisted_versions))
        root, item = ("ListVersionsResult", "Version") if of_versions else ("ListBucketResult", "Contents")
        text = "".join(f"<{item}><Key>{urllib.parse.quote(key)}</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified>"
                       f"<ETag>{self.etag(key)}</ETag><Size>{len(self.objects[key])}</Size></{item}>" for key in keys[:PAGE])
        if len(keys) > PAGE:
            last = keys[PAGE - 1]
            text += (f"<NextKeyMarker>{urllib.parse.quote(last) if self.encodes_marker else escape(last)}</NextKeyMarker>" if of_versions
                     else f"<NextContinuationToken>{last.encode().hex()}</NextContinuationToken>")
        return f"<{root}><EncodingType>url</EncodingType><IsTruncated>{str(len(keys) > PAGE).lower()}</IsTruncated>{text}</{root}>"

    def etag(self, key):
        return f'"{hashlib.md5(self.objects[key]).hexdigest()}"'

    def reply(self, key, query):
        """Returns the status, the body and further headers."""
        if key:
            if "tagging" in query:
                return 200, b"<Tagging/>", {}
            body = self.objects[key]
            return 200, b"?" + body[1:] if key in self.damaged else body, {"ETag": self.etag(key), "Last-Modified": "Thu, 01 Jan 2026 00:00:00 GMT"}
        if "versions" in query and not self.lists_versions:
            return 501, b"<Error><Code>NotImplemented</Code></Error>", {}
        if "versions" in query or "list-type" in query:
            return 200, self.listing(query).encode(), {}
        document = {"versioning": "<VersioningConfiguration/>", "uploads": "<ListMultipartUploadsResult/>", **self.settings}
        found = [document[name] for name in query if name in document]
        return (200, found[0].encode(), {}) if found else (404, b"<Error><Code>NoSuchConfiguration</Code></Error>", {})


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = 1 << 16

    def do_GET(self):
        self.server.requests.append(self.path)
        path, _, query = self.path.partition("?")
        key = urllib.parse.unquote(path).removeprefix("/old").removeprefix("/")
        if path == "/":
            status, body, headers = 200, b"<ListAllMyBucketsResult><Buckets><Bucket><Name>old</Name></Bucket></Buckets></ListAllMyBucketsResult>", {}
        else:
            status, body, headers = self.server.reply(key, dict(urllib.parse.parse_qsl(query, keep_blank_values=True)))
        self.send_response_only(status)
        for name, value in {"Content-Length": len(body), **self.server.headers, **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command == "GET":
            self.close_connection = key in self.server.cut
            self.wfile.write(body[:-1] if self.close_connection else body)

    do_HEAD = do_GET
