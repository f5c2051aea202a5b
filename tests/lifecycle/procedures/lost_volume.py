"""docs/runbooks/lost-volume.md."""

import re

from ..commands import ROOT_KEY, catch_up, change, do
from ..invariants import check_all, nodes, standing
from . import issuance, members, revocation, seal_key, weather

ROLLED_BACK = r"log ends|rolled back|earlier copy|[Rr]evocations[^.]* (are|be) lost"


def can_restore(m):
    able = m.level >= 9 and m.whole() and len(m.nodes) > 1 and not m.issuance_stopped()
    outages = ["none", *["quiet", *revocation.can_react(m)] * bool(m.window_s)]
    return able and {"node": members.names(m.nodes), "outage": outages}


def wait_for_row(w, node, key, value):
    """Until the status of every running node has that value for this one."""

    def says(other):
        status = w.monitor(other, "/v1/status")
        rows = status.json()["members"] if status.status == 200 else []
        own = [row for row in rows if row["cluster"] == node.name and row["state"] == "voter"]
        return [row.get(key) for row in own] == [value]

    running = w.model.running()
    w.wait_for("L6", f"{key} of {node.name} is {value}", lambda: all(map(says, running)))


def prepare(w, node):
    if not node.witness and not w.installation.seal_key(node):
        seal_key.change(w, node.name, "external")
        members.wait_until_ready(w, node)
    if not w.model.key_copies:
        change(w, "policy", "set", "--key-copies", "yes")
        w.model.key_copies = True
    wait_for_row(w, node, "restorable", "yes")
    do(w, "member", "restore", node.name, "--dry-run")


def restore(w, node, outage):
    """The model keeps the node, because its certificates and their revocations go on as before."""
    lost = w.model.node(node)
    prepare(w, lost)
    if outage != "none":  # the node was cut off first, and something may have been revoked then
        w.installation.set_cut(lost, True)
        check_all(w)
    if outage not in ("none", "quiet"):
        revocation.react(w, outage, lost)
        check_all(w)
    w.installation.stop(lost, "kill")
    weather.heal(w, "all")
    wait_for_row(w, lost, "reachable", False)
    w.installation.restore(lost)
    is_back(w, lost)


def is_back(w, lost):
    w.model.lose_volume(lost)
    members.wait_until_ready(w, lost)
    members.wait_for_voters(w)
    if w.model.long_lived and all(n is lost or n.witness for n in w.model.nodes):
        change(w, "issuer", "share", *ROOT_KEY)  # no other node has held the shared key
    catch_up(w)


def can_roll_back(m):
    inputs = len(m.nodes) == 2 and not any(n.witness for n in m.nodes) and can_restore(m)
    more = {"meanwhile": revocation.can_react(m), "audit": ["yes", "no"], "force": ["no", "yes"]}
    return inputs and {"node": inputs["node"]} | more


def roll_back(w, node, meanwhile, audit, force):
    """Both volumes are lost, and the other node's comes back from a snapshot that lacks a
    revocation.  If the restore is refused, the operators force it, or find the real volume."""
    m, lost = w.model, w.model.node(node)
    (survivor,) = (n for n in m.nodes if n is not lost)
    prepare(w, lost)
    issuance.pods_start(w, survivor)
    w.installation.stop(survivor)
    w.installation.copy_volume(survivor)
    w.installation.start(survivor)
    w.eventually(nodes.at_rest)
    earlier = list(m.revocations)
    revocation.react(w, meanwhile, survivor, wait="all")
    standing.stay_refused(w)
    if audit == "yes":
        catch_up(w)
    w.installation.stop(lost, "kill")
    swap_volume(w, survivor, lost)
    first = len(w.outputs)
    restored = w.installation.restore(lost, refusal=ROLLED_BACK)
    if restored or (force == "yes" and w.installation.restore(lost, "--force")):
        warned = any(re.search(ROLLED_BACK, result.text) for _, result in w.outputs[first:])
        is_back(w, lost)
        repeat_lost(w, [r for r in m.revocations if r not in earlier], warned)
    else:
        swap_volume(w, survivor, lost)
        w.installation.restore(lost)
        is_back(w, lost)


def swap_volume(w, survivor, lost):
    w.installation.stop(survivor, "kill")
    w.installation.swap_volume(survivor)
    w.installation.start(survivor)
    wait_for_row(w, lost, "reachable", False)


def repeat_lost(w, revocations, warned):
    if not warned:
        w.eventually(nodes.at_rest)
        standing.stay_refused(w)
    for r in revocations:
        w.model.forget(r)
        revocation.revoke(w, r, by="admin", wait="all", missed_by="none")
