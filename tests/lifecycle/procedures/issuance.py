"""Clients get and renew certificates: docs/protocols."""

from ..invariants.nodes import serves
from ..model import HOUR, WORKLOADS
from ..violation import Violation


def serving(m, quorum):
    nodes = m.quorum() if quorum else [n for n in m.running() if m.serves(n)]
    return [n.name for n in nodes if not n.witness]


def can_serve_workloads(m):
    return {"node": serving(m, quorum=False)}


def workloads(w, node):
    for workload in WORKLOADS:
        w.eventually(serves, "command", w.model.node(node), workload=workload)


def pods_start(w, node):
    for workload in WORKLOADS:
        w.eventually(serves, "istio", node, workload=workload)


def can_enroll(m):
    profiles = ["web", "long", "long"] if m.long_lived and m.whole() else ["web"]
    return {"node": serving(m, quorum=True), "profile": profiles}


def enroll(protocol):
    def run(w, node, profile):
        w.eventually(serves, protocol, w.model.node(node), profile=profile)

    return run


def renewable(m, kind):
    """Newest first.  Their first ancestor is young enough for the policy's --renew-max."""
    return [
        c
        for c in reversed(m.live())
        if ("istio" if c.workload else c.protocol) == kind
        and c.lineage()[-1].time > m.now() - 23 * HOUR
        and (m.whole() or not c.long_lived)
        and (c.logged or (c.in_journal and c.node in m.running()))
        and not c.cut_off
        and c.subordinate not in m.corporate_revoked
    ][:8]


def can_renew(kind):
    def inputs(m):
        newest = [str(i) for i in range(len(renewable(m, kind)))]
        nodes = serving(m, quorum=kind == "est")
        return {"node": nodes, "newest": newest, "times": ["1", "2", "3", "4"]}

    return inputs


def renew(kind):
    def run(w, node, newest, times):
        """Each renewal presents the one before it, at the next node."""
        m = w.model
        parent, names = renewable(m, kind)[int(newest)], serving(m, quorum=kind == "est")
        for i in range(int(times)):
            at = m.node(names[(names.index(node) + i) % len(names)])
            what = {"parent": parent, "workload": parent.workload, "profile": parent.profile}
            w.eventually(serves, kind, at, **what)
            parent = m.certificates[-1] if m.certificates[-1].parent is parent else parent

    return run


def wait_for_other_issuer(w, old):
    """Until the node of that certificate signs with another issuer."""

    def switched(_):
        yield from serves(w, "vault", old.node, profile="web")
        if w.model.certificates[-1].leaf.issuer == old.leaf.issuer:
            yield Violation("L7", f"{old.node.name} keeps its issuer after the rotation")

    w.eventually(switched)
