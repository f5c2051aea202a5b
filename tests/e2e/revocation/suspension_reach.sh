#!/bin/bash
# What a suspension means to OCSP and to recoveries, and what the commands say about a renewal by a
# node that is down.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
world_new
cd "$T" || exit 1
export no_proxy='*'
phrase=(--passphrase-file passphrase)
UNSIGNED='every cluster still accepts any renewal by the node of cluster south'

gets() { # folder node
	csr "$T/$1" / "DNS:$1.shop.example" && vault_sign "$2" "$T/$1" "$(cat secret)" sign/web
}

ocsp_says() { # pattern node folder
	openssl ocsp -CAfile admin/root.pem -issuer "$3/issuer.pem" -no_nonce -cert "$3/leaf.pem" \
		-url "http://${ADDR[$2]}:8080/ocsp" 2>&1 | tee /dev/stderr | grep -- "$1"
}

must "a trust domain" domain_new east "$(publishes east)"
for n in west south; do must "$n joins" node_join $n; done
must "east's tokens are taken" cluster_keys east
must "a profile has OCSP" q_all profile set web --door vault --dns '*.shop.example' --ocsp "http://${ADDR[east]}:8080"
must "and a client" q_all profile admit web robot --new-secret secret
for n in east west; do must "$n certifies a server" wait_for 20 gets "by-$n" $n; done
must "OCSP calls west's good" wait_for 20 ocsp_says ': good' east by-west
must "west certifies a till" wait_for 20 certifies west till east
must "which south renews" wait_for 20 renew till-again till south
must "south stops" node_stop south
must "and is missed" wait_for 15 is_silent east south
must "west's volume is copied" eval 'node_stop west && cp -a --sparse=always west west.before && node_start west'
must "the quorum is back" wait_for 20 certifies east cart east

expect 1 "the suspension says that the renewal still passes" "$UNSIGNED" q issuer suspend west --force --yes
check "as it does" accepts east till-again
check "OCSP no longer vouches for west's certificate" ocsp_says trylater east by-west
check "but still for east's" wait_for 20 ocsp_says ': good' east by-east
expect 0 "a recovery from before the suspension says that more was logged" \
	'You have seen entries up to .* suspended until then' q recover --alone --data west.before
expect 0 "the revocation of the issuers says it too" "$UNSIGNED" q issuer revoke west "${phrase[@]}"
node_start south
check "south's return ends that" wait_for 30 fails_with 'certificate revoked' accepts east till-again

must "west is removed" q member remove west --force
node_stop west
expect 1 "it does not rejoin" 'node 2 is suspended.*--force' q recover --rejoin --data west "${phrase[@]}" --yes
check "and keeps its data" test ! -e west.removed
expect 0 "unless that is forced" 'Dry run' q recover --rejoin --data west "${phrase[@]}" --force
finish
