"""hvac against two nodes: hvac_client.py FOLDER EAST WEST PHASE.  See hvac.sh."""
import ssl
import subprocess
import sys
import time
from pathlib import Path

import hvac
from hvac import exceptions

FOLDER, EAST, WEST, PHASE = Path(sys.argv[1]), *sys.argv[2:]
ROOT = FOLDER / "admin/root.pem"
SECRET = (FOLDER / "secret").read_text().strip()
CSR = (FOLDER / "c/csr.pem").read_text()
MOUNT = {"mount_point": "corp/issuing"}


def claim(text, holds):
    print("ok" if holds else "not ok", text, flush=True)
    if not holds:
        sys.exit(1)


def refused(text, kind, reason, call):
    try:
        call()
    except kind as error:
        claim(f"{text}: {reason}", reason in str(error))
    else:
        claim(text, False)


def client(node, token=""):
    return hvac.Client(url=f"https://{node}", token=token, verify=str(ROOT))


def logged_in():
    c = client(EAST)
    c.auth.approle.login("web", SECRET, mount_point="robots")
    return c


def sign(c, **more):
    return c.secrets.pki.sign_certificate("web", CSR, "a.shop.example", extra_params=more, **MOUNT)


def openssl(*args, **files):
    for name, text in files.items():
        (FOLDER / name).write_text(text)
    done = subprocess.run(["openssl", *args], cwd=FOLDER,
                          capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


def level_6():
    c = logged_in()
    refused("level 6 revokes no token", exceptions.VaultError, "upgrade finalize",
            c.auth.token.revoke_self)
    claim("which stays valid", c.is_authenticated())


def tokens():
    c, other = logged_in(), logged_in()
    claim("the node is not sealed", not client(WEST).sys.is_sealed())
    claim("another node takes a login's token", client(WEST, c.token).is_authenticated())
    claim("revoke-self answers 204", c.auth.token.revoke_self().status_code == 204)
    for node in WEST, EAST:
        there = client(node, c.token)
        refused("it gets no certificate", exceptions.Forbidden, "was revoked",
                lambda c=there: sign(c))
        claim("and is not authenticated", not there.is_authenticated())
    claim("revoke-self can be repeated", c.auth.token.revoke_self().status_code == 204)
    claim("another login of that client goes on", other.is_authenticated())
    fixed = client(EAST, SECRET)
    refused("a secret is not revoked", exceptions.InvalidRequest, "profile dismiss web script",
            fixed.auth.token.revoke_self)
    claim("and stays valid", fixed.is_authenticated())
    c.auth.kubernetes.login("web", (FOLDER / "jwt").read_text(), mount_point="k8s/east")
    claim("a service account logs in at its mount", c.is_authenticated())
    refused("an unknown mount", exceptions.InvalidPath, "node.yaml",
            lambda: client(EAST).secrets.pki.read_certificate("ca", mount_point="other"))


def certificates():
    c, anybody = logged_in(), client(WEST).secrets.pki
    got = sign(c, alt_names=["b.shop.example", "c.shop.example"], ip_sans=["10.0.0.1"], ttl="1h")
    leaf, serial = got["data"]["certificate"], got["data"]["serial_number"]
    claim("lists are arrays", "DNS:c.shop.example, IP Address:10.0.0.1" in openssl(
        "x509", "-in", "leaf", "-noout", "-text", leaf=leaf))
    claim("an allowed lifetime brings no warning", got["warnings"] is None)
    claim("a shortened one does", "maximum of 2h" in sign(c, ttl="720h")["warnings"][0])
    claim("the CA is the root", ssl.PEM_cert_to_DER_cert(anybody.read_ca_certificate(**MOUNT))
          == ssl.PEM_cert_to_DER_cert(ROOT.read_text()))
    chain = anybody.read_ca_certificate_chain(**MOUNT)
    claim("another node's chain verifies it",
          "leaf: OK" in openssl("verify", "-CAfile", "chain", "leaf", chain=chain))
    reader = client(WEST, c.token).secrets.pki
    read = reader.read_certificate(serial, **MOUNT)["data"]
    claim("it is read by its serial", (read["certificate"], read["revocation_time"]) == (leaf, 0))
    at = c.secrets.pki.revoke_certificate(serial, **MOUNT)["data"]["revocation_time"]
    claim("and then has the time of its revocation",
          reader.read_certificate(serial, **MOUNT)["data"]["revocation_time"] == at > 0)
    deadline, said = time.monotonic() + 15, ""
    while "certificate revoked" not in said and time.monotonic() < deadline:
        time.sleep(0.1)
        said = openssl("verify", "-crl_check_all", "-CAfile", "chain", "-CRLfile", "crls", "leaf",
                       crls=anybody.read_crl(**MOUNT))
    claim("another node's CRLs list it", "certificate revoked" in said)
    refused("pki/issue", exceptions.InvalidRequest, "generates no private keys",
            lambda: c.secrets.pki.generate_certificate("web", "a.shop.example", **MOUNT))


{"level_6": level_6, "tokens": tokens, "certificates": certificates}[PHASE]()
