#!/bin/bash
# Primary-remote with two nodes, no witness node, and an offline window.  The nodes
# are cut apart and restarted, and the mesh starts new workloads in both clusters.
# One is revoked on one side only; after the heal, Envoy refuses the certificate
# that the other side issued to it.  Then one node serves both clusters alone.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # variables of jq
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/mesh/remote_lib.sh
. "$(dirname "$0")/remote_lib.sh"
network_new
peers_need
world_new
till=$NET.121 cart=$NET.122 # till runs in the primary, cart in the remote

must "a reader has the charts and images" remote_reader_new
remote_nodes_new 's/cluster=primary/&,ambient=true/'
remote_mesh_new
must "connections get a limited duration" typed_shared DestinationRule s/60s/2s/
must "except those to istiod" typed DestinationRule
must "Envoys subscribe to CRLs" typed_shared revocation.yaml
expect 0 "istio-system is left to the primary, for ztunnel" 'already in effect' \
	env -C "$T" quorate cluster set-jwks primary --from-node --namespaces '*,istio-system'

# ---- The nodes are cut apart, and restart ----

starts_offline() { # node
	pod_start "$1" "$1" quorate-system/quorate-0 "${ADDR[$1]}"
	wait_for 40 is_offline "$1" && cut_off "$1" && wait_for 30 pod_ready "$1" quorate-system/quorate-0
}
crls_in() { # namespace of the remote
	k remote GET "/api/v1/namespaces/$1/configmaps/istio-ca-crl" | holds '.data["ca-crl.pem"]'
}
has_crls() { # namespace of the remote
	crls_in "$1" | grep 'BEGIN X509 CRL'
}
another_node_writes() { # namespace of the remote, difference to its index
	k remote GET "/api/v1/namespaces/$1/configmaps/istio-ca-crl" | jq --argjson by "$2" '
		del(.metadata.managedFields) | .data["ca-crl.pem"] = "by another node"
		| .metadata.annotations["quorate.io/crl-index"] |= (tonumber + $by | tostring)' |
		kubectl --context remote apply --server-side --field-manager quorate -f -
}
istiod_serial() {
	k primary GET /api/v1/namespaces/istio-system/secrets/istiod-tls | holds '.data["tls.crt"] | @base64d' |
		openssl x509 -noout -serial
}
istiod_renewed() {
	local now
	now=$(istiod_serial) && [ "$now" != "$before" ]
}

for n in primary remote; do must "$n is cut off" cut_off $n; done
for n in primary remote; do must "$n goes offline" wait_for 20 is_offline $n; done
must "the remote's node stops" node_stop remote
must "a namespace has newer CRLs than that node" another_node_writes default 1
must "another has older ones" another_node_writes quorate-system -1
must "the node starts again, offline" starts_offline remote
check "it replaces the older CRLs" wait_for 10 has_crls quorate-system
same "and keeps the newer" "by another node" "$(crls_in default)"
must "the primary's node stops" node_stop primary
before=$(istiod_serial)
must "it starts offline too" starts_offline primary
check "and renews istiod-tls" wait_for 15 istiod_renewed

# ---- New workloads, in new namespaces ----

pod_certificate_issued() { # request
	k primary GET "/apis/certificates.k8s.io/v1/namespaces/shop/podcertificaterequests/$1" |
		holds '.status.conditions[0].type == "Issued"'
}
has_subscribed() { # address: its Envoy has roots and CRLs from a node
	ip netns exec "pod-$1" curl -sS 'http://127.0.0.1:15000/config_dump?resource=dynamic_active_secrets' |
		holds '.configs[] | select(.name == "ROOTCA") | .version_info | test("^[0-9]+([.][0-9]+)*$")'
}
primary_asked_for_cart() {
	request "$T/cart" "$T/tokens/cart" --server "$(at primary)" 2>&1
}

for c in primary remote; do must "$c gets a new namespace" shop_with_cart $c; done
must "the remote's node writes its ConfigMaps" wait_for 10 has_crls shop
must "a pod starts in the primary" remote_workload primary till "$till"
must "the primary has a pod of cart" pod_new primary shop cart
must "with a token" pod_token primary shop cart "$T/tokens/cart"
must "its kubelet asks for a certificate" pod_asks primary shop cart first
check "and gets it" wait_for 10 pod_certificate_issued first
must "a ztunnel runs beside it" pod_new primary istio-system ztunnel
must "with a token too" pod_token primary istio-system ztunnel "$T/tokens/ztunnel"
expect 0 "it gets the pod's certificate" 'grpc-status: 0' agent_asks cart primary

# ---- A revocation on one side ----

must "operators cannot reach the remote's node" filter remote -A INPUT -p tcp --dport 8444 -j REJECT
must "they revoke cart at the primary's" approved revoke "$(identity shop cart)" --server "$(at primary)"
must "they can reach it again" filter remote -D INPUT -p tcp --dport 8444 -j REJECT
expect 1 "the primary's node refuses cart" 'is revoked' primary_asked_for_cart
must "a pod of cart starts in the remote" remote_workload remote cart "$cart"
must "the primary's sidecar is ready" wait_for 60 pod_ready primary shop/till
must "so is the remote's" wait_for 60 pod_ready remote shop/cart
for pod in "$till" "$cart"; do
	check "the Envoy at $pod gets CRLs from its restarted node" wait_for 30 has_subscribed "$pod"
done
check "the remote reaches the primary" wait_for 30 ask remote "$cart"
check "the primary reaches the remote" wait_for 30 till_asks_cart
expect 0 "with mTLS" "URI=$(identity shop till)" till_asks_cart
for n in primary remote; do check "$n has been offline all along" is_offline $n; done

# ---- The heal ----

logged_offline() { # node account
	q cert find "$(identity shop "$2")" --server "$(at "$1")" -o json | holds 'length > 0 and all(.[]; .offline != null)'
}

for n in primary remote; do must "$n has its link again" filter $n -F; done
for n in primary remote; do must "$n merges its journal" wait_for 60 is_merged $n; done
check "the remote's log has what the primary issued" logged_offline remote till
check "the primary's Envoy refuses what the remote issued to cart" wait_for 60 finds_revoked till till_asks_cart
check "with a quorum, the remote's node writes every namespace again" wait_for 10 has_crls default

# ---- The remote's node stays down ----

bag=$NET.123
must "the remote's node stops for good" node_stop remote
must "the primary's goes offline" wait_for 20 is_offline primary
must "another pod starts in the remote" remote_workload remote bag "$bag"
check "its sidecar is ready" wait_for 60 pod_ready remote shop/bag
check "the primary's node has journaled its certificate" logged_offline primary bag
check "it reaches the primary" wait_for 30 ask remote "$bag"
finish
