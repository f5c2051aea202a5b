"""docs/how-to/revoke.md."""

import re

from .. import clients
from ..commands import ROOT_KEY, change, do, in_effect, signers, supports
from ..invariants import check_all, claims, enforcement
from ..invariants.previews import Preview
from ..model import HOUR, TRUST_DOMAIN, WORKLOADS, Lift, Revocation
from ..violation import Violation
from . import issuance

NOT_YET = re.compile(
    r"journal|not yet|no CRL|no more CRLs|cannot|not publish|does not answer|may still accept"
)
MOST_BLOCKS = 2  # so that most workloads still get certificates


def recent(m):
    return [c for c in reversed(m.live()) if not c.covered_by and c.logged][:12]


def takers(m):
    """The nodes that log or journal a revocation."""
    return [n for n in m.running() if n in m.quorum() or (m.serves(n) and not n.witness)]


def revoking(m, **inputs):
    """Adds the inputs that every revocation has."""
    if not m.quorum() and any(m.serves(n) is not True for n in m.running()):
        return False
    inputs["by"] = [o.name for o in m.operators if o.role != "auditor"]
    inputs["wait"] = ["no", "all"] if m.whole() else ["no"]
    # A node without a quorum that is restarted just then, and so misses the command.
    away = [n.name for n in takers(m) if n.cut and len(takers(m)) > 1]
    inputs["missed_by"] = ["none", *away]
    return takers(m) and inputs


def revoke(w, r, by, wait, missed_by, options=(), known_to=None):
    m, absent = w.model, w.model.node(missed_by) if missed_by != "none" else None
    operator = next(o for o in m.operators if o.name == by)
    r.by = tuple(o.name for o in signers(w, operator))
    r.comment = f"INC-{len(w.steps)}" if m.level >= 7 else None
    words = ["revoke", *r.words, *options, *(["--comment", r.comment] if r.comment else [])]
    waits = ["--wait", "all"] if wait == "all" and r.kind != "block-only" else []
    if absent:
        w.installation.stop(absent, "kill")
    late = [c for c in m.live() if r.covers(c) and c.logged and not m.can_publish(c)]
    repeats = any(other.words == r.words for other in blocks(m))
    preview = Preview(w, r.covers)
    if r.kind in ("selection", "block") and not w.runs_before_1_2():
        preview.dry_run("revoke", do(w, *words, "--dry-run", "-o", "json").json())
    result = change(
        w, *words, *waits, by=operator, submit=waits if supports(w, "submit", "--wait") else [],
        allow=(0, 1, 4) if m.removed else (0, 4), repeats=repeats,
    )  # fmt: skip
    if not w.runs_before_1_2():
        preview.review("revoke")
    if result.status == 1 and not re.search("issuer revoke|[Rr]evoke the issuer", result.text):
        raise Violation("L7", f"`quorate revoke` fails: {result.text}")
    if result.status == 1 and not any(c.node in m.removed for c in late):
        w.record(Violation("L7", f"`quorate revoke` blames an unrelated issuer: {result.text}", r))
    if repeats and in_effect(result):  # nothing is logged
        r.by, r.comment = ("nobody",), None
    r.held_by = {known_to} if known_to else set(takers(m))
    fresh = [c for c in late if not c.covered_by and not c.perhaps_by]
    m.revoke(r)
    claims.of_revocation(w, r, result)
    if set(takers(m)) >= {n for n in m.nodes if not n.witness} and not m.removed and m.level >= 8:
        claims.blames_no_node(w, r, result)
    if fresh and not NOT_YET.search(result.text):
        text = f"{fresh[0].name} stays valid for now, and the command says only: {result.text}"
        w.record(Violation("L2", text, r))
    if absent:
        w.installation.start(absent)


def can_name_serial(m):
    return revoking(m, newest=[str(i) for i in range(len(recent(m)))])


def by_serial(w, newest, **how):
    target = recent(w.model)[int(newest)]
    # docs/protocols/est.md: a device's other certificates are revoked with it.
    first = target.lineage()[-1] if target.protocol == "est" else target
    revoke(w, Revocation("serial", [target.leaf.serial], lambda c: first in c.lineage()), **how)


def journaled(m):
    """Certificates that only their offline node knows."""
    serving = [c for c in reversed(m.live()) if c.node in takers(m) and c.node not in m.quorum()]
    return [c for c in serving if c.in_journal and not c.covered_by][:4]


def can_name_journaled(m):
    inputs = m.level >= 8 and revoking(m, newest=[str(i) for i in range(len(journaled(m)))])
    return inputs and inputs | {"missed_by": ["none"]}


def by_journaled_serial(w, newest, **how):
    target = journaled(w.model)[int(newest)]
    r = Revocation("serial", [target.leaf.serial], lambda c: target in c.lineage())
    revoke(w, r, options=clients.server(target.node), known_to=target.node, **how)


def blocks(m):
    return [r for r in m.revocations if r.blocks]


def can_name_workload(m):
    workloads = [str(i) for i in range(len(WORKLOADS))]
    return len(blocks(m)) < MOST_BLOCKS and revoking(m, workload=workloads)


def of_workloads(kind, words, matches, revokes=True):
    def covers(c):
        return revokes and c.workload is not None and matches(c.workload)

    return Revocation(kind, words, covers, blocks=matches, target=matches)


def principal(namespace, account="*"):
    return f"{TRUST_DOMAIN}/ns/{namespace}/sa/{account}"


def by_workload(w, workload, **how):
    def name(x):
        return f"{x.namespace}/{x.account}"

    target = name(WORKLOADS[int(workload)])
    r = of_workloads("workload", [target], lambda x: name(x) == target)
    r.deny_rule = principal(*target.split("/"))
    revoke(w, r, **how)


def by_pod(w, workload, **how):
    target = WORKLOADS[int(workload)]
    revoke(w, of_workloads("pod", ["--pod", target.pod], lambda x: x == target), **how)


def can_name_machine(m):
    # "Certificates from before finalization name no machine."
    return m.level >= 7 and not any(c.level_6 for c in m.live()) and can_name_workload(m)


def scope(workload, *fields):
    """The options that select these fields of a workload, and the test for them."""
    target = WORKLOADS[int(workload)]
    words = [word for f in fields for word in (f"--{f}", getattr(target, f))]
    return words, lambda x: all(getattr(x, f) == getattr(target, f) for f in fields)


def by_machine(w, workload, **how):
    revoke(w, of_workloads("machine", *scope(workload, "machine", "cluster")), **how)


def can_block(m):
    inputs = m.level >= 7 and can_name_workload(m)
    what = ["namespace", "cluster", "namespace,cluster"]
    return inputs and inputs | {"what": what, "flag": ["block", "block", "block-only"]}


def block(w, workload, what, flag, **how):
    r = of_workloads(flag, *scope(workload, *what.split(",")), revokes=flag == "block")
    r.deny_rule = principal(r.words[1]) if what == "namespace" else None
    revoke(w, r, options=[f"--{flag}"], **how)


def can_select(m):
    what = ["namespace", "cluster", "namespace,cluster", "issuer", "profile"]
    inputs = can_name_serial(m)
    return inputs and inputs | {"what": what, "since": ["any", "any", "2h"]}


def by_selection(w, newest, what, since, **how):
    """A selection that has one of the recent certificates."""
    target, now = recent(w.model)[int(newest)], w.model.now()
    if what == "issuer":
        issuer = target.leaf.issuer
        words, matches = ["--issuer", issuer], lambda c: c.leaf.issuer == issuer
    elif what == "profile" or not target.workload:
        profile = target.profile or "web"
        words, matches = ["--profile", profile], lambda c: c.profile == profile
    else:
        words, has = scope(WORKLOADS.index(target.workload), *what.split(","))
        matches = lambda c: c.workload is not None and has(c.workload)  # noqa: E731

    def covers(c):
        candidates = c.lineage() if what == "issuer" else [c]
        return any(matches(x) and (since == "any" or x.time > now - 2 * HOUR) for x in candidates)

    words += [] if since == "any" else ["--since", since]
    revoke(w, Revocation("selection", words, covers), **how)


def can_react(m):
    """The ways of `react`."""
    return ["serial", "selection"] + ["workload", "workload"] * (len(blocks(m)) < MOST_BLOCKS)


def react(w, how, node, wait="no"):
    """In the middle of another procedure, a pod that the node has certified is found stolen."""
    m, usual = w.model, {"by": "admin", "wait": wait, "missed_by": "none"}
    own = [c for c in journaled(m) + recent(m) if c.node is node and c.workload]
    if not own:
        return
    if how == "workload":
        by_workload(w, WORKLOADS.index(own[0].workload), **usual)
    elif how == "selection":
        words, has = scope(WORKLOADS.index(own[0].workload), "namespace")
        revoke(w, Revocation(how, words, lambda c: c.workload and has(c.workload)), **usual)
    elif own[0].logged:
        by_serial(w, recent(m).index(own[0]), **usual)
    else:
        by_journaled_serial(w, journaled(m).index(own[0]), **usual)


def standing(m):
    """The blocks that some node enforces, and can take a lift of."""
    return [r for r in m.revocations if any(m.blocks_at(r, n) for n in takers(m))]


def can_lift(m):
    sure = all(n.witness or m.serves(n) is not None for n in m.running())
    inputs = (m.whole() or (m.level >= 9 and sure)) and revoking(m)
    return inputs and {
        "block": [str(i) for i in range(len(standing(m)))],
        "server": ["any", *(n.name for n in takers(m))],
        "missed_by": inputs["missed_by"],
        "force": ["no"] if m.whole() else ["no", "yes"],
    }


def lift(w, block, server, missed_by, force):
    """The operator asks a node that lists the block: `server` if it does, or else the first."""
    m, target = w.model, standing(w.model)[int(block)]
    listing = [n for n in takers(m) if m.blocks_at(target, n)]
    asked = min(listing, key=lambda n: (n.name == missed_by, n.name != server))
    absent = m.node(missed_by) if missed_by not in ("none", asked.name) else None
    options = [] if server == "any" and m.whole() else clients.server(asked)
    if absent:
        w.installation.stop(absent, "kill")
    # A machine has no deny rule, so its lift takes no --force.
    forced = force == "yes" and "--machine" not in target.words
    result = change(w, "revoke", *target.words, "--lift", *options, *["--force"] * forced)
    same = [r for r in m.revocations if r.target and r.words == target.words]
    over = [r for r in same if any(x.logged and asked in x.held_by for x in r.lifts)]
    named = [r for r in same if asked in r.held_by and r not in over]
    # ADR 105: a quorum refuses a lift that would leave a block.
    refusing = [n for n in m.quorum() if any(m.blocks_at(r, n) for r in same if r not in named)]
    took = [n for n in takers(m) if n not in refusing]
    m.lift(Lift(named, set(took), forced=forced))
    claims.of_lift(w, target, took, result)
    w.eventually(enforcement.rule_goes, m.lifts[-1])
    if absent:
        w.installation.start(absent)


def revoke_issuer(w, key_id):
    words = ["issuer", "revoke", key_id]
    preview = Preview(w, lambda c: any(x.leaf.issuer == key_id for x in c.lineage()))
    has_previews = "--dry-run" in w.ask("issuer", "revoke", "--help").out
    if has_previews:
        preview.dry_run("issuer revoke", do(w, *words, "--dry-run", "-o", "json").json())
    change(w, *words, "--reason", "superseded", *ROOT_KEY)
    if has_previews:
        preview.review("issuer revoke")
    issuers_are_revoked(w, key_id, lambda c: c.leaf.issuer == key_id)


def issuers_are_revoked(w, name, covers):
    m, r = w.model, Revocation("issuer", ["issuer", name], covers)
    r.by, r.held_by = tuple(o.name for o in signers(w)), set(m.quorum())
    m.revoke(r)


def can_revoke_issuer(m):
    return m.whole() and {"newest": [str(i) for i in range(len(recent(m)))]}


def of_issuer(w, newest):
    """docs/how-to/rotate-issuers.md: the node gets a new issuer first, and stays."""
    m, target = w.model, recent(w.model)[int(newest)]
    if target.long_lived:
        change(w, "issuer", "share", "--rotate", *ROOT_KEY)
    elif target.node in m.nodes:
        change(w, "issuer", "rotate", target.node.name, *ROOT_KEY)
        issuance.wait_for_other_issuer(w, target)
    check_all(w)
    revoke_issuer(w, target.leaf.issuer)
