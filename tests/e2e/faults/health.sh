#!/bin/bash
# Every node gives the verdict on the whole trust domain, and `status` and the metric agree.  What a
# node can repair or do without raises no alarm.  chaos/verdict.go has the faults of the environment.
# shellcheck disable=SC2317,SC2016 # functions that wait_for calls, and variables of jq
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
world_new
cd "$T" || exit

metric_is() { # node name value
	[ "$(metric "$1" "$2")" = "$3" ]
}
has_at_most_elections() { # number
	[ "$(metric east elections_total)" -le "$1" ]
}
is_healthy() { # node
	status_of "$1" '.health.state == "healthy"' && metric_is "$1" healthy 1
}
is_degraded() { # node pattern
	q status --server "$(at "$1")" -o json |
		holds --arg like "$2" '.health | ., .state == "degraded" and (.summary | test($like))' &&
		metric_is "$1" healthy 0
}

must "a trust domain in east" domain_new east "$(sealed east)" --offline-window 72h
must "west joins" node_join west "$(sealed west)" "$(publishes west)"
must "with key copies" q_all policy set --key-copies yes
must "west's tokens are accepted" cluster_keys west
tok=$(token west shop cart)
check "east finds the trust domain healthy" wait_for 30 is_healthy east
check "each promise of each node is kept" status_of east \
	'[.members[].promises[].kept] | length > 8 and all(. == "yes")'
check "the journal is prepared before an outage" test -f east/node/journal.bin.spare

# ---- A fault that only the other node sees ----

rm west-mesh/ca-crl.pem
check "west writes a deleted file again" wait_for 20 test -s west-mesh/ca-crl.pem
: >west-mesh/root-cert.pem
check "west writes an emptied file again" wait_for 20 test -s west-mesh/root-cert.pem
must "west has issued a certificate" wait_for 20 request till "$(token west shop till)" --server "$(at west)"
rm west-mesh/ca-crl.pem && mkdir -p west-mesh/ca-crl.pem/x
must "that certificate is revoked" q revoke shop/till
check "east reports that west cannot publish" wait_for 30 is_degraded east 'at node 2 .west.*publish.dir'
rm -r west-mesh/ca-crl.pem
check "east is healthy once west can" wait_for 30 is_healthy east

# ---- A key copy that cannot be read ----

must "both nodes could be restored" wait_for 20 all_restorable east
ln -sfn key-copy-2.bin east/node/key-copy-2.bin
must "east notices the unreadable copy" wait_for 15 grep -q key_copy_failed log/east
check "east replaces it" wait_for 30 all_restorable east
rm east/node/key-copy-2.bin && mkdir -p east/node/key-copy-2.bin/x
check "a copy that cannot be replaced is a fault" wait_for 45 is_degraded west 'has no current copy of the issuer keys of node 2'
rm -r east/node/key-copy-2.bin
check "the fault ends with its cause" wait_for 30 is_healthy west

# ---- A signer that hangs ----

signer=$(pgrep -P "${PID[west]}")
kill -STOP "$signer"
check "west leaves the load balancer" wait_for 20 fails_with 'signer has failed' node_ready west
kill -CONT "$signer"
check "west returns with its signer" node_wait west

# ---- A blocked cluster ----

must "cluster west is blocked" q revoke --cluster west --block --wait all
expect 0 "status lists the block" '^Cluster west has been blocked since' q status
check "the block is no fault" wait_for 20 status_of east \
	'.health.state == "healthy" and .deliberate[0].cluster == "west"'

# ---- A peer that is down ----

elections=$(metric east elections_total)
must "west stops" node_stop west
must "east goes offline" wait_for 20 status_of east '.offline.since != null'
check "west's promises are unknown" wait_for 10 status_of east \
	'[.members[1].promises[].kept] | length > 0 and all(. == "unknown")'
check "east counts at most the one election that west's stop began" \
	stays 4 has_at_most_elections $((elections + 1))

# ---- A copy of a node ----

cp -a west copy
node_name copy
sed -i "/^api_addresses/!s/${ADDR[west]}/${ADDR[copy]}/" copy/node.yaml
node_start west
check "a restart is not taken for a copy" wait_for 30 is_healthy east
node_start copy
check "east names the node that runs twice" wait_for 30 is_degraded east 'two processes run as node 2 .west.'
node_kill copy
check "east is healthy once the copy has stopped" wait_for 40 is_healthy east

# ---- Nothing reads a node's log ----

must "east's tokens are accepted" cluster_keys east
tok=$(token east shop cart)
must "east stops" node_stop east
mkfifo pipe
exec 7<>pipe
dd if=/dev/zero of=pipe bs=4096 oflag=nonblock 2>/dev/null
"${TIED[@]}" quorated --data "$T/east" >/dev/null 2>pipe &
PID[east]=$!
check "east starts although its standard error is full" node_wait east
check "east issues" wait_for 20 request cart "$tok" --server "$(at east)"
check "east warns of the lines that it has dropped" status_of east 'any(.warnings[]; test("has dropped [0-9]+ log lines"))'

# ---- A node that runs on deleted files ----

mv west.seal moved.seal
check "east reports that west's seal key is gone" wait_for 30 is_degraded east 'west.seal is no longer on its disk'
mv moved.seal west.seal
check "east is healthy once it is back" wait_for 30 is_healthy east
rm west/node/raft/data.mdb
check "east reports it before a restart loses west" wait_for 30 is_degraded east 'raft/data.mdb is no longer on its disk'
finish
