"""A check yields violations, and is repeated until it yields none or its time is up.

L7 is mostly in commands.py, where the commands are counted."""

from . import (
    certificates,
    claims,
    enforcement,
    federation,
    listings,
    nodes,
    previews,
    records,
    standing,
)


def check_all(w):
    w.model.replicate()
    claims.are_true(w)  # L11, before the nodes have come to rest
    w.eventually(nodes.at_rest)  # L3, L6, and the members of L7
    listings.status_is_true(w)  # L11
    w.eventually(nodes.operators_reach)  # L4
    for node in w.model.running():
        w.eventually(nodes.issues_or_says_why, node)  # L5
    listings.blocked_is_true(w)  # L11
    w.eventually(nodes.issues_long_lived)  # L5
    standing.stay_refused(w)  # S1
    for violation in enforcement.crls_only_grow(w):  # R2
        w.record(violation)
    w.eventually(certificates.verdicts_agree)  # L1, L2, R1, R3
    w.eventually(standing.descendants_are_refused)  # S2
    standing.descendants_do_not_renew(w)  # S2
    standing.stay_refused(w)  # S1, with what the step has cut off
    w.eventually(previews.come_true)  # S5
    w.previews.clear()
    w.eventually(enforcement.deny_rules_stand)  # R1, R4
    claims.rules_stay_away(w)  # L11
    w.eventually(certificates.told_to_renew)  # L2
    w.eventually(records.agree)  # L8
    if w.partner:
        w.eventually(federation.nodes_follow)  # L9
        w.eventually(federation.partner_follows)  # L10
