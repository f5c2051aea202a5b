#!/bin/bash
# A root rotation keeps the key type, says what each step cuts off, and is checked again when a
# request for a step is signed and submitted.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
TRUST_DOMAIN=corp.example
world_new
cd "$T" || exit 1
rotate=(root rotate --passphrase-file passphrase)

warns_of_backup() { # true|false
	status_of east "any(.warnings[]; test(\"last backup is from before\")) == $1"
}

later() { # seconds-ahead
	clock_set "$1" && clock_confirmed "$(token east shop tick)"
}

west_cannot_publish() {
	node_stop west && rm -r published && touch published && node_start west && wait_for 20 alarms west publish.dir
}

west_publishes_again() {
	node_stop west && rm published && mkdir published && node_start west && node_wait west
}

must "a clock" clock_make
must "a trust domain with a P-384 root" domain_new east --key p384
mkdir published
must "west joins" node_join west --set "publish.dir=$T/published"
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east
must "a backup" q snapshot save before
must "step 1" q "${rotate[@]}"
check "the next root is P-384 too" eval 'openssl x509 -in admin/next-root.pem -noout -text | grep secp384r1'
check "the backup is still good" warns_of_backup false

# ---- Step 2, with a node down since its request ----

must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
must "a day passes" later 90000
must "a workload gets a certificate under the first root" wait_for 20 request "$T/cart" "$(token east shop cart)" --server "$(at east)"
must "step 2 is requested" asks step2.pem "${rotate[@]}"
check "which says what becomes of backups" grep 'existing backups can be restored only' asked
must "south stops" node_stop south
expect 0 "the signer is told that a node does not answer" 'a node does not answer, so only the requester' \
	as_bob sign step2.pem --yes
check "but not that submit would refuse it" prints_no 'would refuse' as_bob sign step2.pem
must "an unrelated change comes first" wait_for 20 approved cluster add mars
check "it is applied without south, which had published the new root" q submit step2.pem
must "south returns" eval 'node_start south && node_wait south'
expect 0 "step 2 asks for a new backup" 'quorate snapshot save FILE' q "${rotate[@]}"
check "so does status" warns_of_backup true
must "a new backup" q snapshot save after
check "ends that warning" wait_for 10 warns_of_backup false

# ---- Step 3, forced ----

must "step 3 is requested" asks step3.pem "${rotate[@]}" --force
check "the requester is told whom it cuts off" grep 'would stop working: shop/cart' asked
check "and which backups" grep 'Backups from before step 2' asked
expect 0 "so is the signer" 'would stop working: shop/cart' as_bob sign step3.pem
expect 0 "whose table says which root remains" 'bundle .* only the active root is trusted' as_bob sign step3.pem
expect 0 "who sees the backups too" 'Backups from before step 2' as_bob sign step3.pem

# ---- Step 3, with a node down since its request ----

must "another day passes" later 180000
must "step 3 is due, and signed" asks_and_signs step3.pem "${rotate[@]}"
must "west can no longer publish" west_cannot_publish
must "south stops again" node_stop south
expect 1 "submit refuses it for a node that answers, as the command would" \
	"not submitted: every node must publish.*${ADDR[west]}" q submit step3.pem --timeout 1s
must "west can publish again" west_publishes_again
must "a forced step 3 is requested too" wait_for 20 asks forced.pem "${rotate[@]}" --force
expect 0 "its signer learns that nobody has asked south" 'forced, which overrides this: every node must publish' \
	as_bob sign forced.pem
check "the step that was due is applied without south" q submit step3.pem
must "south returns again" eval 'node_start south && node_wait south'
transcript rotation-complete 0 "${rotate[@]}"
check "no pod is cut off" status_of east '.cut_off.pods == []'

# ---- A forced rotation ----

must "a workload gets a certificate under the second root" wait_for 20 request "$T/till" "$(token east shop till)" --server "$(at east)"
for step in 1 2 3; do must "step $step is forced" approved "${rotate[@]}" --force; done
expect 0 "status lists its pod" '^east +shop/till +till-0' q status
finish
