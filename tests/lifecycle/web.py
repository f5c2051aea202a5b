"""The web server of everyone else: the corporate CAs' CRLs, and ACME's http-01 responses.
It is also their HTTPS proxy.

Its address also reserves a /24 of loopback addresses for one world."""

import http.server
import select
import socket
import threading

PORT = 8000


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.server.files.get(self.path)
        self.send_response(404 if body is None else 200)
        self.send_header("Content-Length", str(len(body or b"")))
        self.end_headers()
        self.wfile.write(body or b"")

    def do_CONNECT(self):
        host, _, port = self.path.rpartition(":")
        if host.rpartition(".")[0] != self.server.server_address[0].rpartition(".")[0]:
            self.send_error(403)
            return
        with socket.create_connection((host, int(port))) as server:
            self.send_response(200)
            self.end_headers()
            other = {server: self.request, self.request: server}
            while data := (ready := select.select(other, [], [])[0][0]).recv(65536):
                other[ready].sendall(data)

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    def server_bind(self):
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)  # without the look-up of its own name

    def handle_error(self, *_):
        pass  # a node was stopped in the middle of a request


class Web:
    def __init__(self, networks):
        for net in networks:
            self.net = net
            self.address = f"{self.net}.250"
            try:
                self.server = Server((self.address, PORT), Handler)
                break
            except OSError:
                continue
        else:
            raise RuntimeError("no free loopback address was found")
        self.url = f"http://{self.address}:{PORT}"
        # Stands for a load balancer in front of the nodes' port 8080.  Checks ask each node.
        self.nodes_url = f"http://{self.net}.251:8080"
        self.files = self.server.files = {}
        threading.Thread(target=self.server.serve_forever, args=(0.2,), daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()
