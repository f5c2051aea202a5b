"""docs/how-to/seal-key.md."""


def can_change(m):
    nodes = [n.name for n in m.running() if not n.before_1_2]
    return {"node": nodes, "to": ["external", "volume"]}


def change(w, node, to):
    """From one external key to another, this is a rotation."""
    node = w.model.node(node)
    if to == "volume" and not w.installation.seal_key(node):
        return

    def has_changed():
        status = w.monitor(node, "/v1/status")
        return status.status == 200 and status.json()["seal_key"] == to

    w.installation.stop(node)
    former = w.installation.seal_key(node)
    w.installation.change_seal_key(node, to == "external")
    w.installation.start(node)
    w.wait_for("L3", f"{node.name} reports its seal key as {to}", has_changed)
    if former:
        w.installation.delete_seal_key(node, former)
