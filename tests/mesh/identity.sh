#!/bin/bash
# From two empty clusters to one trust domain, with the Helm chart and the four
# commands that it names, whatever ends meanwhile.  The API servers are real, and
# the pods run.  About 60 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
network_new
peers_need
world_new

must "an image" image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated"
says() { # cluster pattern: in /readyz
	curl -s "http://${ADDR[$1]}:9090/readyz" | grep -E "$2"
}
has_secret() { # cluster
	kubectl --context "$1" -n quorate-system get secret quorate-identity
}

# ---- The first cluster ----

must "east has the chart" chart_install east $NET.101 --set offlineWindow=72h
check "its node waits for an address" wait_for 20 says east 'assign an address to Service quorate'
must "the load balancer gives it one" balancer_gives east $NET.101
check "then for an operator, which it says" wait_for 10 says east 'quorate init --kube-context'
found=(quorate init --kube-context east --admin "$T/admin" --settle 0
	--passphrase-file "$T/passphrase" --cheap-sealing)
pod_kill east quorated STOP
"${found[@]}" >"$T/log/interrupted" 2>&1 &
check "an operator founds the trust domain" wait_for 20 has_secret east
{ kill -KILL $! && wait $!; } 2>/dev/null
pod_kill east quorated CONT
expect 0 "who is interrupted, and does it again" "API *$NET.101:8444" "${found[@]}"
check "the node is ready" node_wait east
check "its policy has the chart's offline window" status_of east '.offline.window_s == 259200'
must "which the rest does without" q policy set --offline-window 0
expect 1 "the one-time secret is gone" NotFound has_secret east
expect 1 "there is one beginning" 'already exists and is not empty' "${found[@]}"

# ---- Another cluster, while its node ends again and again ----

must "west has the chart, and its address from it" \
	chart_install west $NET.102 --set address=$NET.102
check "its node waits for an operator" wait_for 20 says west 'quorate issuer approve west'
while :; do
	sleep "0.$((RANDOM % 9 + 1))"
	pod_kill west quorated KILL
done 2>/dev/null &
crashes=$!
expect 0 "who takes it in" 'Node 2 of cluster west' quorate issuer approve west \
	--kube-context west --passphrase-file "$T/passphrase"
sleep 3
kill $crashes
check "it is ready" node_wait west
check "and votes" wait_for 20 node_voter west
expect 1 "it is not taken in twice" 'is ready; see quorate status' quorate issuer approve west \
	--kube-context west --passphrase-file "$T/passphrase"
check "its one-time secret is gone" wait_for 10 fails_with NotFound has_secret west
expect 0 "two are one too few, says the status" 'witness' q status
must "there is a pod in west" pod_new west shop cart
must "with its token" pod_token west shop cart "$T/tokens/cart"
check "it has a certificate" wait_for 10 request "$T/cart" "$T/tokens/cart"

# ---- A witness in a third place ----

must "south has one, on ports of its machines" chart_install south $NET.103 \
	--set "address=$NET.103,witness=true,service.type=NodePort"
expect 0 "which is taken in" 'witness' quorate issuer approve south \
	--kube-context south --passphrase-file "$T/passphrase"
voter() { # cluster, as the others see it
	q member list -o json | holds --arg c "$1" '.[] | select(.cluster == $c) | .state == "voter"'
}
check "and votes" wait_for 20 voter south
check "three are enough" prints_no witness q status

# ---- All clusters at once, as GitOps upgrades them ----

again() { # as every agent asks: servers may change places while they are tried
	request "$T/cart" "$T/tokens/cart" || request "$T/cart" "$T/tokens/cart"
}
asking() { # until the file $T/stop is there; what fails is counted
	local n=0 failed=0
	while [ ! -e "$T/stop" ]; do
		again >>"$T/log/asking" 2>&1 || failed=$((failed + 1))
		n=$((n + 1))
	done
	echo "$failed of $n failed" >"$T/asked"
}
upgrade() { # each pod ends, and comes again with its volume
	local c left="east west south" still
	for c in $left; do kill -TERM "${PID[$c]}"; done
	while [ -n "$left" ]; do
		still=
		for c in $left; do
			if node_gone "$c"; then
				pod_start "$c" "$c" quorate-system/quorate-0 "${ADDR[$c]}"
			else
				still+=" $c"
			fi
		done
		left=$still
		sleep 0.1
	done
}
QUORATE_SERVER=$(servers east,west)
export QUORATE_SERVER
asking &
began=$(now_ms)
must "all three are told to stop" upgrade
echo "# all began again within $(($(now_ms) - began)) ms"
for c in east west south; do check "$c is back: its volume is its identity" node_wait $c; done
touch "$T/stop"
wait_for 10 test -s "$T/asked"
expect 0 "certificates were issued all the while" '^0 of [1-9][0-9]* failed' cat "$T/asked"

# ---- East is installed again, and later its load balancer has another address ----

unset QUORATE_SERVER
balancer() { # the identity of east's Service, and its address
	kubectl --context east -n quorate-system get service quorate-clusters -o json |
		holds '.metadata.uid + " " + .status.loadBalancer.ingress[0].ip'
}
typed() { # text: runs the runbook's block that has it
	local commands
	commands=$(block_of "$ROOT/docs/runbooks/address-change.md" "$1") && bash -e -c "$commands"
}
before=$(balancer)
must "east's node stops" node_stop east
must "its release is uninstalled" helm uninstall quorate --kube-context east --namespace quorate-system
alike "which keeps the Service" "$before" "$(balancer)"
must "the next install adopts it" helm install quorate "$CHART" --kube-context east \
	--namespace quorate-system --set "trustDomain=$TRUST_DOMAIN,cluster=east"
alike "with its address" "$before" "$(balancer)"
pod_start east east quorate-system/quorate-0 $NET.111
must "the node runs again" wait_for 20 says east .
must "the load balancer changes the address" balancer_gives east $NET.111
check "the node notices, and logs the command" wait_for 20 grep \
	"address_kept .*\"quorate member set-address 1 $NET.111\"" "$T/log/east"
expect 1 "a release is not taken for another cluster's node" 'node 2 is in cluster west' \
	q member set-address west --kube-context east
expect 0 "the runbook's command reads the Service" "API address $NET.111:8444" typed 'set-address --kube-context'
check "the node is ready" node_wait east
check "and has no alarm about it" wait_for 10 alarm_over east address
check "its certificate keeps the Service's name" curl -sS --noproxy '*' --cacert "$T/admin/root.pem" \
	--resolve "quorate.quorate-system.svc:8444:$NET.111" https://quorate.quorate-system.svc:8444/v1/root
check "west, whose address is a value of the chart, has none" alarm_over west address
must "east's node stops again" node_stop east
pod_start east east quorate-system/quorate-0 $NET.111
check "it comes back" node_wait east
check "and does not miss the address with which it joined" alarm_over east address
finish
