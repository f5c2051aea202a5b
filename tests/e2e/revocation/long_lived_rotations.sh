#!/bin/bash
# A shared issuer's first certificate names no CRL, and leads to the corporate root however often
# the mesh's root is rotated.  Its revocation must reach the clients that still get that chain.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
cd "$T" || exit 1
# shellcheck source=tests/long_lived.sh
. "$ROOT/tests/long_lived.sh"
phrase=(--passphrase-file "$T/passphrase")

rotate() { # generation: an hour after the one before
	clock_set $(($1 * 3600)) && wait_for 30 gets "hour$1" east &&
		q root rotate --subject "CN=Mesh CA G$1" --csr "g$1.csr" "${phrase[@]}" &&
		corp_answer root "g$1" days=1500 &&
		q root rotate --chain "g$1-chain.pem" --crl "g$1-crls.pem" "${phrase[@]}" &&
		q root rotate --force "${phrase[@]}" && wait_for 20 q root rotate --force "${phrase[@]}"
}

fetch_crl() { # the one that the first certificate names
	curl --noproxy '*' -fsS -o /dev/null \
		"$(openssl x509 -in first/leaf.pem -noout -ext crlDistributionPoints | grep -o 'http.*')"
}

must "the clock can be moved" clock_make
must "a corporate root" corp_new root
must "a trust domain below it" corp_domain_new east root days=1000
url=http://${ADDR[east]}:8080
must "a shared issuer without a CRL URL" q issuer share "${phrase[@]}"
must "a profile" q profile set web --door vault --dns '*.shop.example' --ttl-max 398d --crl "$url"
must "with a client" q profile admit web app --new-secret secret
must "a certificate" wait_for 30 gets first east
must "later issuer certificates name a CRL" q policy set --issuer-crl-url "$url"
must "the root is rotated" rotate 1
must "and again" rotate 2
check "the first chain still verifies" openssl verify -CAfile corp/root/cert.pem -untrusted first/chain.pem first/leaf.pem
check "its certificate's CRL is served" fetch_crl
must "the issuer is revoked" q issuer revoke nodes.shared "${phrase[@]}"
check "that CRL no longer vouches for the certificate" wait_for 10 fails_with 404 fetch_crl

must "a shared issuer with a CRL URL from the start" q issuer share "${phrase[@]}"
rm -r first
must "a certificate of that one" wait_for 30 gets first east
must "the root is rotated once more" rotate 3
check "its CRL is served" fetch_crl
must "that issuer is revoked too" q issuer revoke nodes.shared "${phrase[@]}"
check "after one rotation, too, the CRL no longer vouches" wait_for 10 fails_with 404 fetch_crl
finish
