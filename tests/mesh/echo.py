#!/usr/bin/env python3
"""A server behind a sidecar: answers with the headers that it got.

With the arguments ADDRESS CERTIFICATE KEY it speaks TLS itself."""
import http.server
import ssl
import sys
import time


class Echo(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *args):
        pass

    def do_GET(self):
        time.sleep(int(self.headers.get("X-Delay-Seconds", 0)))
        text = str(self.headers).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


address, *files = sys.argv[1:] or [""]
server = http.server.ThreadingHTTPServer((address, 8000), Echo)
if files:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*files)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
