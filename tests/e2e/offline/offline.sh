#!/bin/bash
# Two nodes with an offline window: each issues while they are cut apart, and
# after the heal the log has everything once, with revocations applied.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1
must "a partition can be made" preload_make cut
must "a clock that the test sets" clock_make
TIED+=(env "LD_PRELOAD=$B/tests/cut.so $LD_PRELOAD" "CUT_FILE=$T/cut")

said() { # argument of quorate...
	q "$@" 2>&1
}
from() { # node directory account [namespace]
	request "$2" "$(token east "${4:-shop}" "$3")" --server "$(at "$1")" 2>&1
}
is_offline() { # node
	status_of "$1" '.offline.since != null'
}
is_merged() { # node
	status_of "$1" '.quorum and .offline.since == null and .offline.journal_bytes == 0'
}
cut_apart() {
	touch cut && wait_for 10 is_offline east && wait_for 10 is_offline west
}
heal() {
	rm cut && wait_for 40 is_merged east && wait_for 40 is_merged west
}
listed() { # node account: how many the log has, and how many were issued offline
	q cert find "shop/$2" --server "$(at "$1")" -o json |
		jq -r '"\(length) \(map(select(.offline != null)) | length)"'
}
complete_until() { # node: by east's log
	q status --server "$(at east)" -o json |
		jq -er --arg c "$1" '.members[] | select(.cluster == $c) | .complete_until'
}

must "a trust domain in east" domain_new east
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east --vm-namespaces vms

# ---- Off by default ----

touch cut
must "without the link, west has no quorum" wait_for 10 status_of west '.quorum == false'
check "it does not go offline" stays 3 status_of west '.offline.since == null'
expect 1 "and issues nothing" 'no quorum' from west none cart
check "nor does it make a journal" test ! -e west/node/journal.bin
must "the link is back" heal

expect 1 "a window that would outlast the CRLs is refused" 'window can be 432000 s' said policy set --offline-window 6d
must "operators allow three days" q policy set --offline-window 72h
must "west knows it" wait_for 10 status_of west '.offline.window_s == 259200'

# ---- A partition ----

must "both go offline when they are cut apart" cut_apart
for n in east west; do
	check "$n issues" from $n "$n-cart" cart
	check "a chain that verifies" chain_verify "$n-cart"
	check "it is ready" node_ready $n
	check "and says that it is offline" alarms $n 'issues offline.*window closes in [23] days'
done
check "a certificate that only the journal has renews" renew west-cart2 west-cart west
check "and so does its renewal" renew west-cart3 west-cart2 west
check "the status counts them" status_of west '.offline.journaled == 3'
expect 1 "the policy cannot change" 'quorum' said policy set --ttl-max 2d

node_kill west
node_start west
check "after a crash, west goes offline again without a peer" wait_for 15 is_offline west
check "with its journal" status_of west '.offline.journaled == 3'
check "and issues" from west west-till till

must "two days pass" clock_set $((48 * 3600))
check "it still issues" wait_for 10 from west west-late till
must "the partition heals, and both merge" heal
for n in east west; do
	same "$n's log has the certificates of both, once" "4 4" "$(listed $n cart)"
	same "also those that have expired" "2 2" "$(listed $n till)"
	check "its journal is gone" test ! -e $n/node/journal.bin
done
check "certificates are issued online again" from west online online
same "and not marked as offline" "1 0" "$(listed east online)"

# ---- Many at once, through a cut and a heal ----

must "clients keep asking west" load_start east "${ADDR[west]}:8443"
must "the nodes are cut apart" cut_apart
must "and west journals hundreds" wait_for 30 status_of west '.offline.journaled > 200'
rm cut
must "the clients go on during the merge" wait_for 40 status_of west '.offline.since == null'
node_stop load
must "both merge" wait_for 60 eval 'is_merged east && is_merged west'
books_compare east west

# ---- Revocation on the side with a quorum ----

must "a third node joins" node_join south
must "west is down" node_stop west
touch west-cut
TIED+=(env "CUT_FILE=$T/west-cut")
node_start west
unset 'TIED[-1]' 'TIED[-1]'
must "and comes back cut off" wait_for 15 is_offline west
before=$(complete_until west)
must "west issues to a workload" from west early gone
# Stopped, or the command would take the revocation to west's API port too.
kill -STOP "${PID[west]}"
must "which the others revoke" exits 4 q revoke shop/gone --server "$(at east)"
kill -CONT "${PID[west]}"
must "west does not know, and issues again" from west late gone
must "it also issues to another" from west kept kept
same "west's record is not stated to be complete meanwhile" "$before" "$(complete_until west)"
rm west-cut
must "west merges" wait_for 40 is_merged west
for cert in early late; do
	check "the $cert certificate is on the CRL without another command" wait_for 10 is_revoked east $cert
done
check "the other is not" not is_revoked east kept
unlike "west has stated that its record is complete" "$before" "$(complete_until west)"

# ---- The window closes ----

must "west stops" node_stop west
node_start west
must "and starts with the others' link" node_wait west
must "all are cut apart" cut_apart
must "west issues" from west last cart
must "three more days pass" clock_set $((121 * 3600))
expect 1 "then it refuses" 'offline window has closed' from west none cart
check "and is not ready" wait_for 5 not node_ready west
must "the partition heals" heal
check "it issues again" wait_for 20 from west again cart

# ---- Limits ----

must "west stops" node_stop west
printf 'store:\n  journal_max: 64KiB\n' >>west/node.yaml
node_start west
must "and starts with a small journal" node_wait west
must "all are cut apart again" cut_apart
fill() { # account: until it is refused
	local tok
	tok=$(token east shop "$1")
	for _ in {1..100}; do request fill "$tok" --server "$(at west)" 2>&1 || return 0; done
}
expect 0 "a looping workload is stopped" 'filled a quarter' fill loop
check "others still get certificates" from west other other
for account in a b c; do fill $account >/dev/null; done
expect 1 "a full journal refuses, and names the setting" 'journal is full.*store.journal_max' from west none more
check "and west no longer claims to issue" wait_for 10 status_of west \
	'.members[] | select(.self) | ., (.issuing | not) and (.promises.issuance.cause | tostring | test("journal is full"))'
check "or to be ready" wait_for 10 fails_with 'journal is full' node_ready west

# ---- A damaged journal ----

journaled=$(q status --server "$(at west)" -o json | jq .offline.journaled)
node_kill west
flip west/node/journal.bin 200
node_start west
check "the damage raises an alarm" wait_for 15 alarms west 'cannot be logged.*replace'
before=$(complete_until west)
rm cut
check "west merges what it can read" wait_for 40 status_of west '.quorum and .offline.journaled == 0'
same "which is all but one" $((journaled - 1)) \
	"$(q cert list --all --since 1h -o json | jq 'map(select(.offline != null and (.uri | test("/(loop|other|a|b|c)$")))) | length')"
expect 1 "it issues nothing" 'replace the node' from west none cart
must "a revocation makes its CRL due" q revoke shop/other
check "it never states that its record is complete" stays 3 eval "[ \"\$(complete_until west)\" = '$before' ]"
finish
