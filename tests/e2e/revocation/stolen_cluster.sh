#!/bin/bash
# Nothing that a thief has left in a cluster decides which key becomes a CA there, and `recover` sends nobody to a thief's data.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/kubectl_stub.sh
. "$ROOT/tests/kubectl_stub.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
cd "$T" || exit
phrase=(--passphrase-file "$T/passphrase")
delegate=(issuer delegate --kube-context west "${phrase[@]}")
key_in() { jq -er '.data["ca-key.pem"]' "kubectl/secret-$1"; } # Secret

must "a trust domain with two signatures" domain_new east "${TWO[@]}"
for n in west south; do must "$n joins" approved_join $n; done
must "istiod may have a CA" approved policy set --delegated-ttl 24h --offline-window 72h --recovery-cluster east
must "west's cluster answers" kubectl_stub_make west
PATH=$T/kubectl:$PATH
must "a CA is requested and signed" asks_and_signs signed.pem "${delegate[@]}"
must "then west is blocked" approved revoke --cluster west --block
expect 1 "so nobody submits that" 'certifies a key in cluster west, which was blocked after' q submit signed.pem
blocked=$(key_in cacerts-next)
must "the block is lifted" approved revoke --cluster west --lift
must "a CA is requested, and nobody signs" asks early.pem "${delegate[@]}"
stolen=$(key_in cacerts-next)
check "for another key than was there during the block" test "$stolen" != "$blocked"

must "a backup is saved" q snapshot save before
must "west is suspended" approved issuer suspend west --force --yes
expect 1 "a delegation from before the suspension is not signed" \
	'certifies a key in cluster west, whose node was suspended after' as_bob sign early.pem --yes
must "another backup is saved" wait_for 20 q snapshot save after
must "and blocked" approved revoke --cluster west --block
node_kill west
must "its node is removed" wait_for 20 approved member remove 2
must "and its issuers are revoked" approved issuer revoke west --node 2 "${phrase[@]}"
cp -a admin restorer && cp -a bob bob-then
sed -i 's/cluster: west/cluster: south/' kubectl/configmap-quorate
expect 1 "it gets no CA under another cluster's name" 'stands for cluster west, whose istiod gets no CA' q "${delegate[@]}"
expect 1 "under another context, that is not known" 'Make sure that it is not cluster west' q "${delegate[@]/#west/prod}"
sed -i 's/cluster: south/cluster: west/' kubectl/configmap-quorate

for step in 1 2 3; do must "step $step of a rotation" approved root rotate --step $step --force "${phrase[@]}"; done
must "the block is lifted" approved revoke --cluster west --lift
mv west west-stolen && rm tokens/join-west
must "west gets a new node" approved_join west
must "a CA is requested again" asks later.pem "${delegate[@]}"
made=$(key_in cacerts-next)
check "for another key than the thief had" test "$made" != "$stolen"
must "west is stolen again" approved issuer suspend west --force --yes
node_kill west
must "that node is removed" wait_for 20 approved member remove 4
must "its issuers are revoked" approved issuer revoke west --node 4 "${phrase[@]}"
must "another node is suspended by mistake" approved issuer suspend south --force --yes
must "which is lifted" approved issuer suspend south --lift --force --yes
expect 1 "west's own suspension is not lifted" 'its suspension is final' q issuer suspend west --lift --node 4 --force
expect 1 "west, which nobody blocked, still gets no CA" 'its last node was suspended' q "${delegate[@]}"
mv west west-stolen-again && rm tokens/join-west
must "west gets a third node" approved_join west
must "and a third request" asks last.pem "${delegate[@]}"
stolen=$made made=$(key_in cacerts-next)
check "for a key that the second thief did not have" test "$made" != "$stolen"
must "the request is repeated, and signed" approved "${delegate[@]}"
same "istiod gets the key of that request" "$made" "$(key_in cacerts)"

node_kill south
node_kill west
must "east goes offline" wait_for 60 is_offline east
must "south's suspension is requested" asks south.pem issuer suspend south --force --yes
must "signed" as_bob sign south.pem --yes
expect 1 "and only journaled" 'is in force, but node 5' q submit south.pem
must "east stops" node_stop east
q recover --alone --data "$T/east" --yes "${phrase[@]}" >asked 2>&1
request=$(grep -o 'order-[0-9a-f]*\.pem' asked | head -n 1)
must "a recovery is signed" as_bob sign "$request" --yes
q recover --alone --data "$T/east" --yes "${phrase[@]}" --approval "$request" 2>&1 | tr -s ' \n' ' ' >steps
check "its steps ask for the journal of the node that was lost" grep 'Node 5 may have issued offline' steps
check "but not for that of the suspended one" not grep 'Node 3 may have issued offline' steps
check "whose cluster gets a node only if nothing was stolen" grep 'If nothing was stolen: Join a new node in cluster south' steps

# ---- A restore ----

restored() { # backup
	local request restore=(snapshot restore "$1" --identity "$T/restorer-$1" --data "$T/from-$1" --cluster east --listen "$NET.50" --yes "${phrase[@]}")
	cp -a restorer "restorer-$1"
	request=$(q "${restore[@]}" 2>&1 | grep -o 'order-[0-9a-f]*\.pem' | head -n 1)
	q sign "$request" --yes --identity bob-then >&2 && q "${restore[@]}" --approval "$request" 2>&1 | tr -s ' \n' ' ' >steps
}
must "the backup from before the suspension is restored" restored before
check "which the steps have repeated, before the revocation" grep 'quorate issuer suspend west --node 2 --yes.*quorate issuer revoke' steps
check "the cluster with revoked issuers gets a node only if nothing was stolen" \
	grep 'If nothing was stolen: Join a new node in cluster west' steps
must "the one with the suspension is restored" restored after
check "its steps do not ask for the stolen node's journal" not grep 'Node 2 may have issued offline' steps
check "but for the other's" grep 'Node 3 may have issued offline' steps
finish
