# shellcheck shell=bash
# Of run.sh: from the start of `quorate member restore` until the survivor has a quorum, and until
# the restored node votes and issues.  Each turn first restarts that node on its intact volume.

restore_turn() {
	local began restarted quorum back
	node_kill west && began=$(now_ms) && node_start west && is_back west >/dev/null &&
		restarted=$(($(now_ms) - began)) &&
		loses_volume west east >/dev/null && restore_words west && began=$(now_ms) &&
		q "${restore[@]}" >/dev/null && quorum=$(($(now_ms) - began)) &&
		node_start west && node_wait west 600 && wait_for 600 all_restorable west >/dev/null &&
		back=$(($(now_ms) - began)) &&
		jq -nc --argjson quorum "$quorum" --argjson back "$back" --argjson restarted "$restarted" \
			'{quorum_ms: $quorum, votes_ms: $back, restart_ms: $restarted, to_restart: ($back / $restarted)}'
}

figure_restore() {
	local i records=${RECORDS:-100000} restore worst
	# shellcheck source=tests/restoring.sh
	. "$ROOT/tests/restoring.sh"
	world_new
	domain_new east "$(sealed east)" --key-copies yes && cluster_keys east >/dev/null &&
		node_join west "$(sealed west)" 2>/dev/null && is_back west >/dev/null || exit 1
	fill "$records" east west
	for ((i = 0; i < RUNS; i++)); do restore_turn || exit 1; done >"$T/turns"
	worst=$(jq -sc --argjson records "$records" '{$records, worst_votes_ms: (map(.votes_ms) | max)}' "$T/turns")
	figure restore "$worst" <"$T/turns"
}
