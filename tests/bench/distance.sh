# shellcheck shell=bash
# shellcheck disable=SC2154 # offline_east sets tok
# Of run.sh: two clusters with a node each and an offline window, RTT_MS=80 apart.
# Clients, operators and Envoys are beside their own cluster's node.

# relay.so dials, and cut.so breaks connections for offline_merge.
distance_nodes() {
	world_new
	preload_make relay && preload_make cut || return
	echo 0 >"$T/rtt"
	"${TIED[@]}" "$ROOT/tests/bench/delay.py" "$T/rtt" "$NET.1" "$NET.2" &
	PID["link"]=$!
	local TIED=("${TIED[@]}" env "LD_PRELOAD=$B/tests/relay.so $B/tests/cut.so" "CUT_FILE=$T/cut")
	RELAY_FROM=$NET.1 offline_east && RELAY_FROM=$NET.2 node_join west 2>/dev/null &&
		q_all policy set --offline-window 72h >/dev/null
}

distance_set() { # round trip in ms
	echo "$1" >"$T/rtt" && kill -HUP "${PID["link"]}"
}

# Prints the round trip in ms that east measures.  That is the least of its recent
# samples, so it follows a longer link with a delay.
distance_rtt() {
	metric east mesh_round_trip_milliseconds | holds "select(. >= $(<"$T/rtt") - 2)"
}

# The listener of envoy.jq that gets its CRLs from the node, without an agent.
distance_envoy() { # node port
	local d=$T/envoy-$1
	request "$d" "$tok" >/dev/null && tr -d '\n' <"$tok" >"$d/token" || return
	jq -n -f "$ROOT/tests/bench/envoy.jq" --arg host "$NET.160" --arg agent '' \
		--arg node "${ADDR[$1]}:8443" --arg root "$T/admin/root.pem" --arg token "$d/token" |
		jq --arg d "$d" --argjson port "$2" '.static_resources |= {listeners: [.listeners[1]
			| .address.socket_address.port_value = $port
			| .filter_chains[0].transport_socket.typed_config.common_tls_context |=
				{validation_context_sds_secret_config, tls_certificates: [{
					certificate_chain: {filename: "\($d)/chain.pem"},
					private_key: {filename: "\($d)/key.pem"}}]}]}' >"$d/envoy.json"
	"${TIED[@]}" "$PEER/envoy" -c "$d/envoy.json" --disable-hot-restart --concurrency 1 2>"$d/log" &
	visitor "$2" "$T/bag"
}

# A certificate of that node is revoked there.  Prints the ms from the start of
# the command until the other cluster's Envoy refuses it.
distance_refused() { # node, port of the other Envoy
	local serial
	QUORATE_SERVER=$(at "$1") visitor "$2" "$T/cart" && serial=$(serial_of "$T/cart/leaf.pem") || return
	sleep 1.1 # an issuer freezes once a second at most
	q revoke "$serial" --server "$(at "$1")" >/dev/null &
	until_refused "$2" | holds .refused_ms && wait $!
}

distance_load() { # node, jq expression, option of quorate-load...
	load "${ADDR[$1]}:8443" "${@:3}" | holds "select(.errors == {} and .unknown == 0) | $2"
}

# Prints the figures of one cluster.  A client waits for each answer, so over a
# long link the rate depends on the requests in flight.
distance_cluster() { # node, port of the other Envoy
	local i first few many
	first=$(distance_load "$1" '.seconds * 1000 / .acknowledged' \
		--fresh --connections 1 --streams 1 --count $((4 * RUNS))) || return
	for ((i = 0; i < RUNS; i++)); do distance_refused "$1" "$2" || return; done >"$T/refused"
	few=$(distance_load "$1" .rate --connections 4 --streams 16 --seconds 3) &&
		many=$(distance_load "$1" .rate --connections 32 --streams 16 --seconds 3) || return
	spread ms <"$T/refused" | jq -c "{first_ms: $first, rate_64: $few, rate_512: $many,
		refused_ms: .p50_ms, worst_refused_ms: .max_ms}"
}

distance_turn() { # round trip in ms
	local n
	distance_set "$1" && distance_cluster east 8002 >"$T/east.turn" &&
		distance_cluster west 8001 >"$T/west.turn" && wait_for 60 distance_rtt >&2 || return
	for n in east west; do
		jq -c "{rtt_ms: $(distance_rtt)} + ." "$T/$n.turn" >>"$T/$n.turns" || return
	done
}

distance_compare() { # node
	local role=follower
	[ "$(leader east)" != "$1" ] || role=leader
	jq -sc '. as [$near, $far] | $far + ($near | with_entries(.key |= "near_" + .)) + {
		first_to_near: ($far.first_ms / $near.first_ms),
		rate_64_to_near: ($far.rate_64 / $near.rate_64),
		rate_512_to_near: ($far.rate_512 / $near.rate_512),
		refused_to_near: ($far.refused_ms / $near.refused_ms)}' "$T/$1.turns" |
		figure "distance_$role" "$(jq -nc --arg envoy "$(readlink "$PEER/envoy")" '{nodes: 2, $envoy}')"
}

figure_distance() {
	local term
	# shellcheck source=tests/mesh/lib.sh
	. "$ROOT/tests/mesh/lib.sh"
	# shellcheck disable=SC2119 # no further peers
	peers_need
	distance_nodes && distance_envoy east 8001 && distance_envoy west 8002 &&
		term=$(metric east raft_term) && distance_turn 0 && distance_turn "${RTT_MS:-80}" || exit 1
	[ "$(metric east raft_term)" -eq "$term" ] || { echo "an election disturbed the run" >&2; exit 1; }
	distance_compare east && distance_compare west
}

figure_distance_merge() {
	distance_nodes && distance_set "${RTT_MS:-80}" && offline_merge 10 32 >"$T/merge" || exit 1
	figure distance_merge "$(jq -nc --arg leader "$(leader east)" --argjson rtt_ms "$(distance_rtt)" \
		'{nodes: 2, $rtt_ms, in_flight: 512, merged_by_leader: ($leader == "west")}')" <"$T/merge"
}
