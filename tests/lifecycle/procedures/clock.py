"""docs/runbooks/clock-skew.md: an offline node whose clock went back still takes revocations."""

from . import issuance, revocation, weather


def can_restart_behind(m):
    offline = [n.name for n in revocation.takers(m) if n not in m.quorum()]
    inputs = m.level >= 9 and revocation.revoking(m)
    return inputs and {
        "node": offline,
        "span": ["300s", "100s", "540s"],
        "meanwhile": revocation.can_react(m),
        "lift": ["no", "yes"],
    }


def restart_with(w, node, behind_s):
    def is_offline():
        status = w.monitor(node, "/v1/status")
        return status.status == 200 and (status.json().get("offline") or {}).get("since")

    w.installation.stop(node, "kill")
    w.note(f"the clock of {node.name} is {behind_s} s behind")
    w.installation.set_clock(node, w.model.ahead_s - behind_s)
    node.clock_is_wrong = behind_s > 0
    w.installation.start(node)
    w.wait_for("L3", f"{node.name} is offline", is_offline)


def restart_behind(w, node, span, meanwhile, lift):
    m, n = w.model, w.model.node(node)
    issuance.pods_start(w, n)
    for journaled in (x for x in m.lifts if not x.logged and n in x.held_by):
        m.doubt(journaled, [c for c in m.certificates if c.node is n and not c.logged])
    restart_with(w, n, weather.seconds(span))
    earlier = revocation.standing(m)
    revocation.react(w, meanwhile, n)
    if lift == "yes" and revocation.standing(m) != earlier:
        revocation.lift(w, -1, server=node, missed_by="none", force="no")
    restart_with(w, n, 0)
