#!/bin/bash
# A removed node that runs is noticed and told; one that is dead leaves no
# trace.  The same beside nodes of 1.0.0, which know no such message.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
release_need
world_new
must "dials can be seen" preload_make cut
TIED+=(env "LD_PRELOAD=$B/tests/cut.so" "CUT_FILE=$T/cut")

gauge_is() { # node name value
	[ "$(metric "$1" "$2")" = "$3" ]
}

has_received() { # node count
	[ "$(metric "$1" mesh_messages_received_total)" -ge "$2" ]
}

is_calm() { # node
	status_of "$1" '.alarms == [] and .removed_running == [] and .removed_by == []'
}

dials() { # node address
	grep -c "dial $2:" "$T/log/$1"
}

dials_are() { # node address count
	[ "$(dials "$1" "$2")" = "$3" ]
}

revoke_new() { # account [option...]
	request "$T/leaf" "$(token east shop "$1")" "${@:2}" >/dev/null &&
		q revoke "$(identity shop "$1")" --wait all "${@:2}"
}

must "1.0 makes a trust domain" domain_of_old east,west,south
for n in east west; do must "$n is upgraded" node_switch $n new; done
tok=$(token east shop cart)

# ---- A dead node is removed ----

node_kill south
must "south is removed" q member remove 3
check "that leaves no alarm" wait_for 5 is_calm east
before=$(dials east "${ADDR[south]}")
check "east dialed it while it was a member" test "$before" -gt 0
check "and dials it no more" stays 4 dials_are east "${ADDR[south]}" "$before"

# ---- It comes back ----

node_start_as south old
for n in east west; do
	check "$n hears it" wait_for 10 alarms $n \
		'^node 3 \(south\) was removed but is still running; it may still issue'
done
check "a metric counts it" wait_for 5 gauge_is east removed_nodes_running 1
check "and the log names it" grep 'removed_node_running.*id=3' "$T/log/east"
check "1.0 receives the notices" wait_for 10 has_received south 5
same "and holds none against the sender" 0 "$(metric south peer_impossible_total)"
node_kill south
node_start_as south new
told='^node [12] \((east|west)\) says that this node was removed'
check "this release is told" wait_for 10 alarms south "$told"
check "its /readyz says so, at its next update" wait_for 5 fails_with "$told" node_ready south
check "and its log" wait_for 5 grep told_removed "$T/log/south"
check "and a metric" wait_for 10 gauge_is south removed_by_nodes 2
check "without a quorum that is no split brain" stays 7 status_of south '.split_brain == false'
check "nor for the others" status_of east '.split_brain == false and .removed_running[0].id == 3'
check "they issue as before" request "$T/leaf" "$tok" --server "$(at east)"
must "it is stopped" node_stop south
check "the alarm ends" wait_for 15 is_calm east
check "which the log says" grep 'removed_node_silent.*id=3' "$T/log/east"

# ---- A running node is removed, and replaced at its address ----

mv "$T/south" "$T/south-old"
must "south joins anew" node_join south
must "it is removed while it runs" q member remove 4 --force
check "the others learn that it knows" wait_for 10 alarms east \
	'^node 4 \(south\) was removed but is still running; it issues nothing'
check "its own status says so" alarms south '^this node was removed by an operator'
expect 0 "revoke --wait all succeeds, with a warning" 'warning: node 4 was removed' revoke_new one
check "and does not claim every node" prints_no 'Every node' revoke_new two
node_kill south
rm -r "$T/south"
must "a new node takes its address" node_join south
check "that leaves no alarm" wait_for 15 is_calm east
rejected=$(metric south mesh_messages_rejected_total)
check "and it gets no message for the old one" stays 4 gauge_is south mesh_messages_rejected_total "$rejected"

# ---- One of three goes on alone, while the other two still run ----

node_kill east
cp -a "$T/admin" "$T/admin-east"
on_east() {
	QUORATE_IDENTITY=$T/admin-east "$@"
}
must "east goes on alone" on_east q recover --data "$T/east" --alone --yes
node_start east
check "the two report a split brain" wait_for 20 alarms west \
	'^split brain: node 1 \(east\) says that it removed this node'
check "and so does the one" wait_for 10 on_east alarms east \
	'^split brain: node 2 \(west\) was removed but is still running; it has a quorum'
for n in west south; do
	check "one member's word leaves $n ready" node_ready $n
	check "and issuing" request "$T/leaf" "$tok" --server "$(at $n)"
done
for _ in {1..20}; do request "$T/leaf" "$tok" --server "$(at east)" >/dev/null; done
expect 1 "revoke --wait all is not deceived by the longer log" 'node 1 has removed node 2' \
	revoke_new three --server "$(at west)"
finish
