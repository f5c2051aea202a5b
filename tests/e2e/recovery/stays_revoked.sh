#!/bin/bash
# Issuers that were revoked after a backup or a copy of a disk do not sign again after a recovery
# from it, whoever asks for that and however often.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")

restore_words() { # node operator: sets restore
	node_name "$1"
	restore=(snapshot restore backup --data "$T/$1" --cluster east --listen "${ADDR[$1]}" --yes
		"${phrase[@]}" --identity "$T/$2" --root-key-dir "$T/admin")
}

carry_out() { q "${restore[@]}" --approval "$1" >steps; }

must "a trust domain in east" domain_new east --offline-window 1h
must "west joins" node_join west
must "a shared issuer" q issuer share "${phrase[@]}"
must "a second administrator" q operator add bob --new "$T/bob"
must "a third" q operator add eve --new "$T/eve"
must "two must sign" q_all policy set --admin-signatures 2
must "a backup" q snapshot save backup
node_stop west
cp -a west west.old
node_start west
must "west is back" node_wait west 60
must "the shared issuer is revoked" approved issuer revoke nodes.shared "${phrase[@]}"
must "and west's" approved issuer revoke west "${phrase[@]}"
must "bob has seen that" as_bob audit
node_kill east
node_kill west

# ---- A restore ----

restore_words first admin
must "a restore is requested" asks first.pem "${restore[@]}"
must "bob signs it" as_bob sign first.pem --yes
must "it is carried out" carry_out first.pem
check "it says to revoke the shared issuer again" grep 'Revoke this shared issuer again' steps
check "and west's" grep -E 'Issuers of node 2 \(west\) were revoked.*: quorate issuer revoke [0-9a-f]{40}' steps
check "it does not ask for west's journal" not grep 'Node 2 may have issued offline' steps
must "the restored node starts" eval 'node_start first && node_wait first 60'
expect 1 "issuer share does not open the revoked key" 'revoke it again first' \
	q issuer share "${phrase[@]}" --server "$(at first)"
node_kill first

rm bob/trust.json
restore_words second bob
must "bob, who only signed, requests it again" asks second.pem "${restore[@]}"
expect 0 "his request leaves the key out too" 'key of shared issuer .* is not part of this request' q sign second.pem

restore_words third eve
must "eve, who has seen no revocation, requests it" asks third.pem "${restore[@]}"
expect 1 "the signer refuses to bring the key back" 'was revoked after this backup' as_bob sign third.pem --yes

# ---- An old disk ----

expect 1 "a node with the revoked keys is not recovered" 'would issue with a key that was revoked' \
	q recover --alone --data "$T/west.old" --yes
expect 1 "except by force" 'approval required' q recover --alone --data "$T/west.old" --yes --force

echo '{' >admin/revoked-issuers.json
expect 1 "a damaged record of them is no empty one" 'revoked-issuers.json is corrupt' q recover --alone --data "$T/west.old"
finish
