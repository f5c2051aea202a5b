"""L8: `cert show`, the console, `audit` and `report` agree with the model on revocations."""

import html
import re

from .. import clients
from ..model import DAY
from ..violation import Violation


def compare(c, record, source):
    """`record` is a CERT of docs/reference/http-api.md."""
    certain = [r for r in c.covered_by if r.logged]
    possible = c.covered_by + c.perhaps_by
    revoked = record.get("revoked")
    shown = bool(revoked or record.get("issuer_revoked") or record.get("state") == "revoked")
    if "state" not in record:  # 1.0.0 does not show the revocation of an issuer
        certain = [r for r in certain if r.kind != "issuer"]
    if certain and not shown:
        yield Violation("L8", f"{source} shows {c.name} as valid, despite {certain[0].words}", c)
    elif shown and not possible:
        yield Violation("L8", f"{source} shows {c.name} as revoked: {revoked}", c)
    elif revoked and "by" in revoked and revoked.get("logged", True):
        # Of a revocation whose journal was lost, the log has only the CRL entry.
        signers = [sorted(r.by) for r in possible] + [[] for r in c.perhaps_by if not r.logged]
        # A revocation by serial also lists other renewals of that identity's revoked certificates.
        # If one was spared because its own issuer is revoked, no command names it.
        signers += [[]] * bool(record.get("issuer_revoked") and record.get("parent"))
        if sorted(revoked["by"] or []) not in signers:
            yield Violation("L8", f"{source} says that {revoked['by']} revoked {c.name}", c)


def console(w, node, certificates):
    link = w.monitor(node, "/v1/page", {})
    visit = w.http(node, 8444, "/v1/visit", {"code": link.status == 200 and link.json()["code"]})
    if visit.status != 200:
        yield Violation("L8", f"the console does not open: {link.text} {visit.text}")
        return
    session, records, after = {"Authorization": f"Bearer {visit.json()['visit']}"}, {}, 0
    while after is not None:
        page = w.http(node, 8444, f"/v1/certs?limit=1000&after={after}", headers=session)
        if page.status != 200:
            yield Violation("L8", f"the console lists no certificates: {page.text}")
            return
        records |= {int(r["serial"], 16): r for r in page.json()["certs"]}
        after = page.json()["next"]
    for c in certificates:
        if record := records.get(int(c.leaf.serial, 16)):
            yield from compare(c, record, "the console")
        else:
            yield Violation("L8", f"the console does not list {c.name}", c)


def cert_show(w, node, certificates):
    """Another certificate after each step; after every other step, one that is covered.

    The console has just read every record, so the command runs once for each kind of record."""
    covered = [c for c in certificates if c.covered_by]
    group = covered if covered and len(w.steps) % 2 else certificates
    if not group:
        return
    c = group[-1 - len(w.steps) // 2 % len(group)]
    revocations = tuple((r, r.logged, r.blocks) for r in c.covered_by)
    kind = (node.release, w.model.root, c.leaf.issuer, c.protocol, c.offline, revocations)
    if not w.memo.get(kind):
        result = w.ask("cert", "show", c.leaf.serial, "-o", "json", *clients.server(node))
        if result.status == 0:
            found = list(compare(c, result.json(), "`cert show`"))
            w.memo[kind] = not found
            yield from found
        else:
            yield Violation("L8", f"`cert show` fails for {c.name}: {result.text}", c)


def authors(w, rows, source):
    """`rows` has the signers and the text of each operator action."""
    for r in w.model.revocations:
        if r.logged and r.comment:
            listed = {tuple(sorted(by)) for by, text in rows if f'"{r.comment}"' in text}
            if listed != {tuple(sorted(r.by))}:
                text = f"{source} has {listed or 'nobody'} for {r.words}, which {r.by} signed"
                yield Violation("L8", text, r)


def audit_and_report(w, node):
    result = w.ask("audit", "-o", "json", *clients.server(node))
    if result.status != 0:
        yield Violation("L8", f"`audit` fails: {result.text}")
        return
    yield from authors(w, [(row["by"], row["what"]) for row in result.json()], "`audit`")
    if node.release == "1.0.0":
        return
    file = w.folder / "report.html"
    file.unlink(missing_ok=True)
    result = w.ask("report", "--out", file, "-o", "json", *clients.server(node))
    if result.status != 0:
        yield Violation("L8", f"`report` fails: {result.text}")
        return
    rows = [re.findall(r"<td.*?>(.*?)</td>", row) for row in file.read_text().split("<tr>")]
    actions = [(re.split(", ?", r[2]), html.unescape(r[5])) for r in rows if len(r) == 6]
    yield from authors(w, actions, "`report`")
    # The report also counts certificates whose client got no answer, so it may have more.
    revoked = [c for c in w.model.live() if c.logged and not c.offline and c.covered_by]
    least = sum(all(r.logged and r.kind != "issuer" for r in c.covered_by) for c in revoked)
    if result.json()["revoked"] < least:
        yield Violation("L8", f"`report` counts {result.json()['revoked']} of {least} revoked")


def agree(w):
    model = w.model
    quorum = model.quorum()
    if not quorum:
        return
    node = quorum[len(w.steps) % len(quorum)]
    certificates = [c for c in model.live() if c.logged]
    yield from console(w, node, certificates)
    yield from cert_show(w, node, certificates)
    # These two verify the whole log, so they run after a month, or a change that they report.
    state = (
        [r.logged for r in model.revocations],
        list(model.nodes),
        model.root,
        model.ahead_s // (30 * DAY),
    )
    if w.memo.get("reported") != state:
        found = [v for v in audit_and_report(w, node) if ("L8", v.subject) not in w.excused]
        yield from found
        w.memo["reported"] = None if found else state
