#!/bin/bash
# A mesh whose istiod has a cacerts from cert-manager, under the same corporate root as
# quorate, migrates with no corporate key and no failed request.
# shellcheck disable=SC2317 # functions that check and the plan's commands call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$(dirname "$0")/../corporate.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck disable=SC2119 # the usual network
network_new
# shellcheck disable=SC2119 # the usual peers
peers_need
world_new
cd "$ROOT" || exit
# shellcheck source=tests/mesh/migrate_lib.sh
. tests/mesh/migrate_lib.sh
PLAN=(--kube-context east)
NODE_AT["east"]=$NET.101

# As Istio's own CAs, istiod's may sign no CRL.
company_new() {
	corp_new root && corp_new issuing by=root &&
		corp_new istiod by=issuing key=rsa2048 pathlen=0 usage=digitalSignature,keyCertSign
}

mesh_with_cacerts() {
	cat "$T"/corp/{istiod,issuing}/cert.pem >"$T/tls.crt" && cluster_new east &&
		helm install istio-base "$ISTIO_CHARTS/base" --kube-context east --namespace istio-system \
			--create-namespace &&
		kubectl --context east --namespace istio-system create secret generic cacerts \
			--type=kubernetes.io/tls --from-file="tls.crt=$T/tls.crt" \
			--from-file="tls.key=$T/corp/istiod/key.pem" --from-file="ca.crt=$T/corp/root/cert.pem" &&
		helm install istiod "$ISTIOD_CHART" --kube-context east --namespace istio-system \
			--set "meshConfig.trustDomain=$TRUST_DOMAIN,global.hub=none,global.tag=none" \
			"${ISTIO_PLAIN[@]}" && pod_next east istio-system istiod
}

# The plan's init becomes the two steps of a subordinate CA.
quorate() {
	local phrase=(--passphrase-file "$T/passphrase")
	local init=(--admin "$T/admin" --settle 0 --cheap-sealing "${phrase[@]}")
	case "$1" in
	init) command quorate "$@" "${init[@]}" --subject 'CN=Mesh CA' --csr "$T/mesh.csr" &&
		corp_answer issuing mesh &&
		command quorate "$@" "${init[@]}" --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem" ;;
	root | issuer) command quorate "$@" "${phrase[@]}" ;;
	*) command quorate "$@" ;;
	esac
}

must "images" istio_images
must "the company has a PKI" company_new
must "a mesh below it" mesh_with_cacerts
must "Services lead to their endpoints" proxy_start east istiod
must "a namespace with injection" shop_new east
must "a server" deployment east till
must "a client" deployment east cart
must "only mTLS, on ever new connections" rules east
client east cart
check "the client reaches the server" wait_for 20 client_asks east
asking east &

step 1 "a node of quorate comes into the mesh"
step 2 "it learns the cluster's name"
check "the mesh gets no CRLs, which would lack istiod's" published east 1 0
must "step 3 is next" wait_for 20 next_is 3
check "and needs no corporate key" file_holds "$T/plan" '.steps[2].command | test("--ca-key|--anchor") | not'
must "istiod's CA is imported" follow 3
step 4 "new pods ask quorate"
step 5 "all workloads are restarted"
step 6 "istiod is no CA any more"
step 7 "the old CA's stand-in goes"
check "every namespace has the corporate root, and four CRLs" wait_for 20 published east 1 4
check "nothing is left to do" plan '.steps | all(.state == "done")'

check "the server has a certificate of ours" logged_serial east till
check "the client, too" logged_serial east cart
no_request_failed
must "the server is revoked" quorate revoke "$(identity shop till)"
check "the client refuses it" wait_for 30 finds_revoked "${POD[east/shop/cart]}" client_asks east
finish
