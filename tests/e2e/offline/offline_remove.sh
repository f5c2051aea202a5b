#!/bin/bash
# With an offline window, a removed node leaves a gap in the record unless it signs a last CRL.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1
complete='stated that the log has all' open='may sign certificates until'

gaps_are() { # clusters
	rm -f log.snapshot && q snapshot save log.snapshot &&
		q log verify --all log.snapshot --root admin/root.pem -o json |
		jq -r '[.offline.gaps[].cluster] | join(" ")' | diff - <(echo "$1")
}

joins() { # node
	node_join "$1" && wait_for 15 status_of east '.members[-1].may_issue_until != null'
}

must "a partition can be made" outages_make
must "a trust domain at level 7" domain_new east --level 7 --offline-window 72h
must "east's tokens are taken" cluster_keys east
QUORATE_SERVER=$(at east) && export QUORATE_SERVER
for n in west old; do must "$n joins" joins $n; done
expect 0 "at level 7 a healthy node makes no statement" "$open" q member remove old
node_kill old
must "level 8" wait_for 10 q upgrade finalize

must "a node joins" joins shunned
must "and is shunned" q member shun 4
expect 0 "it is not asked for a statement" "$open" q member remove shunned
node_kill shunned

must "a node joins" joins silent
must "and is cut off" cut_off silent
for a in one two; do must "it issues offline" wait_for 10 issue $a silent shop $a; done
node_kill silent
flip silent/node/journal.bin 200
rm silent.cut
node_start silent
must "with a damaged journal, it runs and signs no CRL" wait_for 20 status_of silent '.quorum'
check "which does not keep it a member" json_of '.left and .may_sign_until != null' member remove silent
node_kill silent

must "a node joins" joins copied
node_kill copied
cp -a --sparse=always copied copy
node_start copied
must "and runs after its disk was copied" node_wait copied
check "a healthy follower closes its window" json_of '.left and .may_sign_until == null' member remove copied
node_kill copied
check "the status has open intervals only for the others" wait_for 10 \
	status_of east '[.offline.open_intervals[].cluster] == ["old", "shunned", "silent"]'
check "and so has the log" gaps_are 'old shunned silent'

touch copied.cut
node_start copied
check "it still knows of its removal after a crash, without its peers" wait_for 15 \
	status_of copied '.members[] | select(.self).state | IN("leaving", "removed")'
node_kill copied
rm -r copied && mv copy copied
node_start copied
must "the copy does not know of the removal, and issues" wait_for 30 issue late copied shop late
node_kill copied
must "its journal is submitted" q journal submit copied
check "a record that contradicts the statement opens the gap again" gaps_are 'old shunned silent copied'

must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
must "west leads" q member transfer west
QUORATE_SERVER=$(at west),$(at east)
must "its removal is requested and signed" asks_and_signs remove.pem member remove west
check "until that is submitted, west issues" issue cart west shop cart
expect 0 "one approval removes the leader of two nodes" "$complete" q submit remove.pem
node_kill west
QUORATE_SERVER=$(at east)
check "it leaves no gap" gaps_are 'old shunned silent copied'
must "its issuer is revoked" approved issuer revoke west --passphrase-file passphrase
check "so its statement no longer counts" gaps_are 'west old shunned silent copied'
finish
