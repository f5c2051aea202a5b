#!/bin/bash
# What `revoke` says beside a node of release 1.1, and a block from level 7 that is lifted without
# a quorum at level 9.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
release_need 1.1.0
world_new
cd "$T" || exit 1

must "two nodes of 1.1.0" domain_of_old east,west
must "they may issue offline" q policy set --offline-window 72h
must "east is upgraded" node_switch east new
must "west certifies shop/cart" wait_for 20 issue cart west shop cart
expect 0 "--wait all says what the old node does not" 'does not say whether it has issued more' run revoke shop/cart --wait all
check "and does not speak for every node" no_match 'Every node' out

node_stop west
must "east is offline" wait_for 20 is_offline east
expect 1 "a lift without a quorum names the level" 'until the upgrade to 1.3 is finalized' q revoke shop/cart --lift
must "west returns upgraded" node_start_as west new
must "the quorum is back" heal
must "the upgrade is finalized" wait_for 20 q upgrade finalize
must "east has applied that" wait_for 20 level_is east "$NEWEST_LEVEL"

node_stop west
must "east is offline again" wait_for 20 is_offline east
expect 0 "the old block is lifted" 'may request certificates again' q revoke shop/cart --lift
check "east certifies shop/cart" issue cart2 east shop cart
must "west returns" node_start west
must "east has merged" heal
check "nothing is blocked" json_of '. == []' blocked
check "the new certificate is valid" is_valid west cart2
check "the old one is not" is_revoked west cart
finish
