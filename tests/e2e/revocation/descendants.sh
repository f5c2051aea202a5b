#!/bin/bash
# The end of an issuer reaches what other issuers have renewed from its certificates, with and
# without a quorum, and the preview says so beforehand.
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
phrase=(--passphrase-file passphrase)

launders() { # node name: its certificate is renewed twice at east
	certifies "$1" "$2" east && renew "$2-once" "$2" east && renew "$2-twice" "$2-once" east
}

is_on_crl() { # folder
	fails_with 'certificate revoked' accepts east "$1"
}

must "outages can be made" outages_make
must "a trust domain at level 9" domain_new east --level 9 --offline-window 72h "$(publishes east)"
for n in west south; do must "$n joins" node_join $n; done
must "east's tokens are taken" cluster_keys east
must "west signs a certificate, which east renews" wait_for 20 launders west old
must "east signs and renews one" launders east honest

# ---- Before the upgrade is finalized ----

expect 0 "the preview says that the renewals stay" '2 renewals by other issuers would stay valid.*shop/old' \
	q issuer revoke west --dry-run
check "and does not count them" json_of \
	'.certificates == 1 and .descendants.certificates == 2 and (.descendants.revoked | not)' issuer revoke west --dry-run
must "west's issuers are revoked" q issuer revoke west "${phrase[@]}"
expect 1 "only once" 'no issuer west that can still be revoked' q issuer revoke west "${phrase[@]}"
check "its own certificate is refused" wait_for 20 is_on_crl old
check "the renewals stay, as it said" accepts east old-twice
expect 0 "the upgrade's status says whom it will cut off" 'are not renewed at level 10.*shop/old' q_all upgrade status
must "the upgrade is finalized, with that warning" wait_for 20 eval 'q_all upgrade finalize 2>&1 | grep "are not renewed at level 10.*shop/old"'
check "they are not renewed any more" not renew again old-twice east
must "the revoked issuer still has its name" q revoke --issuer west
check "which finds them" wait_for 20 is_on_crl old-twice
must "west is removed" q member remove west --force
node_stop west

# ---- Without a quorum ----

must "south signs a certificate, which east renews" wait_for 20 launders south stolen
must "east may issue offline" windows_open east
node_kill south
must "east is alone" wait_for 20 is_offline east
must "and renews it once more" wait_for 20 renew stolen-offline stolen-twice east
expect 0 "the preview says who must enroll again" '2 of them were renewed by another issuer.*enroll again: shop/stolen' \
	q issuer suspend south
check "it does not say that no pod needs a restart" prints_no 'No pod' q issuer suspend south
check "and counts them" json_of '.certificates == 3 and .descendants.revoked' issuer suspend south
must "south is suspended" q issuer suspend south --yes
for f in stolen-once stolen-twice stolen-offline; do check "$f is on east's CRL" wait_for 20 is_on_crl $f; done
check "the last is not renewed" not renew again stolen-offline east
check "east's own lineage passes" accepts east honest-twice

# ---- After the merge ----

node_start south
must "the journal is merged" wait_for 30 is_merged east
expect 0 "cert show names the suspension" 'revocation .*proxies refuse the issuers' q cert show "$(serial stolen-offline)"
must "the suspension is lifted" wait_for 20 q issuer suspend south --lift
check "south's own certificate passes again" wait_for 20 accepts east stolen
for f in stolen-once stolen-twice stolen-offline; do check "$f stays revoked" is_on_crl $f; done
must "the log is saved" q snapshot save saved
check "and verifies" q log verify --all saved --root admin/root.pem
finish
