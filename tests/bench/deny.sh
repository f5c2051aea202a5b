#!/bin/bash
# For run.sh: from the start of `quorate revoke` until a sidecar refuses the client.
# The node of the client's issuer drops every packet, and is the command's first server.
# Turns alternate with an AuthorizationPolicy that kubectl creates.  It is a program
# because it needs a network of its own, and prints a JSON line for each turn on fd 3.
# shellcheck disable=SC2317 # functions that must and wait_for call
# shellcheck disable=SC2119 # functions that get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$ROOT/tests/mesh/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$ROOT/tests/mesh/page.sh"
# shellcheck source=tests/mesh/remote_lib.sh
. "$ROOT/tests/mesh/remote_lib.sh"
# shellcheck source=tests/mesh/deny_lib.sh
. "$ROOT/tests/mesh/deny_lib.sh"
network_new
peers_need
world_new
RUNS=${RUNS:?} BLOCKS=${BLOCKS:?}

client_new() { # cluster account
	pod_new "$1" bench "$2" && pod_token "$1" bench "$2" "$T/tokens/$2" &&
		request "$T/$2" "$T/tokens/$2" --server "$(at "$1")"
}

timed() { # account command...
	"$ROOT/tests/bench/deny_watch.py" "${ADDR[till]}" "$T/$1" "${@:2}"
}

by_hand() { # account
	timed "$1" kubectl --context primary create --validate=false -f - <<END
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: $1, namespace: istio-system}
spec: {action: DENY, rules: [{from: [{source: {principals: [$TRUST_DOMAIN/ns/bench/sa/$1]}}]}]}
END
}

turn() { # case number option of revoke...
	local ours hand
	hand=$(by_hand "$1-$2-hand") && ours=$(timed "$1-$2" quorate revoke "bench/$1-$2" "${@:3}") &&
		jq -c --arg case "$1" --argjson hand "$hand" \
			'{$case} + . + {by_hand_ms: $hand.new_ms, to_by_hand: (.new_ms / $hand.new_ms)}' <<<"$ours" >&3
}

outage() { # case node-down node-up [option of revoke...]
	local i
	for ((i = 0; i < RUNS; i++)); do
		must "a client has a certificate" client_new "$2" "$1-$i"
		must "so has another" client_new "$2" "$1-$i-hand"
	done
	must "$2 receives nothing" filter "$2" -A INPUT -j DROP
	must "and sends nothing" filter "$2" -A OUTPUT -j DROP
	must "$3 is offline" goes_offline "$3"
	for ((i = 0; i < RUNS; i++)); do
		must "both clients are refused" turn "$1" "$i" --server "$(servers "$2,$3")" "${@:4}"
	done
	must "$2 returns" filter "$2" -F
	must "the quorum is back" healed
}

must "a reader has the charts and images" remote_reader_new
remote_nodes_new
remote_istiod_new
must "the chart gets deny rules" typed denyRules
must "the node restarts" chart_restarts primary
must "and has a quorum" healed
must "one operator may revoke" approved policy set --revoke-signatures 1
must "istiod is ready" wait_for 60 pod_ready primary istio-system/istiod-0
must "a namespace has injection" shop_new primary
must "a server starts" wait_for 30 remote_workload primary till "$NET.121"
must "and is ready" wait_for 60 pod_ready primary shop/till
must "the node has created its policy" is_current primary

outage node remote primary
outage context primary remote --kube-context primary
must "the node may not write, which saves a push for each block" istio delete rolebinding quorate-deny
must "many workloads are blocked" blocks "$BLOCKS"
must "it may write again" upgraded primary
must "the policy has every rule" wait_for 60 status_of primary ".deny_rules.policies[0].rules == $BLOCKS + 2 * $RUNS"
outage many remote primary
finish
