"""What happens between the procedures: restarts, outages, partitions and time."""

import time

from .. import clients
from ..commands import change
from ..invariants import claims
from ..invariants.certificates import verifies_now
from ..model import DAY, HOUR, WINDOW_S, WORKLOADS
from ..violation import Refused, Violation

UNITS = {"s": 1, "h": HOUR, "d": DAY}
LONGEST_HISTORY_S = 1250 * DAY  # then the issuers that were signed in advance near their end
LONGEST_OUTAGE_S = 60 * HOUR  # an API certificate has three days left at any time


def seconds(text):
    return int(text[:-1]) * UNITS[text[-1]]


def names(nodes):
    return [n.name for n in nodes]


def can_restart(m):
    return {"node": names(m.running()), "how": ["stop", "kill"]}


def restart(w, node, how):
    w.installation.stop(w.model.node(node), how)
    w.installation.start(w.model.node(node))


def can_restart_all(m):
    return {"how": ["stop", "kill"]}


def restart_all(w, how):
    running = w.model.running()
    for node in running:
        w.installation.stop(node, how)
    for node in running:
        w.installation.start(node)


def can_stop(m):
    return len(m.running()) > 1 and can_restart(m)


def stop(w, node, how):
    w.installation.stop(w.model.node(node), how)


def can_start(m):
    return {"node": names(n for n in m.nodes if not n.running)}


def start(w, node):
    w.installation.start(w.model.node(node))


def can_cut(m):
    linked = names(n for n in m.nodes if not n.cut)
    return len(linked) > 1 and {"node": [*linked, "all"]}


def cut(w, node):
    for n in w.model.nodes:
        if node in (n.name, "all") and not n.cut:
            w.installation.set_cut(n, True)


def can_heal(m):
    apart = names(n for n in m.nodes if n.cut)
    return apart and {"node": ["all", "all", *apart]}


def heal(w, node):
    for n in w.model.nodes:
        if node in (n.name, "all") and n.cut:
            w.installation.set_cut(n, False)


def can_flap(m):
    apart = names(n for n in m.running() if n.cut)
    return apart and {"node": apart, "up_ms": ["300", "1000", "2500"], "times": ["1", "2", "3"]}


def flap(w, node, up_ms, times):
    """The link fails again while the node catches up or merges, and in the end it stays."""
    n = w.model.node(node)
    for _ in range(int(times)):
        w.installation.set_cut(n, False)
        time.sleep(int(up_ms) / 1000)
        w.installation.set_cut(n, True)
        claims.are_true(w)
        time.sleep(2)  # then the node is offline again
    heal(w, "all")


def can_set_window(m):
    return m.level >= 8 and m.quorum() and {"window": ["off" if m.window_s else "on"]}


def set_window(w, window):
    """docs/how-to/issue-offline.md: a node that is cut off keeps the window that it knows."""
    window_s = WINDOW_S if window == "on" else 0
    change(w, "policy", "set", "--offline-window", window_s)
    w.model.window_s = window_s


def has_time(m, span_s):
    outage_ends = m.whole() or m.outage_s() + span_s < LONGEST_OUTAGE_S
    return outage_ends and m.ahead_s + span_s < LONGEST_HISTORY_S


def can_pass_time(m):
    spans = ["5h", "5h", "13h", "27h", "50h", "70h", "9d", "33d", "340d"]
    return {"span": [span for span in spans if has_time(m, seconds(span))]}


def advance(w, span_s):
    m = w.model
    m.ahead_s += span_s
    w.note(f"{span_s / HOUR:.0f} hours pass")
    w.set_clock("clock", m.ahead_s)
    if w.corporation:
        w.corporation.keep_schedule()
    for node in m.nodes:
        w.installation.set_clock(node, m.ahead_s)


def pass_time(w, span):
    advance(w, seconds(span))


def can_step_clock(m):
    # docs/runbooks/clock-skew.md: the log's time follows a majority that is ahead.
    spans = ["-60s", "-8h"] + ["60s", "8h", "30h"] * (len(m.nodes) > 1)
    return {"node": names(n for n in m.running() if m.serves(n)), "span": spans}


def step_clock(w, node, span):
    """One clock is wrong for a moment.  L5: the node says so, or its certificates still verify."""
    m, n = w.model, w.model.node(node)
    w.note(f"the clock of {node} is {span} off")
    n.clock_stepped_offline |= n.before_1_2 and n not in m.quorum()
    w.installation.set_clock(n, m.ahead_s + seconds(span))
    w.eventually(notices_clock, n, time.monotonic(), seconds(span))
    w.note(f"the clock of {node} is right again")
    w.installation.set_clock(n, m.ahead_s)


def notices_clock(w, node, since, ahead_s):
    ready = w.http(node, 9090, "/readyz")
    free = [x for x in WORKLOADS if not w.model.may_block(node, x)]
    if "clock" in ready.text or node.witness or not free:
        return
    if ready.status != 200 or time.monotonic() - since < 1:
        yield Violation("L5", f"{node.name} has a wrong clock, and says: {ready.text}", node)
        return
    try:
        c = clients.obtain(w, "istio", node, workload=free[0])
    except Refused as refusal:
        yield Violation("L5", f"{node.name} is ready with a wrong clock: {refusal}", node)
    else:
        c.ahead_s = ahead_s
        w.eventually(verifies_now, c)
