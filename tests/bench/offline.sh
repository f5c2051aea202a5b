# shellcheck shell=bash
# Of run.sh: two nodes with an offline window, beside the same without one and a
# single node.  JOURNALED=100000 certificates are merged.

offline_rate() { # node
	load "${ADDR[$1]}:8443" --connections 4 --streams 16 --seconds 2 | jq .rate
}

offline_both() { # option of quorate-load...: at both nodes
	tok=$T/many load "${ADDR[east]}:8443,${ADDR[west]}:8443" "$@"
}

# Prints the counts of requests to both nodes while the command runs, at a pace
# far below what the nodes can do.
offline_live() { # command...
	"${TIED[@]}" quorate-load --server "${ADDR[east]}:8443,${ADDR[west]}:8443" --root "$T/admin/root.pem" \
		--token "$tok" --json --connections 2 --streams 1 --pause-ms 20 --seconds 900 &
	PID["live"]=$!
	"$@" >&2 && node_stop live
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

offline_logged() { # event: prints its first line in west's log since the heal
	tail -n "+$(<"$T/healed")" "$T/log/west" | grep -m 1 -E "[ =]$1 "
}

offline_logged_ms() { # event
	date -d "$(offline_logged "$1" | grep -oE '[0-9-]{10}T[0-9:.]+Z')" +%s%3N
}

# The merge lasts from west's return online until the log has its last record.
# The state grows meanwhile, so the online rate and the usual p99 are the means
# of a turn before and a turn after.
offline_merge() { # seconds of a turn, connections of 16 streams each
	local online=(offline_both --connections "$2" --streams 16 --seconds "$1") rate records
	offline_live sleep "$1" >"$T/usual" && "${online[@]}" >"$T/online" && offline_cut || return
	rate=$(offline_fill_rate west)
	records=$(status_of west .offline.journaled) || return
	echo $(($(wc -l <"$T/log/west") + 1)) >"$T/healed"
	rm "$T/cut"
	wait_for 20 offline_logged online >&2 &&
		offline_live wait_for 600 offline_logged journal_merged >"$T/live" && offline_healed >&2 &&
		offline_live sleep "$1" >>"$T/usual" && "${online[@]}" >>"$T/online" || return
	jq -c --argjson records "$records" --argjson offline_rate "$rate" \
		--argjson merge_ms $(($(offline_logged_ms journal_merged) - $(offline_logged_ms online))) \
		--slurpfile online "$T/online" --slurpfile usual "$T/usual" '
		def mean(f): map(f) | add / length;
		{$records, $offline_rate, $merge_ms, merge_rate: ($records * 1000 / $merge_ms | round),
		online_rate: ($online | mean(.rate)), usual_p99_us: ($usual | mean(.p99_us)),
		live_p99_us: .p99_us, live_requests: .acknowledged, live_errors: ([.errors[], .unknown] | add)}
		| .merge_to_online = .merge_rate / .online_rate
		| .live_p99_to_usual = .live_p99_us / .usual_p99_us' "$T/live"
}

# East alone, with one token in $tok and sixteen in $T/many.
offline_east() {
	local i
	domain_new east 2>/dev/null && cluster_keys east >/dev/null || return
	tok=$(token east shop cart)
	for ((i = 0; i < 16; i++)); do cat "$(token east shop "many-$i")" && echo; done | grep . >"$T/many"
}

figure_offline() {
	local i single
	world_new
	preload_make cut || exit 1
	TIED+=(env "LD_PRELOAD=$B/tests/cut.so" "CUT_FILE=$T/cut")
	offline_east || exit 1
	single=$(offline_fill_rate east)
	node_join west 2>/dev/null || exit 1
	for ((i = 0; i < RUNS; i++)); do offline_cost || exit 1; done | figure offline_cost '{"nodes":2}'
	q policy set --offline-window 72h >/dev/null || exit 1
	for ((i = 0; i < RUNS; i++)); do offline_outage "$i" || exit 1; done | figure offline_outage '{"nodes":2}'
	offline_merge 10 4 >"$T/merge" || exit 1
	jq -c --argjson single "$single" '.offline_to_single = .offline_rate / $single' "$T/merge" |
		figure offline_merge '{"nodes":2,"in_flight":64}'
}
