#!/bin/bash
# Under the corporate anchor, an issuer that was revoked under an earlier root verifies again.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
cd "$T" || exit
phrase=(--passphrase-file "$T/passphrase")

must "a corporate CA" corp_new corp
must "a trust domain with its own anchor" corp_domain_new east corp --anchor own
must "west joins" node_join west
must "it is removed" q member remove west --force
must "and its issuers are revoked" q issuer revoke west --node 2 --force "${phrase[@]}"
must "a next root is requested" q root rotate --step 1 --subject CN=G2 --csr g2.csr --anchor corporate "${phrase[@]}"
must "and signed" corp_answer corp g2
expect 0 "its rotation names that issuer" 'the revoked issuer west of an earlier root may verify' \
	q root rotate --step 1 --chain g2-chain.pem --crl g2-crls.pem "${phrase[@]}"
finish
