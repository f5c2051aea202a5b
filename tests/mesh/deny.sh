#!/bin/bash
# Revocation on a primary-remote mesh with two signatures, in four outages: either of two
# nodes is down, the two are cut apart, and one of three is down.  Where a node is down,
# the client has that node's certificate, so no CRL can be what refuses it.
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
# shellcheck source=tests/mesh/deny_lib.sh
. "$(dirname "$0")/deny_lib.sh"
network_new
peers_need
world_new
ISTIO_PLAIN+=(--set meshConfig.defaultConfig.drainDuration=2s --set meshConfig.defaultConfig.terminationDrainDuration=1s)
# bag and cart are revoked in each outage; till and safe never are.
declare -A IN=([till]=primary [bag]=primary [safe]=remote [cart]=remote)
NODE=system:serviceaccount:quorate-system:quorate
POLICIES=/apis/security.istio.io/v1/namespaces/istio-system/authorizationpolicies

as_node() { istio --as "$NODE" "$@"; }
returns() { pod_start "$1" "$1" quorate-system/quorate-0 "${ADDR[$1]}"; }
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
last_answer() { tail -n 1 "$T/answers-$1" | tee /dev/stderr | grep -Ex "$2"; }
both_open() { last_answer till 200 && last_answer safe 200; }
keeps_asking() { connects "$@" till && connects "$@" safe && both_open; }
asks() { calls "${IN[$1]}" "$1" "$2"; } # pod service
refuses_server() { wait_for 30 finds_revoked "$1" asks "$1" "$2"; } # pod service

client_is_cut_off() { # client outcome HTTP-status [option of submit...]
	must "$1 has an open HTTP and an open TCP connection" keeps_asking "${IN[$1]}" "$1"
	must "its revocation has two signatures" signed "shop/$1"
	check "that alone closes neither" both_open
	expect 0 "it is $2" "$2 it" submit "${@:4}"
	check "the HTTP connection gets a $3" wait_for 30 last_answer till "$3"
	check "the TCP connection is closed" wait_for 30 last_answer safe closed
	connects "${IN[$1]}" "$1" safe
	same "a new one gets no answer" closed "$(cat "$T/answers-safe")"
	check "another client is still served" wait_for 30 asks safe till
}

server_is_refused() { # server client [option of submit...]
	must "$2 reaches the server $1" wait_for 30 asks "$2" "$1"
	must "the server's revocation has two signatures" signed "shop/$1"
	expect 0 "the cluster of $2 is said to refuse it" "${IN[$2]}: by " submit "${@:3}"
	check "$2 refuses the server's certificate" refuses_server "$2" "$1"
}

both_are_lifted() {
	local who
	for who in bag cart; do
		check "till has a CRL that lists $who" refuses_server till $who
		must "$who's block is lifted" approved revoke shop/$who --lift
	done
}

# From the rule's 403 to the CRL's refusal, with no request served in between.
stays_refused() { # client
	: >"$T/old"
	wait_for 30 finds_revoked till noting_success "$1" && no_match served "$T/old"
}
noting_success() { asks "$1" till && echo served >>"$T/old"; }

only_new_certificates_work() {
	local who
	check "the rules go" wait_for 30 rules_are ''
	for who in bag cart; do
		check "$who's old certificate stays refused" stays_refused $who
		must "its cluster's node is ready" wait_for 30 pod_ready "${IN[$who]}" quorate-system/quorate-0
		must "$who stops" node_stop $who
		# shellcheck disable=SC2046 # words
		pod_start $who "${IN[$who]}" shop/$who "${ADDR[$who]}" $(hosts_of "${IN[$who]}")
	done
	for who in bag cart; do
		must "$who's new certificate works" wait_for 60 asks $who till
		must "over TCP too" wait_for 30 asks $who safe
		check "and as a server's" wait_for 30 asks till $who
		must "its cluster's node has issued it" issued_by "$(identity shop $who)" "${IN[$who]}"
	done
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
check "the node restores them" wait_for 30 rules_are shop/bag
must "the block is lifted" approved revoke shop/bag --lift
check "its rule goes" wait_for 20 rules_are ''

# ---- The node can only deny ----

for action in '"ALLOW"' '"AUDIT"' null; do
	check "the node may not set the action $action" fails_with 'must have the action DENY' \
		kube_curl primary -H "Impersonate-User: $NODE" -H 'Content-Type: application/merge-patch+json' \
		-X PATCH --data "{\"spec\": {\"action\": $action}}" $POLICIES/quorate-deny
done
check "nor add a condition, which Envoy might reject" fails_with 'may only list principals' \
	kube_curl primary -H "Impersonate-User: $NODE" -H 'Content-Type: application/json-patch+json' -X PATCH \
	--data '[{"op": "add", "path": "/spec/rules/0/when", "value": [{"key": "request.headers[a]", "values": ["b"]}]}]' \
	$POLICIES/quorate-deny
expect 1 "nor create another policy" 'forbidden' as_node apply --server-side -f - <<END
{"apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy", "metadata": {"name": "other"}}
END

# ---- Workloads ----

service_new() { # cluster name protocol
	k "$1" POST /api/v1/namespaces/shop/services "{\"metadata\": {\"name\": \"$2\"},
		\"spec\": {\"selector\": {\"app\": \"$2\"}, \"ports\": [{\"name\": \"$3\", \"port\": 8000}]}}"
}
for c in primary remote; do
	must "$c has a namespace with injection" shop_with_cart $c
	must "a service for bag" service_new $c bag http
	must "and a TCP service" service_new $c safe tcp
done
# Only a handshake checks a server.  The tutorial's limit on all connections would
# also close those that a deny rule is to close.
for who in bag cart; do
	must "each request to $who has a handshake" istio create -f - <<END
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: $who}
spec: {host: $who.shop.svc.cluster.local, trafficPolicy: {connectionPool: {http: {maxRequestsPerConnection: 1}}}}
END
done
at=120
for who in till safe bag cart; do
	must "$who starts" remote_workload "${IN[$who]}" $who "$NET.$((++at))"
	must "and is ready" wait_for 60 pod_ready "${IN[$who]}" shop/$who
done
for who in till safe; do must "cart reaches $who" wait_for 30 asks cart $who; done

# ---- The remote's node is down ----

must "the remote's node stops" node_stop remote
must "the primary's is offline" goes_offline primary
client_is_cut_off cart journaled 403
for pair in cart:true bag:false; do
	expect 0 "the status says whose rule is written ($pair)" "\"written\": ?${pair#*:}" \
		https primary "/v1/status?deny_rule=$TRUST_DOMAIN/ns/shop/sa/${pair%:*}" \
		--cert "$T/admin/operator.pem" --key "$T/admin/operator.key"
done
server_is_refused bag till
returns remote
must "the quorum is back" healed
both_are_lifted
only_new_certificates_work

# ---- The primary's node is down ----

must "the primary's node stops" node_stop primary
must "the remote's is offline" goes_offline remote
client_is_cut_off bag journaled 403 --kube-context primary
server_is_refused cart safe --kube-context primary
expect 1 "the remote's context is the wrong one" 'give the context of its primary' submit --kube-context remote
must "the chart is upgraded" upgraded primary
check "that resets no rule" rules_are 'shop/bag shop/cart'
must "the node with the journal stops" node_stop remote
returns primary
must "the primary's returns alone" goes_offline primary
check "it knows only of the earlier lifts" wait_for 10 status_of primary '.deny_rules.policies[0].held | length == 2'
before=$(k primary GET $POLICIES/quorate-deny | holds .metadata.generation)
returns remote
must "the quorum is back" healed
check "the node has taken the rules over" wait_for 10 status_of primary '.deny_rules.policies[0] | .held == {} and .rules == 2'
same "and never removed them" "$before" "$(k primary GET $POLICIES/quorate-deny | holds .metadata.generation)"

# ---- Lifts ----

must "proxies get an hour to load a CRL" approved policy set --issuer-settle 1h
both_are_lifted
check "the node says why the rules stay" wait_for 20 status_of primary \
	'[.deny_rules.policies[0].held[] | select(test("may not have loaded"))] | length == 2'
must "that time is over" approved policy set --issuer-settle 0
only_new_certificates_work
expect 1 "the old request does not bring one back" 'has been lifted' submit --kube-context primary

# ---- The nodes are cut apart ----

must "the link is cut" cut_off remote
for c in primary remote; do must "$c is offline" goes_offline $c; done
client_is_cut_off cart journaled '403|503' # the CRL may arrive before the rule
check "till refuses it as a server, by the CRL that the command carried" refuses_server till cart
server_is_refused bag safe
must "the link is back" filter remote -F
must "so is the quorum" healed
both_are_lifted
only_new_certificates_work

# ---- A mistake while the primary's node is down ----

must "the primary's node stops" node_stop primary
must "the remote's is offline" goes_offline remote
must "a block of the namespace has two signatures" signed --namespace shop --block-only
must "it is journaled" submit --kube-context primary
check "its client is refused" wait_for 30 fails_with 'RBAC: access denied' asks cart till
must "its lift has two signatures" signed --namespace shop --lift
expect 0 "the lift says that the primary may have the rule" 'cluster primary may still have its deny rule' submit
expect 0 "kubectl removes it" '^Namespace shop is no longer blocked' submit --kube-context primary
check "the client is served again" wait_for 30 asks cart till
before=$(k primary GET $POLICIES/quorate-deny | holds .metadata.generation)
returns primary
must "the quorum is back" healed
must "the node has read the policy" is_current primary
same "and the rule has not returned" "$before" "$(k primary GET $POLICIES/quorate-deny | holds .metadata.generation)"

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
must "the primary's node stops" node_stop primary
must "the remote's is offline" goes_offline remote
must "the namespace is blocked" approved revoke --namespace shop --block-only
check "its client is refused" wait_for 30 fails_with 'RBAC: access denied' asks cart till
must "so is another" approved revoke --namespace typo --block-only
check "the node writes that rule" wait_for 30 rules_are 'shop/* typo/*'
must "that one is lifted without a quorum" approved revoke --namespace typo --lift
check "the node removes only its rule" rules_are 'shop/*'
returns primary
must "the quorum is back" healed
must "that block is lifted" approved revoke --namespace shop --lift
check "the client is served again" wait_for 20 asks cart till

# ---- Three nodes, and the issuer's is down ----

must "a third cluster starts" cluster_new south
must "it gets a witness node" typed_shared witness=true
must "which runs" chart_runs south "$NET.103"
must "is approved" typed_approval typed_shared 'approve south'
must "and votes" wait_for 60 node_voter south
must "the remote's node stops" node_stop remote
must "the others have a quorum" wait_for 30 q blocked --require-quorum
client_is_cut_off cart applied 403
server_is_refused bag till
returns remote
must "the remote's node is back" healed
both_are_lifted
only_new_certificates_work

# ---- Alarms ----

must "one operator may revoke" approved policy set --revoke-signatures 1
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
check "Envoy enforces it among the others" wait_for 30 fails_with 'RBAC: access denied' asks safe till
check "and still serves cart" wait_for 30 asks cart till
finish
