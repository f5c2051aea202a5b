#!/bin/bash
# A corporate chain that only Istio's verifiers reject: it is refused where a node serves Istio,
# and accepted without an alarm where none does.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
# RFC 5280 wants this extension critical, and Go then rejects it.
subjects=('ext=nameConstraints=critical,permitted;dirName:names' 'ext=[names]' ext=C=US 'ext=O=Example Corp')
GO_REJECTS='which Go .* rejects'
days=900

renews() {
	days=$((days + 1))
	corp_answer issuing mesh "${subjects[@]}" "days=$days" &&
		q_all root renew --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem" --passphrase-file "$T/passphrase"
}
serve_istio() { # JSON: what each member says, as east has heard it
	status_of east "(.members | map(.istio)) == $1"
}

must "a corporate CA" eval 'corp_new root && corp_new issuing by=root'
expect 1 "init refuses the chain for a node that may get a mesh, and names the way out" \
	"$GO_REJECTS.*--set kubernetes.protocols_only=true" corp_domain_init east issuing "${subjects[@]}"
expect 0 "with that setting it warns" "Warning: an Istio mesh, and any client that is written in Go, .*$GO_REJECTS.*--anchor own" \
	domain_init east --set kubernetes.protocols_only=true --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem"
node_start east
must "the node is ready" node_wait east
must "a second node, without that setting" node_join west
check "neither serves Istio, because no proxy could authenticate" wait_for 20 serve_istio '[false, false]'
expect 0 "the chain is renewed with a warning" "Warning: .*$GO_REJECTS" renews
for n in east west; do check "$n raises no alarm" stays 2 alarm_over "$n" .; done

must "a cluster's service accounts can now authenticate" cluster_keys east
check "so the second node serves Istio" wait_for 20 serve_istio '[false, true]'
check "and raises the alarm" wait_for 20 alarms west "$GO_REJECTS"
check "the first still does not" alarm_over east "$GO_REJECTS"
export QUORATE_SERVER
QUORATE_SERVER=$(at east)
expect 1 "a renewal is refused, also through the first" "$GO_REJECTS" renews
subjects=()
must "the corporate CA leaves the constraint out" renews
# Envoy rejects a CRL that repeats an extension.
key_id=$(openssl x509 -in "$T/corp/issuing/cert.pem" -noout -ext subjectKeyIdentifier | tail -n 1 | tr -d ' ')
sed 's/^crl_extensions = .*/crl_extensions = twice/' "$T/corp/issuing/config" >"$T/twice"
printf '%s\n' '[twice]' 'authorityKeyIdentifier = keyid' "2.5.29.35 = DER:30:16:80:14:$key_id" >>"$T/twice"
must "a CRL that Envoy rejects" openssl ca -batch -config "$T/twice" -gencrl -crldays 7 -out "$T/twice.crl"
expect 1 "the first node refuses it, for the second's sake" 'Envoy' q crl upload "$T/twice.crl" --server "$(at east)"
node_stop west && node_stop east && node_start east
check "a node that has not been heard counts as serving Istio" wait_for 20 serve_istio '[false, true]'
finish
