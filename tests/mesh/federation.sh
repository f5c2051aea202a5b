#!/bin/bash
# Istio's sidecars and gateways federate with a second quorate trust domain, through
# deploy/istio/federation.yaml.  sds_federation.sh tests what Envoy refuses.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
network_new
# shellcheck source=tests/mesh/federation_lib.sh
. "$(dirname "$0")/federation_lib.sh"
peers_need
world_new

partner() { QUORATE_IDENTITY=$T/partner-admin "$@"; }
partner_new() {
	ADDR[partner]=$NET.8
	q init --trust-domain "$PARTNER" --cluster partner --data "$T/partner" --admin "$T/partner-admin" \
		--listen "$NET.8" --settle 0 --passphrase-file "$T/passphrase" --cheap-sealing &&
		node_start partner && node_wait partner && partner cluster_keys partner &&
		partner request "$T/ledger" "$(token partner shop ledger)" &&
		cp "$T/admin/root.pem" "$T/ledger/trusted.pem"
}
gateway_new() {
	typed istio/gateway.yaml && pod_of_set east shop/gateway deployment && opts_in gateway-0 &&
		pod_start gateway east shop/gateway-0 "$NET.125" "${HOSTS[@]}" && shop apply -f - <<P
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: partners}
spec:
  selector: {istio: gateway}
  servers:
  - {port: {number: 15444, name: https, protocol: HTTPS}, hosts: ["*"], tls: {mode: ISTIO_MUTUAL}}
  - {port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: partners}
spec:
  hosts: ["*"]
  gateways: [partners]
  http:
  - {match: [{port: 80}], route: [{destination: {host: ledger.$PARTNER}}]}
  - {route: [{destination: {host: till}}]}
P
}
through_gateway() { curl -sS --noproxy '*' --fail-with-body --max-time 5 "http://$NET.125/"; }
till_allows() { # source
	shop apply -f - <<P
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: till}
spec: {selector: {matchLabels: {app: till}}, rules: [{from: [{source: {$1}}]}]}
P
}
listeners_federate() { # pod
	envoy_admin "$1" 'config_dump?resource=dynamic_listeners' | holds '.configs[] |
		select(.name == "virtualInbound") | .error_state == null and (.active_state | tostring | test("FEDERATED"))'
}
ledger_has_tls_mode() {
	shop apply -f - <<P
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: ledger}
spec: {host: ledger.$PARTNER, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}
P
}
verifies_ledger_with_files() { # pod
	envoy_admin "$1" 'config_dump?resource=dynamic_active_clusters' | holds '.configs[].cluster |
		select(.name | test("ledger")) | .transport_socket | tostring | test("ROOTCA") and (test("quorate") | not)'
}
doctor() { q doctor --kube-context east --assume-version 1.31 "$@"; }
doctor_finds() { # checks of federation, as JSON
	doctor -o json | holds "[.findings[].check | select(test(\"federation|sds|unread\"))] | ., . == $1"
}

mesh_new
must "a second trust domain has a workload" partner_new
must "which serves" ledger_serves
must "we federate with it" q federate add "$PARTNER" --bundle "$T/partner-admin/root.pem"
check "doctor notes that no proxy trusts it" doctor_finds '["federation-unused"]'

# ---- Sidecars ----

must "the filter is applied" filter_apply federation
must "till opts in" opts_in till
check "till reaches the foreign server" wait_for 60 calls_out till
check "its Envoy takes the listener in PERMISSIVE mode" wait_for 30 listeners_federate till
check "and still serves the mesh" wait_for 30 ask east "$NET.122"
must "till becomes STRICT" objects_apply PeerAuthentication
check "mutual TLS works in both directions" wait_for 60 both_ways
must "the filter for revocation is applied too" filter_apply revocation
check "cart subscribes" wait_for 30 status_of east '.sds_subscribers.rootca > 0'
check "without the label, it refuses the foreign server" \
	wait_for 30 refuses cart 'local issuer|self.signed' calls_out cart
check "till still federates" wait_for 30 both_ways
revoked_client_is_refused

# No patch can tell this from an application's own TLS, so both filters leave it alone.
must "a DestinationRule sets ISTIO_MUTUAL" ledger_has_tls_mode
check "till then refuses the foreign server" wait_for 30 refuses till 'local issuer|self.signed' calls_out till
must "the rule is deleted" shop delete destinationrule ledger

# ---- Authorization ----

must "till allows our namespace by principal" till_allows "principals: [$TRUST_DOMAIN/ns/shop/*]"
check "the foreign namespace of that name is denied" wait_for 30 fails_with 'RBAC: access denied' calls_in ledger
check "doctor finds nothing" doctor_finds '[]'
must "till allows the namespace by name" till_allows 'namespaces: [shop]'
check "Istio then admits the foreign one" wait_for 30 calls_in ledger
check "doctor reports that policy" doctor_finds '["federation-policy"]'

# ---- A gateway ----

must "a gateway opts in" gateway_new
check "it accepts the foreign client" wait_for 120 calls_in ledger gateway 15444
check "and refuses our revoked one" refuses gateway revoked calls_in box gateway 15444
check "it reaches the foreign server" wait_for 30 through_gateway
expect 5 "doctor shows the domain and where it is trusted" "^$PARTNER .* 20[0-9-]+.* shop" doctor

# ---- The end ----

removal_ends_the_trust
check "the gateway refuses the client too" wait_for 30 refuses gateway 'no trust bundle' calls_in ledger gateway 15444
check "and the server" wait_for 30 refuses gateway 'no trust bundle' through_gateway
check "the mesh goes on" ask east "$NET.122"
must "a server outside the mesh has our revoked certificate" cp "$T"/box/{chain,key}.pem "$T/ledger"
check "till refuses it as revoked" refuses till revoked calls_out till
must "a DestinationRule sets ISTIO_MUTUAL again" ledger_has_tls_mode
for pod in cart till; do
	check "$pod falls back to the mounted CRLs" wait_for 30 verifies_ledger_with_files $pod
	check "with which it refuses the server" wait_for 30 refuses $pod revoked calls_out $pod
done
finish
