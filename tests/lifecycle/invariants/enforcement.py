"""R1, R2 and R4 of ADR 88, as far as no verifier shows them: CRL histories and deny rules."""

from ..model import HOUR
from ..violation import Violation
from .certificates import refusals, verdicts


def faults_between(w, earlier, later):
    if earlier["number"] == later["number"] and earlier != later:
        yield f"CRL {later['number']} has two contents", None
    dropped = set(earlier["serials"]) - set(later["serials"])
    for c in w.model.live() if dropped else ():
        if c.leaf.serial in dropped and ("S1", c) not in w.excused:
            yield f"{c.name} is on CRL {earlier['number']}, and not on CRL {later['number']}", c


def crls_only_grow(w):
    """R2.  It is not repeated, because a later CRL does not make up for a wrong one."""
    # The log takes no offline CRL of a revoked issuer, so that goes with a node's volume.
    m = w.model
    ended = [r for r in m.revocations if r.kind == "issuer" and r.time < (m.restore_time or 0)]
    issuers = {c.leaf.issuer for c in m.certificates if not any(r in c.covered_by for r in ended)}
    for node in w.model.running():
        response = w.http(node, 8080, "/crl.pem")
        crls = w.verifiers.go.ask(list=True, crls=response.text) if response.status == 200 else []
        for crl in (crl for crl in crls if crl["issuer"] in issuers):
            seen = w.memo.setdefault(("crls", crl["issuer"]), {})
            if (had := seen.get(node, crl)["number"]) > crl["number"]:
                yield Violation("R2", f"{node.name} goes from CRL {had} back to {crl['number']}")
            for other in seen.values():
                for fault, c in faults_between(w, *sorted([other, crl], key=lambda x: x["number"])):
                    yield Violation("R2", f"at {node.name}, {fault}", c)
            seen[node] = crl


def later_lifts(m, node, r):
    """Those of the block's rule that the node has, and that some node took without a quorum."""
    lifts = [x for x in m.lifts if x.journaled_at and x.time > r.time and node in x.held_by]
    return [x for x in lifts if x.ends[0].deny_rule == r.deny_rule]


def needing_rule(m, node, r):
    """The certificates that R4 is about.  ADR 105 narrows it for a lift without a quorum."""
    covered = [c for c in m.live() if r in c.covered_by and not c.unrecorded]
    for lift in later_lifts(m, node, r):
        known = [] if lift.forced else lift.journaled_at.get(node, covered)
        covered = [c for c in covered if c in known]
    return covered


def on_no_logged_crl(m, node, r):
    """Those of them for which a node without a quorum must keep the rule, despite offline CRLs."""
    if node in m.quorum() or not any(node in lift.journaled_at for lift in r.lifts):
        return []

    def may_be_listed(c):
        ended = c.cut_off or c.subordinate in m.corporate_revoked
        return ended or any(other.logged for other in c.covered_by + c.perhaps_by)

    return [c for c in needing_rule(m, node, r) if not may_be_listed(c)]


def may_hold_rule(m, node, block):
    """Whether a node without a quorum may know a revoked certificate that no logged CRL lists."""

    def unknown(c):
        after_block = all(c.time > r.time for r in c.covered_by + c.perhaps_by)
        return after_block and not c.logged and c.node is not node

    return any(
        (c.covered_by or c.perhaps_by) and node not in c.refused_by_log and not unknown(c)
        for c in m.certificates
        if c.workload and block.target(c.workload) and c.leaf.not_after > m.now() - HOUR
    )


def rule_goes(w, lift):
    """Right after a lift, at the nodes that took it without a quorum."""
    m, block = w.model, lift.ends[0]
    same_rule = [r for r in m.revocations if r.deny_rule == block.deny_rule]
    for node in lift.journaled_at:
        stands = any(m.blocks_at(r, node) for r in same_rule)
        may_stay = stands or (not lift.forced and may_hold_rule(m, node, block))
        if not may_stay and block.deny_rule in (w.installation.deny_rules(node) or ()):
            yield Violation("R4", f"{node.name} keeps the rule for {block.words} needlessly", lift)


def still_accepted(w, node, r):
    covered = needing_rule(w.model, node, r)
    return [c for c, said in verdicts(w, node, covered).items() if not refusals(said)]


def deny_rules_stand(w):
    m = w.model
    blocks = [r for r in m.revocations if r.deny_rule]
    for node in m.running():
        rules = w.installation.deny_rules(node)
        for r in blocks if rules is not None else ():
            if node not in r.held_by or r.deny_rule in rules:
                continue
            lacks = f"{node.name} has no deny rule for {r.words}"
            if m.blocks_at(r, node):
                yield Violation("R4" if r.logged else "R1", lacks, r)
            elif exposed := on_no_logged_crl(m, node, r):
                yield Violation("R4", f"{lacks}, and no logged CRL lists {exposed[0].name}", r)
            elif accepted := still_accepted(w, node, r):
                yield Violation("R4", f"{lacks}, and no CRL lists {accepted[0].name}", r)
        for rule in (rules or set()) - m.deny_rules:
            yield Violation("L1", f"{node.name} denies {rule}, which nobody has blocked", rule)
