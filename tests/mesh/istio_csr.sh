#!/bin/bash
# A node in a cluster where another program distributes the roots: istio-csr in
# ConfigMaps, then istiod in a ClusterTrustBundle.  The API server is real.  Both
# programs are imitated by the requests that their source makes.
# shellcheck disable=SC2317 # functions that check and expect call
# shellcheck disable=SC2016 # variables of jq
# shellcheck disable=SC2119 # peers_need gets no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/istio_csr_lib.sh
. "$(dirname "$0")/istio_csr_lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$(dirname "$0")/../releases/lib.sh"
peers_need
release_need
world_new

bundle=istio.io:istiod-ca:root-cert
root=(--passphrase-file "$T/passphrase")

count_of() { # ConfigMap
	kubectl get configmaps -A --field-selector "metadata.name=$1" -o json | holds '.items | length'
}
has_no() { # ConfigMap
	[ "$(count_of "$1")" = 0 ]
}
crls_in() { # namespace: into $T/crls.pem
	kubectl -n "$1" get configmap istio-ca-crl -o json | holds '.data["ca-crl.pem"]' >"$T/crls.pem"
}
delete_all() { # ConfigMap
	kubectl delete configmaps -A --field-selector "metadata.name=$1"
}
revoked() { # account: published_everywhere and lacking; warnings in $T/warning
	request "$T/$1" "$(token east shop "$1")" >/dev/null &&
		quorate revoke "$(identity shop "$1")" --wait all -o json 2>"$T/warning" |
		holds -c '[.published_everywhere, .lacking]'
}
no_alarm() {
	status_of east '.alarms | length == 0'
}
restart() {
	node_stop east && node_start east && node_wait east
}

must "a cluster that a node may write to" cluster_for_node east
kubectl config use-context east >/dev/null
must "a namespace" kubectl create namespace shop
must "another CA" csr "$T/old" /CN=old-root '' -x509 -days 30 -addext keyUsage=keyCertSign,cRLSign
old=$T/old/csr.pem

# ---- istio-csr ----

must "istio-csr distributes that CA's root" istio_csr_writes east "$old" default shop
QUORATED["east"]=$OLD/quorated
must "a node of 1.0 in east" domain_new east --level 6 "${kubernetes[@]}"
must "its tokens are taken" cluster_keys east --namespaces '*,istio-system'
must "its roots" quorate bundle --out "$T/ours.pem"
same "a revocation is not claimed for the cluster" '[false,["east/*"]]' "$(revoked a0)"
unset 'QUORATED[east]'
must "the node is upgraded" restart
same "nor is one now" '[false,["east/*"]]' "$(revoked a)"
check "a warning has the reason" grep 'CRLs did not reach .*east/\*.*another CA' "$T/warning"

must "istio-csr gets both roots" istio_csr_writes east <(cat "$old" "$T/ours.pem") default shop
check "an alarm says why revocation is off" wait_for 10 alarms east 'revocation is not enforced.*another CA'
must "one namespace has only ours" istio_csr_writes east "$T/ours.pem" default
check "no CRL cuts off the other CA's workloads" stays 2 has_no istio-ca-crl

must "all have only ours" istio_csr_writes east "$T/ours.pem" shop
check "the CRLs come" wait_for 10 crls_in shop
same "a revocation reaches the cluster" '[true,[]]' "$(revoked b)"
crls_in shop
expect 2 "and its CRLs refuse the certificate" 'certificate revoked' chain_current "$T/b" "$T/crls.pem"
check "there is no alarm" wait_for 5 no_alarm
must "the node restarts" restart
same "and goes on" '[true,[]]' "$(revoked c)"
same "the roots are still left to istio-csr" 2 "$(count_of istio-ca-root-cert)"

must "the other root comes back" istio_csr_writes east <(cat "$old" "$T/ours.pem") default shop
check "an alarm says that the CRLs harm" wait_for 10 alarms east 'reject.*delete.*istio-ca-crl'
must "a revocation" revoked d
crls_in shop
expect 2 "CRLs that exist do not go stale" 'certificate revoked' chain_current "$T/d" "$T/crls.pem"
must "they are deleted" delete_all istio-ca-crl
check "and stay away" stays 2 has_no istio-ca-crl

# ---- istio-csr keeps the old trust anchor ----

must "the other CA is imported" quorate root import "$old" --ca-key "$T/old/key.pem" "${root[@]}"
must "istio-csr has only that root" istio_csr_writes east "$old" default shop
check "its intermediates may lack CRLs, so none come" stays 2 has_no istio-ca-crl
sed -i 's/^kubernetes:$/&\n  imported_crls_complete: true/' "$T/east/node.yaml"
must "the operator says that none does" restart
same "then a revocation reaches the cluster" '[true,[]]' "$(revoked e)"
crls_in shop
expect 2 "and a peer with only the old root refuses the certificate" 'error 23 at 0 depth' \
	openssl verify -crl_check_all -CRLfile "$T/crls.pem" -CAfile "$old" \
	-untrusted "$T/e/chain.pem" "$T/e/chain.pem"

must "the CRLs are deleted" eval 'node_stop east && delete_all istio-ca-crl'
must "the same CA without cRLSign" openssl req -x509 -key "$T/old/key.pem" -subj /CN=old-root \
	-addext keyUsage=keyCertSign -out "$T/no-crl-sign.pem"
must "is what istio-csr has" istio_csr_writes east "$T/no-crl-sign.pem" default shop
node_start east
must "the node starts" node_wait east
same "proxies would reject its CRL, so none is written" '[false,["east/*"]]' "$(revoked e2)"

# ---- istiod's ClusterTrustBundle ----

bundle_has() { # number of roots
	kubectl get clustertrustbundle "$bundle" -o json |
		holds --argjson n "$1" '[.spec.trustBundle | scan("BEGIN")] | length == $n'
}
bundle_is_old() {
	kubectl get clustertrustbundle "$bundle" -o json | holds -j .spec.trustBundle | cmp - "$old"
}
istiod_writes() {
	jq -n --arg name "$bundle" --rawfile roots "$old" '{apiVersion: "certificates.k8s.io/v1",
		kind: "ClusterTrustBundle", metadata: {name: $name},
		spec: {signerName: "istio.io/istiod-ca", trustBundle: $roots}}' |
		kubectl create --field-manager=pilot-discovery -f -
}
must "the node stops" node_stop east
sed -i '/imported_crls_complete/d' "$T/east/node.yaml"
must "a mesh without ConfigMaps" eval 'delete_all istio-ca-crl && delete_all istio-ca-root-cert'
must "has its root in a bundle" istiod_writes
node_start east
must "the node starts" node_wait east
same "a revocation is not claimed for the cluster" '[false,["east/*"]]' "$(revoked f)"
check "istiod's bundle is left alone" bundle_is_old
check "and no CRL is written" has_no istio-ca-crl
check "an alarm points to the migration" alarms east 'migrate plan'
check "quorate's own bundle is written" kubectl get clustertrustbundle quorate.io:workload:roots
must "istiod's namespace" kubectl create namespace istio-system
must "has a Secret for its certificate" kubectl -n istio-system create secret generic istiod-tls
must "and a profile for it" quorate profile set istiod --account istio-system/istiod \
	--dns istiod.istio-system.svc
check "then the bundle gets both roots" wait_for 20 bundle_has 2
must "the node restarts" restart
same "CRLs wait for the end of the migration" '[false,["east/*"]]' "$(revoked g)"
check "as the warning says" grep 'east/\*.*migrat' "$T/warning"
check "and none is written" has_no istio-ca-crl
must "the old CA is withdrawn" quorate root withdraw "${root[@]}"
check "the bundle has one root" wait_for 10 bundle_has 1
same "and a revocation reaches the cluster" '[true,[]]' "$(revoked h)"

# ---- istio-csr comes second ----

overwrites_until_alarm() {
	istio_csr_writes east "$old" shop && alarms east 'keeps overwriting.*protocolsOnly=true'
}
check "the alarm names the chart's value" wait_for 10 overwrites_until_alarm

# ---- A root rotation beside istio-csr ----

must "the node stops" node_stop east
must "istio-csr replaces its ConfigMaps" delete_all istio-ca-root-cert
must "and there is no bundle" kubectl delete clustertrustbundle "$bundle"
must "with our root" istio_csr_writes east "$T/ours.pem" default shop
node_start east
must "the node starts" node_wait east
must "a root rotation begins" quorate root rotate "${root[@]}"
check "an alarm says that istio-csr lacks the next root" wait_for 10 alarms east 'quorate bundle.*rootCAFile'
expect 1 "the next step is refused" 'east/\*.*rootCAFile' quorate root rotate "${root[@]}"
same "revocations go on" '[true,[]]' "$(revoked i)"
must "both roots" quorate bundle --out "$T/both.pem"
must "go to istio-csr" istio_csr_writes east "$T/both.pem" default shop
check "the alarm is over" wait_for 10 alarm_over east rootCAFile
expect 1 "and the step waits only for workloads" 'every node publishes the roots' \
	quorate root rotate "${root[@]}"
finish
