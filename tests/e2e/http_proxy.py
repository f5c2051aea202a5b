#!/usr/bin/env python3
"""HTTP proxies, good and bad: http_proxy.py ADDRESS PEM MODE...

Each mode has a port, from 3100 on.  Every name resolves to ADDRESS.  A request is
printed as its mode, method and target.  PEM has the interceptor's certificate and key.
"""

import base64
import contextlib
import http.server
import select
import socket
import ssl
import sys
import threading
import time
import urllib.parse

ADDRESS, PEM, *MODES = sys.argv[1:]
CREDENTIALS = "Basic " + base64.b64encode(b"CORP\\ann:s3cret@").decode()
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
TLS.load_cert_chain(PEM)


class Handler(http.server.BaseHTTPRequestHandler):
    rbufsize = 0

    def answer(self, status):
        self.send_response(status, "s3cret")
        self.end_headers()

    def relay(self, port, head=""):
        with socket.create_connection((ADDRESS, port)) as server:
            server.sendall(head.encode())
            other = {server: self.request, self.request: server}
            while data := (ready := select.select(other, [], [])[0][0]).recv(65536):
                other[ready].sendall(data)

    def working(self):
        if self.command == "CONNECT":
            self.answer(200)
            self.relay(int(self.path.rpartition(":")[2]))
        else:
            url = urllib.parse.urlsplit(self.path)
            self.relay(url.port, f"{self.command} {url.path} HTTP/1.1\r\n{self.headers}")

    def password(self):
        if self.headers["Proxy-Authorization"] != CREDENTIALS:
            return self.answer(407)
        del self.headers["Proxy-Authorization"]
        return self.working()

    def slow(self):
        time.sleep(1.5)
        self.working()

    def early(self):
        self.answer(200)
        time.sleep(1.3)
        self.relay(int(self.path.rpartition(":")[2]))

    def refusing(self):
        self.answer(403)

    def closing(self):
        pass

    def silent(self):
        self.rfile.read()

    def stalling(self):
        self.answer(200)
        self.silent()

    def intercepting(self, page=b"Sign in"):
        self.answer(200)
        if self.command == "CONNECT":
            with TLS.wrap_socket(self.request, server_side=True) as client:
                client.recv(65536)
                head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(page)}\r\n\r\n"
                client.sendall(head.encode() + page)
        else:
            self.read_body()
            self.wfile.write(b"<html>Sign in</html>")

    def offering(self):
        """An interceptor whose page offers its certificate."""
        with open(PEM, "rb") as pem:
            self.intercepting(b"Install this:\n" + pem.read())

    def read_body(self):
        with self.request.makefile("rb") as body:
            body.read(int(self.headers["Content-Length"]))

    def sink(self):
        """No proxy, but a receiver of audit events."""
        self.read_body()
        self.answer(204)

    def leaving(self):
        """A sink that stops after one request."""
        self.server.shutdown()
        self.server.socket.close()
        self.sink()

    def do_CONNECT(self):
        mode = self.server.mode
        leak = mode == "sink" and "Proxy-Authorization" in self.headers
        print(f"{mode} {self.command} {self.path}{' LEAK' * leak}\n", end="", flush=True)
        with contextlib.suppress(OSError):
            getattr(self, mode)()

    do_GET = do_POST = do_CONNECT

    def log_message(self, *_):
        pass


for port, mode in enumerate(MODES, 3100):
    listener = http.server.ThreadingHTTPServer((ADDRESS, port), Handler)
    listener.mode = mode
    threading.Thread(target=listener.serve_forever, daemon=True).start()
threading.Event().wait()
