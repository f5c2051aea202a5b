#!/bin/bash
# quorate member restore with two clusters, two signatures, a corporate root and an offline window.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # eval expands it
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
TRUST_DOMAIN=corp.example
world_new
cd "$T" || exit 1

certifies() { # node folder
	request "$T/$2" "$(token remote shop "$2" --pod "$2-1" --pod-uid "uid-$2")" --server "$(at "$1")"
}

audited() { # jq-expression
	rm -f audited && q snapshot save audited && json_of ".offline | $1" log verify --all audited --root admin/root.pem
}

copies_at() { # node
	find "$T/$1" -name 'key-copy-*' -printf '%f\n'
}

must "partitions" outages_make
must "a corporate root" corp_new root
must "a trust domain" corp_domain_new primary root --offline-window 72h "$(sealed primary)"
must "a second node" node_join remote "$(sealed remote)"
must "the remote's tokens are taken" cluster_keys remote
must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
restore_words remote

# ---- Beforehand ----

expect 0 "status says that no node can be restored" '^No node can be restored' q status
expect 1 "and a dry run says how to change that" 'policy set --key-copies yes' q member restore remote --dry-run
same "nobody has a copy" "" "$(copies_at primary)$(copies_at remote)"
must "the administrators opt in" approved policy set --key-copies yes
check "the primary's node knows that both can be restored" wait_for 10 all_restorable primary
check "and so does the remote's" wait_for 10 all_restorable remote
expect 0 "status says so" '^Every node can be restored' q status
transcript member-restore-dry-run 0 member restore remote --seal-key remote.seal --dry-run
expect 1 "another seal key does not open the copy" 'does not open the copy' q member restore remote --seal-key primary.seal --dry-run
expect 1 "a node that runs is not restored" 'was running' q member restore remote --data new --seal-key remote.seal
must "a backup" q snapshot save backup
check "has no copy" no_match -a QKEYCPY1 backup

must "both nodes may issue offline" windows_open remote
for name in cart till; do must "the remote's node certifies a $name" wait_for 20 certifies remote $name; done
must "the second administrator knows the nodes" as_bob audit
must "the link is cut" cut_off primary remote
expect 1 "a node that is only cut off is not restored" 'still answers with its own key|was running' \
	q member restore remote --data new --seal-key remote.seal
must "the remote's node issues offline" certifies remote unlogged
must "and signs a CRL there" without primary approved revoke "$(serial till)"
old_number=$(curl -fsS "http://${ADDR[remote]}:8080/crl.pem" | awk '/BEGIN/ { c = "openssl crl -noout -issuer -crlnumber" } { print | c } /END/ { close(c) }' |
	sed -n '/remote/ { n; s/crlNumber=//p }')
must "the volume is lost" loses_volume remote primary
rm ./*.cut
must "the primary's node issues offline meanwhile" certifies primary meanwhile

# ---- The restore ----

expect 0 "status points to the runbook" 'If node 2 \(remote\) has lost its volume' q status
expect 1 "a wrong seal key is refused" 'nothing is restored.*does not open the copy' q member restore remote --data remote --seal-key primary.seal
check "and leaves no directory" not test -e remote
expect 1 "so are keys in an HSM that it never had" 'nothing is restored' q "${restore[@]}" --set 'issuer_key=pkcs11:token=none'
transcript restore-request 1 "${restore[@]}"
mv order-*.pem restore.pem
expect 1 "a repeat does not ignore another address" 'with another value of listen' q "${restore[@]}" --listen 192.0.2.9
node_start remote
check "the new node says what it waits for" wait_for 10 fails_with 'submit the approval request of quorate member restore remote' node_ready remote
expect 1 "one signature is not enough" 'signatures' q submit restore.pem
check "and gets it no keys" stays 2 test -e remote/signer/awaits-keys
transcript sign-restore 0 sign restore.pem --identity bob
must "the second administrator signs" as_bob sign restore.pem --yes
survivor=${PID[primary]}
transcript restore-submit 0 submit restore.pem
check "the restored node issues and votes" is_back remote
check "the survivor was not stopped" kill -0 "$survivor"
expect 1 "the request cannot be used again" 'already applied' q submit restore.pem
check "the operator's servers are the two nodes" test "$(wc -l <admin/servers)" = 2

must "it certifies" wait_for 20 certifies remote after
alike "with the same issuer" "$(issuer_of cart)" "$(issuer_of after)"
check "a certificate from before the loss is valid" is_valid primary "$T/cart"
check "the survivor's journal is merged" q cert show "$(serial meanwhile)"
check "the CRL's number is above any that the lost node used" test "$(crl_number primary remote)" -gt "$((old_number))"
must "the administrators revoke that certificate" asks_and_signs cart.pem revoke "$(serial cart)"
expect 0 "every cluster refuses it" 'and every cluster refuses it\. A renewal' q submit cart.pem --wait all
check "and is then on the CRL" wait_for 20 is_revoked primary "$T/cart"
check "while the newer one is not" is_valid primary "$T/after"
expect 0 "a revocation says what the lost journal may hide" 'before it lost its volume; those expire by' approved revoke shop/meanwhile
expect 0 "also if the log has no such certificate" 'may have certified it offline' approved revoke shop/unlogged
check "the verdict is healthy" wait_for 10 verdict_is healthy
check "an audit of the log reports the gap" audited '.gaps | map([.node, .issuers_revoked]) == [[2, false]]'
same "each node holds one copy" "key-copy-2.bin key-copy-1.bin" "$(copies_at primary) $(copies_at remote)"

# ---- The old volume turns up ----

expect 0 "its journal can be submitted, without advice to revoke the heir's issuer" 'a revocation covers [1-9]' \
	eval 'q journal submit remote.old | tee submitted && no_match "issuer revoke" submitted'
check "and the block then revokes what it had" wait_for 20 is_revoked primary "$T/unlogged"
check "the late record is plausible" audited '.late >= 2 and .implausible_count == 0'
must "the restored node stops" node_stop remote
must "and is missed" wait_for 15 is_silent primary remote
expect 1 "nobody is told to start the old one" 'Never start it' q member restore remote --data remote.old --seal-key remote.seal
ADDR[remote.old]=${ADDR[remote]}
node_start remote.old
check "the old node gets no quorum" stays 3 not status_of remote.old .quorum
check "and the survivor none with it" wait_for 10 status_of primary '.quorum | not'
must "it is stopped" node_kill remote.old
node_start remote
check "the restored node starts again" is_back remote

# ---- One survivor ----

must "the remote's node is down" eval 'node_kill remote && wait_for 15 is_silent primary remote'
must "the administrators sign a restore of it" asks_and_signs unused.pem member restore remote --data spare --seal-key remote.seal
must "but the primary's node is lost first" eval 'node_kill primary && mv primary primary.old'
node_start remote
restore_words primary
must "and the remote's is back" wait_for 15 is_silent remote primary
expect 1 "nobody signs for the other survivor too" 'you have signed for node 1 to go on alone' q "${restore[@]}"
must "the remote's node stops" node_stop remote
recovery=(recover --alone --data remote --yes)
expect 1 "its recovery needs --force" 'signed for node 1 to go on alone.*add --force' q "${recovery[@]}"
must "with that it is requested" asks recovery.pem "${recovery[@]}" --force
expect 0 "the second administrator is warned" 'WARNING: you have signed for node 1' as_bob sign recovery.pem --yes
must "the remote's node runs again, without that recovery" eval 'node_start remote && wait_for 15 is_silent remote primary'
expect 1 "its signature has not replaced that for the first survivor" 'you have signed for node 1 to go on alone' q "${restore[@]}"
must "the remote's node stops again" node_stop remote
must "the primary's volume turns up" eval 'rm -rf primary && mv primary.old primary && node_start primary && wait_for 15 is_silent primary remote'
expect 1 "the recovery's signers no longer let it go on alone" 'you have signed for node 3' \
	as_bob member restore remote --data spare --seal-key remote.seal
finish
