#!/bin/bash
# Suspensions and restores together: an heir gets no outdated keys from a suspended node, and a
# lift loses no revocation of what only a journal has.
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
UNCONFIRMED='nothing is lifted.*may lack revoked certificates that it issued offline'

must "outages can be made" outages_make
must "south founds a trust domain, so an heir asks it first" domain_new south --offline-window 72h "$(sealed south)"
must "east joins" node_join east "$(sealed east)" "$(publishes east)"
must "west joins" node_join west "$(sealed west)"
must "west's tokens are taken" cluster_keys west
must "keys are copied" q_all policy set --key-copies yes
for n in south east; do must "$n knows that all can be restored" wait_for 20 all_restorable $n; done
for n in south west; do must "$n may issue offline" windows_open $n; done

# ---- A renewal in the journal of a node that is away ----

must "west certifies a cart" wait_for 20 certifies west cart west
must "south is cut off" cut_off south
must "and renews the cart offline" renew renewed cart south
node_kill south
must "east notices" wait_for 20 is_silent east south
must "south is suspended" wait_for 20 q issuer suspend south --yes
rm ./*.cut
q issuer suspend west --force --yes >/dev/null 2>&1 # south does not confirm it
must "west is suspended too" wait_for 20 refuses east cart
expect 1 "south's suspension is not lifted while it may have descendants" "$UNCONFIRMED" q issuer suspend south --lift
node_start south
must "south merges its journal" wait_for 30 is_merged south
must "west's suspension is lifted" wait_for 30 q issuer suspend west --lift

# ---- An heir, while south is suspended ----

must "west gets RSA keys, which south does not" q issuer rotate west --key rsa2048 --passphrase-file passphrase
must "east has their copy" wait_for 20 restorable_is east west yes
must "west certifies a till" wait_for 20 certifies west till west
must "west is cut off" cut_off west
must "and certifies the till again, offline" request unlogged "$(token west shop till)" --server "$(at west)"
must "west loses its volume" loses_volume west east
rm ./*.cut
restore_words west
must "west is restored" wait_for 20 q "${restore[@]}"
node_start west
must "its heir starts" node_wait west 30
check "and has the RSA keys" wait_for 20 certifies west after west

# ---- A revocation of what the lost journal had ----

must "the heir is suspended" q issuer suspend west --force --yes
must "the till is revoked" q revoke shop/till
expect 1 "no CRL of the heir lets that be lifted" "$UNCONFIRMED.*wait until those have expired" q issuer suspend west --lift
check "so the till stays refused" refuses east unlogged

# ---- The volume from before the restore ----

must "the heir is removed" q member remove west --force
node_stop west
expect 1 "the lost node's volume does not rejoin either" 'node 4 is suspended.*--force' \
	q recover --rejoin --data west.old --passphrase-file passphrase --yes
finish
