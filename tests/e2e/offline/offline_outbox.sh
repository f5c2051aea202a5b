#!/bin/bash
# What a node did offline reaches the log in order, a node's window is the one that it can have
# known, and a revocation that ends the process does not end it again.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
cd "$T" || exit 1
export QUORATE_TEST_HOLD_MERGE=$T/slow-merge QUORATE_TEST_POISON=/sa/poison
QUORATED=([west]=quorated-planted)

must "a partition can be made" outages_make
must "an API server" api_start east
must "a trust domain without a window" domain_new east "${kubernetes[@]}" \
	--set kubernetes.deny_policies=east/istio-system/quorate-deny
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east

# ---- A node that was removed before there was a window ----

denies_cup() { # true|false
	holds ".spec | tostring | contains(\"/sa/cup\") == $1" <api-east/istio-system.quorate-deny.json
}

must "north joins" node_join north
node_kill north
must "it is lost and removed" wait_for 30 q member remove north
must "east issues" issue cup east shop cup
must "that workload is blocked" q revoke shop/cup
must "it gets a deny rule" wait_for 20 denies_cup true
must "the block is lifted" q revoke shop/cup --lift
must "the rule goes" wait_for 30 denies_cup false
must "the window is turned on" q_all policy set --offline-window 1h
check "the rule does not come back" stays 4 denies_cup false
check "only the members may issue offline" wait_for 15 status_of west \
	'[.members[] | select(.may_issue_until != null) | .cluster] | sort == ["east", "south", "west"]'
must "east issues again" issue pen east shop pen
check "north is not said to have issued more" json_of '.enforcement | all(.refuses)' revoke shop/pen --wait all
NODES=(east west south)

# ---- The window is turned off during an outage ----

by_new_issuer() { # account
	issue "$1" west shop "$1" && chain_split "$1" && chain_split old && ! cmp -s "$1/issuer.pem" old/issuer.pem
}
other_side() {
	wait_for 30 status_of east .quorum && q policy set --offline-window 0 --server "$(at east)" &&
		q revoke shop/old --server "$(at east)"
}

must "west issues" issue old west shop old
must "it gets a second issuer" q issuer rotate west --passphrase-file passphrase
must "and issues with that" wait_for 30 by_new_issuer cart
must "west is cut off" cut_off west
must "it signs a CRL offline" without east without south q revoke shop/cart --server "$(at west)"
must "the others turn the window off, and make its other CRL due" without west other_side
touch slow-merge
rm west.cut
must "west has a quorum, and has not merged" wait_for 30 status_of west '.quorum and .offline.since == null'
check "its CRL waits for its records" stays 3 is_valid east cart
rm slow-merge
must "it merges" heal
for name in cart old; do check "east refuses \"$name\"" wait_for 20 is_revoked east $name; done
must "west issues again" by_new_issuer later
check "its issuer goes on signing CRLs" q revoke shop/later --wait all
check "the log refused no CRL" not grep offline_crl_failed log/west

# ---- A revocation that ends the process ----

has_no_journal() { status_of west '.offline.since != null and .offline.revocations == 0'; }
ends_by_itself() { node_start west && wait_for 30 node_gone west; }

must "the window is on again" q_all policy set --offline-window 1h
must "west knows" wait_for 15 status_of west '.offline.window_s == 3600'
must "it is cut off" cut_off west
without east without south q revoke shop/poison --server "$(at west)" >/dev/null 2>&1
must "the planted fault ends it" wait_for 10 node_gone west
node_start west
check "it starts again without that revocation" wait_for 30 has_no_journal
check "and issues" wait_for 20 issue mug west shop mug

must "it journals another" without east without south q revoke shop/mug --server "$(at west)"
node_stop west
QUORATE_TEST_POISON=/sa/mug
for n in 1 2 3; do must "a new fault in that one ends start $n" ends_by_itself; done
node_start west
check "the next start says why it stops" wait_for 30 grep 'apply_held index=0 ends=3' log/west
check "it stays up, and serves the CRL that it had signed" stays 5 wait_for 10 is_revoked west mug
check "it raises the alarm" status_of west '.alarms | any(test("crashed 3 times at a record of its offline journal"))'
finish
