#!/usr/bin/env python3
"""svid_server.py ADDRESS FOLDER: answers over mutual TLS with the client's names.

It reads chain.pem, key.pem and trusted.pem again for each connection.
"""

import http.server
import ssl
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def setup(self):
        folder = sys.argv[2]
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_cert_chain(f"{folder}/chain.pem", f"{folder}/key.pem")
        context.load_verify_locations(f"{folder}/trusted.pem")
        self.request = context.wrap_socket(self.request, server_side=True)
        super().setup()

    def do_GET(self):
        text = str(self.request.getpeercert()["subjectAltName"]).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(text)


http.server.ThreadingHTTPServer((sys.argv[1], 7000), Handler).serve_forever()
