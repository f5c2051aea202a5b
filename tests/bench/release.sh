# shellcheck shell=bash
# Part of run.sh: the load of issue_e2e on three nodes of this build and on three
# of a release.  Both clusters run throughout and take short turns under load,
# so that the machine's drift cancels out.  A ratio is this build's figure over
# the release's.

RELEASE=${RELEASE:-1.3.0}

release_cluster() {
	three_nodes
	# shellcheck disable=SC2154 # three_nodes sets it
	load "$all" --seconds 3 >/dev/null
}

# cpu_us: of all nodes and signers together, for one certificate.
release_turn() {
	e2e_throughput 2 | jq -c '{rate, errors, cpu_us: ([to_entries[]
		| select(.key | test("^cpu_us_(node|signer)_")).value] | add)}'
}

# The release's cluster: one turn for each line that it reads.
release_serve() { # folder of the programs
	PATH=$1:$PATH
	release_cluster >&2
	echo ready
	while read -r _; do release_turn; done
}

release_pairs() { # descriptors to and from release_serve
	local i ours theirs
	for ((i = 0; i < 4 * RUNS; i++)); do
		ours=$(release_turn) && echo >&"$1" && read -r theirs <&"$2" &&
			jq -nc --argjson ours "$ours" --argjson theirs "$theirs" '
			$ours + ($theirs | with_entries(.key |= "release_" + .))
			+ ({cpu_ratio: ($ours.cpu_us / $theirs.cpu_us),
				rate_ratio: ($ours.rate / $theirs.rate)}
				| map_values(. * 1000 | round / 1000))' || return
	done
}

figure_issue_release() {
	local release to from server pairs
	release=$("$ROOT/tests/releases/build.sh" "$RELEASE") || exit 1
	# The subshell has a world of its own, and ends it when its input does.
	coproc { release_serve "$release/build/bin"; }
	server=$! to=${COPROC[1]} from=${COPROC[0]}
	disown "$server" # or this world's end would kill it before it has cleaned up
	read -r _ <&"$from" || exit 1
	release_cluster
	release_pairs "$to" "$from" >"$T/pairs" || exit 1
	pairs=$(<"$T/pairs")
	exec {to}>&-
	wait_for 15 not kill -0 "$server"
	figure issue_release "$(jq -sc --arg release "$RELEASE" '{$release, nodes: 3,
		cpu_ratio_quartiles: (map(.cpu_ratio) | sort | [.[length / 4], .[length * 3 / 4]]),
		all_errors: (map(.errors + .release_errors) | add)}' <<<"$pairs")" <<<"$pairs"
}
