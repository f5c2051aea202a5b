# shellcheck shell=bash
# Part of run.sh: the load of issue_e2e on this build and on release 1.0.0, in
# pairs.  A ratio is this build's figure over the release's.

# One run on three new nodes of the programs in that folder.
release_run() ( # folder
	PATH=$1:$PATH
	three_nodes
	# shellcheck disable=SC2154 # three_nodes sets it
	load "$all" --seconds 2 >/dev/null
	e2e_throughput | jq -c '{rate, errors, cpu_us: ([to_entries[]
		| select(.key | test("^cpu_us_(node|signer)_")).value] | add)}'
)

# The two take turns in going first, so that a drift of the machine cancels out.
release_pair() { # number, folder of the release's programs
	local ours theirs
	if (($1 % 2 == 0)); then
		ours=$(release_run "$B/bin") && theirs=$(release_run "$2")
	else
		theirs=$(release_run "$2") && ours=$(release_run "$B/bin")
	fi || return
	jq -nc --argjson ours "$ours" --argjson theirs "$theirs" '
		def thousandths: . * 1000 | round / 1000;
		$ours + ($theirs | with_entries(.key |= "release_" + .))
		+ {cpu_ratio: ($ours.cpu_us / $theirs.cpu_us | thousandths),
		rate_ratio: ($ours.rate / $theirs.rate | thousandths)}'
}

figure_issue_release() {
	local i release pairs
	release=$("$ROOT/tests/releases/build.sh" 1.0.0) || exit 1
	pairs=$(for ((i = 0; i < RUNS; i++)); do
		release_pair "$i" "$release/build/bin" || exit 1
	done) || exit 1
	figure issue_release "$(jq -sc '{release: "1.0.0", nodes: 3,
		cpu_ratios: map(.cpu_ratio), all_errors: (map(.errors + .release_errors) | add)}' \
		<<<"$pairs")" <<<"$pairs"
}
