#!/bin/bash
# Two clusters and a witness, as is advised for two: the disk of one is nearly
# gone while it leads, and the witness never issues.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
must "a trust domain in east" domain_new east
must "west joins" node_join west
must "south is a witness" eval 'node_ask south --witness && node_approve south'
must "and votes" wait_for 20 node_voter south
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)

# What is logged while west is down it has no room for, and would not lead.
settled() {
	local before
	before=$(status_of east .applied)
	sleep 1
	test "$(status_of east .applied)" = "$before"
}
must "all is logged that follows" wait_for 20 settled
node_stop west
sed -i '/^store:/,$d' "$T/west/node.yaml"
printf 'store:\n  map_size: 64MiB\n  reserve: 1GiB\n' >>"$T/west/node.yaml"
node_start west
low() {
	node_ready west | grep -q 'store.reserve'
}
led() {
	grep -q 'role=leader' "$T/log/west"
}
must "its disk is nearly gone" wait_for 10 low
same "its gauge shows no room" 0 "$(metric west space_left_bytes)"
check "unlike another node's" test "$(metric east space_left_bytes)" -gt 0
q member transfer 2 --server "$(at east)" >"$T/said" 2>&1
must "it gets the lead" wait_for 5 led
check "others issue all the same" wait_for 10 request "$T/cart" "$tok" \
	--server "$(at east)"
check "for it has handed on" wait_for 5 status_of east 'any(.members[]; .leader and .cluster != "west")'
transcript_soon status-disk-full 0 status
finish
