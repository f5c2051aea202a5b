#!/bin/bash
# A request that admits a node is void once its cluster is blocked or has a node suspended, whatever the
# requester's clock says.  A lift stops a request that would end a root rotation.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1

must "a clock can be set" clock_make
must "two administrators found a trust domain" domain_new east "${TWO[@]}"
node_name west
must "west gets a join token" approved token create --cluster west --out tokens/join-west
must "and asks to join" q join --token-file tokens/join-west --data west --listen "${ADDR[west]}" --no-wait
node_start west
must "its request arrives" wait_for 15 node_pending west

must "a requester whose clock is ahead asks to admit it" asks_ahead early.pem issuer approve west --passphrase-file passphrase
expect 0 "that request could be signed" 'Dry run. To sign' as_bob sign early.pem
must "the cluster is blocked" approved revoke --cluster west --block
expect 1 "now it cannot" 'admits a node in cluster west, which was blocked after' as_bob sign early.pem --yes
check "a request from after the block is applied" approved issuer approve west --passphrase-file passphrase

# ---- A suspension ----

must "west votes" wait_for 20 node_voter west
must "the block is lifted" approved revoke --cluster west --lift
node_name spare
must "west gets another join token" approved token create --cluster west --out tokens/join-spare
must "a second node asks to join" q join --token-file tokens/join-spare --data spare --listen "${ADDR[spare]}" --no-wait
node_start spare
must "its request arrives too" wait_for 15 node_pending west
must "its admission is signed" asks_and_signs spare.pem issuer approve west --passphrase-file passphrase
must "west's first node is suspended" approved issuer suspend west --node 2 --force --yes
expect 1 "an admission from before the suspension is not submitted" \
	'admits a node in cluster west, whose node was suspended after' q submit spare.pem

# ---- A lift during a root rotation ----

rotate=(root rotate --passphrase-file passphrase --step)
must "a rotation begins" approved "${rotate[@]}" 1
must "its step 2 leaves the suspended node out" approved "${rotate[@]}" 2 --force
clock_set $((25 * 3600))
must "step 3 is due a day later, and is signed" wait_for 40 asks_and_signs end.pem "${rotate[@]}" 3
must "the suspension is lifted" wait_for 20 approved issuer suspend west --node 2 --lift
expect 1 "step 3 is not submitted while the new root has not certified that node" \
	'has not certified the issuer west.*root rotate --step 2' q submit end.pem
check "the advised repeat of step 2 is applied" approved "${rotate[@]}" 2
finish
