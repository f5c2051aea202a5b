#!/bin/bash
# Future issuers follow a rotation and a revocation, with two nodes, a corporate root and
# two signatures.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")

issuers() { # jq-expression
	q issuer list -o json | holds ".issuers | $1"
}
new_issuer_has() { # node pattern: it signs with another issuer than the last time
	request "$T/leaf" "$(token east shop cart)" --server "$(at "$1")" && chain_split leaf &&
		exits 1 cmp leaf/issuer.pem "$1.issuer" &&
		openssl x509 -in leaf/issuer.pem -noout -text | grep "$2" && cp leaf/issuer.pem "$1.issuer"
}
api_signed_by() { # node cluster
	openssl s_client -connect "$(at "$1")" </dev/null 2>/dev/null | grep "^issuer=.*$2 issuer"
}

touch east.issuer west.issuer
must "a clock that can be set" clock_make
must "a corporate root" corp_new root
must "with a long-lived CRL" corp_crl root days=1000
must "a trust domain under it" corp_domain_new east root days=3000 --level 7
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "bob is an administrator" q operator add bob --new bob
must "two must sign" q policy set --admin-signatures 2

# ---- New extensions ----

must "issuers are to have a policy OID" approved policy set --issuer-policies 2.999.1
must "they are rotated" approved issuer rotate "${phrase[@]}"
for n in east west; do check "$n's issuer has it" wait_for 20 new_issuer_has $n 'Policy: 2.999.1'; done
check "a request of level 7 has no room for all future issuers" grep 'rotate once more' steps
must "the upgrade is finalized" approved upgrade finalize
must "they are rotated once more" approved issuer rotate "${phrase[@]}"
for n in east west; do must "$n's takes over" wait_for 20 new_issuer_has $n 'Policy: 2.999.1'; done
check "all former successors are retired" issuers 'map(select(.state == "retired")) | length == 10'
count=$(issuers length)
must "west's is rotated again" approved issuer rotate west "${phrase[@]}"
same "which takes one key" $((count + 1)) "$(issuers length)"
must "it takes over" wait_for 20 new_issuer_has west 'Policy: 2.999.1'
must "east's API certificate cannot be saved" eval 'rm east/node/api.pem && mkdir east/node/api.pem'
for days in 340 680; do
	clock_set $((days * 86400))
	for n in east west; do
		check "after $days days, $n's next issuer has it too" wait_for 30 new_issuer_has $n 'Policy: 2.999.1'
	done
done
check "east served its new ones, and logged the error" grep 'api_certificate_failed.*api.pem' log/east
rmdir east/node/api.pem

# ---- A cluster that has had two nodes ----

must "west's node is removed" approved member remove west
node_stop west
rm -r west tokens/join-west
must "another joins" approved_join west
must "it issues" wait_for 20 request "$T/leaf" "$(token east shop till)" --server "$(at west)"
for who in cart till; do expect 0 "a search by that name finds $who" "shop/$who" q cert list --issuer west; done
expect 1 "for a revocation of issuers, the name is ambiguous" 'add --node ID' q issuer revoke west "${phrase[@]}"
expect 1 "another cluster's node is refused" 'node 1 has no issuer west' q issuer revoke west --node 1 "${phrase[@]}"
expect 2 "so is a name" "expected a node's ID" q issuer revoke west --node west "${phrase[@]}"
check "one approval revokes the former node's issuers" approved issuer revoke west --node 2 "${phrase[@]}"
check "the future ones too" issuers 'map(select(.node == 2)) | max_by(.not_after).state == "revoked"'
check "and none of the new node's" issuers 'map(select(.node == 3).state) | length > 0 and all(. != "revoked")'

# ---- Clients that check no CRL (docs/runbooks/compromised-node.md) ----

stolen_issuer_verifies() {
	q bundle >bundle.pem && openssl verify -CAfile bundle.pem -untrusted mesh-chain.pem west.issuer
}
check "they still accept the revoked issuer" stolen_issuer_verifies
must "the anchor changes" approved root renew --anchor own "${phrase[@]}"
must "a new root is requested" q root rotate --subject CN=G2 --csr g2.csr "${phrase[@]}"
must "and certified" corp_answer root g2
for step in 1 2 3; do
	expect 0 "the rotation takes step $step" "Step $step of 3" approved root rotate --force --chain g2-chain.pem "${phrase[@]}"
done
expect 2 "now they refuse it" 'verification failed' stolen_issuer_verifies

# ---- The first node has no join token, and so no list of servers ----

must "east's issuers are revoked" approved issuer revoke east --force "${phrase[@]}"
check "west certifies its API" wait_for 30 api_signed_by east west
finish
