"""L11 for `status` and `blocked`: a node does what they say about it.

The checks run once the nodes have applied the log, and do not wait for CRLs or deny rules."""

import re

from .. import clients
from ..model import TRUST_DOMAIN, WORKLOADS
from ..violation import Violation
from .claims import check_issues, check_refused

CRL_ROW = re.compile(r"(?m)^(\S+) +(\w+) +(\d+) +(\d+) .* (yes|no)$")


def crls_in(w, pem):
    return {crl["issuer"]: crl for crl in w.verifiers.go.ask(list=True, crls=pem)}


def must_be_listed(m, node):
    """The certificates that the node's log has revoked, one by one."""

    def revokes(r, c):
        merge_may_miss = r.below_level_8 and c.offline
        return r.logged and r.kind != "issuer" and not merge_may_miss

    logged = [c for c in m.live() if c.logged] if node in m.quorum() else []
    return [c for c in logged if any(revokes(r, c) for r in c.covered_by)]


def publishers(m, node, status):
    """{node: the log index up to which it is said to publish}.  Without a `published`, a node
    speaks only for its own HTTP port."""
    said = {x["cluster"]: x["published"] for x in status["members"] if x["state"] == "voter"}
    said[node.name] = status["applied"] if said.get(node.name) is None else said[node.name]
    return {n: said[n.name] for n in m.running() if said.get(n.name) is not None}


def crls_are_published(w, node, status):
    revoked = must_be_listed(w.model, node)
    for other, index in publishers(w.model, node, status).items():
        crls = crls_in(w, w.installation.published(other)[1])
        for row in (x for x in status["crls"] if x["number"] and x["signed_index"] <= index):
            said = f"`status` of {node.name} says that {other.name} publishes"
            said += f" CRL {row['number']} of {row['issuer']}"
            crl, subject = crls.get(row["key_id"]), (other, row["key_id"])
            if ("L11", subject) in w.excused:
                continue
            may_be_void = w.model.suspension or other.missed_lift  # a void CRL has the number 1
            if crl and crl["number"] < row["number"] and not (may_be_void and crl["number"] == 1):
                w.record(Violation("L11", f"{said}, and it has CRL {crl['number']}", subject))
            elif not row["due"] and row["state"] != "revoked":
                own = [c for c in revoked if c.leaf.issuer == row["key_id"]]
                check_refused(w, other, own, f"{said} with none due", subject)


def rules_are_current(w, node, status):
    rules = w.installation.deny_rules(node)
    if rules is None or status["deny_rules"]["state"] != "current":
        return
    for r in w.model.revocations:
        if r.deny_rule and w.model.blocks_at(r, node) and r.deny_rule not in rules:
            text = f"`status` calls the deny rules of {node.name} current, and they lack {r.words}"
            w.record(Violation("L11", text, r))


def crl_table(status):
    return sorted(
        (x["issuer"], x["state"], str(x["number"]), str(x["entries"]), "yes" if x["due"] else "no")
        for x in status["crls"]
    )


def text_agrees(w, node, before):
    """The table of CRLs is judged through the JSON, if that is the same before and after it."""
    text = w.ask("status", *clients.server(node))
    after = w.monitor(node, "/v1/status")
    if text.status == 0 and after.status == 200 and crl_table(after.json()) == crl_table(before):
        table = text.out.partition("\nISSUER ")[2].partition("\n\n")[0]
        if sorted(CRL_ROW.findall(table)) != crl_table(before):
            w.record(Violation("L11", f"`status` prints {table}, and has {crl_table(before)}"))


def verdict_is_true(w, node):
    """A node that cannot be in a quorum does not go on calling the trust domain healthy."""

    def hides_outage(_):
        answer = w.monitor(node, "/v1/status")
        if answer.status == 200 and answer.json().get("health", {}).get("state") == "healthy":
            yield Violation("L11", f"{node.name} has no quorum, and its verdict is healthy", node)

    if node not in (w.model.quorum() or ()):
        w.eventually(hides_outage)


def status_is_true(w):
    m = w.model
    for node in m.running():
        verdict_is_true(w, node)
    for node in m.running() if m.revocations and not w.runs_before_1_2() else ():
        answer = w.monitor(node, "/v1/status")
        if answer.status != 200:
            continue
        rules_are_current(w, node, answer.json())
        crls_are_published(w, node, answer.json())
        if w.memo.get("status printed") != (state := (len(m.revocations), m.quorum())):
            w.memo["status printed"] = state
            text_agrees(w, node, answer.json())


def names_of(x):
    """Each (kind, what) of GET /v1/blocks that covers a workload."""
    return {
        ("identity", f"spiffe://{TRUST_DOMAIN}/ns/{x.namespace}/sa/{x.account}"),
        ("pod", x.pod),
        ("machine", f"{x.cluster}/{x.machine}"),
        ("namespace", x.namespace),
        ("namespace", f"{x.cluster}/{x.namespace}"),
        ("cluster", x.cluster),
    }


def unlisted(w, node):
    """The workloads for which `blocked` shows no block at that node."""
    result = w.ask("blocked", "-o", "json", *clients.server(node))
    if result.status != 0:
        w.record(Violation("L11", f"`blocked` fails at {node.name}: {result.text}", node))
        return []
    listed = {(row["kind"], row["what"]) for row in result.json()}
    return [x for x in WORKLOADS if not names_of(x) & listed]


def blocked_is_true(w):
    """A node is asked after a restart, an outage or a change of its blocks, for one workload of
    each block that there has been."""
    m = w.model
    blocks = [r for r in m.revocations if r.target]
    for node in m.running() if blocks else ():
        state = (node.starts, node in m.quorum(), [m.blocks_at(r, node) for r in blocks])
        if node.witness or node.before_1_2 or not m.serves(node):
            continue
        if w.memo.get(("blocked", node)) == state:
            continue
        w.memo["blocked", node] = state
        free = unlisted(w, node)
        for x in dict.fromkeys(x for r in blocks for x in [*filter(r.target, free)][:1]):
            check_issues(w, node, x, f"`blocked` lists no block of {x.pod} at {node.name}")
