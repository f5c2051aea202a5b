#!/bin/bash
# Deny rules on a primary-remote mesh with two nodes and two signatures.  Each client is
# blocked while the node of its issuer is down, so no CRL can be what refuses it.
# With BLOCKS=1000, it ends with that many more blocks.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # variables of jq
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/mesh/remote_lib.sh
. "$(dirname "$0")/remote_lib.sh"
network_new
peers_need
world_new
ISTIO_PLAIN+=(--set meshConfig.defaultConfig.drainDuration=2s)
NODE=system:serviceaccount:quorate-system:quorate
POLICIES=/apis/security.istio.io/v1/namespaces/istio-system/authorizationpolicies

istio() { kubectl --context primary --namespace istio-system "$@"; }
as_node() { istio --as "$NODE" "$@"; }
upgraded() { # cluster [option of helm...]
	helm upgrade quorate "$CHART" --kube-context "$1" --namespace quorate-system --reuse-values "${@:2}"
}
returns() { pod_start "$1" "$1" quorate-system/quorate-0 "${ADDR[$1]}"; }
is_offline() { wait_for 30 status_of "$1" '.offline.since != null'; }
is_current() { wait_for 30 status_of "$1" '.deny_rules.state == "current"'; }
healed() {
	local node
	for node in primary remote; do
		wait_for 60 status_of "$node" '.quorum and .offline.since == null and .offline.revocations == 0' || return
	done
}
rules_are() { # "NAMESPACE/ACCOUNT...", in both policies
	k primary GET "$POLICIES" | holds --arg want "$1" '[.items[].spec.rules[0].from[0].source.principals[1:]
		| map(split("/") | "\(.[2])/\(.[4])") | join(" ")] | ., . == [$want, $want]'
}
signed() { # argument of revoke...: $T/order.pem gets both signatures
	rm -f "$T/order.pem"
	fails_with 'approval required' q revoke "$@" --out "$T/order.pem" &&
		q sign "$T/order.pem" --yes --identity "$T/reader/bob"
}
submit() { q submit "$T/order.pem" "$@"; }

# The Service till speaks HTTP.  Envoy takes the Service safe for plain TCP.
connects() { # cluster client service
	local address
	address=$(k "$1" GET "/api/v1/namespaces/shop/services/$3" | holds .spec.clusterIP) || return
	: >"$T/answers-$3"
	"${TIED[@]}" ip netns exec "pod-${ADDR[$2]}" python3 "$ROOT/tests/mesh/keep_asking.py" \
		"$address" "$3.shop" >>"$T/answers-$3" 2>&1 &
	wait_for 30 test -s "$T/answers-$3"
}
last_answer() { tail -n 1 "$T/answers-$1" | tee /dev/stderr | grep -x "$2"; }
both_open() { last_answer till 200 && last_answer safe 200; }
keeps_asking() { connects "$@" till && connects "$@" safe && both_open; }
is_cut_off() { # cluster client [option of submit...]
	local began
	must "$2 has an open HTTP and an open TCP connection" keeps_asking "$1" "$2"
	must "its revocation has two signatures" signed "shop/$2"
	check "that alone closes neither" both_open
	began=$(now_ms)
	expect 0 "it is journaled" journaled submit "${@:3}"
	echo "# submit took $(($(now_ms) - began)) ms"
	check "the HTTP connection gets a 403" wait_for 5 last_answer till 403
	echo "# HTTP after $(($(date -r "$T/answers-till" +%s%3N) - began)) ms"
	check "the TCP connection is closed" wait_for 7 last_answer safe closed
	echo "# TCP after $(($(date -r "$T/answers-safe" +%s%3N) - began)) ms"
	connects "$1" "$2" safe
	same "a new one gets no answer" closed "$(cat "$T/answers-safe")"
}

must "a reader has the charts and images" remote_reader_new
remote_nodes_new
remote_mesh_new

# ---- Turning them on ----

check "they are off by default" status_of primary '.deny_rules.state == "off"'
expect 1 "and the node has no permission" '^no$' as_node auth can-i update authorizationpolicy/quorate-deny
expect 0 "doctor says so" 'Deny rules are off' q doctor --kube-context primary --assume-version 1.31
check "a gateway's block needs no --force" signed istio-system/istio-eastwestgateway
must "bag is blocked" approved revoke shop/bag
must "the chart gets deny rules" typed denyRules 's/enabled=true/&,ambient=true,remoteReader=true/'
must "the node restarts" chart_restarts primary
check "it reports them as current" is_current primary
check "Istio accepts both policies, with the earlier block" rules_are shop/bag
check "doctor is content" prints_no deny-rules q doctor --kube-context primary --assume-version 1.31
expect 1 "a gateway's block needs --force now" 'add --force' q revoke istio-system/istio-eastwestgateway
check "which is accepted" signed --namespace istio-system --block --force
expect 2 "a pod has no rule" 'needs the block of a workload' q revoke --pod 1234 --kube-context primary
must "the policies are deleted" istio delete authorizationpolicy --all
check "the node restores them" wait_for 5 rules_are shop/bag
must "the block is lifted" approved revoke shop/bag --lift
check "its rule goes" wait_for 20 rules_are ''

# ---- The node can only deny ----

for action in '"ALLOW"' '"AUDIT"' null; do
	check "the node may not set the action $action" fails_with 'must have the action DENY' \
		kube_curl primary -H "Impersonate-User: $NODE" -H 'Content-Type: application/merge-patch+json' \
		-X PATCH --data "{\"spec\": {\"action\": $action}}" $POLICIES/quorate-deny
done
expect 1 "nor create another policy" 'forbidden' as_node apply --server-side -f - <<END
{"apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy", "metadata": {"name": "other"}}
END

# ---- Workloads ----

for c in primary remote; do
	must "$c has a namespace with injection" shop_new $c
	must "and a TCP service" k $c POST /api/v1/namespaces/shop/services \
		'{"metadata": {"name": "safe"}, "spec": {"selector": {"app": "safe"}, "ports": [{"name": "tcp", "port": 8000}]}}'
done
at=120
for pod in primary/till primary/safe primary/bag remote/cart; do
	must "$pod starts" remote_workload "${pod%/*}" "${pod#*/}" "$NET.$((++at))"
	must "and is ready" wait_for 60 pod_ready "${pod%/*}" "shop/${pod#*/}"
done
must "the remote reaches the primary" wait_for 30 ask remote "${ADDR[cart]}"

# ---- The remote's node is down ----

must "the remote's node stops" node_stop remote
must "the primary's is offline" is_offline primary
is_cut_off remote cart
check "another client is still served" ask primary "${ADDR[bag]}"
for pair in cart:true bag:false; do
	expect 0 "the status says whose rule is written ($pair)" "\"written\": ?${pair#*:}" \
		https primary "/v1/status?deny_rule=$TRUST_DOMAIN/ns/shop/sa/${pair%:*}" \
		--cert "$T/admin/operator.pem" --key "$T/admin/operator.key"
done
returns remote
must "the quorum is back" healed

# ---- The primary's node is down ----

must "the primary's node stops" node_stop primary
must "the remote's is offline" is_offline remote
is_cut_off primary bag --kube-context primary
expect 1 "the remote's context is the wrong one" 'give the context of its primary' submit --kube-context remote
must "the chart is upgraded" upgraded primary
check "that resets no rule" rules_are 'shop/bag shop/cart'
must "the node with the journal stops" node_stop remote
returns primary
must "the primary's returns alone" is_offline primary
check "it knows only of bag's earlier lift" wait_for 10 status_of primary '.deny_rules.policies[0].held | length == 1'
before=$(k primary GET $POLICIES/quorate-deny | holds .metadata.generation)
returns remote
must "the quorum is back" healed
check "the node has taken the rule over" wait_for 10 status_of primary '.deny_rules.policies[0] | .held == {} and .rules == 2'
same "and never removed it" "$before" "$(k primary GET $POLICIES/quorate-deny | holds .metadata.generation)"

# ---- Lifts ----

must "proxies get an hour to load a CRL" approved policy set --issuer-settle 1h
for who in bag cart; do must "$who's block is lifted" approved revoke shop/$who --lift; done
check "the node says why the rules stay" wait_for 20 status_of primary \
	'[.deny_rules.policies[0].held[] | select(test("may not have loaded"))] | length == 2'
must "that time is over" approved policy set --issuer-settle 0
check "the rules go" wait_for 20 rules_are ''
expect 1 "the old request does not bring one back" 'has been lifted' submit --kube-context primary
till_finds_revoked() { finds_revoked till ask "$1" "${ADDR[$2]}"; }
check "bag's old certificate is refused" wait_for 10 till_finds_revoked primary bag
check "so is cart's" wait_for 10 till_finds_revoked remote cart
must "cart stops" node_stop cart
pod_start cart remote shop/cart "${ADDR[cart]}"
check "its new certificate works" wait_for 60 ask remote "${ADDR[cart]}"

# ---- Remote access, and a namespace ----

reader_secret() {
	kubectl config view --minify --flatten --context primary -o json |
		jq --arg token "$(kubectl --context primary -n quorate-system create token quorate-reader)" \
			'.users[0].user = {token: $token}' >"$T/primary" &&
		kubectl --context remote -n quorate-system create secret generic primary --from-file "$T/primary"
}
must "the remote has a remote secret" reader_secret
must "its node is to write the primary's rules" upgraded remote \
	--set-json 'remoteClusters={"primary": {"secretName": "primary", "denyRules": true, "ambient": true}}'
must "it restarts" chart_restarts remote
check "and reports them as current" is_current remote
must "one operator may revoke" approved policy set --revoke-signatures 1
must "the primary's node stops" node_stop primary
must "the remote's is offline" is_offline remote
must "the namespace is blocked" q revoke --namespace shop --block-only
check "its client is refused" wait_for 5 fails_with 'RBAC: access denied' ask remote "${ADDR[cart]}"
returns primary
must "the quorum is back" healed
must "that block is lifted" approved revoke --namespace shop --lift
check "the client is served again" wait_for 20 ask remote "${ADDR[cart]}"

# ---- Alarms ----

blocks() { # count
	local i
	for ((i = 0; i < $1; i++)); do exits 4 q revoke "many/account-$i" >/dev/null || return; done
}
must "the nodes lose their permission" istio delete rolebinding quorate-deny
must "more workloads are blocked" blocks "${BLOCKS:-1}"
check "an alarm gives the cause" wait_for 20 alarms primary 'deny policy istio-system/.*forbidden'
check "the status is failing" status_of primary '.deny_rules.state == "failing"'
expect 4 "revoke writes a rule with kubectl" 'written in cluster primary' q revoke pay/card --kube-context primary
check "and only that one" rules_are pay/card
must "the permission is back" upgraded primary
check "the node catches up" is_current primary
check "with every block" status_of primary ".deny_rules.policies[0].rules == ${BLOCKS:-1} + 1"
must "a rule is added by hand" k primary PATCH $POLICIES/quorate-deny "[{\"op\": \"add\",
	\"path\": \"/spec/rules/0/from/0/source/principals/-\", \"value\": \"$TRUST_DOMAIN/ns/shop/sa/safe\"}]" \
	application/json-patch+json
check "an alarm names it" wait_for 20 alarms primary 'no block for .*/sa/safe'
check "Envoy enforces it among the others" wait_for 5 fails_with 'RBAC: access denied' ask primary "${ADDR[safe]}"
check "and still serves cart" ask remote "${ADDR[cart]}"
finish
