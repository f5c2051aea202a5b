"""R1, R2 and R4 of ADR 88, as far as no verifier shows them: CRL histories and deny rules."""

from ..violation import Violation
from .certificates import refusals, verdicts


def faults_between(w, earlier, later):
    if earlier["number"] == later["number"] and earlier != later:
        yield f"CRL {later['number']} has two contents"
    dropped = set(earlier["serials"]) - set(later["serials"])
    for c in w.model.live() if dropped else ():
        if c.leaf.serial in dropped:
            yield f"{c.name} is on CRL {earlier['number']}, and not on CRL {later['number']}"


def crls_only_grow(w):
    """R2.  It is not repeated, because a later CRL does not make up for a wrong one."""
    issuers = {c.leaf.issuer for c in w.model.certificates}
    for node in w.model.running():
        response = w.http(node, 8080, "/crl.pem")
        crls = w.verifiers.go.ask(list=True, crls=response.text) if response.status == 200 else []
        for crl in (crl for crl in crls if crl["issuer"] in issuers):
            seen = w.memo.setdefault(("crls", crl["issuer"]), {})
            if (had := seen.get(node, crl)["number"]) > crl["number"]:
                yield Violation("R2", f"{node.name} goes from CRL {had} back to {crl['number']}")
            for other in seen.values():
                for fault in faults_between(w, *sorted([other, crl], key=lambda x: x["number"])):
                    yield Violation("R2", f"at {node.name}, {fault}")
            seen[node] = crl


def still_accepted(w, node, r):
    covered = [c for c in w.model.live() if r in c.covered_by]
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
            if r.blocks:
                yield Violation("R4" if r.logged else "R1", lacks, r)
            elif accepted := still_accepted(w, node, r):
                yield Violation("R4", f"{lacks}, and no CRL lists {accepted[0].name}", r)
        for rule in (rules or set()) - m.deny_rules:
            yield Violation("L1", f"{node.name} denies {rule}, which nobody has blocked", rule)
