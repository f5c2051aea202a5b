#!/bin/bash
# A lift that a quorum logs while a node is absent keeps the exit statuses, JSON and table of
# release 1.2.0.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1

is_lifted() { # namespace
	json_of "all(.what != \"$1\")" blocked --server "$(at east)"
}

# West starts once the lift is logged without it.
submit_while_west_returns() { # namespace
	local waiting
	q submit "$1.pem" --wait all --timeout 60s -o json >submitted &
	waiting=$!
	wait_for 20 is_lifted "$1" && node_start west && wait "$waiting"
}

must "a trust domain in east" domain_new east --offline-window 72h
must "west joins" node_join west
must "south joins as a witness node" node_join south --witness
must "both may issue offline" wait_for 15 status_of east '[.members[].may_issue_until | strings] | length == 2'
for name in one two three; do
	must "namespace $name is blocked" exits 4 q revoke --namespace $name --block-only
done
must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
for name in one two three; do
	must "both sign the lift of $name" asks_and_signs $name.pem revoke --namespace $name --lift
done
must "west stops" node_stop west
must "the others have a quorum" wait_for 20 status_of east .quorum

expect 0 "submit logs a lift without west" 'The lift is logged' run submit one.pem
check "and prints the request's table" grep -E 'namespace +one +' out
expect 1 "--wait all names the node that stays away" "not published it.*${ADDR[west]}" \
	q submit two.pem --wait all --timeout 1s
check "--wait all waits for a node that returns" submit_while_west_returns three
check "and says that every node has the lift" file_holds submitted '.published_everywhere'

# The operator reaches only the witness node, which has no answer about certificates.
must "namespace four is blocked" approved revoke --namespace four --block-only
must "both sign its lift" asks_and_signs four.pem revoke --namespace four --lift
must "west stops again" node_stop west
must "the others still have a quorum" wait_for 20 status_of south .quorum
must "the command can be kept from nodes" preload_make unreachable
UNREACHABLE=${ADDR[east]} LD_PRELOAD=$B/tests/unreachable.so \
	expect 0 "a logged lift succeeds although no issuing node answers" 'The lift is logged' \
	quorate submit four.pem --server "$(at south)"
check "the block has ended" is_lifted four
finish
