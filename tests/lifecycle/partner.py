"""Another trust domain, made with OpenSSL: it serves a SPIFFE bundle, and polls ours."""

import base64
import json
import ssl
import threading

from . import web

NAME = "partner.test"
ENDPOINT_ID = f"spiffe://{NAME}/endpoint"
PORT = 8445  # of its endpoint, and of the nodes'


def is_supported(w, node):
    """Whether that node's build polls bundles and has a bundle endpoint."""
    if w.model.can_federate is None:
        w.model.can_federate = "spiffe_port" in w.run(w.program("quorated"), "--help").text
    return w.model.can_federate and not node.before_1_2


def roots_in(bundle):
    return frozenset(key["x5c"][0] for key in bundle["keys"])


class Server(web.Server):
    def finish_request(self, request, address):
        with self.tls.wrap_socket(request, server_side=True) as secured:
            super().finish_request(secured, address)


class Partner:
    def __init__(self, world):
        self.w = world
        self.url = f"https://{world.web.address}:{PORT}/"
        self.server = Server((world.web.address, PORT), web.Handler)
        self.sequence, self.roots = 0, []  # file names without a suffix, oldest first
        self.ours = None  # the last bundle that it fetched from a node
        self.certificate("partner-web")
        self.add_root()
        self.serve("https_web")
        threading.Thread(target=self.server.serve_forever, args=(0.2,), daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def certificate(self, name, *words, usage="keyCertSign,cRLSign"):
        self.w.tool(
            "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-days", 7300, "-subj", f"/CN={name}", "-keyout", f"{name}.key",
            "-out", f"{name}.pem", "-addext", f"keyUsage=critical,{usage}", *words,
        )  # fmt: skip
        return name

    def jwk(self, root):
        der = ssl.PEM_cert_to_DER_cert((self.w.folder / f"{root}.pem").read_text())
        point = der.split(b"\x03\x42\x00\x04", 1)[1]
        x, y = (base64.urlsafe_b64encode(point[i : i + 32]).decode()[:-1] for i in (0, 32))
        chain = [base64.b64encode(der).decode()]
        return {"use": "x509-svid", "kty": "EC", "crv": "P-256", "x": x, "y": y, "x5c": chain}

    def publish(self, roots):
        self.sequence, self.roots = self.sequence + 1, roots
        self.bundle = {"keys": [self.jwk(root) for root in roots], "spiffe_sequence": self.sequence}
        self.server.files = {"/": json.dumps(self.bundle).encode()}

    def add_root(self):
        self.publish([*self.roots, self.certificate(f"partner-{self.sequence}")])

    def serve(self, profile):
        ca, name = self.roots[0], f"URI:{ENDPOINT_ID}"
        if profile == "https_web":
            ca, name = "partner-web", f"IP:{self.w.web.address}"
        self.certificate(
            "partner", "-CA", f"{ca}.pem", "-CAkey", f"{ca}.key",
            "-addext", f"subjectAltName={name}", "-addext", "basicConstraints=CA:FALSE",
            usage="digitalSignature",
        )  # fmt: skip
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.w.folder / "partner.pem", self.w.folder / "partner.key")
        self.server.tls = tls

    def poll(self, node):
        """(bundle or None, what happened).  It verifies the node with the last bundle."""
        roots = (ssl.DER_cert_to_PEM_cert(base64.b64decode(x)) for x in roots_in(self.ours))
        (self.w.folder / "polled.pem").write_text("".join(roots))
        result = self.w.run(
            "openssl", "s_client", "-quiet", "-connect", f"{node.address}:{PORT}",
            "-CAfile", "polled.pem", "-verify_return_error",
            stdin=b"GET /bundle.json HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n",
        )  # fmt: skip
        head, _, body = result.out.partition("\r\n\r\n")
        return json.loads(body) if head.startswith("HTTP/1.1 200") else None, result.text
