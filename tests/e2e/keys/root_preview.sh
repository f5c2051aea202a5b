#!/bin/bash
# `root rotate --dry-run` gives no all-clear that --force would belie: after a change of anchor,
# with long-lived certificates, and after a node has issued offline.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/long_lived.sh
. "$ROOT/tests/long_lived.sh"
look=(root rotate --dry-run)

begin() {
	world_new
	cd "$T" || exit 1
	phrase=(--passphrase-file "$T/passphrase")
	must "a clock" clock_make
}
with_outages() { # command that founds east...
	outages_make
	for name in east west south; do ln -s clock "$name.clock"; done
	must "a trust domain with an offline window" "$@" --offline-window 72h
	for name in west south; do must "$name joins" node_join "$name"; done
	must "its tokens are taken" cluster_keys east
	must "the windows are open" windows_open west
}
starts() { # account pod [node [option...]]
	local node=${3:-east}
	wait_for 30 request "$T/$2" "$(token east shop "$1" --pod "$2" --pod-uid "uid-$2")" --server "$(at "$node")" "${@:4}" &&
		curl -sS -o "$2/roots.pem" "http://${ADDR[$node]}:8080/bundle.pem"
}
accepts() { # pod peer
	openssl verify -CAfile "$1/roots.pem" -untrusted "$2/chain.pem" "$2/chain.pem"
}
announce() {
	q root rotate --subject 'CN=Mesh G2' --csr g2.csr "${phrase[@]}" && corp_answer root g2 &&
		q root rotate --chain g2-chain.pem --crl g2-crls.pem "${phrase[@]}"
}

after_anchor() { # from to
	begin
	must "a corporate CA" corp_new root
	must "a trust domain with the anchor $1" corp_domain_new east root --anchor "$1"
	must "its tokens are taken" cluster_keys east
	must "a pod starts" starts cart cart-1
	clock_set 5
	must "the anchor becomes $2" q root renew --anchor "$2" "${phrase[@]}"
	clock_set 10
	must "another starts" starts till till-1
	must "step 1" announce
	check "the dry run lists the pod that has the former anchor" json_of '[.pods[].pod] == ["cart-1"]' "${look[@]}"
	expect 0 "so does the forced step" 'could get the new root: shop/cart\.' q root rotate --force "${phrase[@]}"
	must "a pod gets a certificate under the new root" starts pay pay-1
	check "that pod does refuse it" not accepts cart-1 pay-1
	check "and the other accepts it" accepts till-1 pay-1
	check "status lists it" wait_for 20 json_of '[.cut_off.pods[].pod] == ["cart-1"]' status
}

anchor_before_upgrade() {
	begin
	must "a corporate CA" corp_new root
	must "a trust domain at level 7" corp_domain_new east root --anchor corporate --level 7
	must "its tokens are taken" cluster_keys east
	must "a pod starts" starts cart cart-1
	clock_set 5
	must "the anchor becomes own" q root renew --anchor own "${phrase[@]}"
	must "step 1" q root rotate --self-signed "${phrase[@]}"
	must "the upgrade is finalized" wait_for 20 q upgrade finalize
	check "the dry run lists the pod from before the upgrade" json_of '[.pods[].pod] == ["cart-1"]' "${look[@]}"
}

anchor_after_announcement() {
	begin
	must "a corporate CA" corp_new root
	must "a trust domain with the corporate anchor" corp_domain_new east root --anchor corporate
	must "its tokens are taken" cluster_keys east
	must "step 1" q root rotate --self-signed "${phrase[@]}"
	clock_set 90000
	must "a day later, a pod starts" starts cart cart-1
	clock_set 90005
	must "the anchor becomes own" q root renew --anchor own "${phrase[@]}"
	check "step 2 is due, and costs nothing" json_of '.step == 2 and .refusal == null and .pods == []' "${look[@]}"
	must "it needs no force" q root rotate "${phrase[@]}"
	check "status lists no pod" json_of '.cut_off.pods // [] | length == 0' status
	clock_set 180000
	expect 0 "another day later, step 3 is due" '3 of 3.*It is due now' q "${look[@]}"
}

offline_across_anchor() {
	begin
	must "a corporate CA" corp_new root
	with_outages corp_domain_new east root --anchor corporate
	must "west is cut off" cut_off west
	must "it misses a change of anchor" wait_for 20 q root renew --anchor own "${phrase[@]}"
	clock_set 90000
	must "a day later, it certifies a pod" starts cart cart-1 west
	must "the link is back" heal
	must "step 1" q root rotate --self-signed "${phrase[@]}"
	check "the dry run lists that pod" json_of '[.pods[].pod] == ["cart-1"]' "${look[@]}"
	must "offline issuance is turned off" wait_for 20 q policy set --offline-window 0
	check "the dry run still lists it" json_of '[.pods[].pod] == ["cart-1"]' "${look[@]}"
}

long_lived() {
	begin
	must "a trust domain" domain_new east
	must "a shared issuer" q issuer share "${phrase[@]}"
	must "a profile" q profile set web --door vault --dns '*.shop.example' --ttl-max 398d --crl "http://${ADDR[east]}:8080"
	must "its client" q profile admit web app --new-secret secret
	must "a long-lived certificate" wait_for 30 gets www east '{"ttl":"2160h"}'
	must "step 1" q root rotate "${phrase[@]}"
	must "step 2" q root rotate --force "${phrase[@]}"
	clock_set 90000
	expect 0 "a day later, step 3 is not called due" 'would be refused: long-lived certificates' q "${look[@]}"
	expect 0 "and the dry run names what --force would break" 'would stop working: www\.shop\.example' q "${look[@]}"
}

offline() {
	begin
	with_outages domain_new east
	cp admin/root.pem previous.pem
	must "step 1" q_all root rotate "${phrase[@]}"
	must "west is cut off" cut_off west
	must "it misses step 2" wait_for 20 q root rotate --force "${phrase[@]}"
	clock_set 90000
	must "a day later, it fills its journal" wait_for 30 quorate-load --server "${ADDR[west]}:8443" --root previous.pem \
		--token "$(token east shop job --pod job-1)" --count 3000
	must "and certifies a pod last" starts cart cart-1 west --root previous.pem
	q "${look[@]}" -o json >waited.json 2>waited.err &
	local waiting=$!
	must "the link is back" heal
	check "a dry run has waited for west" wait "$waiting"
	check "and for the merge" holds 'any(.pods[]; .pod == "cart-1")' <waited.json
	expect 0 "the merge has started the wait again" 'It is due in 2[34] hours' q "${look[@]}"

	must "the windows are open again" windows_open west
	must "west is cut off again" cut_off west
	must "it misses step 3" wait_for 20 q root rotate --force "${phrase[@]}"
	clock_set 90010
	must "and certifies a pod afterwards" starts pay pay-1 west
	same "that pod has both roots" 2 "$(grep -c BEGIN pay-1/roots.pem)"
	must "the link is back again" heal
	check "the dry run lists it" json_of 'any(.pods[]; .pod == "pay-1")' "${look[@]}"
}

part() { # function argument...: in a trust domain of its own
	("$@"; finish) || FAILED=$((FAILED + 1))
}
part after_anchor own corporate
part after_anchor corporate own
part anchor_before_upgrade
part anchor_after_announcement
part offline_across_anchor
part long_lived
part offline
finish
