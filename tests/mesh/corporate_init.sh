#!/bin/bash
# Both steps of init under a corporate CA, for a first node that the Helm chart
# installed.  The API server is real, and the pod runs.  About 25 s.
# shellcheck disable=SC2119 # these functions take no argument
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
network_new
peers_need
world_new

init() {
	quorate init --admin "$T/admin" --settle 0 --passphrase-file "$T/passphrase" \
		--cheap-sealing --subject 'CN=Mesh CA,O=Example Corp' "$@"
}
has_secret() {
	kubectl --context east -n quorate-system get secret quorate-identity
}
step_2=(--kube-context east --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem")

must "a corporate root" corp_new root
must "an image" image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated"
check "a request needs no cluster yet" init --trust-domain "$TRUST_DOMAIN" --csr "$T/mesh.csr"
must "east has the chart" chart_install east "$NET.101" --set "address=$NET.101"
check "and can take its settings from the chart" init --kube-context east --csr "$T/again.csr"
expect 1 "the node is told nothing so far" NotFound has_secret
must "the corporate CA answers the first request" corp_answer root mesh days=70

must "the node runs" wait_for 60 port_open "$NET.101" 9090
pod_kill east quorated STOP
quorate init --admin "$T/admin" --passphrase-file "$T/passphrase" "${step_2[@]}" >"$T/log/interrupted" 2>&1 &
check "the second step begins" wait_for 20 has_secret
{ kill -KILL $! && wait $!; } 2>/dev/null
pod_kill east quorated CONT
expect 0 "it is interrupted, and repeated" 'under +CN=Example root CA' init "${step_2[@]}"
check "the node is ready" node_wait east
expect 1 "it is not done twice" 'finished trust domain' init "${step_2[@]}"

must "there is a pod" pod_new east shop cart
must "with its token" pod_token east shop cart "$T/tokens/cart"
check "it gets a certificate" wait_for 20 request "$T/cart" "$T/tokens/cart"
check "which verifies under the corporate root" openssl verify \
	-CAfile "$T/corp/root/cert.pem" -untrusted "$T/cart/chain.pem" "$T/cart/chain.pem"

delegated_end() {
	kubectl --context east -n istio-system get secret cacerts -o jsonpath='{.data.ca-cert\.pem}' |
		base64 -d | openssl x509 -noout -enddate
}
must "Istio's namespace" eval 'kubectl --context east create namespace istio-system --dry-run=client -o yaml |
	kubectl --context east apply -f -'
must "istiod may have a CA for 90 days" q policy set --delegated-ttl 90d
check "it gets one" q issuer delegate --kube-context east --passphrase-file "$T/passphrase"
alike "which ends with the chain" "$(openssl x509 -in "$T/mesh.pem" -noout -enddate)" "$(delegated_end)"
finish
