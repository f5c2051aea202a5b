#!/bin/bash
# Names that Kubernetes accepts and 1.0 does not, beside a real 1.0.0 node and
# after the upgrade is finalized.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
release_need
world_new
pod=$(printf 'p%.0s' {1..253})
account=$(printf 'a%.0s' {1..253})
finalize='needs feature level 7.*quorate upgrade finalize'

# shellcheck disable=SC2317 # wait_for calls it
states_equal() {
	q head --all --server "$(servers east,west)" -o json |
		holds 'length == 2 and (map([.tree_size, .root, .state_digest]) | unique | length) == 1'
}

must "1.0 makes a trust domain of two nodes" domain_of_old east,west
must "east is upgraded" node_switch east new
east=(--server "$(at east)")
long_pod=$(token east shop cart --pod "$pod")
long_account=$(token east shop "$account" --pod cart-0)

# ---- Level 6 ----

check "a pod with the longest name gets a certificate" \
	wait_for 10 request "$T/pod" "$long_pod" "${east[@]}"
check "its chain verifies" chain_verify "$T/pod"
expect 0 "1.0 has the whole name in its log" "\"$pod\"" \
	with_old q cert find "$(identity shop cart)" --server "$(at west)" -o json
expect 1 "a long service account is told to finalize" "$finalize" \
	request "$T/account" "$long_account" "${east[@]}"
expect 1 "so is its revocation" "$finalize" q revoke "shop/$account" "${east[@]}"
expect 1 "and a profile for it" "$finalize" \
	q profile set long --account "shop/$account" --dns cart.example "${east[@]}"
expect 1 "and a name that ends in a namespace with a leading digit" "$finalize" \
	q profile set digit --account shop/cart --dns cart.3scale "${east[@]}"
check "1.0 has the same log and state after these refusals" wait_for 20 states_equal

# ---- Level 7 ----

must "west is upgraded" node_switch west new
must "no member blocks level 7" wait_for 20 upgrade_status .can_finalize
must "the upgrade is finalized" q_all upgrade finalize
check "the long service account gets a certificate" \
	wait_for 10 request "$T/account" "$long_account"
check "its chain verifies" chain_verify "$T/account"
expect 0 "it has the whole name" "URI:$(identity shop "$account")\$" \
	openssl x509 -in "$T/account/leaf.pem" -noout -ext subjectAltName
check "it renews with its certificate" renew "$T/renewed" "$T/account" west
must "a profile allows it the name" \
	q_all profile set long --account "shop/$account" --dns cart.3scale
must "it has a CSR for the name" csr "$T/named" / DNS:cart.3scale
must "and gets a certificate" q request --csr "$T/named/csr.pem" \
	--token-file "$long_account" --out "$T/named/chain.pem"
must "its chain verifies" chain_verify "$T/named"
check "OpenSSL matches the name" openssl verify -CAfile "$T/admin/root.pem" \
	-untrusted "$T/named/issuer.pem" -verify_hostname cart.3scale "$T/named/leaf.pem"
must "the service account is revoked" q revoke "shop/$account" --wait all
check "its certificate is on the CRL" is_revoked east "$T/account"
must "the log is saved" q snapshot save "$T/log.saved"
check "it verifies offline" q log verify --all "$T/log.saved" --root "$T/admin/root.pem"
finish
