#!/bin/bash
# A restore of a node that had a wrong clock and a further name, by a survivor with a revocation to merge.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
world_new
cd "$T" || exit 1

api_names() { # node
	openssl s_client -connect "$(at "$1")" </dev/null 2>/dev/null | openssl x509 -noout -ext subjectAltName
}

must "clocks" outages_make
clock_set 0 "$T/west.clock"
must "a trust domain" domain_new east --offline-window 72h "$(sealed east)"
must "a node with a further name" node_join west "$(sealed west)" --set "advertise=$NET.2" --set api_addresses=ca.west.test
must "its tokens are taken" cluster_keys east
must "the copies are on" q_all policy set --key-copies yes
must "both can be restored" wait_for 10 all_restorable east
must "both may issue offline" windows_open west
must "east certifies" wait_for 20 issue till east shop till

must "the power fails" eval 'node_kill east && node_kill west'
clock_step 120 "$T/west.clock"
node_start east
node_start west
must "east hears west's time" wait_for 15 grep clock_off log/east
must "west's volume is lost" loses_volume west east
clock_step 0 "$T/west.clock"
must "east is offline" wait_for 15 is_offline east
expect 0 "and journals a revocation" journaled q revoke shop/till
restore_words west
must "west is restored" q "${restore[@]}"
node_start west
must "it gets its keys, and votes" is_back west
check "the revocation is on the CRL" wait_for 20 is_revoked west "$T/till"
check "its API certificate has the further name" grep ca.west.test <(api_names west)
finish
