"""S1 and S2: what was cut off stays cut off, and so does what was obtained with it."""

from .. import clients
from ..violation import Refused, Violation
from .certificates import verdicts
from .claims import passing


def by_crl(said):
    """How CRLs make every verifier refuse a certificate, if they do."""
    if all("revoked" in why for why in said.values()):
        return "listed"
    return "void" if all(said.values()) and "CRL signature failure" in said["OpenSSL"] else None


def stay_refused(w):
    """S1.  It is not repeated, because a later refusal does not make up for a gap."""
    live = [c for c in w.model.live() if ("S1", c) not in w.excused]
    for node in w.model.running():
        for c, said in verdicts(w, node, live).items():
            had = c.refused_by.get(node)
            if had and not all(said.values()) and ("S1", c) not in w.excused:
                crl = "a void CRL" if had == "void" else "a CRL entry"
                w.record(Violation("S1", f"{c.name} passes again at {node.name}, after {crl}", c))
            elif had != "listed" and (how := by_crl(said)):
                # L1 would take a wrong entry that is remembered here for a right one.  A void CRL
                # that outlasts its lift is about to go.
                may_be_listed = w.model.refused(c, node) is not False
                if may_be_listed if how == "listed" else w.model.voids(c, node):
                    c.refused_by[node] = how


def due(m, r, c, node):
    """Whether that node's CRLs must by now refuse a descendant."""
    if node in m.quorum():
        return r.logged and m.can_publish(c)
    return node is c.node and node in r.reached and c.time < r.time and m.can_trace(node, c)


def descendants_are_refused(w):
    """S2, for those that another issuer has signed.  L2 is about the issuer's own."""
    m = w.model
    for r in m.endings():
        descendants = [c for c in m.live() if r.taints(c) and not r.covers(c)]
        for node in m.running():
            for c in passing(w, node, [c for c in descendants if due(m, r, c, node)]):
                text = f"{c.name} descends from {r.words}, and passes at {node.name}"
                yield Violation("S2", text, (r, c))


def descendants_do_not_renew(w):
    """S2.  A node is asked for the newest one, and again after a restart or an outage."""
    m = w.model
    for r in m.endings():
        for node in (n for n in m.running() if not n.witness and m.serves(n)):
            barred = [c for c in m.live() if r.taints(c) and m.bars_renewal(r, c, node)]
            key = ("renewal", r, node, node.starts, node in m.quorum())
            if barred and not w.memo.get(key):
                w.memo[key] = True
                try_renewal(w, r, barred[-1], node)


def try_renewal(w, r, parent, node):
    what = {"parent": parent, "workload": parent.workload, "profile": parent.profile}
    try:
        clients.obtain(w, parent.protocol, node, **what)
    except Refused:
        return
    text = f"{parent.name} descends from {r.words}, and {node.name} renews it"
    w.record(Violation("S2", text, (r, parent)))
