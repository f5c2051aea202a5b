"""L3 to L6: nodes run, answer, issue and raise no alarm."""

import re
from datetime import datetime

from .. import clients
from ..model import HOUR, WORKLOADS
from ..violation import Refused, Violation
from . import certificates

# docs/runbooks/health-checks.md: what a node without a quorum may give as the reason.
NO_QUORUM = re.compile(
    r"no leader|no quorum|no voting peer has answered|waiting for a tree head signed by a majority"
)


def expected_alarms(model, node):
    """Patterns of the alarms that the manual announces for the present state."""
    if model.rotation_due():
        yield r"root's rotation"
    if model.root.subordinate in model.corporate_revoked:
        yield r"the corporate CA revoked"
    if any((c.covered_by or c.perhaps_by) and c.node in model.removed for c in model.certificates):
        yield r"no CRL lists .* its node was removed"
    if model.level < 8:
        yield r"bundle endpoint: .*level"
    if model.level < 10 and any(n.witness for n in model.nodes):
        yield r"whoever runs the witness node"
    if model.suspension:
        yield r"suspended"
    if model.is_suspended(node):
        yield r"no current copy of the issuer keys"
    if model.independent:
        yield r"unacknowledged action"


def missing_alarms(model, node, alarms):
    if model.root.subordinate in model.corporate_revoked and "corporate CA revoked" not in alarms:
        yield "the corporate CA has revoked the chain"
    if model.unacknowledged and node in model.quorum() and "unacknowledged action" not in alarms:
        yield "an action is unacknowledged"


def unfinished(model, node, status):
    """The work that a node has still to do by itself."""
    quorum = model.quorum()
    if status["quorum"] != (node in quorum):
        yield f"its status has quorum={status['quorum']}"
    offline = status.get("offline") or {}
    if node not in quorum:
        return
    if offline.get("since") or offline.get("journal_bytes"):
        yield "it has not merged its journal"
    if status.get("level", 6) != model.level:
        yield f"its feature level is {status.get('level')}"
    members = {m["cluster"]: m for m in status["members"] if m["state"] == "voter"}
    if sorted(members) != sorted(n.name for n in model.nodes):
        yield f"its voters are {sorted(members)}"
    for other in quorum:
        if members.get(other.name, {}).get("applied") != status["commit"]:
            yield f"{other.name} has not applied the whole log"
    if model.window_s and not node.witness and node.name in members:
        until = members[node.name]["may_issue_until"]
        left_s = datetime.fromisoformat(until).timestamp() - model.now() if until else 0
        if left_s < model.window_s - 2 * HOUR:
            yield "it has not renewed its offline window"
    elif (own := members.get(node.name, {})).get("may_issue_until"):
        # The log counts a window that was turned off until the node's next CRL.
        if model.now() - datetime.fromisoformat(own["complete_until"]).timestamp() > 2 * HOUR:
            yield "it has signed no CRL since its offline window was turned off"


def is_unexplained(status):
    """A node that makes promises is unwell, although it has no alarm and no workload suffers."""
    if "cut_off" not in status or status["alarms"]:
        return False
    unkept = any(
        promise["kept"] == "unknown"
        for member in status["members"]
        if member["state"] == "voter"
        for promise in (member["promises"] or {}).values()
    )
    return unkept or status["cut_off"] is None or status["health"]["layer"] is not None


def at_rest(w):
    """Each node runs (L3), has finished what the step began, and has no alarm (L6)."""
    yield from w.installation.exited()
    model = w.model
    for node in model.running():
        result = w.monitor(node, "/v1/status")
        if result.status != 200:
            ready = w.http(node, 9090, "/readyz").text.strip()
            yield Violation("L3", f"{node.name} has no status: {result.text}; it says: {ready}")
            return
        status = result.json()
        for why in unfinished(model, node, status):
            yield Violation("L6", f"{node.name} does not come to rest: {why}; {status['alarms']}")
            return
        for why in missing_alarms(model, node, str(status["alarms"])):
            yield Violation("L6", f"{node.name} has no alarm although {why}", why)
        for alarm in status["alarms"] if model.whole() else ():
            if not any(re.search(pattern, alarm) for pattern in expected_alarms(model, node)):
                yield Violation("L6", f"{node.name} has the alarm: {alarm}", alarm[:24])
        if model.whole() and is_unexplained(status):
            yield Violation("L6", f"{node.name} says: {status['health']['summary']}", "verdict")


def operators_reach(w):
    """A directory is tried again after any change to it, a node, a link, a clock or the keys."""
    m = w.model
    state = ([(n, n.starts, n.cut) for n in m.running()], w.changes)
    for o in filter(m.knowing, m.operators):
        files = {f.name: f.read_bytes() for f in (w.folder / o.name).iterdir() if f.is_file()}
        if w.memo.get(o) != (state, files):
            result = w.ask("status", "--identity", o.name)
            w.memo[o] = (state, files) if result.status == 0 else None
            if result.status != 0:
                yield Violation("L4", f"the directory of {o.name} does not work: {result.text}", o)


def issues_or_says_why(w, node):
    ready, expected = w.http(node, 9090, "/readyz"), w.model.serves(node)
    if ready.status != 200:
        if expected or not NO_QUORUM.search(ready.text):
            yield Violation("L5", f"{node.name} is not ready: {ready.text.strip()}", node)
    elif expected is False:
        yield Violation("L5", f"{node.name} is ready without a quorum or an open window", node)
    elif not node.witness:
        workload = WORKLOADS[(len(w.steps) + node.number) % len(WORKLOADS)]
        yield from serves(w, "istio", node, workload=workload)


def reasons_to_refuse(model, node, workload=None, parent=None, **_):
    """(pattern, whether the node must refuse) for each reason that the manual gives."""
    if model.issuance_stopped():
        yield "corporate CA has revoked", True
    for r in model.may_block(node, workload) if workload else ():
        yield "blocked|revoked", node in r.held_by
    if parent and (parent.covered_by or parent.perhaps_by):
        # A node leaves a revoked issuer out of the CAs with which it verifies clients.
        unknown = "|unable to get local issuer" * any(r.kind == "issuer" for r in parent.covered_by)
        yield "revoked" + unknown, any(r.logged and node in r.held_by for r in parent.covered_by)
    if model.is_suspended(node) and not workload:  # it serves no enrollment protocol
        yield "does not issue certificates", False
    s = model.suspension
    if parent and (node.missed_lift or (s and s.reaches(parent))):
        yield "suspended", bool(s) and s.covers(parent) and model.bars_renewal(s, parent, node)
    if parent and not model.can_trace(node, parent):
        yield "is not in this node's log", False


def serves(w, protocol, node, **what):
    """A ready node issues a certificate that verifies now, unless it has a reason not to."""
    reasons = list(reasons_to_refuse(w.model, node, **what))
    try:
        c = clients.obtain(w, protocol, node, **what)
    except Refused as refusal:
        if not any(re.search(pattern, str(refusal)) for pattern, _ in reasons):
            text = f"{node.name} is ready, and refuses a request ({protocol}): {refusal}"
            yield Violation("L5", text, (node, what.get("profile")))
        return
    for pattern in (pattern for pattern, must in reasons if must):
        w.record(Violation("L2", f"{c.name} was issued although it is {pattern}", c))
    if not reasons:
        w.eventually(certificates.verifies_now, c)


def issues_long_lived(w):
    """Asked again only after a node has started or left, so that these do not pile up."""
    model = w.model
    for node in model.nodes if model.long_lived and model.whole() else ():
        state = [(n.number, n.starts) for n in model.nodes]
        if not node.witness and w.memo.get(("long-lived", node)) != state:
            refused = list(serves(w, "vault", node, profile="long"))
            yield from refused
            w.memo["long-lived", node] = None if refused else state
