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
must "the heir stops" node_stop west

node_start north
must "north catches up" wait_for 30 is_merged north
check "its proxies still refuse the safe" stays 3 is_on_crl north safe
check "it reports the revocation that they lack" \
	wait_for 15 status_of north '.alarms | any(test("no CRL lists 1 revoked certificate of issuer west"))'

node_start west
for n in east north; do
	for name in till safe; do check "$n then refuses the $name" wait_for 30 is_on_crl $n $name; done
done
check "north no longer holds the lost node's CRL" wait_for 15 test ! -e north/node/offline-crls.der
finish
