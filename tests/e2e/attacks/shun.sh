#!/bin/bash
# A member that nobody is to listen to: alive, even the leader, and one that lies.
# The others do without it at once, and remove it through the log.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new

must "a trust domain in east" domain_new east
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)

id_of() { # cluster
	status_of "$1" .id
}

others() { # than this one
	local n
	for n in east west south; do [ "$n" = "$1" ] || echo "$n"; done
}

# shellcheck disable=SC2317 # functions that wait_for calls
shuns() { # node cluster: nothing is heard of it either
	status_of "$1" ".members[] | select(.cluster == \"$2\") |
		.shunned and (.reachable | not)"
}

# shellcheck disable=SC2317
leads_without() { # node cluster
	local l
	l=$(leader "$1") && [ "$l" != "$2" ]
}

must "somebody leads" wait_for 5 leader east
old=$(leader east)
mapfile -t rest < <(others "$old")

# ---- A follower, and back ----

away=${rest[0]}
expect 0 "a follower is shunned" "Node $(id_of "$away") is isolated until" \
	q member shun "$(id_of "$away")"
for n in $(others "$away"); do
	check "$n does not listen to $away" wait_for 5 shuns "$n" "$away"
	same "and counts it" 1 "$(metric "$n" members_shunned)"
done
expect 0 "status says what to do" 'ALARM.*node.* is isolated.*member remove' \
	q status --server "$(at "$old")"
expect 1 "another list would forget it" 'is isolated, and this command would end its isolation' \
	q member shun "$(id_of "${rest[1]}")" --server "$(at "$old")"
expect 1 "two of three are too many" 'would leave no majority' \
	q member shun "$(id_of "$away")" "$(id_of "${rest[1]}")"
expect 1 "who is no member cannot be shunned" 'there is no node 9' \
	q member shun "$(id_of "$away")" 9
expect 0 "it is taken back" 'No node is isolated' q member unshun
check "$away votes again" wait_for 10 node_voter "$away"
check "promise 4: all three have the same tree" \
	wait_for 10 heads_equal east,west,south

# ---- The leader ----

old=$(leader east)
id=$(id_of "$old")
mapfile -t rest < <(others "$old")
honest=$(servers "${rest[0]},${rest[1]}")
since=$(now_ms)
must "the leader is shunned" q member shun "$id"
check "the others elect" wait_for 5 leads_without "${rest[0]}" "$old"
echo "# a leader after $(($(now_ms) - since)) ms"
check "and issue" wait_for 5 request "$T/one" "$tok" --server "$honest"
expect 1 "$old issues nothing" 'has isolated this node|no quorum' \
	request "$T/none" "$tok" --server "$(at "$old")"

# On the disk: the next one to start has nobody else to ask, and the shunned one
# calls it.
node_stop "${rest[0]}"
node_stop "${rest[1]}"
node_start "${rest[0]}"
# shellcheck disable=SC2317
kept() {
	[ "$(metric "${rest[0]}" members_shunned)" = 1 ]
}
check "it is kept over a restart" wait_for 10 kept
# The metric is set before the node's first turn, which ends "starting".
must "it has started" wait_for 10 prints_no '^starting' curl -sS --noproxy '*' "http://${ADDR[${rest[0]}]}:9090/readyz"
expect 1 "with the shunned one it makes no quorum" 'no leader' \
	node_ready "${rest[0]}"
node_start "${rest[1]}"
must "the two are there again" node_wait "${rest[1]}"

since=$(now_ms)
expect 0 "the log removes it" 'no longer votes' \
	q member remove "$id" --server "$honest"
check "the others issue" request "$T/two" "$tok" --server "$honest"
took=$(($(now_ms) - since))
check "promise: within five seconds ($took ms)" test $took -lt 5000

# ---- One that lies ----

must "north joins" node_join north
id=$(id_of north)
must "north is stopped, and in other hands" node_stop north
must "the others lead" wait_for 10 leads_without "${rest[0]}" north
quorate-traitor --data "$T/north" --seconds 60 lead >"$T/lie" 2>&1 &
PID["traitor"]=$!
# shellcheck disable=SC2317
believed() {
	[ "$(status_of "${rest[0]}" .leader)" = "$id" ]
}
must "they believe that it leads" wait_for 20 believed
expect 1 "so nothing is issued" 'no quorum' \
	request "$T/none" "$tok" --server "$honest"
since=$(now_ms)
must "it is shunned" q member shun "$id"
must "and removed" wait_for 5 q member remove "$id" --server "$honest"
check "they issue again" request "$T/three" "$tok" --server "$honest"
took=$(($(now_ms) - since))
check "within five seconds ($took ms)" test $took -lt 5000
check "while it lies on" node_runs traitor
check "both have the same tree" \
	wait_for 5 heads_equal "${rest[0]},${rest[1]}"
node_kill traitor

expect 1 "one of two cannot be shunned" 'would leave no majority' \
	q member shun "$(id_of "${rest[0]}")" --server "$honest"
finish
