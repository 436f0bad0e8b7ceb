"""nginx as a limit for an object store: one process, one copy, no signatures. Static GET and WebDAV PUT, which waits for the disk."""
import os
import shutil
import subprocess
import tempfile

from .common import await_listener, stop

CONFIG = """daemon off; master_process off; pid {folder}/pid; error_log {folder}/error.log; {user}
events {{ worker_connections 512; }}
http {{ access_log off; client_body_temp_path {folder}/body; sendfile {sendfile}; output_buffers 1 128k; client_max_body_size 0;
 client_body_buffer_size 128k; keepalive_requests 1000000;
 proxy_temp_path {folder}/body; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_buffer_size 128k; proxy_buffers 4 128k;
 proxy_max_temp_file_size 0; proxy_ssl_ciphers AES128+AESGCM; ssl_certificate {folder}/tls.pem; ssl_certificate_key {folder}/tls.pem;
 {upstreams}
 server {{ listen 127.0.0.1:{port}; listen 127.0.0.1:{tls_port} ssl; root {folder}/files; {rules} }} }}
"""
STORING = "location / { dav_methods PUT DELETE; create_full_put_path on; }"
UPSTREAM = "upstream behind{0} {{ server 127.0.0.1:{1}; keepalive 128; keepalive_requests 1000000; }}"
MIRROR = "location = /mirror{0} {{ internal; proxy_pass https://behind{0}$request_uri; }}"

# nginx has no way to sync what it stores; this makes its rename wait for the disk, as a store must.
SYNC_SHIM = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>
int rename(const char* from, const char* to) {
  int (*next)(const char*, const char*) = (int (*)(const char*, const char*))dlsym(RTLD_NEXT, "rename");
  int fd = open(from, O_RDONLY);
  if (fd >= 0) { fdatasync(fd); close(fd); }
  return next(from, to);
}
"""


class Nginx:
    env = None

    def __init__(self, port, sendfile=True, behind=(), plain_first=False):
        """It also listens with TLS on the next port. With `behind`, it passes every request on to each nginx of that list, with TLS.
        The first one gives the answer, and `plain_first` spares it the TLS."""
        self.behind, self.plain_first = behind, plain_first
        self.sendfile = "on" if sendfile else "off"
        self.port, self.endpoint = port, f"http://127.0.0.1:{port}"

    def upstreams(self):
        return " ".join(UPSTREAM.format(at, one.port + (at > 0 or not self.plain_first)) for at, one in enumerate(self.behind))

    def rules(self):
        if not self.behind:
            return STORING
        others = range(1, len(self.behind))
        mirrors = "".join(f"mirror /mirror{at}; " for at in others)
        scheme = "http" if self.plain_first else "https"
        return f"location / {{ {mirrors}proxy_pass {scheme}://behind0; }} " + " ".join(map(MIRROR.format, others))

    def __enter__(self):
        self.folder = tempfile.mkdtemp(prefix="dunlin-bench-nginx-")
        os.chmod(self.folder, 0o755)
        for name in ("files", "body"):
            os.mkdir(os.path.join(self.folder, name))
        config, shim = os.path.join(self.folder, "nginx.conf"), os.path.join(self.folder, "sync.so")
        with open(config, "w", encoding="utf-8") as out:
            out.write(CONFIG.format(folder=self.folder, port=self.port, tls_port=self.port + 1, sendfile=self.sendfile,
                                    upstreams=self.upstreams(), rules=self.rules(),
                                    user="user root;" if os.geteuid() == 0 else ""))
        identity = os.path.join(self.folder, "tls.pem")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=bench",
                        "-keyout", identity, "-out", identity], check=True, capture_output=True)
        subprocess.run(["gcc", "-shared", "-fPIC", "-O2", "-o", shim, "-x", "c", "-", "-ldl"], input=SYNC_SHIM, text=True, check=True)
        self.process = subprocess.Popen(["/usr/sbin/nginx", "-c", config, "-p", self.folder], env=dict(os.environ, LD_PRELOAD=shim),
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.pids = [self.process.pid]
        await_listener(self.port)
        return self

    def __exit__(self, *_):
        stop(self.process)
        shutil.rmtree(self.folder, ignore_errors=True)
