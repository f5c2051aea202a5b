"""S5: what a dry run or a signer's review says will stop working is what stops working.

A procedure opens a preview before its change.  It is judged once the step's other checks hold."""

import re
from dataclasses import dataclass, field

from ..violation import Violation
from .certificates import verdicts

SENTENCE = re.compile(
    r"(?P<rule>Where deny rules are on, )?(?P<least>[Aa]t least )?"
    r"(?:(?P<count>\d+) valid certificates?|all its renewals) would stop working"
    r"(?P<names>.*?)\.( |$)"
)


@dataclass
class Statement:
    source: str
    count: int | None = None
    partial: bool = False  # more may stop than it says
    named: dict = field(default_factory=dict)  # {a key of NAMES: set of names}


NAMES = {
    "serial": lambda c: int(c.leaf.serial, 16),
    "workload": lambda c: c.workload and f"{c.workload.namespace}/{c.workload.account}",
    "pod": lambda c: c.workload and (c.workload.cluster, NAMES["workload"](c), c.workload.machine),
}


def refused_somewhere(w, certificates):
    said = [verdicts(w, node, certificates) for node in w.model.running()]
    return {c for c in certificates if any(all(at[c].values()) for at in said)}


def unknown_records(w):
    """How many certificates were logged whose client got no answer."""
    known = {NAMES["serial"](c) for c in w.model.certificates}
    found = set()
    for node in w.model.running():
        after = 0
        while after is not None:
            page = w.monitor(node, f"/v1/certs?consistency=local&limit=1000&after={after}")
            page = page.json() if page.status == 200 else {"certs": [], "next": None}
            found |= {int(x["serial"], 16) for x in page["certs"] if x.get("profile") != "node"}
            after = page["next"]
    return len(found - known)


def with_machines(pods, candidates):
    """The renewal of a certificate from level 6 names no machine, so its row stands for any."""
    each = ({x for x in candidates if not p[2] and x[:2] == p[:2]} or {p} for p in pods)
    return set().union(*each)


class Preview:
    def __init__(self, w, concerns):
        """`concerns` tells which certificates the change may stop.  L1 is about the others."""
        m = w.model
        self.w, self.statements, self.first_output = w, [], len(w.outputs)
        live = m.live()
        self.before = set(live)
        self.working = self.before - refused_somewhere(w, live)
        self.concerned = [c for c in m.certificates if c.leaf.not_after > m.now() and concerns(c)]
        # Those that a preview must get right: each node can know them, and nothing else ends them.
        self.plain = {
            c
            for c in self.working
            if not (c.covered_by or c.perhaps_by) and all(m.can_trace(n, c) for n in m.running())
        }
        self.revoked = {c for c in live if m.whole() and any(r.logged for r in c.covered_by)}
        w.previews.append(self)

    def dry_run(self, command, answer):
        """The JSON of `issuer suspend`, `issuer revoke`, `revoke` or `root rotate`."""
        s = Statement(f"the dry run of `{command}`", partial=answer.get("partial", False))
        if "certs" in answer:
            valid = [x for x in answer["certs"] if not x.get("revoked")]
            valid = [x for x in valid if x.get("profile") != "node"]
            known = {NAMES["serial"](c) for c in self.w.model.certificates}
            s.named["serial"] = {int(x["serial"], 16) for x in valid} & known
            self.revoked = set()  # it also lists those whose issuer is revoked
        else:
            s.count = answer.get("certificates")
        if "holders" in answer:
            s.named["workload"] = {x for x in answer["holders"] if re.fullmatch(r"\w+/\w+", x)}
        if "pods" in answer:  # a row names the pod, whose name ends in its machine, or the machine
            rows = answer["pods"]
            s.named["pod"] = {(x["cluster"], x["workload"], x["pod"].split("-")[-1]) for x in rows}
        self.statements.append(s)

    def sentence(self, source, text):
        """A text without the sentence says that nothing stops working."""
        found = SENTENCE.search(text)
        if not found:
            self.statements.append(Statement(source, count=0))
        elif not found["rule"]:
            s = Statement(source, found["count"] and int(found["count"]), bool(found["least"]))
            if " more (" not in found["names"]:
                s.named["workload"] = set(re.findall(r"\b\w+/\w+\b", found["names"]))
            self.statements.append(s)

    def review(self, command):
        """Call it after the change.  With one signature there is no review."""
        shown = [r.text for name, r in self.w.outputs[self.first_output :] if name == "sign"]
        if shown:
            self.sentence(f"the review of `{command}`", " ".join(shown))

    def outcome(self):
        """The certificates that a preview must include, and those that it may."""
        m = self.w.model
        stopped = refused_somewhere(self.w, [c for c in m.live() if c in self.working])
        # A certificate whose node is away is refused only once that node signs a CRL.
        unharmed = {c for c in self.plain - stopped if m.can_publish(c) and not c.cut_off}
        unharmed = {c for c in unharmed if ("L2", c) not in self.w.excused}
        allowed = set(self.concerned) - unharmed - self.revoked
        return stopped & self.plain & set(self.concerned), allowed

    def spared_pods(self, stopped):
        """Those that are left with a certificate, and those whose newest was refused before."""
        newest = {NAMES["pod"](c): c for c in self.w.model.certificates if c in self.before}
        already = {pod for pod, c in newest.items() if c not in self.working}
        return set(map(NAMES["pod"], self.working - stopped)) | already

    def differences(self, s):
        must, may = self.outcome()
        if s.count is not None and s.count < len(must) and not s.partial:
            yield f"counts too few certificates: {s.count}, and {len(must)} stop working"
        if (s.count or 0) > len(may) and s.count > len(may) + unknown_records(self.w):
            yield f"counts too many certificates: {s.count}, and at most {len(may)} stop working"
        for kind, said in s.named.items():
            name = NAMES[kind]
            if kind == "pod":
                said = with_machines(said, set(map(name, may)) - {None})
            spared = self.spared_pods(must) if kind == "pod" else set()
            if not s.partial and (left_out := set(map(name, must)) - spared - said - {None}):
                yield f"leaves out a {kind} that stops working: {sorted(left_out)}"
            extra = said - set(map(name, may))
            if extra and (kind == "serial" or len(extra) > unknown_records(self.w)):
                yield f"names a {kind} that goes on working: {sorted(extra)}"


def come_true(w):
    for preview in w.previews:
        for s in preview.statements:
            for difference in preview.differences(s):
                yield Violation("S5", f"{s.source} {difference}", preview)
