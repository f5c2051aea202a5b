#!/bin/bash
# One of two voters loses a record, so no majority can say which of them is right.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit 1

must "a trust domain with an offline window" domain_new east --offline-window 72h
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "both may issue offline" windows_open east
node_stop west
QUORATE_TEST_DROP=$T/west/node/drop "${TIED[@]}" quorated-planted --data "$T/west" >>log/west 2>&1 &
PID[west]=$!
must "west returns with a planted fault" heal
touch west/node/drop
must "a certificate is issued" wait_for 10 issue cart east shop cart
must "west drops its record" wait_for 10 test ! -e west/node/drop

expect 3 "a revocation is not confirmed" 'outcome unknown' q revoke shop/cart
for n in east west; do check "$n has an alarm" wait_for 10 alarms $n 'signs other tree heads'; done
transcript_soon status-voters-disagree 0 status
check "and exports it" wait_for 10 eval "curl -sS --noproxy '*' http://${ADDR[east]}:9090/metrics |
	grep -Fx 'quorate_alarms{alarm=\"heads_differ\"} 1'"
node_stop west
must "without west, east goes offline" wait_for 15 is_offline east
check "that alarm ends" wait_for 10 alarm_over east 'tree heads'
check "it issues" wait_for 10 issue till east shop till
check "it takes a revocation" q revoke shop/till
check "its CRL lists that" wait_for 10 fails_with 'certificate revoked' is_valid east till
finish
