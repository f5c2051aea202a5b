#!/bin/bash
# The service-account signing keys that a node has reported are worth no more than that node, and
# the recovery of a stolen node says whom it cuts off.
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
recover=(recover --alone --revoke-issuers --passphrase-file passphrase)

must "a trust domain" domain_new east
mkdir api-west
must "west's cluster has a signing key" quorate-dev-token --key tokens/west.key --new-key --alg RS256 --jwks api-west/jwks
must "and an API server" api_start west
must "west joins" node_join west "${kubernetes[@]}"
must "its node reports the key" wait_for 30 certifies east till west
must "west certifies a cart" wait_for 20 certifies west cart west
must "which east renews" renew renewed cart east

# ---- A recovery ----

must "east stops" node_stop east
q "${recover[@]}" --data east >preview 2>&1
check "the recovery counts the renewal" grep 'At least 2 valid certificates would stop working' preview
check "and names who must enroll again" grep 'must enroll again: shop/cart' preview
node_start east
must "east is back" node_wait east 30
must "and has a quorum" wait_for 20 status_of east .quorum

# ---- A suspension ----

expect 0 "its preview says that the cluster's tokens end" 'came from tokens that would no longer be accepted' \
	q issuer suspend west --force
must "west is suspended" q issuer suspend west --force --yes
expect 1 "east takes no token under that key" 'come from a suspended node' certifies east late west
check "west keeps its own cluster going" certifies west inner west
expect 0 "member list shows the suspension" 'west .* suspended' q member list
expect 1 "a change of the cluster does not adopt the key" 'suspended, so it cannot' q cluster set west --namespaces shop
must "administrators register the key from a file" q_all cluster set-jwks west --jwks api-west/jwks
check "east takes the tokens again" wait_for 20 certifies east late west

# ---- While the node is still a member ----

must "west's issuers are revoked" q issuer revoke west --passphrase-file passphrase
expect 1 "only once" 'no issuer west that can still be revoked' q issuer revoke west --passphrase-file passphrase
check "the alarm stays" stays 2 alarms east 'issuers of node 2 .* are suspended'
must "west stops" node_stop west
expect 1 "a recovery onto it is refused" 'node 2 is suspended, and would become the only voter' \
	q "${recover[@]}" --data west --yes
q "${recover[@]}" --data west --force >preview 2>&1
check "and --force still warns" grep 'WARNING: node 2 is suspended' preview
finish
