"""docs/runbooks/primary-lost.md, as far as it concerns the node.  This test has no istiod."""


def can_switch(m):
    nodes = [n.name for n in m.running() if not n.release and not n.witness]
    return {"node": nodes, "to": ["stopped", "started"]}


def switch(w, node, to):
    """Once the standby starts, its cluster needs the deny rules of all earlier blocks."""
    node = w.model.node(node)
    w.installation.stop(node)
    w.installation.set_standby(node, to == "started")
    w.installation.start(node)
