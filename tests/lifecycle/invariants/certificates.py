"""L1 and L2: verifiers accept and refuse what the model says, with what each node publishes."""

import base64
from collections import defaultdict

from .. import acme
from ..corporation import UNUSUAL
from ..verifiers import Trust
from ..violation import Refused, Violation


def crl_at(w, node, url):
    if url.startswith(w.web.url):
        der = w.web.files[url.removeprefix(w.web.url)]
    else:
        response = w.http(node, 8080, url.removeprefix(w.web.nodes_url))
        der = response.body if response.status == 200 else None
    text = base64.encodebytes(der).decode() if der else None
    return f"-----BEGIN X509 CRL-----\n{text}-----END X509 CRL-----\n" if text else ""


def by_urls(w, node, roots, certificates):
    """As a client outside the mesh: each certificate of a chain is checked at its own CRL URL."""
    if w.corporation:
        roots += w.corporation.file(w.corporation.root, ".pem").read_text()
    parts = defaultdict(list)
    for c in certificates:
        # Such a chain is promised to verify only up to the own root.
        own_only = c.subordinate and c.subordinate.template in UNUSUAL and c.root.anchor == "own"
        for i, x in enumerate(c.chain[:2] if own_only else c.chain):
            if x.crl_urls:
                parts[x.crl_urls[0]].append((c, c.chain[i:]))
    said = {c: {} for c in certificates}
    for url, pairs in parts.items():
        trust = Trust(roots, crl_at(w, node, url), leaf_only=True)
        verdicts = w.verifiers.verdicts(trust, [chain for _, chain in pairs])
        for c, chain in pairs:
            for verifier, why in verdicts[chain].items():
                said[c][verifier] = "; ".join(filter(None, [said[c].get(verifier), why]))
    return said


def supported(w, c, said):
    """docs/how-to/corporate-root.md: ztunnel rejects directoryName constraints, and takes the
    wrong CRL if two keys have one name."""
    seen = c.root.anchor == "corporate" and "directory" in c.subordinate.template
    seen |= w.model.ztunnel_warned and said.get("webpki") == "InvalidCrlSignatureForPublicKey"
    return {verifier: why for verifier, why in said.items() if not (seen and verifier == "webpki")}


def verdicts(w, node, certificates):
    """{certificate: {verifier: "" or why it refuses}}"""
    with_void_crls = w.model.has_suspended and not node.witness
    read = w.installation.sent_to_proxies if with_void_crls else w.installation.published
    roots, crls = read(node)
    mesh = [c for c in certificates if not c.long_lived]
    trust = Trust(roots, crls)
    said = w.verifiers.verdicts(trust, [c.chain for c in mesh])
    outside = by_urls(w, node, roots, [c for c in certificates if c.long_lived])
    return {c: supported(w, c, said[c.chain]) for c in mesh} | outside


def refusals(said):
    return "; ".join(f"{verifier}: {why}" for verifier, why in said.items() if why)


def verifies_now(w, c):
    if why := refusals(verdicts(w, c.node, [c])[c]):
        yield Violation("L5", f"the new {c.name} does not verify: {why}", c)


def verdicts_agree(w):
    model = w.model
    rules = ("L1", "L2", "L5", "S1")
    live = [c for c in model.live() if not {(rule, c) for rule in rules} & w.excused]
    for node in model.running():
        for c, said in verdicts(w, node, live).items():
            refused, where = model.refused(c, node), f"with what {node.name} publishes"
            accepts = [verifier for verifier, why in said.items() if "revoked" not in why]
            voided = model.voids(c, node)
            if refused is False and voided is False and refusals(said):
                yield Violation("L1", f"{c.name} is refused {where}: {refusals(said)}", c)
            elif (refused or voided) and not all(said.values()) and node not in c.refused_by:
                kinds = [r.kind for r in c.covered_by] + ["suspension"] * bool(voided)
                kinds += ["corporate"] * (c.subordinate in model.corporate_revoked)
                yield Violation("L2", f"{c.name}, revoked by {kinds}, passes {accepts} {where}", c)
            elif c.covered_by and not accepts and node in model.quorum() and model.can_publish(c):
                c.refused_by_log.add(node)


def told_to_renew(w):
    """The holder of a refused ACME certificate learns that it must renew now."""
    model = w.model
    for node in [n for n in model.quorum() if not (n.witness or model.is_suspended(n))][:1]:
        for c in model.live():
            if c.protocol == "acme" and model.refused(c, node):
                try:
                    late_s = acme.renew_from(w, node, c.leaf) - model.now()
                except Refused as refusal:
                    yield Violation("L2", f"{c.name} has no renewal information: {refusal}", c.leaf)
                    continue
                if late_s > 0:
                    text = f"{c.name} is revoked, and its holder is told to renew in {late_s:.0f} s"
                    yield Violation("L2", text, c.leaf)
