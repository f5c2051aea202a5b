# shellcheck shell=bash
# Of run.sh: one node whose log grows tenfold again and again.  Ten million records
# (RECORDS='10000 100000 1000000 10000000') take 9 GB of disk.

# Of paths, a line each: one after the other, on one connection.  Answers go to $T/answers.
lookups() { # name
	sed "s|^|url = https://$(at east)/v1/|" >"$T/urls"
	curl -K "$T/urls" -sS --fail-with-body --fail-early --noproxy '*' --cacert "$T/admin/root.pem" \
		--cert "$T/admin/operator.pem" --key "$T/admin/operator.key" \
		-w '%{stderr}%{time_total}e6\n' >"$T/answers" 2>"$T/times" || {
		echo "lookup by $1: $(grep curl: "$T/times") $(tail -n 1 "$T/answers" | tail -c 300)" >&2
		logs_show >&2
		return 1
	}
	spread "$1_us" <"$T/times"
}

# Until it is ready: the time, and the CPU time and the bytes read by the thread that starts it.
start_up() { # name
	local began ms
	began=$(now_ms)
	node_start east
	node_wait east 600 || return
	ms=$(($(now_ms) - began))
	awk -v n="$1" -v ms="$ms" 'FNR == NR { cpu = $1 / 1e6; next } $1 == "rchar:" {
		printf "{\"%s_ms\":%d,\"%s_cpu_ms\":%d,\"%s_read_kib\":%d}\n", n, ms, n, cpu, n, $2 / 1024 }' \
		"/proc/${PID[east]}/task/${PID[east]}/"{schedstat,io}
}

# Records are drawn at random from all of the log.  A new leader's empty entry has no proof.
grown() { # records
	local began
	node_kill east
	start_up start_after_kill || return
	began=$(now_ms)
	node_stop east
	echo "{\"stop_ms\":$(($(now_ms) - began))}"
	began=$(now_ms)
	start_up start && wait_for 600 status_of east '.data_check.state == "done"' || return
	echo "{\"checked_ms\":$(($(now_ms) - began))}"
	wait_for 600 is_idle "${PID[east]}" || return
	shuf -n 1000 -i "100-$1" | sed 's|^|certs?limit=1\&after=|' | lookups index &&
		jq -c '.certs[0] // empty' "$T/answers" >"$T/drawn" &&
		jq -r '"proof?index=\(.index)"' "$T/drawn" | lookups proof &&
		jq -r '"certs/" + .serial' "$T/drawn" | lookups serial &&
		jq -r '"certs?limit=1&identity=" + .identity' "$T/drawn" | lookups identity &&
		load "${ADDR[east]}:8443" --count 1000 | jq -c '{rate}' &&
		echo "{\"memory_kib\":$(own_kib "${PID[east]}")}"
}

figure_growth() {
	local i records bytes have=0
	world_new
	domain_new east --set store.map_size=64GiB 2>/dev/null && cluster_keys east >/dev/null || exit 1
	for records in ${RECORDS:-10000 100000 1000000}; do
		SEED=$records fill $((records - have)) east
		bytes=$(($(disk "$T/east/node/state") / records))
		tok=$(token east shop cart)
		for ((i = 0; i < RUNS; i++)); do
			grown "$records" >"$T/run" && jq -sc add "$T/run" || exit 1
		done >"$T/runs"
		figure growth "{\"records\":$records,\"bytes_each\":$bytes}" <"$T/runs"
		have=$((records + RUNS * 1000))
	done
}

# Follows the cursor to a full page or the start of the log.  Prints a line for each request.
searched() { # filter
	local cursor=start found=0
	while [ "$cursor" != null ] && [ $found -lt 100 ]; do
		https east "/v1/certs?origin=all&cursor=$cursor&$1" --cert "$T/admin/operator.pem" \
			--key "$T/admin/operator.key" -o "$T/answer" -w '%{time_total}e3\n' || return
		cursor=$(jq -r .cursor "$T/answer")
		found=$((found + $(jq '.certs | length' "$T/answer")))
	done
	[ $found -gt 0 ] || [ "$1" = cluster=none ] || [ "$1" = state=expired ]
}

cpu_ms() { # pid
	awk -v hz="$(getconf CLK_TCK)" '{ print int(($14 + $15) * 1000 / hz) }' "/proc/$1/stat"
}

# After a start, a node checks its data and builds its search index.
is_idle() { # pid
	local had
	had=$(cpu_ms "$1")
	sleep 1
	[ $(($(cpu_ms "$1") - had)) -lt 100 ]
}

# The oldest five certificates are the only ones in their namespace, and one of them is revoked.
figure_search() {
	local i filter had records=${RECORDS:-1000000}
	world_new
	domain_new east --set store.map_size=64GiB 2>/dev/null && cluster_keys east >/dev/null || exit 1
	for i in 1 2 3 4 5; do request "$T/rare" "$(token east pay "api$i")" >/dev/null || exit 1; done
	q revoke "$(serial_of "$T/rare/chain.pem")" >/dev/null || exit 1
	fill "${records##* }" east
	wait_for 600 is_idle "${PID[east]}" || exit 1
	for filter in limit=100 limit=1000 namespace=pay 'namespace=pay&account=api1' account=api1 \
		name=/PAY/ name=pa name=service-12345 namespace=team-7 cluster=none state=revoked state=expired; do
		for ((i = 0; i < RUNS; i++)); do
			had=$(cpu_ms "${PID[east]}")
			searched "$filter" >"$T/times" || exit 1
			jq -sc --argjson cpu "$(($(cpu_ms "${PID[east]}") - had))" \
				'{requests: length, slowest_ms: max, total_ms: add, node_cpu_ms: $cpu}' "$T/times"
		done >"$T/runs"
		figure search "{\"records\":${records##* },\"filter\":\"$filter\"}" <"$T/runs"
	done
	TIMEFORMAT='{"total_s":%R,"user_cpu_s":%U}'
	{ time q report --out "$T/report.html" >/dev/null; } 2>"$T/runs" || exit 1
	figure report "{\"records\":${records##* }}" <"$T/runs"
}
