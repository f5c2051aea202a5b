# shellcheck shell=bash
# Of run.sh: how soon the verdict names a fault, and what the evidence costs an idle node.

# Each fault of chaos/verdict.go, from the first outside probe that fails.
figure_verdict() {
	local said
	said=$("$ROOT/chaos/run.sh" -verdict -nodes 2 -window 72h -seed 4) || { echo "$said" >&2 && exit 1; }
	sed -n 's/.* \([a-z-]*\) is named after \([0-9]*\) s:.*/{"\1": \2}/p' <<<"$said" |
		jq -sc 'add | . + {worst_s: ([.[]] | max)}' | figure verdict
}

# Clock ticks are too coarse for an idle process.
cpu_ns_all() {
	local pid
	for pid in $(our_processes); do cat "/proc/$pid"/task/*/schedstat; done |
		awk '{ sum += $1 } END { printf "%.0f\n", sum }'
}

# Prints the CPU time of three idle nodes in microseconds a second, for each run.
idle_turns() { # [folder of the programs]
	local i before seconds=20
	PATH=${1:+$1:}$PATH
	three_nodes >&2
	sleep 10
	for ((i = 0; i < RUNS; i++)); do
		before=$(cpu_ns_all) && sleep "$seconds" &&
			echo $((($(cpu_ns_all) - before) / seconds / 1000))
	done
}

# Both clusters run at the same time.  The second starts later, so that it finds other addresses free.
figure_idle() {
	local release
	# shellcheck disable=SC2153 # release.sh sets it
	release=$("$ROOT/tests/releases/build.sh" "$RELEASE") || exit 1
	paste <(idle_turns) <(sleep 3 && idle_turns "$release/build/bin") |
		jq -Rc 'split("\t") | map(tonumber) | {cpu_us_a_second: .[0], release_cpu_us_a_second: .[1],
			cpu_ratio: (.[0] / .[1] * 100 | round / 100)}' |
		figure idle "$(jq -nc --arg release "$RELEASE" '{$release, nodes: 3}')"
}
