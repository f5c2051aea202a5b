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

logs_in() { # at east, as Vault's clients do
	local jwt
	jwt=$(cat "$(token west tools issuer --aud "spiffe://$TRUST_DOMAIN" --pod '')") &&
		https east /v1/auth/kubernetes/login -d "{\"role\":\"web\",\"jwt\":\"$jwt\"}" | holds '., .auth.client_token'
}

second_node_joins() { # of cluster west, as west2
	node_name west2 && q token create --cluster west --out tokens/join-west2 &&
		q join --token-file tokens/join-west2 --data "$T/west2" --listen "${ADDR[west2]}" --no-wait "${kubernetes[@]}" &&
		node_start west2 && node_approve west && node_wait west2 && wait_for 20 node_voter west2
}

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
must "a profile for Vault's clients" q_all profile set web --door vault --dns '*.shop.example' --account tools/issuer
check "whose client logs in" logs_in
must "west is suspended" q issuer suspend west --force --yes
expect 1 "east takes no token under that key" 'come from a suspended node' certifies east late west
expect 1 "also not for a login" 'come from a suspended node' logs_in
check "west keeps its own cluster going" certifies west inner west
expect 0 "member list shows the suspension" 'west .* suspended' q member list
must "its cluster is changed" q_all cluster set west --namespaces shop
expect 1 "which does not adopt the key" 'come from a suspended node' certifies east late west
printf 'clusters:\n  west: {from-node: no}\n' >settings.yaml
expect 1 "nor does a file without keys" 'suspended, so it cannot have its signing keys adopted' q apply -f settings.yaml
must "administrators register the key from a file" q_all cluster set-jwks west --jwks api-west/jwks
check "east takes the tokens again" wait_for 20 certifies east late west

# ---- A healthy node of the same cluster ----

must "the suspension is lifted" wait_for 20 q issuer suspend west --lift
must "the keys are left to the nodes again" q_all cluster set-jwks west --from-node
must "and node 2 reports them" wait_for 20 json_of '.[] | select(.name == "west") | .keys_node == 2' cluster list
must "a second node joins" second_node_joins
must "the first is suspended" q issuer suspend west --node 2 --force --yes
check "the second reports the keys, so they count again" wait_for 25 certifies east later west

# ---- An API server that reviews no token ----

reports_failed_reviews() { # node
	fails_with 'tokenreviews.* is forbidden' certifies "$1" reviewed west &&
		status_of "$1" '.members[] | select(.self).promises.issuance |
			., .kept == "no" and (.cause | tostring | test("most requests fail.*tokenreviews"))'
}

must "west's tokens are to be reviewed" q_all cluster set west --token-check review
must "the second node issues after a review" wait_for 20 certifies west2 reviewed west
touch api-west/tokenreviews.forbidden
check "it stops promising issuance while RBAC forbids the reviews" wait_for 30 reports_failed_reviews west2

# ---- While the node is still a member ----

must "west's issuers are revoked" q issuer revoke west --node 2 --passphrase-file passphrase
check "the alarm stays" stays 2 alarms east 'issuers of node 2 .* are suspended'
must "west stops" node_stop west
expect 1 "a recovery onto it is refused" 'node 2 is suspended, and would become the only voter' \
	q "${recover[@]}" --data west --yes
q "${recover[@]}" --data west --force >preview 2>&1
check "and --force still warns" grep 'WARNING: node 2 is suspended' preview
finish
