#!/bin/bash
# All nodes are told to stop at once, as by an upgrade of every cluster, and each
# begins again some time after its process has ended, as a pod does.  They go one
# after another, and certificates are issued all the while.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
patient=(--set stop.wait_ms=30000)
away_ms=2000 # how long a pod takes to be replaced

# Every node gets SIGTERM; returns when all have begun again.
upgrade() {
	local n began rc left=("${NODES[@]}") still
	local -A ended=()
	began=$(now_ms)
	for n in "${left[@]}"; do kill -TERM "${PID[$n]}"; done
	while [ ${#left[@]} -gt 0 ]; do
		still=()
		for n in "${left[@]}"; do
			if [ -z "${ended[$n]-}" ] && node_gone "$n"; then
				rc=0
				wait "${PID[$n]}" || rc=$?
				same "$n ends in order" 0 "$rc"
				ended[$n]=$(now_ms)
			fi
			if [ "$(now_ms)" -lt $((${ended[$n]-$(now_ms)} + away_ms)) ]; then
				still+=("$n")
			else
				node_start "$n"
			fi
		done
		left=("${still[@]}")
		sleep 0.02
	done
	echo "# all began again within $(($(now_ms) - began)) ms"
}

stops_within() { # ms node
	local began
	began=$(now_ms)
	node_stop "$2" && [ $(($(now_ms) - began)) -lt "$1" ]
}

stops_after() { # ms node
	local began
	began=$(now_ms)
	node_stop "$2" && [ $(($(now_ms) - began)) -ge "$1" ]
}

must "a trust domain in east" domain_new east "${patient[@]}"
for n in west south; do must "$n joins" node_join "$n" "${patient[@]}"; done
must "east's tokens are taken" cluster_keys east

must "certificates are issued" load_start east \
	"${ADDR[east]}:8443,${ADDR[west]}:8443,${ADDR[south]}:8443"
upgrade
for n in "${NODES[@]}"; do check "$n comes back" node_wait "$n"; done
check "the load ends" node_stop load
echo "# $(jq -c 'del(.per_second)' "$T/load.json")"
# A node that has just begun sends clients on until a peer has confirmed its
# clock.  Without a quorum nobody gets anything for as long as a node is away.
check "there was a quorum all the while" \
	file_holds "$T/load.json" ".wrong == 0 and .gap_us < $away_ms * 750"
check "nobody stopped without the others' word" no_match stop_unsafe "$T"/log/*

# ---- Without the others ----

check "with all others there a stop is quick" stops_within 5000 south
sed -i 's/wait_ms: .*/wait_ms: 6000/' "$T/south/node.yaml"
node_start south
must "south comes back, less patient" node_wait south
node_kill west
check "a stop that costs the quorum waits" stops_after 6000 south
check "and says so when that was in vain" grep -q stop_unsafe "$T/log/south"
node_start south
node_start west
for n in south west; do must "$n comes back" node_wait "$n"; done
node_kill west
waits() { grep -c stop_waits "$T/log/east"; }
waited=$(waits)
more_waits() { [ "$(waits)" -gt "$waited" ]; }
kill -TERM "${PID[east]}"
check "told to stop, a node waits" wait_for 5 more_waits
check "told twice, a node stops at once" stops_within 5000 east
finish
