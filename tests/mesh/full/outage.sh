#!/bin/bash
# Real pods in two clusters that lose their link twice.  The first time they issue and
# revoke offline, and merge.  The second time the primary recovers alone, and the remote
# rejoins.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/full/two_lib.sh
. "$(dirname "$0")/two_lib.sh"
full_world_new
two_clusters_new
two_nodes_new

# ---- The installation ----

for c in primary remote; do
	check "the $c's seal key is external" status_of $c '.seal_key == "external"'
	check "its volume gives away no private key" prints_nothing keys_on_volume $c
done
expect 0 "the remote's node has logged what it waited for" 'submit the approval request' ours remote logs quorate-0
must "a pod in the remote gets a certificate under the corporate root" gets_certificate remote cart
check "a node has fetched the corporate CRL" wait_for 30 grep 'GET /issuing/crl.der.* 200' "$T/log/company"

# ---- Offline ----

must "the link is cut" link_cut
for c in primary remote; do must "the $c's node goes offline" wait_for 30 is_offline $c; done
must "the remote's pod is evicted" k remote POST /api/v1/namespaces/quorate-system/pods/quorate-0/eviction \
	'{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "quorate-0"}}'
must "its successor is ready without a quorum" node_pod_ready remote
must "a new pod starts in the primary" gets_certificate primary till
must "a new pod starts in the remote" gets_certificate remote bag
must "both administrators revoke the remote's" approved revoke shop/bag
for c in primary remote; do
	check "the $c's CRLs list it" wait_for 30 revoked_in $c bag
	check "they accept the primary's pod" accepted_in $c till
done
must "the revoked account gets another pod" shop_pod_new primary bag bag
check "an event says why it waits" wait_for 30 shop_pod_told primary bag revoked
for c in primary remote; do check "the $c's node is still offline" is_offline $c; done

# ---- The merge ----

must "the link is back" link_heal
for c in primary remote; do must "the $c's node merges its journal" wait_for 60 is_merged $c; done
check "the primary's log has what the remote issued" in_log primary bag
check "the remote's log has what the primary issued" in_log remote till
check "both have the same tree" wait_for 20 heads_equal primary,remote
for c in primary remote; do
	check "the revocation stays on the $c's CRLs" revoked_in $c bag
	check "the kubelet has not restarted its node" never_restarted $c
done

# ---- recover --alone ----

must "the link is cut again" link_cut
must "the remote's node goes offline" wait_for 30 is_offline remote
must "it issues to one more pod" gets_certificate remote box
expect 1 "the primary's recovery writes a request" 'add --approval order-' \
	recovery $'alone --kube-context primary --yes\n'
must "its node is ready again while the request waits" node_pod_ready primary
must "it issues meanwhile" gets_certificate primary shelf
expect 0 "bob sees who is removed" "node 2 of cluster remote at ${ADDR[remote]}:7700" bob_signs_recovery
expect 0 "the primary recovers alone" 'Recovery is complete' recovery 'alone --kube-context primary --yes --approval'
rm "$T"/reader/order-*.pem
must "its node is ready" node_pod_ready primary
must "it has a quorum, and merges its journal" wait_for 30 is_merged primary
same "it is the only voter" '[1]' "$(voters)"
check "its log has what it issued meanwhile" in_log primary shelf
same "no recovery pod is left" pod/quorate-0 "$(ours primary get pods -o name)"

# ---- recover --rejoin ----

must "the link is back" link_heal
must "both administrators bring the remote back" typed_approval recovery 'recover --rejoin'
two_nodes_ready
same "it is a new node" '[1,3]' "$(voters)"
check "the log has what the old one issued last" in_log primary box
check "a new pod starts in the remote" gets_certificate remote crate
check "the primary's CRLs accept it" wait_for 30 accepted_in primary crate
check "they accept the old node's certificates" accepted_in primary cart
check "except the revoked one" revoked_in primary bag
check "the remote's volume gives away no private key" prints_nothing keys_on_volume remote
finish
