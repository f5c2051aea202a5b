#!/bin/bash
# A revocation that only a suspension's void CRL enforces is not claimed for a node without that
# suspension, and keeps the suspension from being lifted.  A clock that is behind loses none.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
world_new
cd "$T" || exit 1

said_of() { # cluster: the values of `refuses` in the last report
	holds -c "[.. | objects | select(.cluster? == \"$1\" and has(\"refuses\")) | .refuses] | unique" <said.json
}

reports() { # argument of revoke...: its exit status is judged by the report
	q revoke "$@" -o json >said.json
	holds '.' <said.json >/dev/null
}

must "outages can be made" outages_make
must "a trust domain" domain_new east --offline-window 72h "$(publishes east)"
must "west joins" node_join west
must "south joins" node_join south "$(publishes south)"
must "west's tokens are taken" cluster_keys west
for n in east west south; do must "$n may issue offline" windows_open $n; done

# ---- Whose suspension? ----

must "east certifies a till" wait_for 20 request known "$(token west shop till)" --server "$(at east)"
must "all links fail" cut_off east west south
must "west certifies the till offline" request unlogged "$(token west shop till)" --server "$(at west)"
node_kill west
without south q issuer suspend west --yes >/dev/null 2>&1
must "only east has west's suspension" wait_for 10 refuses east unlogged
must "the till is revoked" reports shop/till
check "south still accepts it" accepts south unlogged
same "the report does not claim south" '[false]' "$(said_of south)"
same "but east" '[true]' "$(said_of east)"

# ---- A lift ----

rm ./*.cut
must "east and south merge" wait_for 30 is_merged east
must "south has the suspension" wait_for 20 refuses south unlogged
expect 1 "it is not lifted while west is away" 'nothing is lifted.*revo' q issuer suspend west --lift
node_start west
must "it is lifted once west has confirmed the revocation" wait_for 40 q issuer suspend west --lift
check "the till is then on west's CRL" wait_for 20 fails_with 'certificate revoked' accepts south unlogged

# ---- A clock from before the issuer ----

for n in west south; do node_kill $n; done
must "east is alone" wait_for 20 is_offline east
sleep 2 # so that the certificate is later than the log's last entry
must "and certifies a safe" certifies east safe west
node_kill east
clock_step -600 east.clock
node_start east
must "it starts with a clock that is behind" wait_for 30 is_offline east
must "the safe is revoked" reports shop/safe
check "no CRL can be signed for it" accepts east safe
same "so the report does not claim east" '[false]' "$(said_of east)"
q revoke shop/safe --lift >/dev/null 2>&1
node_kill east
rm east.clock
for n in east west south; do node_start $n; done
must "the journal is merged" wait_for 30 is_merged east
check "the safe is revoked although its block was lifted" wait_for 20 fails_with 'certificate revoked' accepts east safe
finish
