#!/bin/bash
# Istio's primary-remote topology on two networks, with the commands of
# docs/how-to/primary-remote-by-hand.md.  One real istiod injects and configures the
# sidecars of both clusters, each cluster's node signs for its own pods, and traffic
# crosses the east-west gateways in both directions.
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
till=$NET.121 cart=$NET.122 bag=$NET.123 # till runs in the primary, the others in the remote

must "a reader has the charts and images" remote_reader_new
remote_nodes_new
check "it has an offline window, and has always needed two signatures" eval 'q policy get -o json |
	holds ".offline_window_s == 72 * 3600 and .admin_signatures == 2 and .version == 1"'
check "no join token was needed" prints_no 'join token' q audit
must "a third cluster starts" cluster_new south
must "it gets a witness node" typed_shared witness=true
must "which runs" chart_runs south "$NET.103"
expect 1 "its approval is requested" 'approval required' typed_shared 'approve south'
check "the node says what it waits for" wait_for 10 fails_with 'submit the approval request' node_ready south
mv "$T"/reader/order-*.pem "$T/reader/first.pem"
expect 1 "a second run asks again" 'approval required' typed_shared 'approve south'
mv "$T/reader/first.pem" "$T"/reader/order-*.pem
must "the first request is approved" typed 'quorate sign'
expect 0 "a run after that reports it" 'Node 3 of cluster south .* is approved as a witness' typed_shared 'approve south'
check "the node has kept its keys, and votes" wait_for 60 node_voter south
same "it has logged its wait once" 1 "$(grep -c join_failed "$T/log/south")"
remote_mesh_new
for c in primary remote south; do
	check "a copy of the volume in $c opens no private key" prints_nothing keys_in_copy $c key
done

# ---- Workloads ----

envoy_admin() { # address path
	ip netns exec "pod-$1" curl -sS --fail "http://127.0.0.1:15000/$2"
}
carried() { # gateway's address, service: it has passed connections through by their SNI
	envoy_admin "$1" clusters | grep -E "^outbound_\.8000_\._\.$2\.shop\..*::cx_total::[1-9]"
}

for c in primary remote; do must "$c has a namespace with injection" shop_with_cart $c; done
must "a pod starts in the primary" remote_workload primary till "$till"
must "a pod starts in the remote" remote_workload remote cart "$cart"
must "the primary's sidecar is ready" wait_for 60 pod_ready primary shop/till
must "so is the remote's" wait_for 60 pod_ready remote shop/cart
same "the remote's sidecar has quorate's address and the remote's cluster ID" \
	'["quorate.quorate-system.svc:8443","remote"]' \
	"$(k remote GET /api/v1/namespaces/shop/pods/cart | holds -c \
		'[.spec | (.containers + .initContainers)[] | select(.name == "istio-proxy").env[]]
		| from_entries | [.CA_ADDR, .ISTIO_META_CLUSTER_ID]')"
check "it gets xDS from the primary's istiod" grep 'new .*connection for node:cart\.shop' "$T/log/istiod-primary"
check "the remote has no istiod and no istiod-tls" prints_no '^deployment.*istiod|istiod-tls' \
	kubectl --context remote --namespace istio-system get deployments,secrets -o name
expect 1 "and its node may not write that Secret" '^no$' kubectl --context remote --namespace istio-system \
	auth can-i patch secret/istiod-tls --as system:serviceaccount:quorate-system:quorate
check "the remote's node signed for the remote's pod" issued_by "$(identity shop cart)" remote
check "the primary's node signed for the primary's" issued_by "$(identity shop till)" primary
check "the remote reaches the primary" wait_for 30 ask remote "$cart"
expect 0 "with mTLS" "URI=$(identity shop cart)" ask remote "$cart"
check "the primary reaches the remote" wait_for 30 till_asks_cart
expect 0 "with mTLS too" "URI=$(identity shop till)" till_asks_cart
check "the remote's traffic crossed the primary's gateway" carried "$NET.112" till
check "and the primary's crossed the remote's" carried "$NET.113" cart

# ---- TLS origination (docs/how-to/trust-distribution.md) ----

# Its CA is in a ConfigMap, and in a file of cart's proxy.
outside_server_new() {
	local pid
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=outside -keyout "$T/ca.key" -out "$T/ca.crt" &&
		openssl req -x509 -key "$T/ca.key" -CA "$T/ca.crt" -CAkey "$T/ca.key" -subj /CN=bank \
			-addext subjectAltName=DNS:bank.example -out "$T/bank.crt" &&
		kubectl --context primary --namespace shop create configmap bank --from-file "$T/ca.crt" || return
	"${TIED[@]}" "$ROOT/tests/mesh/echo.py" "$NET.9" "$T/bank.crt" "$T/ca.key" >"$T/log/bank" 2>&1 &
	for pid in $(ip netns pids "pod-$cart"); do
		[ "$(cat "/proc/$pid/comm")" != envoy ] || install -m 644 "$T/ca.crt" "/proc/$pid/root/etc/istio/proxy" || return
	done
}
verified_by() { # a field of tls
	kubectl --context primary --namespace shop apply -f - <<END
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: bank}
spec:
  hosts: [bank.example]
  ports: [{number: 80, targetPort: 8000, name: http, protocol: HTTP}]
  resolution: STATIC
  endpoints: [{address: $NET.9}]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: bank}
spec: {host: bank.example, trafficPolicy: {tls: {mode: SIMPLE, $1}}}
END
}
cart_calls_bank() {
	ip netns exec "pod-$cart" setpriv --reuid 1000 --regid 1000 --clear-groups \
		curl -sS --fail-with-body --max-time 5 --resolve "bank.example:80:$NET.9" http://bank.example/
}
bank_lacks_a_crl() {
	ip netns exec "pod-$cart" curl -sS --fail -X POST 'http://127.0.0.1:15000/logging?connection=debug' &&
		fails_with 'error: 503' cart_calls_bank && grep 'unable to get certificate CRL' "$T/log/cart"
}
must "a server outside the mesh has another CA" outside_server_new
must "a DestinationRule names that CA's file" verified_by 'caCertificates: /etc/istio/proxy/ca.crt'
check "Envoy refuses the server for lack of a CRL" wait_for 30 bank_lacks_a_crl
check "quorate doctor names the rule" grep 'DestinationRule shop/bank' <(q doctor --kube-context primary -o json)
must "the rule names the ConfigMap instead" verified_by 'credentialName: "configmap://shop/bank"'
check "the remote's pod reaches the server" wait_for 30 cart_calls_bank

# ---- Who writes the remote's roots ----

writers() { # ConfigMap
	k remote GET "/api/v1/namespaces/shop/configmaps/$1" | holds -c '[.metadata.managedFields[].manager]'
}
webhook_trusts() { # file of a root
	k remote GET /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/istio-sidecar-injector |
		holds --rawfile root "$1" 'all(.webhooks[]; .clientConfig.caBundle | @base64d | contains($root))'
}
for map in istio-ca-root-cert istio-ca-crl; do
	same "only the remote's node writes $map there" '["quorate"]' "$(writers $map)"
done
check "the remote's webhook trusts the root" webhook_trusts "$T/admin/root.pem"
must "a root rotation begins" approved root rotate --passphrase-file "$T/passphrase"
check "the webhook trusts the next root too" wait_for 30 webhook_trusts "$T/reader/safe/next-root.pem"
for node in primary remote south; do
	check "the node in $node has no alarm" alarm_over $node .
done

must "the profile istiod includes the remote by mistake" approved profile set istiod --cluster primary,remote
check "the remote's node still has no alarm" stays 4 alarm_over remote .
check "and has requested no certificate for istiod" issued_by "$(identity istio-system istiod)" primary

# ---- Revocation ----

gateway_limits() { # port: the primary's gateway ends connections to that port
	envoy_admin "$NET.112" 'config_dump?resource=dynamic_listeners' | holds --arg name "0.0.0.0_$1" \
		'.configs[] | select(.name == $name).active_state | tojson | test("max_downstream_connection_duration")'
}
longer_limit_for() { # app: as the file's comment says
	sed "s/istio-system/shop/; s/90s/3600s/; /^spec:/a\\  workloadSelector: {labels: {app: $1}}" \
		"$ROOT/deploy/istio/connection-limit.yaml" | kubectl --context primary apply -f -
}
inbound_limit_is() { # address duration
	envoy_admin "$1" 'config_dump?resource=dynamic_listeners' | holds --arg limit "$2" \
		'[.configs[] | select(.name == "virtualInbound").active_state | .. | objects |
		.max_connection_duration // .max_downstream_connection_duration // empty] | unique == [$limit]'
}
# The images have no version in their tags.
doctor_is_content() {
	local rc=0
	typed 'quorate doctor' 's/^quorate.*/& --assume-version 1.31 -o json/' >"$T/doctor" || rc=$?
	cat "$T/doctor"
	[ "$rc" -eq 0 ] && file_holds "$T/doctor" -s 'map([.findings[].check]) == [[], ["remote-cluster"]] and
		all(.[].components[]; .certificates == "quorate" and .revocation == "yes")'
}
till_refuses_cart() {
	local from
	from=$(stat -c %s "$T/log/till") &&
		ip netns exec "pod-$till" curl -sS --fail -X POST 'http://127.0.0.1:15000/logging?connection=debug' &&
		fails_with 'error: 503' ask remote "$cart" &&
		tail -c "+$((from + 1))" "$T/log/till" | grep 'certificate revoked'
}
must "the primary gets the Gateway API's defaults" typed_shared gateway-api.yaml
must "connections get a limited duration" typed_shared DestinationRule s/60s/2s/
check "which would end the remote's xDS connections" wait_for 20 gateway_limits 15012
must "istiod is exempted" typed DestinationRule
check "so they stay open" wait_for 20 fails_with '^false$' gateway_limits 15012
for route in 'primary till cart' 'remote cart till'; do
	# shellcheck disable=SC2086 # words
	check "a request from the ${route%% *} outlasts the limit" calls $route --max-time 20 -H 'X-Delay-Seconds: 4'
done
must "the primary's server gets a longer limit" longer_limit_for till
check "its sidecar has that one" wait_for 20 inbound_limit_is "$till" 3600s
check "the other keeps the default" inbound_limit_is "$cart" 90s
must "deny rules are turned on" typed denyRules
must "the primary's node restarts" chart_restarts primary
expect 0 "quorate doctor notes that plain text is accepted" 'note \(plain-text\)' \
	q doctor --kube-context primary --assume-version 1.31
must "mTLS is required" typed_shared PeerAuthentication
check "quorate doctor finds no problem in either cluster" doctor_is_content
must "the remote's workload is revoked" typed_approval typed_shared 'quorate revoke' s/till/cart/
check "the primary refuses it as a client" wait_for 60 till_refuses_cart
check "and as a server" wait_for 60 finds_revoked till till_asks_cart

# ---- The link fails, and the witness node keeps the quorum ----

witness_leads() {
	status_of south '.leader == 3' || approved member transfer south
}
link() { # -A or -D
	filter primary "$1" OUTPUT -d "$NET.102" -j DROP && filter remote "$1" OUTPUT -d "$NET.101" -j DROP
}
rule_for_remote_is() { # state
	q cert show "$(q cert find shop/cart -o json | holds '.[0].serial')" -o json | tee /dev/stderr |
		holds --arg state "$1" '.enforcement[] | select(.cluster == "remote").deny_rule.state == $state'
}
check "the primary's deny rule counts for the remote" rule_for_remote_is written
must "the witness node leads" witness_leads
must "the link fails" link -A
for c in primary remote; do must "the $c notices" wait_for 20 alarms $c 'is unreachable'; done
check "the remote still has a quorum" status_of remote .quorum
check "the report no longer claims that" rule_for_remote_is in-primary
must "the link returns" link -D

# ---- With a witness node, and without the remote's node ----

must "Envoys subscribe to CRLs" typed_shared revocation.yaml
must "the remote's node stops" node_stop remote
must "another pod starts in the remote" remote_workload remote bag "$bag"
check "its sidecar is ready" wait_for 60 pod_ready remote shop/bag
check "the primary's node signed for it" issued_by "$(identity shop bag)" primary
check "it reaches the primary" wait_for 30 ask remote "$bag"
must "the primary's workload is revoked" approved revoke "$(identity shop till)"
check "the remote's pod refuses it" wait_for 30 finds_revoked bag ask remote "$bag"
check "an alarm names the remote's node" wait_for 20 alarms primary 'remote.*is unreachable'
check "and none misses an istiod-tls there" alarm_over primary istiod-tls

# ---- The remote's node is replaced (docs/how-to/replace-node.md) ----

expect 0 "it is removed" 'Node 2 of cluster remote is removed .* no longer votes' approved member remove remote
rm -rf "$T/pods/remote/quorate-system/quorate-0"
must "its pod is deleted" kubectl --context remote --namespace quorate-system delete pod quorate-0 --force
must "one with an empty volume starts" chart_runs remote "$NET.102"
must "and is approved" typed_approval as_reader issuer approve remote --kube-context remote --passphrase-file "$T/passphrase"
check "it votes" wait_for 60 node_voter remote
check "as node 4" status_of remote '.id == 4'
must "it is ready" wait_for 60 pod_ready remote quorate-system/quorate-0
must "a pod starts in the remote" remote_workload remote box "$NET.124"
check "its sidecar is ready" wait_for 60 pod_ready remote shop/box
check "the new node signed for it" issued_by "$(identity shop box)" remote
must "the primary's node stops" node_stop primary
for who in "$QUORATE_IDENTITY" "$T/reader/bob"; do
	check "${who##*/} reaches the others" wait_for 20 q audit --identity "$who"
done

on_call_new
check "every block of the page was run, in its order" all_typed "$TUTORIAL" 1.
finish
