#!/bin/bash
# Rolling upgrades from a real release and rollbacks to it, under load.  The
# clients retry as Istio's do, five times at most, and none of them may fail.
#
# usage: mixed.sh [VERSION]; without one, the first release
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
version=${1:-$(releases | head -n 1)}
release_need "$version"
shown=$version
[ "$version" != 1.0.0 ] || shown=1.0 # it sends no version
world_new
declare -A ID=([east]=1 [west]=2 [south]=3)

# The log grows under that leader, on every node.
leads() { # node
	local from n
	q member transfer "${ID[$1]}" >/dev/null && from=$(status_of "$1" .applied) || return
	for n in "${NODES[@]}"; do
		node_gone "$n" || wait_for 20 status_of "$n" ".applied > $from + 20" || return
	done
}

cut_beyond() { # node index
	status_of "$1" ".first_index > $2 + 1"
}

snapshots_of() { # node
	grep -c snapshot_installed "$T/log/$1"
}

# The node is away until the leader no longer has the entries that it lacks.
catches_up_by_snapshot() { # node leader
	local had last
	leads "$2" && had=$(snapshots_of "$1" || true) && node_stop "$1" &&
		last=$(status_of "$2" .last_index) && wait_for 120 cut_beyond "$2" "$last" || return
	node_start "$1"
	node_wait "$1" 60 && [ "$(snapshots_of "$1")" -gt "$had" ] &&
		grep snapshot_arrives "$T/log/$1" | tail -n 1 | grep "peer=${ID[$2]} "
}

states_equal() {
	q head --all --server "$(servers east,west,south)" -o json |
		holds 'length == 3 and (map([.tree_size, .root, .state_digest]) | unique | length) == 1'
}

must "$version makes a trust domain of three nodes" domain_of_old east,west,south --set raft.compact_after=1000
must "it issues a certificate" with_old request "$T/kept" "$(token east shop kept)"
must "and another" with_old request "$T/revoked" "$(token east shop revoked)"
must "which it revokes" with_old q revoke "$(identity shop revoked)" --wait all
must "it proves the first" with_old q log prove "$(serial_of "$T/kept/chain.pem")" --out "$T/proof"
must "and a checkpoint is kept" curl -fsS --noproxy '*' -o "$T/checkpoint" "http://${ADDR[east]}:8080/log/checkpoint"

"${TIED[@]}" quorate-load --server "${ADDR[east]}:8443,${ADDR[west]}:8443,${ADDR[south]}:8443" \
	--root "$T/admin/root.pem" --token "$(token east shop cart)" --connections 6 --streams 2 \
	--pause-ms 40 --istio-retries --seconds 800 --ack "$T/ack" --json >"$T/load.json" 2>"$T/log/load" &
PID["load"]=$!
must "workloads get certificates" wait_for 10 test -s "$T/ack"

# ---- The leader is upgraded first, second or last; then all go back ----

for order in "east west south" "west east south" "south west east"; do
	for build in new old; do
		must "east leads" leads east
		for n in $order; do must "in the order $order, $n runs the $build build" node_switch "$n" "$build"; done
	done
done

# ---- Two builds side by side ----

must "east is upgraded" node_switch east new
if [ "$version" = 1.0.0 ]; then
	expect 1 "an old node's answer to a new filter is refused" 'runs quorate 1.0, which does not support --revoked' \
		q cert list --revoked --server "$(at west)"
fi
expect 0 "a new node answers --revoked" 'shop/revoked' q cert list --revoked --server "$(at east)"
expect 0 "an old node's list becomes CSV" ',revoked,.*/sa/revoked,' q cert find shop/revoked -o csv --server "$(at west)"
check "a new leader leads two old nodes" leads east
check "an old node takes a snapshot from a new one" catches_up_by_snapshot south east
check "a new node takes a snapshot from an old one" catches_up_by_snapshot east west
must "a certificate is issued" request "$T/between" "$(token east shop between)" --server "$(at west)"
check "the new node revokes it" q revoke "$(identity shop between)" --wait all --server "$(at east)"
must "west is upgraded" node_switch west new
check "an old leader leads two new nodes" leads south
must "south is upgraded" node_switch south new
must "east is rolled back, with the state that a snapshot brought" node_switch east old
check "and leads" leads east
must "the others know its version" wait_for 10 upgrade_status ".members[0].version == \"$shown\""
expect 1 "it blocks finalization" 'node 1 \(east\) runs an older version' q upgrade finalize
must "it is upgraded again" node_switch east new

# ---- Finalization ----

must "every member supports level $NEWEST_LEVEL" wait_for 10 upgrade_status .can_finalize
expect 0 "the level is finalized" "Feature level $NEWEST_LEVEL is active" q upgrade finalize
check "a snapshot works at level $NEWEST_LEVEL" catches_up_by_snapshot south west
for n in east west south; do check "$n is at level $NEWEST_LEVEL" wait_for 10 level_is "$n" "$NEWEST_LEVEL"; done

check "the load ends" node_stop load
check "no request failed" file_holds "$T/load.json" '.given_up == 0 and .acknowledged > 3000'
books_compare east west south
check "all have the same log and state" wait_for 10 states_equal
check "no node diverged, or doubted a peer" no_match -E 'diverged|peer_impossible' "$T"/log/{east,west,south}

for n in east west south; do
	check "$n lists what $version revoked" is_revoked "$n" "$T/revoked"
	check "and what was revoked during the upgrade" is_revoked "$n" "$T/between"
	check "$version's other certificate verifies with its CRLs" chain_current "$T/kept" "$T/revoked/crl.pem"
done
must "the nodes' keys follow from the root" \
	q trust verify "$T/admin/trust.json" --root "$T/admin/root.pem" --keys "$T/keys"
check "$version's proof verifies" q log verify "$T/proof" --keys "$T/keys" --cert "$T/kept/leaf.pem"
must "the log is saved" q snapshot save "$T/saved"
expect 0 "it is complete, and $version's checkpoint is in its past" 'The log is complete' \
	q log verify --all "$T/saved" "$T/checkpoint" --root "$T/admin/root.pem"
finish
