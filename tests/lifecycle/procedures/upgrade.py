"""docs/how-to/upgrade.md."""

from ..commands import ROOT_KEY, change
from ..model import BEFORE_1_2
from . import seal_key, start, weather


def can_upgrade_node(m):
    return {"node": [n.name for n in m.running() if n.release]}


def upgrade_node(w, node):
    w.model.node(node).release = None
    weather.restart(w, node, "stop")


def can_roll_back_node(m):
    return not m.finalized and {"node": [n.name for n in m.running() if not n.release]}


def roll_back_node(w, node):
    if w.config["origin"] in BEFORE_1_2:
        seal_key.change(w, node, "volume")
    w.model.node(node).release = w.config["origin"]
    weather.restart(w, node, "stop")


def can_finalize(m):
    return not m.finalized and m.whole() and not any(n.release for n in m.nodes)


def finalize(w):
    m = w.model
    change(w, "upgrade", "finalize")
    former, m.level = m.level, m.level_max
    if m.long_lived and former < 8:
        change(w, "issuer", "share", *ROOT_KEY)  # adds the recovery copy
    start.turn_on_level_7(w)
