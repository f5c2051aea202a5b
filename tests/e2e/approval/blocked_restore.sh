#!/bin/bash
# A request that restores a node is void once its cluster is blocked, whatever the clocks of the requester and of one node say.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
world_new
cd "$T" || exit 1
follows() { [ "$(leader "$1")" = east ]; }

must "a clock can be set" clock_make
must "a trust domain" domain_new east "$(sealed east)"
for n in west south; do must "$n joins" node_join $n "$(sealed $n)"; done
must "a second administrator" q operator add bob --new "$T/bob"
must "nodes keep key copies, and both must sign" q_all policy set --key-copies yes --admin-signatures 2
must "every node can be restored" wait_for 20 all_restorable east
must "west is lost" node_kill west
must "and is missed" wait_for 15 is_silent east west

restore=(member restore west --data spare --seal-key west.seal)
clock_step 15
must "an entry is logged while all clocks are a little ahead" wait_for 40 approved revoke --namespace other --block
clock_step 0
must "a request is written while the log's time stands still" wait_for 10 asks tied.pem "${restore[@]}"
must "and the cluster is blocked" approved revoke --cluster west --block
expect 1 "a block of the same date voids it" 'which was blocked perhaps after.*run the original command again' as_bob sign tied.pem --yes
clock_step 15
must "the block is lifted" wait_for 40 approved revoke --cluster west --lift

must "east leads" q member transfer east
must "south stops" node_stop south
clock_step 300 ahead.clock
SKEW_FILE=$T/ahead.clock node_start south
must "and follows with a clock that is ahead" wait_for 20 follows south

restore+=(--server "${ADDR[south]},${ADDR[east]}")
must "a requester whose clock is ahead too asks that node first" asks_ahead early.pem "${restore[@]}"
expect 0 "that request could be signed" 'Dry run. To sign' as_bob sign early.pem
must "the cluster is blocked" approved revoke --cluster west --block
expect 1 "now it cannot" 'admits a node in cluster west, which was blocked after' as_bob sign early.pem --yes
finish
