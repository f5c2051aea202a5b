"""A real Envoy as a verifier: each certificate's holder connects to it with mutual TLS."""

import json
import re
import socket
import ssl
import subprocess
import time

TYPES = "type.googleapis.com/envoy."


def typed(kind, **fields):
    return {"name": kind, "typed_config": {"@type": f"{TYPES}extensions.{kind}", **fields}}


def listener(name, trust):
    """Validates as a sidecar does: with CRLs, every CA of the chain needs one."""
    validation = {"trusted_ca": {"inline_string": trust.roots}}
    if trust.crls:
        validation["crl"] = {"inline_string": trust.crls}
    own = {"certificate_chain": {"filename": "cert"}, "private_key": {"filename": "key"}}
    tls = typed(
        "transport_sockets.tls.v3.DownstreamTlsContext",
        require_client_certificate=True,
        common_tls_context={"tls_certificates": [own], "validation_context": validation},
    )
    echo = typed("filters.network.echo.v3.Echo")
    return {
        "@type": f"{TYPES}config.listener.v3.Listener",
        "name": name,
        "address": {"pipe": {"path": name}},
        "filter_chains": [{"transport_socket": tls, "filters": [echo]}],
    }


class Envoy:
    """One process on the world's clock.  Each new Trust gets a listener on a new socket, so that
    no handshake can meet the former one."""

    def __init__(self, world):
        self.w, self.folder = world, world.folder / "envoy"
        self.folder.mkdir()
        self.trust, self.listeners, self.rejection, self.clients = None, 0, "", {}
        world.tool(
            "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-subj", "/CN=envoy", "-keyout", "envoy/key", "-out", "envoy/cert",
        )  # fmt: skip
        self.set_listeners([])
        source = {"path_config_source": {"path": str(self.folder / "listeners.json")}}
        config = {"node": {"id": "a", "cluster": "a"}, "dynamic_resources": {"lds_config": source}}
        words = [world.options.peers / "envoy", "--config-yaml", json.dumps(config)]
        words += ["--concurrency", "1", "--disable-hot-restart", "--drain-time-s", "0"]
        # Only the debug log has the reason for a refusal.
        words += ["--log-level", "warn", "--component-log-level", "connection:debug"]
        with (self.folder / "log").open("a") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *words],
                cwd=self.folder, env=world.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )  # fmt: skip

    def take_log(self):
        with (self.folder / "log").open("r+", errors="replace") as log:
            text = log.read()
            log.truncate(0)
        return text

    def set_listeners(self, listeners):
        (self.folder / "new").write_text(json.dumps({"resources": listeners}))
        (self.folder / "new").replace(self.folder / "listeners.json")

    def connect(self, link):
        link.settimeout(self.w.options.deadline_s)
        return link.connect_ex(str(self.folder / str(self.listeners))) == 0

    def configure(self, trust):
        """Returns "", or why Envoy rejects these roots and CRLs."""
        self.take_log()
        self.listeners += 1
        self.set_listeners([listener(str(self.listeners), trust)])
        end = time.monotonic() + self.w.options.deadline_s
        while self.process.poll() is None and time.monotonic() < end:
            time.sleep(0.01)
            with socket.socket(socket.AF_UNIX) as link:
                if self.connect(link):
                    return ""
            if found := re.search(r"config update rejected.*", (self.folder / "log").read_text()):
                return found[0]
        raise RuntimeError(f"Envoy does not listen: {self.take_log()}")

    def client(self, chain):
        if chain not in self.clients:
            holder = next(c for c in reversed(self.w.model.certificates) if c.chain == chain)
            (self.folder / "chain").write_text("".join(x.pem for x in chain))
            tls = self.clients[chain] = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
            tls.load_cert_chain(self.folder / "chain", holder.folder / "key.pem")
        return self.clients[chain]

    def handshake(self, chain):
        self.take_log()
        client = self.client(chain)
        try:
            with socket.socket(socket.AF_UNIX) as link:
                self.connect(link)
                with client.wrap_socket(link) as tls:
                    tls.sendall(b"?")
                    if tls.recv(1):
                        return ""
            why = "the connection was closed"
        except OSError as error:
            why = str(error)
        found = re.search(r"verification error at (depth \d+: [\w :]+)", self.take_log())
        return found[1] if found else why

    def verify(self, trust, chains, _now):
        if trust != self.trust:
            self.trust, self.rejection = trust, self.configure(trust)
        return [self.rejection or self.handshake(chain) for chain in chains]

    def close(self):
        self.process.kill()
        self.process.wait()
