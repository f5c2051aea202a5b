"""docs/runbooks/compromised-node.md: a suspension that turns out to be a mistake."""

from ..commands import change, do
from ..invariants.certificates import refusals, supported
from ..verifiers import Trust
from ..violation import Violation


def issuing(m):
    return [n for n in m.nodes if not n.witness]


def can_suspend(m):
    able = m.level >= 9 and m.whole() and len(issuing(m)) > 1 and not m.issuance_stopped()
    return able and {"node": [n.name for n in issuing(m)], "restart": ["no", "yes"]}


def proxies_agree(w, suspended):
    """Each node's proxies refuse the suspended node's certificates, unless they are its own."""
    m = w.model
    for node in issuing(m):
        good = [c for c in m.live() if not c.long_lived and m.refused(c, node) is False]
        trust = Trust(*w.installation.sent_to_proxies(node))
        said = w.verifiers.verdicts(trust, [c.chain for c in good])
        for c in good:
            verdicts = supported(w, c, said[c.chain])
            refused = suspended not in (None, node) and c.node.name == suspended.name
            if refused and not all(verdicts.values()):
                yield Violation("L2", f"the suspended {c.name} passes at {node.name}: {verdicts}")
            elif not refused and refusals(verdicts):
                yield Violation("L1", f"{node.name} refuses {c.name}: {refusals(verdicts)}")


def suspend(w, node, restart):
    suspended = w.model.node(node)
    other = next(n for n in issuing(w.model) if n is not suspended)
    change(w, "issuer", "suspend", node, "--force", "--yes")
    if restart == "yes":
        w.installation.stop(other)
        w.installation.start(other)
        w.wait_for("L3", "it is ready", lambda: w.http(other, 9090, "/readyz").status == 200)
    w.eventually(proxies_agree, suspended)
    change(w, "issuer", "suspend", node, "--lift")
    for former in do(w, "status", "-o", "json").json()["suspended"]:  # the cluster's removed nodes
        # No node signs their CRLs, which may therefore lack revocations.
        change(w, "issuer", "suspend", node, "--lift", "--node", former["node"], "--force")
    w.eventually(proxies_agree, None)
