#!/bin/bash
# Each issuer's node answers for its own certificates, its journal included, and the command claims
# no more and no less than that.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
cd "$T" || exit 1
export QUORATE_TEST_HOLD_MERGE=$T/slow-merge
# shellcheck disable=SC2034 # for node_start
QUORATED=([west]=quorated-planted)

must "a partition can be made" outages_make
must "a trust domain in east" domain_new east --offline-window 1h
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east
must "all may issue offline" windows_open west

# ---- A serial that only one node knows ----

must "west is cut off" cut_off west
must "it issues offline" wait_for 20 issue till west shop till
must "the others keep their quorum" wait_for 30 status_of east .quorum
must "both of them" wait_for 30 status_of south .quorum
check "every cluster is said to refuse the serial" json_of '.enforcement | length == 3 and all(.refuses)' \
	revoke "$(serial till)" --server "$(at west)"
for node in east west south; do check "$node does refuse it" is_revoked $node till; done
must "the link is back" heal

# ---- A logged revocation of a journaled certificate ----

is_merging() { status_of west '.quorum and .offline.since == null and .offline.journaled > 0'; }
has_caught_up() { status_of west ".applied >= $(status_of east .applied)"; }
cut_and_issue() { # account
	cut_off west && wait_for 20 issue "$1" west shop "$1" && wait_for 30 status_of east .quorum
}

must "west issues offline again" cut_and_issue cart
expect 4 "the others revoke that workload without west" 'may have issued more offline' \
	without west run revoke shop/cart --out cart.pem --server "$(at east)" -o json
check "they do not advise revoking its issuer" not grep -i 'revoke the issuer' out
touch slow-merge
rm west.cut
must "the link is back, and west has not merged yet" wait_for 30 is_merging
must "west applies the revocation" wait_for 30 has_caught_up
must "the link fails again" cut_off west
check "west lists its journaled certificate by itself" wait_for 20 is_revoked west cart
must "the revocation is submitted again" run submit cart.pem -o json
check "every cluster is said to refuse it" file_holds out '.enforcement | all(.refuses)'
check "east does" is_revoked east cart
rm slow-merge
must "the link is back for good" heal

must "all links fail" cut_off east west south
check "a logged revocation is submitted again without a quorum" json_of '.logged and (.enforcement | all(.refuses))' \
	submit cart.pem
must "they are back" heal

# ---- A node that loses its link during another's merge ----

lose_south() {
	wait_for 20 is_revoked south logged && touch south.cut && wait_for 20 is_offline south
	rm slow-merge
}

must "east issues" issue logged east shop bag
must "west issues offline to the same workload" cut_and_issue bag
touch slow-merge
rm west.cut
must "west is merging" wait_for 30 is_merging
lose_south >/dev/null 2>&1 &
check "--wait all succeeds" q revoke shop/bag --wait all --timeout 40s --server "$(at east)"
check "and by then south refuses the merged certificate" is_revoked south bag
must "although it is still cut off" is_offline south

node_stop south
expect 1 "--timeout ends the wait for a node that is down" "after [2-9] s .*$(at south)" \
	q revoke shop/bag --wait all --timeout 2s --server "$(at east)"
node_start south
must "south is back" heal
merged_ms=$(now_ms)
expect 2 "--timeout needs --wait" 'timeout needs --wait all' q revoke shop/jar --timeout 5s
expect 2 "and a duration" 'expected a duration' q revoke shop/jar --wait all --timeout soon

# ---- An answer through the log ----

crl_number() { status_of east ".crls[] | select(.issuer == \"$1\") | .number"; }
has_crl_after() { [ "$(crl_number "$1")" -gt "$2" ]; }

must "east issues" issue jar east shop jar
had=$(crl_number south)
must "that is revoked" q revoke shop/jar
check "south, which issued nothing, says so with a new CRL" wait_for 20 has_crl_after south "$had"

# ---- A node that is removed with a journal ----

must "west issues offline a last time" cut_and_issue pot
node_kill west
must "it is lost and removed" wait_for 30 q member remove west --server "$(at east)"
# The log rounds the time of a merge up by MERGED_STEP_MS, and takes any record until then for a merged one.
is_past_merge() { (($(now_ms) > merged_ms + 10000)); }
must "the last merge is over by the log's count" wait_for 15 is_past_merge
must "east issues to that workload" issue new east shop pot
check "a certificate that west never saw is refused for certain" json_of '.enforcement | all(.refuses)' \
	revoke "$(serial new)" --wait all
expect 0 "--wait all does not claim all of the workload's" 'known certificates, but a removed node may have issued more' \
	run revoke shop/pot --wait all
check "and says when those expire" shows 'those expire by 20'
check "west's is indeed valid" is_valid east pot
finish
