"""An ACME client (RFC 8555) with one account for each profile, and renewal information."""

import base64
import hashlib
import hmac
import json
import ssl
import time
from datetime import datetime
from urllib.parse import urlsplit

from .violation import Refused


def b64(data):
    if not isinstance(data, bytes):
        data = json.dumps(data, sort_keys=True, separators=(",", ":")).encode()
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def unb64(text):
    return base64.urlsafe_b64decode(text + "==")


class Session:
    def __init__(self, w, node, profile):
        self.w, self.node, self.key = w, node, f"{profile}.account"
        if not (w.folder / self.key).exists():
            w.tool("openssl", "ecparam", "-genkey", "-name", "prime256v1", "-out", self.key)
        point = self.openssl("pkey", "-in", self.key, "-pubout", "-outform", "DER")[-64:]
        self.jwk = {"crv": "P-256", "kty": "EC", "x": b64(point[:32]), "y": b64(point[32:])}
        self.directory = self.send("/acme/directory").json()
        self.nonce = self.send(self.directory["newNonce"]).headers["Replay-Nonce"]
        self.who = {"jwk": self.jwk}
        binding = dict(v.split("=", 1) for v in (w.folder / f"{profile}.eab").read_text().split())
        url = self.directory["newAccount"]
        eab = {"protected": b64({"alg": "HS256", "kid": binding["EAB_KID"], "url": url})}
        eab["payload"] = b64(self.jwk)
        signed = ".".join(eab.values()).encode()
        eab["signature"] = b64(hmac.digest(unb64(binding["EAB_HMAC_KEY"]), signed, "sha256"))
        account = self.post(url, {"termsOfServiceAgreed": True, "externalAccountBinding": eab})
        self.who = {"kid": account.headers["Location"]}

    def openssl(self, *words, stdin=b""):
        return self.w.tool("openssl", *words, stdin=stdin).encode("latin-1")

    def send(self, url, body=None):
        headers = {"Content-Type": "application/jose+json"} if body else {}
        response = self.w.http(self.node, 8444, urlsplit(url).path, body, headers)
        if response.status // 100 != 2:
            raise Refused(f"HTTP {response.status}: {response.text}")
        return response

    def post(self, url, payload=None):
        jws = {"protected": b64({"alg": "ES256", "url": url, "nonce": self.nonce} | self.who)}
        jws["payload"] = "" if payload is None else b64(payload)
        der = self.openssl(
            "dgst", "-sha256", "-sign", self.key, stdin=".".join(jws.values()).encode()
        )
        r, s = der[4 : 4 + der[3]], der[6 + der[3] :]
        jws["signature"] = b64(b"".join(int.from_bytes(n).to_bytes(32) for n in (r, s)))
        response = self.send(url, jws)
        self.nonce = response.headers["Replay-Nonce"]
        return response

    def until(self, url, state, status):
        """Polls a resource while it is pending or being processed."""
        while state["status"] != status:
            if state["status"] not in ("pending", "processing"):
                raise Refused(json.dumps(state))
            time.sleep(0.1)
            state = self.post(url).json()
        return state


def order(w, node, profile, csr):
    s = Session(w, node, profile)
    made = s.post(
        s.directory["newOrder"], {"identifiers": [{"type": "ip", "value": w.web.address}]}
    )
    challenges = s.post(made.json()["authorizations"][0]).json()["challenges"]
    challenge = next(c for c in challenges if c["type"] == "http-01")
    proof = challenge["token"] + "." + b64(hashlib.sha256(unb64(b64(s.jwk))).digest())
    w.web.files["/.well-known/acme-challenge/" + challenge["token"]] = proof.encode()
    s.until(challenge["url"], s.post(challenge["url"], {}).json(), "valid")
    der = ssl.PEM_cert_to_DER_cert(csr.replace(" REQUEST", ""))
    state = s.post(made.json()["finalize"], {"csr": b64(der)}).json()
    return s.post(s.until(made.headers["Location"], state, "valid")["certificate"]).text


def renew_from(w, node, leaf):
    """When the node tells the certificate's holder to renew (RFC 9773).  Raises Refused."""
    directory = w.http(node, 8444, "/acme/directory")
    if directory.status != 200:
        raise Refused(directory.text)
    serial = bytes.fromhex(leaf.serial)
    name = b64(bytes.fromhex(leaf.issuer)) + "." + b64(b"\0" * (serial[0] >> 7) + serial)
    answer = w.http(node, 8444, f"{urlsplit(directory.json()['renewalInfo']).path}/{name}")
    if answer.status != 200:
        raise Refused(answer.text)
    return datetime.fromisoformat(answer.json()["suggestedWindow"]["start"]).timestamp()
