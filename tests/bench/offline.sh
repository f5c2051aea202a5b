# shellcheck shell=bash
# Of run.sh: two nodes with an offline window, beside the same without one and a
# single node.  JOURNALED=100000 certificates are merged.

offline_rate() { # node
	load "${ADDR[$1]}:8443" --connections 4 --streams 16 --seconds 2 | jq .rate
}

# At a pace far below what the nodes can do.
offline_live_p99() { # seconds
	load "${ADDR[east]}:8443" --connections 2 --streams 1 --pause-ms 20 --seconds "$1" | jq .p99_us
}

offline_waits() { # node: so many certificates wait in its journal
	q status --server "$(at "$1")" -o json | jq .offline.journaled
}

offline_cut() {
	touch "$T/cut" && wait_for 20 status_of west '.offline.since != null'
}

offline_healed() {
	local n
	for n in east west; do
		wait_for 600 status_of $n '.quorum and .offline.since == null and .offline.journaled == 0' ||
			return
	done
}

# Off, on, on, off, so that a drift hits both alike.  The two turns without a
# window, one to the other, show the noise.
offline_cost() {
	local window rates=()
	for window in 0 72h 72h 0; do
		q policy set --offline-window $window >/dev/null || return
		rates+=("$(offline_rate east)")
	done
	jq -nc '$ARGS.positional | {on_to_off: ((.[1] + .[2]) / (.[0] + .[3])),
		noise: (.[0] / .[3] - 1 | fabs)}' --jsonargs "${rates[@]}"
}

# Of a node that is given as many requests as the journal is to hold.
offline_fill_rate() { # node
	tok=$T/many load "${ADDR[$1]}:8443" --connections 4 --streams 16 --count "${JOURNALED:-100000}" |
		jq .rate
}

# From the cut to the first certificate of an agent that retries as Istio's does,
# and from the heal until both CRLs list a certificate that the other side revoked.
offline_outage() { # number
	local began first gave_up serial tok
	tok=$(token east shop "gone-$1")
	touch "$T/cut"
	began=$(now_ms)
	gave_up=$(load "${ADDR[west]}:8443" --connections 1 --streams 1 --count 1 --istio-retries \
		--ack "$T/ack-$1" | jq '1 - .acknowledged')
	first=$(($(now_ms) - began))
	read -r _ serial _ <"$T/ack-$1" &&
		wait_for 20 status_of east '.offline.since != null' || return
	kill -STOP "${PID[west]}"
	q revoke "shop/gone-$1" --server "$(at east)" >/dev/null 2>&1
	kill -CONT "${PID[west]}"
	began=${EPOCHREALTIME/[.,]/}
	rm "$T/cut"
	"$B/bench/crl_watch" "$serial" 60 "http://${ADDR[east]}:8080/crl/west.crl" \
		"http://${ADDR[west]}:8080/crl/west.crl" >"$T/seen" && offline_healed &&
		echo "{\"first_ms\":$first,\"gave_up\":$gave_up,\"on_crls_ms\":$((($(cat "$T/seen") - began) / 1000))}"
}

offline_merge() { # rate of a single node
	local n usual rate began
	usual=$(for _ in 1 2 3; do offline_live_p99 5; done | jq -s 'sort[1]')
	offline_cut || return
	rate=$(offline_fill_rate west)
	n=$(offline_waits west)
	began=$(now_ms)
	rm "$T/cut"
	wait_for 20 status_of east '.quorum and .offline.since == null' || return
	: >"$T/p99"
	while [ "$(offline_waits west)" != 0 ]; do
		offline_live_p99 5 >>"$T/p99"
	done
	jq -nc --argjson records "$n" --argjson merge_ms $(($(now_ms) - began)) \
		--argjson rate "$rate" --argjson single "$1" --argjson usual "$usual" --slurpfile p99 "$T/p99" \
		'{$records, $merge_ms, offline_to_single: ($rate / $single), usual_p99_us: $usual,
		live_p99_to_usual: ($p99 | add / length / $usual), worst_p99_to_usual: ($p99 | max / $usual)}'
}

figure_offline() {
	local i single
	world_new
	preload_make cut || exit 1
	TIED+=(env "LD_PRELOAD=$B/tests/cut.so" "CUT_FILE=$T/cut")
	domain_new east 2>/dev/null && cluster_keys east >/dev/null || exit 1
	# shellcheck disable=SC2034 # load reads it
	tok=$(token east shop cart)
	for ((i = 0; i < 16; i++)); do cat "$(token east shop "many-$i")" && echo; done | grep . >"$T/many"
	single=$(offline_fill_rate east)
	node_join west 2>/dev/null || exit 1
	for ((i = 0; i < RUNS; i++)); do offline_cost || exit 1; done | figure offline_cost '{"nodes":2}'
	q policy set --offline-window 72h >/dev/null || exit 1
	for ((i = 0; i < RUNS; i++)); do offline_outage "$i" || exit 1; done | figure offline_outage '{"nodes":2}'
	offline_merge "$single" | figure offline_merge '{"nodes":2}'
}
