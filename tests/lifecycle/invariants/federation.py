"""L9 and L10: each side of a federation has the other's roots."""

from ..partner import NAME, roots_in
from ..violation import Violation


def nodes_follow(w):
    """A quorum publishes what the partner serves.  Without one, the last agreed roots stay."""
    m = w.model
    expected = m.federation.agreed if m.federation else frozenset()
    for node in (n for n in m.running() if not n.behind):
        answer = w.http(node, 8080, "/federated.json")
        if answer.status != 200:
            yield Violation("L9", f"{node.name} has no federated.json: {answer.text}", node)
            continue
        roots = roots_in(answer.json()["trust_domains"].get(NAME, {"keys": []}))
        if roots != expected:
            counts = f"{len(expected - roots)} missing and {len(roots - expected)} surplus"
            yield Violation("L9", f"{node.name} has {counts} roots of the partner", node)


def partner_follows(w):
    """Every issuing node of a quorum serves the same bundle, and no node serves an older one."""
    m, p, served = w.model, w.partner, []
    for node in (n for n in m.running() if not n.witness and (n in m.quorum() or n.behind)):
        bundle, said = p.poll(node)
        if not bundle:
            if node in m.quorum():
                yield Violation("L10", f"the partner cannot poll {node.name}: {said[-400:]}", node)
            continue
        was, now = p.ours["spiffe_sequence"], bundle["spiffe_sequence"]
        if bundle != p.ours and (now <= was or served):
            w.record(Violation("L10", f"{node.name} serves another bundle, {now} after {was}"))
        if roots_in(bundle) != roots_in(w.http(node, 8080, "/bundle.json").json()):
            yield Violation("L10", f"the endpoint of {node.name} has other roots than it", node)
        p.ours = bundle
        served.append(node)
