# shellcheck shell=bash
# tests/mesh/federation_lib.sh -- an Istio cluster that federates with $PARTNER, as
# docs/how-to/federation.md says.  Scripts source it after tests/mesh/page.sh and network_new.
#
# The pod till is our client and server.  The other side keeps an X.509-SVID for $LEDGER in
# $T/ledger: key.pem, chain.pem, and our roots in trusted.pem.

PARTNER=${PARTNER:-spire.example}
LEDGER=spiffe://$PARTNER/ns/shop/sa/ledger
LEDGER_IP=$NET.9 # as in the manual
HOSTS=("quorate.quorate-system.svc=$NET.101" "istiod.istio-system.svc=$NET.111")
ISTIO_PLAIN+=(--set meshConfig.defaultConfig.drainDuration=2s --set meshConfig.defaultConfig.terminationDrainDuration=1s)

shop() { kubectl --context east --namespace shop "$@"; }
in_east() { typed "$1" "s/in east west/in east/; /approve west/d; ${2-}"; } # as typed
manual() { block_of "$ROOT/docs/how-to/federation.md" "$1"; }        # text in a block
opts_in() { shop label pod "$1" quorate.io/federation=true; }        # pod
filter_apply() { kubectl --context east apply -f "$ROOT/deploy/istio/$1.yaml"; }
objects_apply() { manual "$1" | sed "s/spire.example/$PARTNER/" | shop apply -f -; }

mesh_new() { # [values of our chart, as for --set]
	must "images" istio_images
	must "a reader" reader_new
	must "a cluster" cluster_new east
	must "it has our chart" in_east "cluster=\$cluster" "s/--set /&${1:+$1,}/"
	must "and runs its node" chart_runs east "$NET.101"
	must "which becomes a trust domain" in_east 'quorate init'
	must "istiod may have its name" in_east 'profile set'
	must "Istio is installed" in_east caAddress
	must "istiod starts" istiod_runs east "$NET.111"
	must "and serves" wait_for 120 pod_ready east istio-system/istiod-0
	must "a namespace has injection" shop_new east
	must "till starts" workload east till till sidecar "$NET.121" "${HOSTS[@]}"
	must "cart starts" workload east cart cart sidecar "$NET.122" "${HOSTS[@]}"
	must "cart reaches till" wait_for 120 ask east "$NET.122"
	must "the mesh knows the other side's server" objects_apply ServiceEntry
}

ledger_serves() {
	"${TIED[@]}" python3 "$ROOT/tests/mesh/svid_server.py" "$LEDGER_IP" "$T/ledger" >"$T/log/ledger" 2>&1 &
	wait_for 20 port_open "$LEDGER_IP" 7000
}

# A request to a pod, with the certificate in that folder.  The pod's must verify.
calls_in() { # folder [pod [port]]
	printf 'GET / HTTP/1.1\r\nHost: till.example\r\nConnection: close\r\n\r\n' |
		timeout 10 openssl s_client -quiet -connect "${ADDR[${2:-till}]}:${3:-8000}" \
			-cert "$T/$1/chain.pem" -cert_chain "$T/$1/chain.pem" -key "$T/$1/key.pem" \
			-verify_return_error -CAfile "$T/ledger/trusted.pem" >"$T/answer" 2>&1
	cat "$T/answer" && grep -q '^HTTP/1.1 200' "$T/answer"
}

calls_out() { # pod
	ip netns exec "pod-${ADDR[$1]}" setpriv --reuid 1000 --regid 1000 --clear-groups \
		curl -sS --fail-with-body --max-time 5 --resolve "ledger.$PARTNER:7000:$LEDGER_IP" \
		"http://ledger.$PARTNER:7000/"
}

# Each side learns the other's identity, on new connections.
both_ways() {
	calls_in ledger && grep "URI=$LEDGER" "$T/answer" && calls_out till | grep "$(identity shop till)"
}

envoy_admin() { # pod path
	ip netns exec "pod-${ADDR[$1]}" curl -sS --fail -X POST "http://127.0.0.1:15000/$2"
}

# The command fails, and that pod's Envoy logs this reason.
refuses() { # pod reason command...
	local from
	envoy_admin "$1" 'logging?connection=debug' >/dev/null && from=$(stat -c %s "$T/log/$1") &&
		fails_with 'alert|503' "${@:3}" &&
		tail -c "+$((from + 1))" "$T/log/$1" | grep -E "verify cert failed.*($2)"
}

revoked_client_is_refused() {
	must "box has a pod" pod_new east office box
	must "a service-account token" pod_token east office box "$T/tokens/box"
	must "and a certificate" request "$T/box" "$T/tokens/box"
	check "till accepts box" wait_for 30 calls_in box
	must "box is revoked" q revoke office/box
	check "till refuses box" wait_for 30 refuses till revoked calls_in box
}

removal_ends_the_trust() {
	must "the other trust domain is removed" q federate remove "$PARTNER"
	check "till refuses its client" wait_for 30 refuses till 'no trust bundle' calls_in ledger
	check "and its server" wait_for 30 refuses till 'no trust bundle' calls_out till
}
