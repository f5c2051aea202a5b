"""Runs pkilint's RFC 5280 and RFC 6960 linters on the files of a directory.

usage: lint.py DIRECTORY

NAME.pem holds certificates and CRLs, and NAME.ocsp an OCSP response, whose responder
certificates are linted too.  Each certificate is also linted against its issuer, if one of the
files has that.  What is in others.pem is not linted.
Prints each error, then the counts; the exit status is 1 after any error.

pkilint's RFC 5280 profile rejects every SPIFFE ID, because it knows only a few URI schemes, and
every wildcard name.  Such a name is excused if pkilint takes it with the scheme https, or
without "*.".
"""
import contextlib
import io
import json
import re
import sys
import tempfile
import warnings
from base64 import b64decode
from pathlib import Path

import validators
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509 import ocsp
from pkilint.bin import lint_crl, lint_ocsp_response, lint_pkix_cert
from pkilint.bin import lint_pkix_signer_signee_cert_chain as lint_link

BLOCK = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END", re.S)


def is_excused(finding):
    name = (finding["message"] or "").partition('"')[2].removesuffix('"')
    if finding["code"] == "pkix.invalid_uri_syntax" and name.startswith("spiffe://"):
        return bool(validators.url(name.replace("spiffe", "https", 1)))
    if finding["code"] == "pkix.invalid_domain_name_syntax" and name.startswith("*."):
        return bool(validators.domain(name[2:]))
    return False


def errors(linter, options, *documents):
    """Calls a linter in this process, because importing pkilint takes longer than linting."""
    out = io.StringIO()
    with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(out):
        paths = [Path(folder, str(i)) for i in range(len(documents))]
        for path, der in zip(paths, documents, strict=True):
            path.write_bytes(der)
        linter.main(["lint", "-s", "ERROR", "-f", "JSON", *options, *map(str, paths)])
    if not out.getvalue():
        return ["pkilint cannot load it"]
    return [f"{finding['code']} at {result['node_path']}: {finding['message']}"
            for result in json.loads(out.getvalue())["results"]
            for finding in result["finding_descriptions"] if not is_excused(finding)]


def collect(folder):
    """Each kind of document: its DER, and the first file that has it."""
    found = {"CERTIFICATE": {}, "X509 CRL": {}, "OCSP": {}}
    for path in sorted(folder.glob("*.pem")):
        for label, text in BLOCK.findall(path.read_text()):
            found[label].setdefault(b64decode(text), path.name)
    for path in sorted(folder.glob("*.ocsp")):
        found["OCSP"][path.read_bytes()] = path.name
        response = ocsp.load_der_ocsp_response(path.read_bytes())
        if response.response_status == ocsp.OCSPResponseStatus.SUCCESSFUL:
            for cert in response.certificates:
                found["CERTIFICATE"].setdefault(cert.public_bytes(Encoding.DER), path.name)
    return found.values()


def links(certs):
    """Issuer and subject.  A root's key may have several certificates, all with one name."""
    parsed = {der: x509.load_der_x509_certificate(der) for der in certs}
    return [(by, der) for der, cert in parsed.items() for by, ca in parsed.items()
            if ca.subject == cert.issuer and (by == der or cert.subject != cert.issuer)]


def main(folder):
    warnings.filterwarnings("ignore", "DSA is deprecated")  # in pkilint itself
    certs, crls, responses = collect(folder)
    pairs = links(certs)
    if (folder / "others.pem").exists():
        others = {b64decode(text) for _, text in BLOCK.findall((folder / "others.pem").read_text())}
        pairs = [(by, der) for by, der in pairs if der not in others]
        certs, crls = ({der: of[der] for der in of if der not in others} for of in (certs, crls))
    work = [(name, lint_pkix_cert, [], der) for der, name in certs.items()]
    work += [(name, lint_crl, ["-t", "CRL", "-p", "PKIX"], der) for der, name in crls.items()]
    work += [(name, lint_ocsp_response, [], der) for der, name in responses.items()]
    work += [(certs[der], lint_link, [], by, der) for by, der in pairs]
    found = [f"{name}: {error}" for name, *how in work for error in errors(*how)]
    print(*found, f"{len(found)} errors in {len(certs)} certificates, {len(pairs)} links,"
          f" {len(crls)} CRLs and {len(responses)} OCSP responses", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
