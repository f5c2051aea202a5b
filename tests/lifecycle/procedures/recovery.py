"""docs/runbooks/disaster-recovery.md, poison-entry.md and docs/how-to/issue-offline.md."""

import re
import shutil

from .. import clients
from ..commands import ROOT_KEY, catch_up, change, do, recovery
from ..invariants import check_all
from ..invariants.previews import Preview
from ..model import DAY, WORKLOADS, Node
from ..violation import Violation
from . import corporate, members, revocation, weather


def can_back_up(m):
    admins_only = any(n.release == "1.0.0" for n in m.nodes)
    return m.quorum() and {"by": [o.name for o in (m.admins() if admins_only else m.operators)]}


def back_up(w, by="admin"):
    file = f"backup-{len(w.steps)}.snapshot"
    do(w, "snapshot", "save", file, "--identity", by)
    do(w, "log", "verify", "--all", file, "--root", f"{by}/root.pem")
    return file


def lose_all_but(w, survivor):
    for node in w.model.running():
        w.installation.stop(node, "stop" if node is survivor else "kill")


def go_on_with(w, node):
    """The runbook's "Afterwards"."""
    m, voters = w.model, len(w.model.nodes)
    for lost in [n for n in m.nodes if n is not node]:
        lost.ahead = not lost.behind and (not node.starts or voters > 2)
        m.remove(lost)
    if node.cut:
        w.installation.set_cut(node, False)
    w.installation.start(node)
    members.wait_until_ready(w, node)
    for o in m.operators[1:]:
        shutil.copy(w.folder / "admin/servers", w.folder / o.name)


def can_restore(m):
    return m.quorum() and {"node": members.NAMES[:2]}


def restore_command(w, file, new):
    return ["snapshot", "restore", file, *w.installation.create(new), *ROOT_KEY, "--yes"]


def restore_from(w, file, node):
    """Returns the new node, and what the command said."""
    m = w.model
    new = Node(node, m.fresh_number())
    result = recovery(w, *restore_command(w, file, new))
    m.nodes.append(new)
    for r in m.revocations:
        r.held_by |= {new} if r.logged else set()
    go_on_with(w, new)
    return new, result


def shared_issuers(w):
    issuers = do(w, "issuer", "list", "-o", "json").json()["issuers"]
    return [i["key_id"] for i in issuers if i["class"] == "shared" and i["state"] != "revoked"]


def restore(w, node):
    m, file = w.model, back_up(w)
    lose_all_but(w, None)
    restore_from(w, file, node)
    if m.long_lived and m.level < 8:  # level 7 has no recovery copy
        lost = shared_issuers(w)
        change(w, "issuer", "share", *ROOT_KEY)
        for key_id in lost:
            revocation.revoke_issuer(w, key_id)
    elif earlier := [i for i, c in enumerate(revocation.recent(m)) if c.long_lived]:
        revocation.by_serial(w, earlier[-1], by="admin", wait="no", missed_by="none")


def can_restore_again(m):
    fits = m.whole() and m.level >= 8 and m.long_lived and not m.rotation_step
    return fits and can_restore(m) | {"attempts": ["2", "1", "3"]}


def restore_again(w, node, attempts):
    """The shared issuers are revoked after the backup.  Only the last restore is started."""
    m, file, leaked = w.model, back_up(w), shared_issuers(w)
    for key_id in leaked:
        change(w, "issuer", "revoke", key_id, *ROOT_KEY)
    lose_all_but(w, None)
    for _ in range(int(attempts) - 1):
        recovery(w, *restore_command(w, file, Node(node, m.fresh_number())))
    _, result = restore_from(w, file, node)
    for o in m.operators[1:]:
        (w.folder / o.name / "trust.json").unlink(missing_ok=True)
    advised = re.findall(r"Revoke this shared issuer again.*? revoke (\w+)", result.text)
    if set(advised) != set(leaked):
        raise Violation("L2", f"the restore trusts {leaked} again, and names only {advised}")
    for key_id in advised:
        change(w, "issuer", "revoke", key_id, *ROOT_KEY)
    revocation.issuers_are_revoked(w, "shared", lambda c: c.leaf.issuer in leaked)
    change(w, "issuer", "share", *ROOT_KEY)


def can_restore_expired(m):
    fits = m.level >= 8 and corporate.can_renew(m) and weather.has_time(m, 51 * DAY)
    return fits and can_restore(m)


def restore_expired(w, node):
    """The runbook's "If the chain has expired".  The chain ends 40 days after the backup."""
    m = w.model
    corporate.renew(w, days=40)
    file = back_up(w)
    lose_all_but(w, None)
    too_late = restore_command(w, file, Node(node, m.fresh_number()))
    w.set_clock("clock", m.ahead_s + 51 * DAY)
    if "corporate chain has expired" not in do(w, *too_late, allow=(1,)).text:
        raise Violation("L7", "`snapshot restore` does not say that the chain has expired")
    weather.advance(w, 30 * DAY)
    new, _ = restore_from(w, file, node)
    catch_up(w)
    w.installation.stop(new)
    weather.advance(w, 21 * DAY)
    w.installation.start(new)

    def asks():
        return "quorate root renew" in w.http(new, 9090, "/readyz").text

    w.wait_for("L5", f"{node} asks for a renewal", asks)
    corporate.renew(w)
    members.wait_until_ready(w, new)
    members.admit(w, next(name for name in members.NAMES if name != node))


def disk_in_reach(m, node):
    """docs/how-to/upgrade.md: a recovery pod needs the image of 1.1.0 or later."""
    return m.config["installation"] != "chart" or node.release != "1.0.0"


def can_recover_alone(m):
    latest = [n.name for n in m.nodes if not n.behind and not n.witness and disk_in_reach(m, n)]
    issuers = ["keep", "keep", "revoke"] if m.level >= 8 else ["keep"]
    return len(m.nodes) > 1 and {"node": latest, "issuers": issuers}


def recover_alone(w, node, issuers):
    m, survivor = w.model, w.model.node(node)
    lost = [n for n in m.nodes if n is not survivor]
    preview = Preview(w, lambda c: any(x.node in lost for x in c.lineage()))
    lose_all_but(w, survivor)
    words = ["recover", "--alone", *w.installation.at(survivor), "--yes"]
    if m.recovery_cluster not in (None, node):
        if "add --force" not in do(w, *words, allow=(1,)).text:
            raise Violation("L7", f"{node} may recover, but is not the recovery cluster")
        words.append("--force")
    revoking = ["--revoke-issuers", *ROOT_KEY] if issuers == "revoke" else []
    if revoking:  # which the runbook rules out during a rotation, and for many issuers
        dry_run = w.quorate(*(word for word in words if word != "--yes"), *revoking)
        revoking = [] if "recover without --revoke-issuers" in dry_run.text else revoking
    recovery(w, *words, *revoking)
    go_on_with(w, survivor)
    if revoking:
        preview.sentence("the dry run of `recover`", dry_run.text)
        revocation.issuers_are_revoked(w, "lost", lambda c: c.node in lost and not c.long_lived)


def can_name_survivor(m):
    names = [n.name for n in m.nodes if not n.witness] + ["none"]
    others = [name for name in names if name != (m.recovery_cluster or "none")]
    return m.whole() and m.level >= 8 and {"cluster": others}


def name_survivor(w, cluster):
    change(w, "policy", "set", "--recovery-cluster", cluster)
    w.model.recovery_cluster = None if cluster == "none" else cluster


def returning(m):
    """The last node of each cluster that could get one."""
    free = (members.can_admit(m) or {}).get("node", [])
    last = {n.name: n for n in m.removed if n.name in free}
    return {name: n for name, n in last.items() if not n.release}


def can_rejoin(m):
    return m.level >= 8 and {"node": list(returning(m))}


def rejoin(w, node):
    m, old = w.model, returning(w.model)[node]
    new = Node(node, old.number, old.witness, address=old.address)
    if old.cut:
        w.installation.set_cut(old, False)
    w.installation.set_clock(old, m.ahead_s)
    forced = ["--force"] * (old.ahead or old.was_suspended)
    w.installation.rejoin(new, "recover", "--rejoin", *ROOT_KEY, "--yes", *forced)
    journal_is_logged(m, old)
    members.has_joined(w, new)


def can_skip_entry(m):
    return m.whole() and len(m.nodes) > 1 and all(disk_in_reach(m, n) for n in m.nodes)


def skip_entry(w):
    """The entry is a request that the leader logged after its last follower had crashed."""
    m = w.model
    status = w.monitor(m.nodes[0], "/v1/status").json()
    leader = m.node(next((x["cluster"] for x in status["members"] if x["leader"]), m.nodes[0].name))
    others = [n for n in m.nodes if n is not leader]
    free = next((x for x in WORKLOADS if not m.blocks_of(x)), WORKLOADS[0])
    request = ["--new-key", f"skipped-{len(w.steps)}.key", "--token-file", clients.token(w, free)]
    for node in others:
        w.installation.stop(node, "kill")
    w.ask("request", *request, *clients.server(leader), timeout_s=0.5)
    status = w.monitor(leader, "/v1/status").json()
    w.installation.stop(leader, "kill")
    if status["last_index"] > status["commit"]:  # or else it had stepped down, and logged nothing
        w.installation.skip(status["last_index"], leader, others)
        m.exception(certain=False)  # another leader may replace the entry
    for node in [leader, *others]:
        w.installation.start(node)


def unmerged(m):
    """Nodes that have a journal, and that are removed or can be."""
    nodes = dict.fromkeys(c.node for c in m.live() if c.in_journal)
    removable = (members.can_remove(m) or {}).get("node", [])
    return {n.name: n for n in nodes if n in m.removed or n.name in removable}


def journal_is_logged(m, node):
    for c in m.certificates:
        if c.node is node and c.in_journal:
            c.logged, m.merge_time = True, m.now()
            # Level 7 keeps no lifted block or selection for a removed node.
            unsure = [r for r in c.covered_by if r.below_level_8 and node in m.removed]
            c.covered_by = [r for r in c.covered_by if r not in unsure]
            c.perhaps_by += unsure


def can_submit_journal(m):
    return m.quorum() and {"node": list(unmerged(m))}


def submit_journal(w, node):
    m, lost = w.model, unmerged(w.model)[node]
    if lost.running:
        w.installation.stop(lost)
    do(w, "journal", "submit", *w.installation.journal(lost))
    journal_is_logged(m, lost)
    if lost in m.nodes:
        check_all(w)
        members.remove(w, node)
