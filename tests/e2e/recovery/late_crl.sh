#!/bin/bash
# Only north has the last CRL of the lost node west, and north is down until west's heir has signed
# a CRL without that revocation.  North's proxies must never accept the certificate again.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
world_new
cd "$T" || exit 1
majority=(east south far)

is_on_crl() { # node folder
	fails_with 'certificate revoked' accepts "$@"
}

must "a trust domain" domain_new east --offline-window 72h "$(sealed east)" "$(publishes east)"
for n in west north; do must "$n joins" node_join $n "$(sealed $n)" "$(publishes $n)"; done
for n in south far; do must "$n joins" node_join $n --witness "$(sealed $n)"; done
must "west's tokens are taken" cluster_keys west
must "keys are copied" q_all policy set --key-copies yes
must "west can be restored" wait_for 30 all_know_restorable west "${majority[@]}"
for name in safe till; do must "west certifies a $name" wait_for 20 certifies west $name west; done
must "north accepts the safe" wait_for 20 accepts north safe

for n in "${majority[@]}"; do must "$n stops" node_stop "$n"; done
for n in west north; do must "$n has no quorum" wait_for 15 is_offline $n; done
must "the safe is revoked" q revoke "$(serial safe)"
must "north publishes that" wait_for 20 is_on_crl north safe
must "north stops" node_stop north
must "west is lost" node_kill west
rm -r west

for n in "${majority[@]}"; do node_start "$n"; done
for n in "${majority[@]}"; do must "$n is ready" node_wait "$n" 30; done
restore_words west
must "west is restored" wait_for 20 q "${restore[@]}"
node_start west
must "its heir is ready" node_wait west 30
must "the till is revoked" q revoke "$(serial till)"
must "the heir has signed a CRL" wait_for 20 is_on_crl east till
must "which lacks the safe" accepts east safe
for n in west "${majority[@]}"; do must "$n stops" node_stop "$n"; done
for n in "${majority[@]}" west north; do cp -a --sparse=always "$n" "$n.before"; done
for n in "${majority[@]}"; do node_start "$n"; done
for n in "${majority[@]}"; do must "$n is ready" node_wait "$n" 30; done

# ---- While the heir is down ----

node_start north
must "north catches up" wait_for 30 is_merged north
check "its proxies still refuse the safe" stays 3 is_on_crl north safe
check "it reports the revocation that they lack" \
	wait_for 15 status_of north '.alarms | any(test("no CRL lists 1 revoked certificate of issuer west"))'
must "north stops again" node_stop north
node_start west
must "the heir is ready again" node_wait west 30
check "east then refuses the safe too" wait_for 30 is_on_crl east safe

# ---- If north cannot log that CRL ----

for n in west "${majority[@]}"; do must "$n stops" node_stop "$n"; done
for n in "${majority[@]}" west north; do rm -r "$n" && mv "$n.before" "$n"; done
for n in "${majority[@]}" west; do node_start "$n"; done
for n in "${majority[@]}" west; do must "$n is ready" node_wait "$n" 30; done
rm admin/newest-head.json
must "clocks can be set" preload_make skew
clock_step 120 "$T/north.clock"
TIED+=(env "LD_PRELOAD=$B/tests/skew.so" "SKEW_FILE=$T/north.clock")
node_start north
check "with a wrong clock it names the cause" \
	wait_for 30 status_of north '.alarms | any(test("cannot log the last CRL of a lost node"))'
expect 0 "cert show does not count on it" 'CRL: no CRL lists .*cannot log the last CRL' q cert show "$(serial till)"
must "the heir is suspended" q issuer suspend west --force --yes
must "north refuses the till for that" wait_for 20 refuses north till
expect 1 "a lift would let it pass" 'node 3 publishes an older CRL of issuer west' q issuer suspend west --lift --yes
expect 1 "nor does the lift go on if north is not asked" 'node 3 does not answer.*--force' \
	q issuer suspend west --lift --yes --server "$(servers "$(IFS=, && echo "${majority[*]}")")"
clock_step 0 "$T/north.clock"
must "with the right time north logs that CRL" wait_for 60 status_of north 'all(.crls[]; .older_at == null)'
must "the suspension is lifted" q issuer suspend west --lift --yes --force
for n in east north; do
	for name in till safe; do check "$n then refuses the $name" wait_for 30 is_on_crl $n $name; done
done
check "north no longer holds the lost node's CRL" wait_for 15 test ! -e north/node/offline-crls.der
finish
