#!/bin/bash
# What a node under a corporate CA writes to a real API server: ConfigMaps,
# ClusterTrustBundles and pod certificates.  The mesh has had another CA under the
# same corporate root.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # peers_need gets no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$(dirname "$0")/../corporate.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/istio_csr_lib.sh
. "$(dirname "$0")/istio_csr_lib.sh"
peers_need
world_new
CORPORATE=$T/corp/root/cert.pem API_PATH=/apis/certificates.k8s.io/v1

map() { # name: its one file, in the namespace shop
	k east GET "/api/v1/namespaces/shop/configmaps/$1" | holds -j '.data[]'
}
map_is() { # file
	map istio-ca-root-cert | cmp - "$1"
}
bundle_is() { # file
	k east GET "$API_PATH/clustertrustbundles/quorate.io:workload:roots" | holds -j .spec.trustBundle | cmp - "$1"
}
pod_has() { # request: a chain that leads to the corporate root, with the ConfigMap's CRLs
	k east GET "$API_PATH/namespaces/shop/podcertificaterequests/$1" |
		holds .status.certificateChain >"$T/chain.pem" && map istio-ca-crl >"$T/crls.pem" &&
		openssl verify -x509_strict -crl_check_all -CRLfile "$T/crls.pem" -CAfile "$CORPORATE" \
			-untrusted "$T/chain.pem" "$T/chain.pem"
}
restart() {
	node_stop east && node_start east && node_wait east
}

must "the company has a root" corp_new root
must "and an issuing CA" corp_new issuing by=root
must "a cluster that a node may write to" cluster_for_node east
must "a pod" pod_new east shop cart
must "another program distributes the corporate root" istio_csr_writes east "$CORPORATE" default shop
must "a trust domain under that root" corp_domain_new east issuing "${kubernetes[@]}"
must "its service-account tokens are accepted" cluster_keys east

check "an alarm says that revocation is off" wait_for 15 alarms east 'revocation is not enforced'
check "no CRL cuts off the workloads of another CA under that root" stays 2 fails_with "error: 404" map istio-ca-crl
sed -i 's/^kubernetes:$/&\n  imported_crls_complete: true/' "$T/east/node.yaml"
must "the operator says that there is none" restart
check "then the CRLs come" wait_for 15 map istio-ca-crl

must "the other program's ConfigMaps are deleted" kubectl --context east delete configmaps -A \
	--field-selector metadata.name=istio-ca-root-cert
check "the node writes the corporate root" wait_for 20 map_is "$CORPORATE"
check "so it does in the ClusterTrustBundle" wait_for 10 bundle_is "$CORPORATE"
must "the pod asks for a certificate" pod_asks east shop cart first
check "its chain verifies, with the CRL of every CA" wait_for 15 pod_has first

must "the anchor changes" q root renew --anchor own --passphrase-file "$T/passphrase"
check "the ConfigMap follows" wait_for 15 map_is "$T/admin/root.pem"
check "and so does the ClusterTrustBundle" wait_for 10 bundle_is "$T/admin/root.pem"
finish
