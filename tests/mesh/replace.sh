#!/bin/bash
# A cluster's node is replaced: whoever catches up, is removed, or was away when
# it was, brings no old CRL back.  About 30 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
peers_need
world_new

must "a cluster that a node may write to" cluster_for_node east
must "a partition can be made" outages_make
must "a node in east" domain_new east "${kubernetes[@]}"
must "its tokens are taken" cluster_keys east
must "a node in west" node_join west
must "a workload has a certificate" request "$T/cart" "$(token east shop cart)"
must "it is revoked" q revoke "$(identity shop cart)" --wait all

# ---- What the cluster has, in the order of its versions ----

crls() {
	k east GET /api/v1/namespaces/default/configmaps/istio-ca-crl | jq -r '.data["ca-crl.pem"]'
}
refused() { # its CRLs refuse the workload
	crls >"$T/crls.pem"
	chain_current "$T/cart" "$T/crls.pem" 2>&1 | grep -q 'certificate revoked'
}
watched() { # follow every change, until the script ends
	kube_curl east -N "/api/v1/namespaces/default/configmaps?watch=1&resourceVersion=$1" |
		jq --unbuffered -r '.object | select(.metadata.name == "istio-ca-crl") |
			.data["ca-crl.pem"] | length' >>"$T/changes"
}
check "east's sidecars refuse it" refused
size=$(crls | wc -c)
watched "$(k east GET /api/v1/namespaces/default/configmaps | jq -r .metadata.resourceVersion)" 2>/dev/null &

no_less() { # no CRLs that had less in them were ever there
	awk -v least="$((size - 1))" '$1 < least { print "of " $1 " bytes"; bad = 1 } END { exit bad }' \
		"$T/changes"
}

# ---- Another node for the same cluster ----

node_name east2
must "a token for east" q token create --cluster east --out "$T/tokens/east2"
must "another node asks" q join --token-file "$T/tokens/east2" --data "$T/east2" \
	--listen "${ADDR[east2]}" --no-wait "${kubernetes[@]}"
node_start east2
must "and is approved" node_approve east
must "it votes" wait_for 20 node_voter east2
check "it brought no old CRL back" no_less

# ---- Both see what the cluster needs ----

for i in 1 2 3; do
	must "round $i: a workload has a certificate" request "$T/$i" "$(token east shop "w$i")"
	must "round $i: it is revoked" q revoke "$(identity shop "w$i")" --wait all
done
check "they do not write against each other" no_match object_overwritten "$T"/log/east*

touch "$T/east.cut"
must "the writer is cut off from its peers" wait_for 15 status_of east '.quorum | not'
must "the others issue" wait_for 15 issue late east2 shop late
must "and revoke" q revoke "$(identity shop late)" --server "$(at east2)"
has_late() {
	crls >"$T/crls.pem"
	fails_with 'certificate revoked' chain_current "$T/late" "$T/crls.pem"
}
must "the cluster gets that" wait_for 20 has_late
check "the node that is cut off does not undo it" stays 5 has_late
check "nor try to" no_match object_overwritten "$T"/log/east*
rm "$T/east.cut"
must "the partition ends" wait_for 20 status_of east .quorum
must "all agree again" q revoke "$(identity shop late)" --wait all

asked() { # how many wait for an answer
	k east GET /apis/certificates.k8s.io/v1/namespaces/shop/podcertificaterequests |
		jq '[.items[] | select(.status.conditions == null)] | length'
}
all_answered() {
	[ "$(asked)" = 0 ]
}
must "there is a pod" pod_new east shop box
must "it asks" pod_asks east shop box box-0
for i in {1..19}; do pod_asks_again east shop "box-$i" || break; done
check "all of twenty are answered" wait_for 20 all_answered
same "each of them once" 20 \
	"$(q cert find "$(identity shop box)" -o json | jq length)"

must "the first one stops" node_stop east
must "the pod asks again" pod_asks_again east shop box-20
check "and the other one answers" wait_for 15 all_answered
cp -a --sparse=always "$T/east" "$T/away"
node_start east
must "and starts" node_wait east

must "it is removed" q member remove 1 --force
QUORATE_SERVER=$(servers west,east2)
export QUORATE_SERVER
must "another workload has a certificate" request "$T/till" "$(token east shop till)"
must "it is revoked, and that waits for the cluster" \
	q revoke "$(identity shop till)" --wait all
check "that is seen" test -s "$T/changes"
quiet() { # nobody writes for two seconds
	: >"$T/changes"
	sleep 2
	[ ! -s "$T/changes" ]
}
check "one node writes, and once" quiet
must "the removed one stops" node_stop east
rm -r "$T/east" && mv "$T/away" "$T/east"
node_start east
check "nor does one that was away when it was removed" quiet
finish
