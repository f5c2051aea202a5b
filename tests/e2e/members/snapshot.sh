#!/bin/bash
# A snapshot on its way, and what may happen meanwhile.  About 25 s.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
short=(--set raft.compact_after=1000)

crl_has() { # node entries
	[ "$(metric "$1" crl_entries_max)" = "$2" ]
}
begun() { # node that sends: how many to north
	grep -c 'snapshot_begins peer=4' "$T/log/$1"
}

mkdir "$T/published"
must "a trust domain in east" domain_new east "${short[@]}" --set "publish.dir=$T/published"
must "east's tokens are taken" cluster_keys east
node_stop east
must "30,000 certificates of one workload are in its books" \
	quorate-fill --count 30000 --identities 1 "$T/east"
node_start east
must "and it is up" node_wait east
for n in west south; do must "$n joins" node_join "$n" "${short[@]}"; done
# One row of the state, and more than a message of the channel may have.  It
# takes each node a while: a busy machine may elect another leader meanwhile, and
# the outcome is unknown until the command is repeated.
must "and revoked" wait_for 20 q revoke "spiffe://$TRUST_DOMAIN/ns/team-0/sa/service-0" \
	--reason superseded
must "the CRL has them all" wait_for 20 crl_has east 30000
check "an alarm gives the size of all CRLs" wait_for 20 alarms east 'CRLs together take [0-9]{4} KiB'
must "east leads" q member transfer 1

# ---- The leader changes, and changes back ----

must "north asks" node_ask north "${short[@]}"
must "and is approved" node_approve north
check "east begins to send it a snapshot" wait_for 20 begun east
kill -STOP "${PID[north]}"
expect 0 "leadership goes to west" 'Node 2 is the leader' q member transfer 2
expect 0 "and back to east" 'Node 1 is the leader' q member transfer 1
kill -CONT "${PID[north]}"
check "north is ready all the same" node_wait north 60
# One of before, one of after: what was said of the first once ended the second,
# and that the third.
check "by no more than one snapshot of each term that east led" \
	test "$(begun east)" -le 2
check "and votes" wait_for 20 node_voter north
check "all four have the same tree" wait_for 10 \
	heads_equal east,west,south,north
finish
