"""L11: what a command or a node says about a refusal or its end is true when it says so.

These checks are not repeated, because a refusal that comes later does not make up for a claim."""

import re

from .. import clients
from ..model import WORKLOADS
from ..violation import Refused, Violation
from .certificates import verdicts
from .nodes import serves

CLUSTER = re.compile(r"(?m)^  (\w+): (by [^.]*)\.$")
BY_CRL = ("by CRL", "by deny rule and by CRL")
IS_OVER = re.compile("may request certificates again|is no longer blocked")
BLOCKED = re.compile("blocked|revoked")


def passing(w, node, certificates):
    """Those that some verifier accepts with what the node publishes."""
    return [c for c, said in verdicts(w, node, certificates).items() if not all(said.values())]


def check_refused(w, node, certificates, claim, subject):
    for c in passing(w, node, certificates)[:1]:
        w.record(Violation("L11", f"{claim}, and {c.name} passes at {node.name}", subject))


def of_revocation(w, r, result):
    """Call it once the model has the revocation."""
    m = w.model
    covered = [c for c in m.live() if r in c.covered_by]
    means = dict(CLUSTER.findall(result.out + result.err))
    for node in m.running():
        said = f"`revoke` says `{node.name}: {means.get(node.name)}`"
        if means.get(node.name) in BY_CRL:
            check_refused(w, node, covered, said, r)
        rules = w.installation.deny_rules(node) if "by deny rule" in said else None
        if rules is not None and r.deny_rule not in rules:
            w.record(Violation("L11", f"{said}, and its policy has only {rules}", r))
        if "Every node publishes the revocation" in result.text and not w.runs_before_1_2():
            check_refused(w, node, covered, "`--wait all` succeeds", r)


def check_issues(w, node, workload, claim):
    """The node has one attempt to issue, unless it refuses for another reason than a block."""
    m = w.model
    if m.issuance_stopped() or node.clock_is_wrong:
        return
    try:
        c = clients.obtain(w, "istio", node, workload=workload)
    except Refused as refusal:
        if BLOCKED.search(str(refusal)):
            w.record(Violation("L11", f"{claim}, and {node.name} refuses: {refusal}", workload))
        else:
            w.eventually(serves, "istio", node, workload=workload)
        return
    if any(m.blocks_at(r, node) for r in m.may_block(node, workload)):
        w.record(Violation("L2", f"{c.name} was issued although it is blocked", c))


def of_lift(w, block, nodes, result):
    """Call it once the model has the lift, with the nodes that took it."""
    m, first_line = w.model, result.out.partition("\n")[0]
    for node in nodes if IS_OVER.search(first_line) else ():
        named = filter(block.target, WORKLOADS)
        free = [x for x in named if all(r.words == block.words for r in m.may_block(node, x))]
        if node in m.quorum():  # the command does not wait for followers
            w.wait_for("L6", f"{node.name} has applied the lift", lambda n=node: is_current(w, n))
        if free and not node.witness:
            check_issues(w, node, free[0], f"`revoke --lift` says `{first_line}`")


def is_current(w, node):
    return w.monitor(node, "/v1/blocks?consistency=linearizable").status == 200


def blames_no_node(w, r, result):
    """For a revocation that every node has answered for."""
    lost = "(?! before it lost its volume)" * w.model.may_lack_journal()
    if found := re.search(r"[^:]*may have issued more offline" + lost, result.text):
        w.record(Violation("L11", f"every node has answered, and `revoke` says:{found[0]}", r))


def shown_by_node(w, node, c):
    """What the web UI shows for its own node."""
    record = w.monitor(node, f"/v1/certs/{c.leaf.serial}?consistency=local")
    told = record.json().get("enforcement") if record.status == 200 else None
    rows = [row for row in told["issuers"] if row["issuer"] == c.leaf.issuer] if told else []
    if rows and rows[0]["unlisted"] == 0 and not told["busy"] and not told["not_publishing"]:
        check_refused(w, node, [c], "the web UI shows it as published", c)


def shown_by_command(w, node, c):
    result = w.ask("cert", "show", c.leaf.serial, *clients.server(node))
    means = dict(CLUSTER.findall(result.out))
    for other in w.model.running():
        if means.get(other.name) in BY_CRL:
            check_refused(w, other, [c], f"`cert show` says `{other.name}: by CRL`", c)


def are_true(w):
    """Another covered certificate after each step.  The command runs only during an outage."""
    m = w.model
    covered = [c for c in m.live() if c.covered_by and ("L11", c) not in w.excused]
    if not covered or not m.running() or w.runs_before_1_2():
        return
    c = covered[-1 - len(w.steps) % min(len(covered), 4)]
    for node in m.running():
        shown_by_node(w, node, c)
    if not m.whole():
        shown_by_command(w, m.running()[len(w.steps) % len(m.running())], c)


def rules_stay_away(w):
    """Once a lifted block's rule has gone from a cluster, only a new block brings it back."""
    m = w.model
    for node in m.running():
        rules = w.installation.deny_rules(node)
        for rule in m.deny_rules if rules is not None else ():
            blocks = [r for r in m.revocations if r.deny_rule == rule]
            key = ("rule has gone", node, *blocks)
            if rule in rules and w.memo.get(key):
                w.record(Violation("L11", f"{node.name} denies {rule} again after its lift", rule))
            elif rule not in rules and blocks:
                w.memo[key] = all(node in r.held_by & r.lifted_at() for r in blocks)
