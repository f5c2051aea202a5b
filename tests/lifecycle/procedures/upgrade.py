"""docs/how-to/upgrade.md."""

from ..commands import ROOT_KEY, change
from . import seal_key, start, weather


def can_upgrade_node(m):
    return {"node": [n.name for n in m.running() if n.release]}


def upgrade_node(w, node):
    w.model.node(node).release = None
    weather.restart(w, node, "stop")


def can_roll_back_node(m):
    return not m.finalized and {"node": [n.name for n in m.running() if not n.release]}


def roll_back_node(w, node):
    seal_key.change(w, node, "volume")
    w.model.node(node).release = w.config["origin"]
    weather.restart(w, node, "stop")


def can_finalize(m):
    return not m.finalized and m.whole() and not any(n.release for n in m.nodes)


def finalize(w):
    change(w, "upgrade", "finalize")
    w.model.finalized = w.model.level_7 = True
    if w.model.long_lived:
        change(w, "issuer", "share", *ROOT_KEY)  # adds the recovery copy
    start.turn_on_level_7(w)
