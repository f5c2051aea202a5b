"""Clients of the mesh and of the enrollment protocols.  Each returns the chain as PEM."""

import base64
import re
import ssl
from urllib.parse import unquote

from . import acme
from .model import Certificate
from .violation import Refused

DOMAIN = "shop.example"


def server(node):
    return ["--server", f"{node.address}:8444"]


def token(w, workload):
    """A service-account token that outlasts the history."""
    file = w.folder / f"{workload.pod}.token"
    if not file.exists():
        subject = f"system:serviceaccount:{workload.namespace}:{workload.account}"
        words = ["--key", f"{workload.cluster}.key", "--sub", subject, "--ttl", 10**9]
        words += ["--pod", workload.pod[4:], "--pod-uid", workload.pod]
        file.write_text(
            w.tool(w.program("quorate-dev-token"), *words, "--machine", workload.machine)
        )
    return file


def new_csr(w, c, host=None, address=None):
    names = {"DNSNames": host and [f"{host}.{DOMAIN}"], "IPAddresses": address and [address]}
    key, csr = w.verifiers.go.ask(newKey=names)
    (c.folder / "key.pem").write_text(key)
    return csr


def credential(c):
    """The file with which a certificate's holder authenticates."""
    file = c.folder / "client.pem"
    file.write_text((c.folder / "key.pem").read_text() + "".join(x.pem for x in c.chain))
    return file


def secret(w, profile):
    return (w.folder / f"{profile}.secret").read_text().strip()


def accepted(response):
    if response.status != 200:
        raise Refused(f"HTTP {response.status}: {response.text}")
    return response


def with_command(w, c):
    words = ["--new-key", c.folder / "key.pem", "--token-file", token(w, c.workload)]
    result = w.ask("request", *words, *server(c.node))
    if result.status != 0:
        raise Refused(result.text)
    return result.out


def istio(w, c):
    """CreateCertificate, as an agent calls it: first with a token, then with its certificate."""
    call = {"server": f"{c.node.address}:8443", "csr": new_csr(w, c)}
    if c.parent:
        call["credential"] = credential(c.parent).read_text()
    else:
        call["token"] = token(w, c.workload).read_text().strip()
    roots = w.http(c.node, 8080, "/bundle.pem").text
    answer = w.verifiers.go.ask(call=call, roots=roots, time=int(w.model.now()))
    chain = re.findall(r"-----BEGIN CERTIFICATE.*?END CERTIFICATE-----", answer, re.S)
    if not chain:
        raise Refused(unquote(answer))
    return "\n".join(chain)


def vault(w, c):
    body = {"csr": new_csr(w, c, "www")}
    headers = {"X-Vault-Token": secret(w, c.profile)}
    data = accepted(w.http(c.node, 8444, f"/v1/pki/sign/{c.profile}", body, headers)).json()["data"]
    return "\n".join([data["certificate"], *data["ca_chain"]])


def ejbca(w, c):
    body = {"certificate_request": new_csr(w, c, "www"), "include_chain": True}
    body["end_entity_profile_name"] = c.profile
    path = "/ejbca/ejbca-rest-api/v1/certificate/pkcs10enroll"
    response = w.http(c.node, 8444, path, body, client=w.folder / "ejbca.pem")
    data = (response if response.status == 201 else accepted(response)).json()
    chain = [data["certificate"], *data["certificate_chain"]]
    return "".join(ssl.DER_cert_to_PEM_cert(base64.b64decode(der)) for der in chain)


def est(w, c):
    def certificates(response):
        der = base64.b64decode(accepted(response).body)
        return w.tool("openssl", "pkcs7", "-inform", "DER", "-print_certs", stdin=der)

    device = (c.parent.lineage()[-1] if c.parent else c).folder.name
    body = re.sub("-----.*-----\n", "", new_csr(w, c, device))
    headers, path = {"Content-Type": "application/pkcs10"}, f"/.well-known/est/{c.profile}/"
    if c.parent:
        answer = w.http(c.node, 8444, path + "simplereenroll", body, headers, credential(c.parent))
    else:
        password = base64.b64encode(f"device:{secret(w, c.profile)}".encode()).decode()
        headers["Authorization"] = f"Basic {password}"
        answer = w.http(c.node, 8444, path + "simpleenroll", body, headers)
    chain = list(w.verifiers.parse(certificates(answer)))
    cas = w.verifiers.parse(certificates(w.http(c.node, 8444, path + "cacerts")))
    # RFC 7030, section 4.1.3: a self-signed one is a trust anchor, and so no part of the chain.
    cas = [ca for ca in cas if ca.issuer not in ("", ca.key_id)]
    last = w.model.last_root
    if last and last.anchor == "own":  # the client has that root, and needs nothing above it
        cas = [ca for ca in cas if ca.key_id != last.key_id]
    while above := [ca for ca in cas if ca.key_id == chain[-1].issuer and ca not in chain]:
        chain += above
    return "".join(x.pem for x in chain)


def with_acme(w, c):
    return acme.order(w, c.node, c.profile, new_csr(w, c, address=w.web.address))


PROTOCOLS = {
    "command": with_command,
    "istio": istio,
    "vault": vault,
    "ejbca": ejbca,
    "est": est,
    "acme": with_acme,
}


def obtain(w, protocol, node, **what):
    """A new certificate, which the model then knows.  Raises Refused."""
    w.memo["requests"] = w.memo.get("requests", 0) + 1
    folder = w.folder / "clients" / f"c{w.memo['requests']}"
    folder.mkdir(parents=True)
    c = Certificate((), folder, protocol, node, **what)
    c.chain = w.verifiers.parse(PROTOCOLS[protocol](w, c))
    return w.model.hand_out(c)
