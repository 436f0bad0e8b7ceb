"""A small S3 store on loopback that misbehaves in the ways that real ones do."""
import base64
import hashlib
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code):
        self.answer(status, f"<Error><Code>{code}</Code></Error>".encode())

    def serve(self):
        store = self.server
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        path, _, query = self.path.partition("?")
        key = path.removeprefix("/bucket/")
        store.before(self.command, key)
        if store.refusals:
            self.refuse(*store.refusals.pop())
        elif query:
            self.list(dict(urllib.parse.parse_qsl(query)))
        elif self.command == "PUT":
            if store.needs_md5 and self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
                return self.refuse(400, "InvalidRequest")
            store.files[key] = body
            self.answer(200)
        elif key not in store.files:
            self.refuse(404, "NoSuchKey")
        else:
            self.answer(200, store.files[key] if self.command == "GET" else store.files.pop(key))

    do_GET = do_PUT = do_DELETE = serve

    def list(self, asked):
        keys = "".join(f"<Contents><Key>{key}</Key><Size>{len(body)}</Size></Contents>"
                       for key, body in sorted(self.server.files.items()) if key.startswith(asked["prefix"]))
        page = "<IsTruncated>false</IsTruncated>" + keys
        if self.server.empty_first_page and asked.get("continuation-token") != "a+/=":
            page = "<IsTruncated>true</IsTruncated><NextContinuationToken>a+/=</NextContinuationToken>"
        text = f"<ListBucketResult>{page}</ListBucketResult>"
        self.answer(200, (text.rpartition("<Key>")[0] if asked["prefix"] == self.server.cut_prefix else text).encode())


class MockStore(ThreadingHTTPServer):
    """`refusals`: (status, code) for the next requests. `before(method, key)` is called before each is answered."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.files, self.refusals, self.before = {}, [], lambda method, key: None
        self.needs_md5, self.empty_first_page, self.cut_prefix = False, False, None
        self.url = f"http://127.0.0.1:{self.server_port}/bucket"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()
