#!/bin/bash
# The only backup has an expired corporate chain, and two administrators must sign.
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

must "a clock that can be set" clock_make
must "a corporate root" corp_new root
must "with a long-lived CRL" corp_crl root days=1000
must "a trust domain under it, for 40 days" corp_domain_new east root days=40
must "east's tokens are taken" cluster_keys east
must "bob is an administrator" q operator add bob --new bob
must "two must sign" q policy set --admin-signatures 2
must "a backup" q snapshot save backup
node_kill east
rm -r east
restore=(snapshot restore backup --data east --cluster east --listen "${ADDR[east]}" "${phrase[@]}" --yes)

clock_set $((51 * 86400))
expect 1 "after the expiry, the error names the runbook" 'corporate chain has expired.*disaster-recovery.md' q "${restore[@]}"
clock_set $((39 * 86400 + 43200))
expect 1 "on the last day too: no operator could reach that node" 'expires too soon' q "${restore[@]}"

clock_set $((30 * 86400))
must "with the clock set back, both sign" asks_and_signs restore.pem "${restore[@]}"
must "and the backup is restored" q "${restore[@]}" --approval restore.pem
node_start east
must "the node is ready" node_wait east
must "one administrator learns of it" q audit
must "the other does" as_bob audit
must "the node stops" node_stop east

clock_set $((51 * 86400))
node_start east
must "with the right time, it asks for a renewal" wait_for 20 fails_with 'quorate root renew' node_ready east
must "a new request is written" wait_for 20 q root renew --csr mesh.csr "${phrase[@]}"
must "the corporate CA signs it" corp_answer root mesh days=400
must "the chain is renewed" approved root renew --chain mesh.pem "${phrase[@]}"
check "the node is ready again" node_wait east
check "a workload gets a certificate" wait_for 20 request w "$(token east shop cart)"
check "which verifies" openssl verify -CAfile corp/root/cert.pem -untrusted w/chain.pem w/chain.pem
finish
