#!/bin/bash
# `recover --alone` is run on both sides of a partition.  After the heal both
# nodes say so, and neither stops issuing on the other's word.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
must "a partition can be made" preload_make cut
TIED+=(env "LD_PRELOAD=$B/tests/cut.so" "CUT_FILE=$T/cut")
declare -A OTHER=([east]='2 \(west\)' [west]='1 \(east\)')

on() { # side command...: as the operator of that side
	QUORATE_IDENTITY=$T/admin-$1 "${@:2}"
}

is_split() { # side
	on "$1" alarms "$1" "^split brain: node ${OTHER[$1]} and this node have removed each other"
}

gauge_is() { # node name value
	[ "$(metric "$1" "$2")" = "$3" ]
}

must "a trust domain in east" domain_new east
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)
must "a workload has a certificate" request "$T/before" "$tok"

# ---- The partition ----

touch "$T/cut"
node_kill west
must "east has no quorum" wait_for 10 status_of east '.quorum == false'
expect 1 "and cannot issue" 'no quorum' request "$T/none" "$tok" --server "$(at east)"
check "which its status shows" status_of east '.members[] | select(.self) | .issuing == false'
expect 0 "with the reason" '^not issuing here: no leader' q status --server "$(at east)"
node_kill east
for n in east west; do
	cp -a "$T/admin" "$T/admin-$n"
	must "$n goes on alone" on $n q recover --data "$T/$n" --alone --yes
	same "and its operator asks no other node" "$(at $n)" "$(cat "$T/admin-$n/servers")"
	node_start $n
	must "it is ready" node_wait $n
	check "and cannot know of the other" on $n status_of $n '.alarms == []'
done

# ---- The heal ----

rm "$T/cut"
for n in east west; do
	check "$n finds out" wait_for 15 is_split $n
	check "its status has the facts" on $n status_of $n \
		'.split_brain and (.removed_running | map(.may_issue)) == [true] and
		 .removed_by == [.removed_running[].id]'
	check "its metrics show it" wait_for 5 gauge_is $n split_brain 1
	check "and its log" grep -q 'split_brain' "$T/log/$n"
	check "it stays ready" node_ready $n
	check "and issues" request "$T/$n-leaf" "$tok" --server "$(at $n)"
done
on east q revoke "$(identity shop cart)" --wait all --server "$(at east)" >"$T/revoke" 2>&1 &
revoke=$!
check "the alarm is steady" stays 12 is_split west
on west transcript_soon status-split-brain 0 status
same "and is logged once" 1 "$(grep -c split_brain "$T/log/west")"
check "revoke --wait all fails" exits 1 wait $revoke
check "names the node that may still issue" \
	grep -E 'revoked and logged, but node 1 has removed node 2 \(west\), which is still running' "$T/revoke"
check "and does not claim every node" no_match 'Every node' "$T/revoke"
check "for west does issue to that workload" request "$T/still" "$tok" --server "$(at west)"

for n in east west; do node_kill $n; done
for n in east west; do node_start $n; done
for n in east west; do
	check "$n finds out again after both restart" wait_for 15 is_split $n
done

# ---- East is chosen ----

chain_split "$T/still"
expect 0 "what only west issued can be saved" "$(serial_of "$T/still/leaf.pem")" \
	on west q cert list --all --server "$(at west)" -o json
must "west is stopped" node_stop west
check "the alarm ends" wait_for 15 on east status_of east '.alarms == [] and (.split_brain | not)'
check "in the metrics too" wait_for 5 gauge_is east split_brain 0
expect 0 "a revocation reaches every node again" 'Every node publishes' \
	on east q revoke "$(identity shop cart)" --wait all --server "$(at east)"
export QUORATE_IDENTITY=$T/admin-east
issuer=$(openssl x509 -in "$T/still/issuer.pem" -noout -ext subjectKeyIdentifier |
	tail -n 1 | tr -d ' :' | tr 'A-F' 'a-f')
rm -r "$T/west"
must "west's cluster joins with a new node" node_join west
must "the old node's issuer is revoked" q issuer revoke "$issuer" --passphrase-file "$T/passphrase"
check "which revokes what only west issued" wait_for 10 is_revoked east "$T/still"
check "the new node issues" request "$T/new" "$(token east shop till)" --server "$(at west)"
check "and no alarm is left" wait_for 10 status_of east '.alarms == []'
finish
