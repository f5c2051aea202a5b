#!/bin/bash
# A node that starts from an old copy of its volume says so, and accuses nobody.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
said='restored from an old copy.*replace this node'
hours=20

copy() { # node
	node_stop "$1" && cp -a --sparse=always "$T/$1" "$T/copy" && node_start "$1" && node_wait "$1"
}

has_signed() { # node: a majority's head covers its trust entries
	q head --server "$(at "$1")" -o json | holds '.signed.chain == .chain'
}

change() {
	local n
	wait_for 20 q_all policy set --ttl-default $((--hours))h || return
	for n in "${NODES[@]}"; do wait_for 10 has_signed "$n" || return; done
}

put_back() { # node
	node_kill "$1"
	rm -r "${T:?}/$1" && mv "$T/copy" "$T/$1" && node_start "$1"
}

must "east starts" domain_new east
must "west joins" node_join west
for n in west east; do
	must "$n is copied" copy $n
	must "the log grows" change
	must "$n is put back" put_back $n
	check "$n, one of two, says so" wait_for 20 grep "old_copy.*$said" "$T/log/$n"
	check "and catches up after an election" change
	check "it is ready" node_wait $n
	check "it keeps the alarm, because its journal may be lost" alarms $n "$said"
done

must "south joins" node_join south
must "south is copied" copy south
must "the log grows" change
check "a plain restart is no old copy" no_match old_copy "$T/log/south"
must "south is put back" put_back south
check "south, one of three, is not ready and says why" wait_for 20 fails_with "$said" node_ready south
check "it has the alarm" alarms south "$said"
for n in east west south; do
	check "$n accuses nobody" alarm_over $n 'claims to be|compromised|split brain'
	check "nor does its log" no_match peer_impossible "$T/log/$n"
done
check "it can be removed" q member remove 3 --server "$(at east)"
finish
