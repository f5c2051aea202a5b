#!/usr/bin/env python3
"""A SPIFFE bundle endpoint.  usage: bundle_server.py ADDRESS PORT DIRECTORY

Each connection presents DIRECTORY/server.pem.  GET /NAME answers as DIRECTORY/NAME says:
"redirect URL", "raw TEXT", or a sequence number and the files of the roots.  The order of the
keys changes with each request, and DIRECTORY/requests gets a line.
"""

import base64
import json
import ssl
import sys
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

HERE = Path(sys.argv[3])
ASKED = Counter()


def bundle(sequence, files, reverse):
    keys = [{"use": "jwt-svid", "kty": "EC", "kid": "tokens"}]
    for name in sorted(files, reverse=reverse):
        der = ssl.PEM_cert_to_DER_cert((HERE / name).read_text())
        keys.append({"use": "x509-svid", "kty": "EC", "x5c": [base64.b64encode(der).decode()]})
    return json.dumps({"keys": keys, "spiffe_sequence": sequence, "spiffe_refresh_hint": 3600})


class Handler(BaseHTTPRequestHandler):
    def setup(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain((HERE / "server.pem").resolve())
        self.request = context.wrap_socket(self.request, server_side=True)
        super().setup()

    def do_GET(self):
        first, *rest = (HERE / Path(self.path).name).read_text().split()
        ASKED[self.path] += 1
        body = bundle(int(first), rest, ASKED[self.path] % 2) if first.isdigit() else rest[0]
        self.send_response(307 if first == "redirect" else 200)
        if first == "redirect":
            self.send_header("Location", body)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())
        with (HERE / "requests").open("a") as log:
            print(self.path, file=log)


ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
