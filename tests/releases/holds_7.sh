# shellcheck shell=bash
# The checks of tests/e2e/releases/fixtures.sh for what history_7.sh left in a fixture.

# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"

strict_profile_issues() { # node
	csr new '/OU=Team B' email:bo@shop.example && vault_sign "$1" new "$(<tokens/mail.secret)" sign/mail &&
		openssl x509 -in new/leaf.pem -noout -subject -nameopt RFC2253
}

shared_issuer_signs() { # node
	csr new / DNS:c.shop.example && vault_sign "$1" new "$(<tokens/long.secret)" sign/long &&
		chain_verify new && cmp new/issuer.pem certs/good-long-lived/issuer.pem
}

ocsp_answers() { # node certificate status
	openssl ocsp -issuer "certs/$2/issuer.pem" -cert "certs/$2/leaf.pem" -CAfile admin/root.pem \
		-no_nonce -no_proxy "${ADDR[$1]}" -url "http://${ADDR[$1]}:8080/ocsp" >ocsp.txt &&
		grep "leaf.pem: $3" ocsp.txt
}

add_shared_crl() { # node: /crl.pem leaves it out
	curl -sSf --noproxy '*' "http://${ADDR[$1]}:8080/crl/nodes.shared.pem" >>crls.pem
}

history_holds_7() { # when node
	check "$1: a long service account gets a certificate" \
		request new "$(token east shop "$(printf 'a%.0s' {1..100})")"
	check "$1: it verifies under the corporate root" corporate_verify new "$2"
	check "$1: the uploaded corporate CRL is published" publishes "$2" issuing
	expect 1 "$1: a blocked machine gets nothing" 'machine is revoked' \
		request new "$(token east shop fresh --machine m1)"
	expect 1 "$1: a blocked namespace gets nothing" 'namespace.*(blocked|revoked)' request new "$(token east lab fresh)"
	expect 1 "$1: a blocked cluster gets nothing" 'cluster.*(blocked|revoked)' request new "$(token mars shop fresh)"
	expect 0 "$1: the strict profile sets the subject" 'OU=Team B,O=Shop,C=DE' strict_profile_issues "$2"
	check "$1: the ACME challenge keeps its validation time" as_reported challenge report_challenge "$2"
}

# A restored node has none of the keys that these need.
cluster_holds_7() { # when
	local n
	expect 22 "$1: the Vault token stays revoked" 'token was revoked' \
		https west /v1/auth/token/lookup-self -H "X-Vault-Token: $(<tokens/logged-out)"
	for n in east west south; do
		check "$1: $n has the shared issuer's key" wait_for 20 shared_issuer_signs "$n"
	done
	check "$1: OCSP reports an old revocation" wait_for 20 ocsp_answers west revoked-vault revoked
	check "$1: the journal is merged as the release merges it" wait_for 30 as_reported merged report_merged
	check "$1: the journal's revocation is on a CRL" wait_for 20 is_revoked east certs/waiting-till
	check "$1: another node renews a journaled certificate" renew new certs/waiting-renewed south
}

# A node merges before any finalization, so only this brings an old journal to a newer level.
journal_is_submitted() { # when
	must "$1: the upgrade is finalized" wait_for 20 both_sign_restored upgrade finalize
	check "$1: west's journal is submitted at level $NEWEST_LEVEL" \
		holds '., .logged == 3 and .refused == 0' <<<"$(q journal submit west -o json)"
	from_level 8 offline_crl_is_submitted "$1"
}

both_sign_restored() { # command...
	local -x QUORATE_SERVER
	QUORATE_SERVER=$(at restored)
	rm -rf order-*.pem bob-restored && cp -a bob bob-restored || return
	q "$@"
	q sign order-*.pem --yes --identity bob-restored && q submit order-*.pem
}

requests_before_finalization() {
	expect 1 "the release's request is refused with one signature" 'signature' q submit requests/half-signed.pem
	expect 0 "this build shows and signs it" 'a\.shop\.svc' q sign requests/half-signed.pem --yes --identity bob
	check "it is accepted with two" q submit requests/half-signed.pem
	expect 0 "its profile exists" waiting-a q profile list
}

requests_after_finalization() {
	check "the release's request for a lift is signed after finalization" \
		q sign requests/lift.pem --yes --identity bob
	check "the lift is accepted" q_all submit requests/lift.pem
	check "its identity gets a certificate" request new "$(token east waiting lifted)"
	expect 1 "a change of trust that waited through finalization is void" 'changed after this approval request' \
		q submit requests/signed.pem
}

origin_holds_at() { # name level
	node_start east
	must "$1, level $2: the node is ready" node_wait east
	check "$1, level $2: that level is active" level_is east "$2"
	check "$1, level $2: the history is as reported" \
		as_reported "$1" report_domain "$(jq .index "reported/$1-head.json")"
	check "$1, level $2: the node issues" wait_for 20 issues east
	check "$1, level $2: it renews an old certificate" renew new "$T/good" east
	from_level 8 origin_holds_8 "$@"
	from_level 9 origin_holds_9 "$@"
}

origin_holds() { # name
	local -x SKEW_FILE=$T/clock
	clock_rewind
	check "$1: the snapshot verifies as reported" as_reported "$1-snapshot" \
		q log verify --all "$T/snapshot" --root "$T/admin/root.pem" -o json
	origin_holds_at "$1" "$LEVEL"
	must "$1: the upgrade is finalized" wait_for 20 q upgrade finalize
	must "$1: the node stops" node_stop east
	origin_holds_at "$1" "$NEWEST_LEVEL"
	must "$1: the node stops again" node_stop east
}

origins_hold() {
	local name
	for name in $(origin_names); do in_origin "$name" origin_holds "$name"; done
}
