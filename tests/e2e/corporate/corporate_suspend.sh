#!/bin/bash
# Under a corporate anchor, a former root's issuers still lead to the anchor, and no CRL of that
# root lists them.  ztunnel accepts such a chain, so their void CRLs outlast their revocation.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")

# East publishes a CRL under the name of the till's issuer, which that issuer has not signed.
is_void() {
	awk '/BEGIN/ { n++ } { print >("crl-" n) }' east-mesh/ca-crl.pem
	local crl name
	name=$(openssl x509 -in till/issuer.pem -noout -subject)
	for crl in crl-*; do
		[ "$(openssl crl -in "$crl" -noout -issuer)" != "${name/subject/issuer}" ] ||
			openssl crl -in "$crl" -noout -CAfile till/issuer.pem 2>&1
		rm "$crl"
	done | grep 'verify failure'
}

must "a corporate root" corp_new root
must "a trust domain" corp_domain_new east root "$(publishes east)"
must "a second node" node_join west
must "its tokens are taken" cluster_keys east
must "west certifies" wait_for 20 issue till west shop till
must "east accepts that" wait_for 10 accepts east till
check "by the issuer's own CRL" not is_void
must "west is suspended" q issuer suspend west --force --yes
check "that CRL is void" is_void

must "a request for the next root" q root rotate --subject 'CN=Mesh CA G2,O=Example Corp,C=US' --csr g2.csr "${phrase[@]}"
must "the company answers" corp_answer root g2
must "step 1" q root rotate --chain g2-chain.pem --crl g2-crls.pem "${phrase[@]}"
for step in 2 3; do must "step $step" wait_for 10 q root rotate --force "${phrase[@]}"; done
must "west is removed" q member remove west
must "and stops" node_stop west
must "its issuers are revoked" q issuer revoke west "${phrase[@]}"
check "the void CRL stays" stays 3 is_void
finish
