#!/bin/bash
# Nobody renewed the subordinate certificate in time: a late renewal is enough.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
pass=(--passphrase-file "$T/passphrase")
must "a clock that can be set" clock_make
must "a corporate root" corp_new root
must "a trust domain under it, for 40 days" corp_domain_new east root days=40
must "east's tokens are taken" cluster_keys east
node_kill east
clock_set $((41 * 86400))
node_start east

check "a day later, the node says what to do" wait_for 20 fails_with 'quorate root renew' node_ready east
transcript_soon status-chain-expired 0 status
expect 1 "no issuer is signed" 'the corporate chain has expired' q issuer rotate "${pass[@]}"
must "the corporate CA signs the first request again" corp_answer root mesh days=400
expect 0 "the renewal signs issuers" 'also signed 2 issuers' q root renew --chain "$T/mesh.pem" "${pass[@]}"
check "the node is ready again" node_wait east
check "a workload gets a certificate" wait_for 20 request "$T/w" "$(token east shop cart)"
check "which verifies" openssl verify -CAfile "$T/corp/root/cert.pem" -untrusted "$T/w/chain.pem" "$T/w/chain.pem"
must "a certificate that lasts a little longer" corp_answer root mesh days=402
check "uses up no issuer key for so little" prints_no 'also signed' \
	q root renew --chain "$T/mesh.pem" "${pass[@]}"
finish
