#!/bin/bash
# What the command line lets a suspended node or a witness node have, at feature levels 9 and 10.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
# shellcheck source=tests/kubectl_stub.sh
. "$ROOT/tests/kubectl_stub.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file passphrase)
WITNESS='witness node of cluster south can get identities.*quorate cluster remove south'

issuers_of_west() {
	q issuer list -o json | holds '[.issuers[] | select(.name == "west")] | length'
}

gains_nothing() { # level status-of-issuer-share what-it-says
	local before
	before=$(issuers_of_west)
	expect 1 "$1: it is not the issuing node that is left" 'force' q member remove east
	expect 1 "$1: nor are its issuers" 'force' q issuer retire east
	expect 1 "$1: it gets no issuer" 'suspended' q issuer rotate west "${phrase[@]}"
	same "$1: so it has the same ones" "$before" "$(issuers_of_west)"
	expect 1 "$1: it does not become the leader" 'suspended' q member transfer west
	expect "$2" "$1: a shared issuer is signed" "$3" q issuer share "${phrase[@]}"
	check "$1: without giving it the key" prints_nothing find west -name 'wrap-*'
	check "$1: or sharing it later" stays 2 json_of \
		'all(.issuers[] | select(.holders); .holders | index(2) | not)' issuer list
}

must "a trust domain at level 9" domain_new east --level 9 "$(publishes east)"
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east

# ---- A witness node ----

must "south's cluster is registered" q cluster add south
must "its node joins as a witness" node_join south --witness
check "level 9 lets it choose the keys, which raises an alarm" wait_for 20 alarms east "$WITNESS"
must "the alarm's command is run" q cluster remove south
check "which ends it" wait_for 20 alarm_over east "$WITNESS"
check "the witness still votes" node_voter south

# ---- A stolen cluster ----

must "istiod may have a CA" q policy set --delegated-ttl 24h
must "a node joins in cluster far" node_join far
must "that cluster answers" kubectl_stub_make far
must "its node is suspended" q issuer suspend far --force --yes
node_kill far
must "and removed" wait_for 20 q member remove far
must "its issuers are revoked" q issuer revoke far "${phrase[@]}"

# ---- A suspended node ----

must "west is suspended while it runs" q issuer suspend west --force --yes
PATH=$T/kubectl:$PATH expect 1 "9: after that suspension, the stolen cluster still gets no CA" \
	'its last node was suspended' q issuer delegate --kube-context far "${phrase[@]}"
gains_nothing 9 1 'does not issue yet.*remove the suspended'
must "the shared issuer is revoked" q issuer revoke nodes.shared "${phrase[@]}"
must "the upgrade is finalized" wait_for 20 q_all upgrade finalize
gains_nothing 10 0 'on 1 node'

signer=$(pgrep -P "${PID[east]}")
kill -STOP "$signer"
must "east notices that its signer hangs" wait_for 30 status_of east \
	'.members[] | select(.self).promises.issuance | .kept == "no" and (.cause | test("signer"))'
check "east stays ready, because the suspended node cannot take over" stays 2 node_ready east
check "the verdict does not count the suspended node as issuing" status_of east '.health | ., .state == "down"'
kill -CONT "$signer"
must "east issues again" wait_for 20 status_of east '.members[] | select(.self).issuing'

# ---- With two signatures ----

must "south's cluster is registered again" q_all cluster add south
check "level 10 lets its witness choose no keys" stays 2 alarm_over east "$WITNESS"
must "another witness asks to join" node_ask north --witness
must "a root rotation begins" q root rotate "${phrase[@]}"
expect 0 "the new root does not certify west" 'node 2 \(west\) is suspended, so the new root does not certify' \
	q root rotate --force "${phrase[@]}"
must "east certifies a till" wait_for 20 certifies east till east
must "bob is an administrator" q operator add bob --new bob
must "changes need two signatures" q policy set --admin-signatures 2
must "the end of east's issuers is requested" asks end.pem issuer revoke east --force "${phrase[@]}"
expect 0 "its review says what stops, also during the rotation" '1 valid certificate would stop working: shop/till' \
	as_bob sign end.pem --yes
must "a lift is requested and signed" asks_and_signs lift.pem issuer suspend west --lift
must "west is then removed" approved member remove west
expect 1 "the lift is not submitted" 'removed' q submit lift.pem
must "the other witness's admission is requested" wait_for 20 asks admit.pem issuer approve north
expect 0 "the signer's review says that it is a witness" 'asks to admit witness node' as_bob sign admit.pem --yes
finish
