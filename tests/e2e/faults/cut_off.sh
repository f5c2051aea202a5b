#!/bin/bash
# Each node finds the pods that are cut off or cannot renew, so its verdict and its metric agree with
# `status`, also among more certificates than the command reads.
# shellcheck disable=SC2317,SC2016 # functions that wait_for calls, and variables of jq
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit

of_node() { # node filter
	https "$1" /v1/status --cert admin/operator.pem --key admin/operator.key | holds "$2"
}
agrees() { # node state [pattern of the summary]
	local said
	said=$(q status --server "$(at "$1")" -o json | holds .health.summary) &&
		echo "the command: $said; the node: $(of_node "$1" .health.summary)" &&
		[[ $said =~ is\ $2:.*${3-} ]] && [ "$(of_node "$1" .health.summary)" = "$said" ] &&
		[ "$(metric "$1" healthy)" = "$([ "$2" = healthy ] && echo 1 || echo 0)" ]
}
pod() { # node name
	request "$2" "$(token east shop till --pod "till-$2" --pod-uid "uid-$2")" --server "$(at "$1")"
}
has_issued() { # number
	[ "$(wc -l <ack)" -gt "$1" ]
}

must "a trust domain in east" domain_new east --offline-window 72h
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are accepted" cluster_keys east
must "pod a has a certificate of east" wait_for 20 pod east a
must "pod b has one of south" wait_for 20 pod south b
check "nothing is cut off" wait_for 30 of_node east '.cut_off.workloads == 0 and .unrenewed == []'

# ---- A pod whose earlier certificate is logged later ----

must "west stops first" node_stop west
must "south stops too" node_stop south
must "east goes offline alone" wait_for 20 status_of east '.offline.since != null'
must "pod b has a certificate of east's journal" wait_for 20 pod east b
must "east stops" node_stop east
node_start west
node_start south
must "pod b renews at south" wait_for 30 pod south b
node_start east
must "east merges its journal" wait_for 30 status_of east '.quorum and .offline.journaled == 0'

# ---- Behind more certificates than the command reads ----

must "load begins" load_start east "${ADDR[east]}:8443"
must "20,500 certificates follow" wait_for 300 has_issued 20500
kill "${PID[load]}"
must "pod a renews, which makes it look new" pod east a
must "south is removed" q member remove south
must "south stops" node_stop south
must "south's issuer is revoked" q issuer revoke south --passphrase-file passphrase
for n in east west; do
	check "$n, its metric and the command name the workload" wait_for 30 agrees "$n" degraded 'pods of shop/till got'
done
check "the node lists the pod" of_node west '[.cut_off.pods[].pod] == ["till-b"] and .cut_off.more_pods == 0'
must "west leads, so that its stop leaves an empty entry last in the log" wait_for 20 q member transfer 2
must "west stops" node_stop west
node_start west
must "west is back" node_wait west
check "a node that has just started does not say healthy" of_node west '.health.state != "healthy"'
check "it finds the pod again" wait_for 30 agrees west degraded 'pods of shop/till got'

# ---- A pod that renews offline ----

must "west stops again" node_stop west
must "east goes offline" wait_for 20 status_of east '.offline.since != null'
must "pod b renews" wait_for 20 pod east b
check "its journaled certificate counts" wait_for 20 of_node east '.cut_off.workloads == 0'
node_start west
check "all is healthy once the log has it" wait_for 40 agrees west healthy

# ---- Workloads that cannot renew ----

must "the cluster loses their namespace" q cluster set east --namespaces pay
check "the node, its metric and the command say so" wait_for 30 agrees west degraded 'cannot renew their certificates'
must "the cluster gets it back" q cluster set east --namespaces pay,shop
check "all is healthy again" wait_for 30 agrees west healthy
finish
