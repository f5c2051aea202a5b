#!/bin/bash
# An approval request does what its signers saw, or nothing: lifts, removals, and operators' keys.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")
APPLIED='approval request was applied'

must "a trust domain with two signatures" domain_new east "${TWO[@]}" --administrator carol=carol

# ---- Lifts ----

approved revoke --pod p-1 >/dev/null
must "the lift of a block waits" asks_and_signs old.pem revoke --pod p-1 --lift
must "another one ends the block" approved revoke --pod p-1 --lift
approved revoke --pod p-1 --comment INC-2 >/dev/null
expect 1 "the first does not end a later block" 'blocked again at log index [0-9]+' q submit old.pem
expect 0 "which stands" INC-2 q blocked

# ---- Operators' keys ----

openssl ecparam -name SM2 -genkey -noout | openssl pkey -pubout >sm2.pub
expect 0 "another curve is refused" 'not a P-256 key' asks_nobody 1 operator add dave --pubkey sm2.pub
for form in conv_form=hybrid conv_form=compressed param_enc=explicit; do
	openssl ec -in carol/operator.key -pubout "-${form%=*}" "${form#*=}" -out carol.pub 2>/dev/null
	expect 0 "a key is the same with $form" 'already in effect' asks_nobody 0 operator add carol --pubkey carol.pub
done
openssl ec -in carol/operator.key -pubout -out carol.pub 2>/dev/null
expect 0 "the command says whom it replaces" 'replaces administrator carol' \
	asks backup.pem operator add backup --pubkey carol.pub --role auditor
expect 0 "so does the review" 'replaces administrator carol' as_bob sign backup.pem

# ---- Addresses and join tokens ----

must "an address changes" approved member set-address east --api-address "${ADDR[east]},a.example"
must "a second change waits" asks_and_signs address.pem member set-address east --api-address "${ADDR[east]},b.example"
must "so does a new cluster's join token" asks_and_signs token.pem token create --cluster west --identity carol
must "another request registers that cluster" approved_join west
expect 0 "the first change of address does not void the second" 'The change is logged' q submit address.pem
expect 1 "the cluster is not registered twice" 'changed the registration of a cluster' q submit token.pem
check "a new request gives the join token" approved token create --cluster west --identity carol

# ---- A compromised node ----

must "a third node votes" approved_join south --witness
must "it is shunned" approved member shun 3
must "the end of that waits" asks_and_signs unshun.pem member unshun
must "it is shunned again" approved member shun 3
expect 1 "the request does not end the later isolation" 'newer list of isolated nodes' q submit unshun.pem
must "a new one does" approved member unshun
must "the node is back" wait_for 20 status_of east 'all(.members[]; .reachable)'

must "a change of a cluster waits" asks_and_signs cluster.pem cluster set west --alias cluster2
must "so does the removal of its node" asks_and_signs remove.pem member remove west
must "and the revocation of its issuers" asks_and_signs revoke.pem issuer revoke west "${phrase[@]}"
must "another node's issuer is rotated" approved issuer rotate east "${phrase[@]}"
expect 0 "the removal survives that" "$APPLIED" q submit remove.pem
expect 0 "the revocation survives both" "$APPLIED" q submit revoke.pem
expect 1 "the cluster's request could bring the node's keys back" 'service-account signing keys' q submit cluster.pem
finish
