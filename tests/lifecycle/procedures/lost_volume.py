"""docs/runbooks/lost-volume.md."""

from ..commands import ROOT_KEY, catch_up, change, do
from . import members, seal_key


def can_restore(m):
    able = m.level >= 9 and m.whole() and len(m.nodes) > 1 and not m.issuance_stopped()
    return able and {"node": members.names(m.nodes)}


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


def restore(w, node):
    """The model keeps the node, because its certificates and their revocations go on as before."""
    lost = w.model.node(node)
    prepare(w, lost)
    w.installation.stop(lost, "kill")
    wait_for_row(w, lost, "reachable", False)
    w.installation.restore(lost)
    w.model.restore_time = w.model.now()
    members.wait_until_ready(w, lost)
    members.wait_for_voters(w)
    if w.model.long_lived and all(n is lost or n.witness for n in w.model.nodes):
        change(w, "issuer", "share", *ROOT_KEY)  # no other node has held the shared key
    catch_up(w)
