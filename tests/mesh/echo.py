#!/usr/bin/env python3
"""A server behind a sidecar: answers with the headers that it got."""
import http.server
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


http.server.ThreadingHTTPServer(("", 8000), Echo).serve_forever()
