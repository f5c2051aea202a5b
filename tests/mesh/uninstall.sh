#!/bin/bash
# A primary and its remote go back to istiod's CA with the commands of
# docs/how-to/uninstall.md, while a client in the remote asks a server in the primary
# on ever new connections.  No request fails, and nothing of quorate is left.
# With CORPORATE=yes both CAs are under a corporate root, and changes need two signatures.
# istiod's CA is then also disabled through the chart's other spelling, pilot.env.
# shellcheck disable=SC2317 # functions that check and the page's commands call
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/mesh/lib.sh
. "$ROOT/tests/mesh/lib.sh"
network_new
peers_need
world_new
# shellcheck source=tests/mesh/migrate_lib.sh
. "$ROOT/tests/mesh/migrate_lib.sh"
PAGE=$ROOT/docs/how-to/uninstall.md
CORPORATE=${CORPORATE-}
NODE_AT=([primary]=$NET.101 [remote]=$NET.102)
ISTIOD_AT=$NET.110
# One kube-proxy fits into the script's network, and the remote has it.
HOSTS["primary"]="quorate.quorate-system.svc=$NET.101 istiod.istio-system.svc=$ISTIOD_AT"
mkdir -p "$T/reader/istio" && cd "$T/reader" && ln -s "$ROOT/deploy" . &&
	cp -r "$ISTIO_CHARTS/gateway" istio || exit

# ---- A mesh as the primary-remote tutorial leaves it ----

# The claim is what the StatefulSet's controller would create; none removes its finalizer.
node_new() { # cluster [option of helm...]
	local k=(kubectl --context "$1" --namespace quorate-system)
	cluster_new "$1" && helm install quorate "$CHART" --kube-context "$1" --namespace quorate-system \
		--create-namespace --set "trustDomain=$TRUST_DOMAIN,cluster=$1" "${@:2}" &&
		"${k[@]}" get statefulset quorate -o json | holds '.spec.volumeClaimTemplates[0]
			| {apiVersion: "v1", kind: "PersistentVolumeClaim", spec,
				metadata: {name: "\(.metadata.name)-quorate-0"}}' | "${k[@]}" create -f - &&
		"${k[@]}" patch pvc data-quorate-0 --type=merge -p '{"metadata":{"finalizers":null}}'
}
domain_make() {
	if [ -z "$CORPORATE" ]; then
		quorate init --kube-context primary
	else
		corp_new root && corp_new issuing by=root &&
			quorate init --kube-context primary --subject 'CN=Mesh CA' --csr "$T/mesh.csr" &&
			corp_answer issuing mesh &&
			quorate init --kube-context primary --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem"
	fi && quorate issuer approve remote --kube-context remote &&
		quorate profile set istiod --account istio-system/istiod --dns istiod.istio-system.svc --cluster primary
}
primary_new() {
	local k=(kubectl --context primary --namespace istio-system)
	helm install istio-base "$ISTIO_CHARTS/base" --kube-context primary --namespace istio-system \
		--create-namespace && "${k[@]}" apply -f deploy/istio/istiod-tls.yaml &&
		"${k[@]}" wait --timeout=1m --for='jsonpath={.data.ca\.crt}' secret/istiod-tls &&
		helm install istiod "$ISTIOD_CHART" --kube-context primary --namespace istio-system \
			--set "meshConfig.trustDomain=$TRUST_DOMAIN,global.hub=none,global.tag=none" "${ISTIO_PLAIN[@]}" \
			--set global.caAddress=quorate.quorate-system.svc:8443 --set "${CORPORATE:+pilot.}env.ENABLE_CA_SERVER=false" \
			--set global.externalIstiod=true,global.multiCluster.clusterName=primary &&
		pod_next primary istio-system istiod &&
		helm install istio-eastwestgateway istio/gateway --kube-context primary --namespace istio-system \
			--values deploy/istio/gateway.yaml &&
		"${k[@]}" apply -f deploy/istio/revocation.yaml -f deploy/istio/gateway-api.yaml
}
remote_new() {
	helm install istio-base "$ISTIO_CHARTS/base" --kube-context remote \
		--namespace istio-system --create-namespace --set profile=remote &&
		kubectl --context remote annotate namespace istio-system \
			topology.istio.io/controlPlaneClusters=primary &&
		helm install istiod "$ISTIOD_CHART" --kube-context remote --namespace istio-system \
			--set "profile=remote,global.remotePilotAddress=$ISTIOD_AT" \
			--set istiodRemote.injectionPath=/inject/cluster/remote \
			--set "configMap=true,meshConfig.trustDomain=$TRUST_DOMAIN" &&
		kubectl --context primary --namespace istio-system create secret generic remote \
			--from-literal="remote=$(kubectl config view --minify --flatten --context remote)" &&
		kubectl --context primary --namespace istio-system label secret remote istio/multiCluster=true &&
		kubectl --context remote wait --timeout=1m --for='jsonpath={.webhooks[0].clientConfig.caBundle}' \
			mutatingwebhookconfiguration/istio-sidecar-injector
}

# ---- The page ----

# In this shell, so that the helm and kubectl of migrate_lib.sh do the controllers' work.
# Under `check`, bash ignores errexit and the ERR trap, but not the DEBUG trap.
typed() { # text: the one block that has it; the status of its first command that fails
	local commands first=0
	commands=$(block_of "$PAGE" "$1") || return
	echo "$1" >>"$T/typed"
	trap 'first=$((first ? first : $?))' DEBUG
	eval "$commands" </dev/null
	trap - DEBUG
	return "$first"
}
# The query's answer if the only pod has that CA address.
query_with() ( # address
	kubectl() {
		jq -n --arg ca "$address" '{items: [{metadata: {namespace: "shop", name: "cart-0"},
			spec: {initContainers: [{env: [{name: "CA_ADDR", value: $ca}]}]}}]}'
	}
	address=$1
	typed 'get pods'
)
approve() {
	quorate sign order-*.pem --yes --identity "$T/bob" && quorate submit order-*.pem
}

# ---- What has come of it ----

traffic() { # claim
	check "$1" stays 3 client_asks remote
}
# Until then it does not learn that a server has moved.
client_has_istiod() {
	ip netns exec "pod-$ISTIOD_AT" curl -sS --fail --max-time 5 http://127.0.0.1:8080/debug/connections |
		grep -F "${POD[remote/shop/cart]}.shop"
}
envoy_secrets() { # cluster deployment
	ip netns exec "pod-${ADDR[${POD[$1/shop/$2]}]}" curl -sS --fail \
		'http://127.0.0.1:15000/config_dump?resource=dynamic_active_secrets'
}
# istiod's own istio-ca-crl is an empty file.  Status 1 means that Envoy has none.
has_crls() { # cluster deployment
	envoy_secrets "$@" >"$T/secrets" && grep -q trusted_ca "$T/secrets" || return 2
	file_holds "$T/secrets" 'any(.configs[].secret.validation_context.crl[]?; . != "")'
}
leaf() { # cluster deployment: its sidecar's certificate, in $T/leaf.pem
	envoy_secrets "$@" | holds '.configs[].secret.tls_certificate.certificate_chain.inline_bytes // empty' |
		base64 -d >"$T/leaf.pem"
}
signed_by_istiod() { # cluster deployment
	leaf "$@" && openssl verify -partial_chain -CAfile ca-cert.pem "$T/leaf.pem"
}
signed_by_quorate() { # cluster deployment
	leaf "$@" && quorate cert show "$(serial_of "$T/leaf.pem")"
}

must "images" istio_images
must "the primary has a node" node_new primary
must "the remote has a node" node_new remote --set istiod=false
must "they form a trust domain" domain_make
must "the primary has istiod and a gateway" primary_new
must "the remote is attached" remote_new
must "the remote's Services lead to their endpoints" proxy_start remote istiod
for c in primary remote; do must "$c has a namespace with injection" shop_new $c; done
must "a server in the primary" deployment primary till
must "a client in the remote" deployment remote cart
must "only mTLS, on ever new connections" rules primary
client remote cart
must "the client reaches the server" wait_for 30 client_asks remote
check "the client has quorate's certificate" signed_by_quorate remote cart
check "and its CRLs" has_crls remote cart
expect 0 "the search for leftovers finds quorate's objects" \
	'ConfigMap shop/istio-ca-crl.*Secret istio-system/istiod-tls.*EnvoyFilter' leftovers primary
asking remote &

must "the reader names the clusters" typed 'clusters='
if [ -z "$CORPORATE" ]; then
	must "step 1: the reader creates a CA" typed 'openssl req'
	must "and imports it" typed 'root import'
else
	must "there is a second administrator" quorate operator add bob --new "$T/bob"
	must "changes need both" quorate policy set --admin-signatures 2
	must "step 1: the company signs a CA" corporate_ca istiod
	expect 1 "its import waits for approval" 'order-.*\.pem' typed 'root import'
	must "and gets it" approve
fi
traffic "traffic flows after the import"
must "the server restarts" rollout primary shop till
traffic "traffic flows when only the server knows the new CA"
must "the client restarts" rollout remote shop cart

must "step 2: the EnvoyFilter and the class defaults go" typed revocation.yaml
must "and the gateway's mount" typed istio-eastwestgateway
traffic "traffic flows without them"

must "step 3: istiod is a CA" typed ENABLE_CA_SERVER=true
must "the client reconnects to it" wait_for 60 client_has_istiod
traffic "traffic flows between quorate's certificates"
expect 0 "the page's query lists the pods that have not moved" '^shop/till-' typed 'get pods'
expect 0 "also if quorate has another name" '^shop/cart-0' query_with ca.pki.svc:8443
must "the server restarts" rollout primary shop till
check "with istiod's certificate" signed_by_istiod primary till
check "the client still has quorate's" signed_by_quorate remote cart
check "and its CRLs" has_crls remote cart
traffic "traffic flows between the two CAs"
must "the client restarts" rollout remote shop cart
check "with istiod's certificate" signed_by_istiod remote cart
check "the query lists no pod" prints_nothing typed 'get pods'
check "the server has loaded no CRL that could expire" exits 1 has_crls primary till
check "nor has the client" exits 1 has_crls remote cart

must "step 4: the chart is uninstalled" typed 'helm uninstall'
for c in primary remote; do
	node_kill $c
	must "Kubernetes removes $c's pod and its endpoints" \
		kubectl --context $c --namespace quorate-system delete --force --grace-period=0 \
		pod/quorate-0 endpointslice/quorate{,-clusters}-quorate-0
done
traffic "traffic flows without quorate"
must "istiod gets its own certificate" typed 'delete secret istiod-tls'
must "the client reconnects to it" wait_for 60 client_has_istiod
must "the old roots are deleted" typed clustertrustbundle
for c in primary remote; do
	check "$c has istiod's root alone, and no CRL" wait_for 10 roots_are_istiods $c
	same "nothing of quorate is left in $c" 'found: ' "$(leftovers $c)"
done
traffic "traffic flows in the end"
must "a new server starts" rollout primary shop till
must "and a new client in the remote" rollout remote shop cart
check "which has istiod's certificate" signed_by_istiod remote cart
check "and no CRL" exits 1 has_crls remote cart
traffic "they reach each other"
no_request_failed
[ -n "$CORPORATE" ] ||
	same "every block of the page was run" "$(grep -c '^```sh' "$PAGE")" "$(sort -u "$T/typed" | wc -l)"
finish
