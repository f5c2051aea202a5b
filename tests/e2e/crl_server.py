#!/usr/bin/env python3
"""A corporate CA's web server: crl_server.py ADDRESS PORT DIRECTORY [PEM].

It serves the directory, over TLS if PEM has a certificate and key, and prints
each request's target.  As a proxy it answers from the directory too.  While
the file NAME.fault exists, its first word says how NAME misbehaves.
"""
import http.server
import pathlib
import ssl
import sys
import time
import urllib.parse

ROOT = pathlib.Path(sys.argv[3])


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, status, body=b"", location=None):
        self.send_response(status)
        if location:
            self.send_header("Location", location)
        self.end_headers()  # the body ends with the connection
        self.wfile.write(body)

    def misbehave(self, fault, *where):
        if fault == "redirect":
            self.answer(302, location=where[0])
        elif fault == "html":
            self.answer(200, b"<html>\x1b[2J Sign in</html>")
        elif fault == "huge":
            self.answer(200, b"0" * (65 << 20))
        elif fault == "silent":
            time.sleep(60)
        else:
            self.answer(int(fault))

    def do_GET(self):
        print(self.path, flush=True)
        name = urllib.parse.unquote(urllib.parse.urlsplit(self.path).path)[1:]
        try:
            self.misbehave(*(ROOT / (name + ".fault")).read_text().split())
        except FileNotFoundError:
            if (ROOT / name).is_file():
                self.answer(200, (ROOT / name).read_bytes())
            else:
                self.answer(404)
        except ConnectionError:
            pass

    def log_message(self, *args):
        pass


server = http.server.ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler)
if len(sys.argv) > 4:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[4])
    server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
