"""Clients of the mesh and of the enrollment protocols.  Each returns the chain as PEM."""

import base64
import re
import ssl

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


def new_csr(w, c, names=None):
    words = ["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
    words += ["-nodes", "-subj", "/", "-keyout", c.folder / "key.pem"]
    return w.tool(*words, *(["-addext", f"subjectAltName={names}"] if names else []))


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


def with_token(w, c):
    words = ["--new-key", c.folder / "key.pem", "--token-file", token(w, c.workload)]
    result = w.ask("request", *words, *server(c.node))
    if result.status != 0:
        raise Refused(result.text)
    return result.out


def with_certificate(w, c):
    """Istio's CreateCertificate, as an agent renews."""
    csr = new_csr(w, c).encode()
    message = b"\n" + bytes([len(csr) % 128 + 128, len(csr) // 128]) + csr
    (c.folder / "roots.pem").write_bytes(w.http(c.node, 8080, "/bundle.pem").body)
    result = w.run(
        "curl", "-sS", "--http2", "--max-time", 20, "--include", "--data-binary", "@-",
        "--cacert", c.folder / "roots.pem", "--cert", credential(c.parent),
        "-H", "content-type: application/grpc", "-H", "te: trailers",
        f"https://{c.node.address}:8443/istio.v1.auth.IstioCertificateService/CreateCertificate",
        stdin=b"\0" + len(message).to_bytes(4) + message,
    )  # fmt: skip
    chain = re.findall(r"-----BEGIN CERTIFICATE.*?END CERTIFICATE-----", result.out, re.S)
    if not chain:
        raise Refused(result.text.replace("%20", " "))
    return "\n".join(chain)


def vault(w, c):
    body = {"csr": new_csr(w, c, f"DNS:www.{DOMAIN}")}
    headers = {"X-Vault-Token": secret(w, c.profile)}
    data = accepted(w.http(c.node, 8444, f"/v1/pki/sign/{c.profile}", body, headers)).json()["data"]
    return "\n".join([data["certificate"], *data["ca_chain"]])


def ejbca(w, c):
    body = {"certificate_request": new_csr(w, c, f"DNS:www.{DOMAIN}"), "include_chain": True}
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
    body = re.sub("-----.*-----\n", "", new_csr(w, c, f"DNS:{device}.{DOMAIN}"))
    headers, path = {"Content-Type": "application/pkcs10"}, f"/.well-known/est/{c.profile}/"
    if c.parent:
        answer = w.http(c.node, 8444, path + "simplereenroll", body, headers, credential(c.parent))
    else:
        password = base64.b64encode(f"device:{secret(w, c.profile)}".encode()).decode()
        headers["Authorization"] = f"Basic {password}"
        answer = w.http(c.node, 8444, path + "simpleenroll", body, headers)
    chain = list(w.verifiers.parse(certificates(answer)))
    cas = list(w.verifiers.parse(certificates(w.http(c.node, 8444, path + "cacerts"))))
    while above := [ca for ca in cas if ca.key_id == chain[-1].issuer and ca not in chain]:
        chain += above
    return "".join(x.pem for x in chain)


def with_acme(w, c):
    return acme.order(w, c.node, c.profile, new_csr(w, c, f"IP:{w.web.address}"))


PROTOCOLS = {
    "token": with_token,
    "renewal": with_certificate,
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
