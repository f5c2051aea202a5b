"""docs/runbooks/disk-full.md: the others treat a node without room as down."""

from ..invariants import check_all
from . import revocation

ROOMY, FULL = "256MiB", "1024GiB"  # values of store.reserve


def can_fill(m):
    """The other nodes need a quorum or an offline window."""
    others_go_on = len(m.nodes) > (1 if m.window_s else 2)
    inputs = m.level >= 8 and m.whole() and others_go_on and revocation.can_name_workload(m)
    return inputs and {
        "node": [n.name for n in m.nodes if any(x is not n and not x.witness for x in m.nodes)],
        "workload": inputs["workload"],
        "by": inputs["by"],
    }


def restart_with(w, node, reserve):
    w.installation.stop(node)
    w.installation.set_reserve(node, reserve)
    w.installation.start(node)


def fill(w, node, workload, by):
    """A workload is revoked while the full node still answers operators and peers."""
    full = w.model.node(node)
    restart_with(w, full, FULL)
    w.wait_for("L5", f"{node} names its disk", lambda: "disk" in w.http(full, 9090, "/readyz").text)
    full.running = False
    check_all(w)
    revocation.by_workload(w, workload, by=by, wait="no", missed_by="none")
    check_all(w)
    restart_with(w, full, ROOMY)
