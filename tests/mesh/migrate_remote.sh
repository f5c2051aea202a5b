#!/bin/bash
# A primary and its remote move from istiod's own CA to ours, while a client in the
# remote asks a server in the primary on ever new connections.  What `quorate migrate
# plan` prints is done, word for word, and no request fails.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
network_new
peers_need
world_new
cd "$ROOT" || exit
# shellcheck source=tests/mesh/migrate_lib.sh
. tests/mesh/migrate_lib.sh
PLAN=(--kube-context primary --remote-context remote)
NODE_AT=([primary]=$NET.101 [remote]=$NET.102)
ISTIOD_AT=$NET.110
# One kube-proxy fits into the script's network, and the remote has it.
HOSTS["primary"]="quorate.quorate-system.svc=$NET.101 istiod.istio-system.svc=$ISTIOD_AT"

# Istio calls it far.away, and kubectl calls it remote.
remote_new() {
	cluster_new remote && helm install istio-base "$ISTIO_CHARTS/base" --kube-context remote \
		--namespace istio-system --create-namespace --set profile=remote &&
		kubectl --context remote annotate namespace istio-system \
			topology.istio.io/controlPlaneClusters=primary &&
		helm install istiod "$ISTIOD_CHART" --kube-context remote --namespace istio-system \
			--set "profile=remote,global.remotePilotAddress=$ISTIOD_AT" \
			--set istiodRemote.injectionPath=/inject/cluster/far.away \
			--set "configMap=true,meshConfig.trustDomain=$TRUST_DOMAIN" &&
		kubectl --context primary --namespace istio-system create secret generic far \
			--from-literal="far.away=$(kubectl config view --minify --flatten --context remote)" &&
		kubectl --context primary --namespace istio-system label secret far istio/multiCluster=true &&
		kubectl --context remote wait --timeout=1m --for='jsonpath={.webhooks[0].clientConfig.caBundle}' \
			mutatingwebhookconfiguration/istio-sidecar-injector
}
istiod_is_named() { # host
	openssl s_client -connect "$ISTIOD_AT:15012" -verify_hostname "$1" -verify_return_error \
		-CAfile "$T/admin/root.pem" </dev/null
}

must "images" istio_images
must "a primary" mesh_new primary --set global.externalIstiod=true \
	--set global.multiCluster.clusterName=primary,env.ISTIOD_CUSTOM_HOST=istiod.corp.example
must "a remote" remote_new
must "the remote's Services lead to their endpoints" proxy_start remote istiod
for c in primary remote; do must "$c has a namespace with injection" shop_new $c; done
must "a server in the primary" deployment primary till
must "a client in the remote" deployment remote cart
must "only mTLS, on ever new connections" rules primary
client remote cart
must "the client reaches the server" wait_for 30 client_asks remote
asking remote &

expect 1 "the remote has no plan of its own" 'remote cluster.*\(primary\).*--remote-context remote' \
	quorate migrate plan --kube-context remote
expect 1 "the primary's needs the remote" 'remote cluster far.away.*--remote-context' \
	quorate migrate plan --kube-context primary
step 1 "each cluster gets a node"
step 2 "the clusters are registered"
step 3 "the two CAs trust each other"
check "the remote's roots are still the old CA's" published remote 1 0
step 4 "new pods ask quorate"
step 5 "the workloads of both clusters are restarted"
step 6 "istiod is no CA any more"
for c in primary remote; do
	check "every namespace of $c has both roots, and no CRL yet" wait_for 90 published $c 2 0
done
step 7 "the old CA is trusted no more"
for c in primary remote; do
	check "$c has one root, and CRLs" wait_for 20 published $c 1 3
done
check "nothing is left to do" plan '.steps | all(.state == "done")'

check "the server has a certificate of ours" logged_serial primary till
check "the client, too" logged_serial remote cart
check "istiod has kept its custom name" wait_for 30 istiod_is_named istiod.corp.example
same "only the primary may have istiod's certificate" '["primary"]' \
	"$(quorate profile list -o json | holds -c '.[0].clusters')"
must "a client that starts now in the remote" rollout remote shop cart
check "knows one root" knows_one_root remote cart
no_request_failed
must "the server is revoked" quorate revoke "$(identity shop till)" --wait all
check "the remote's client refuses it" wait_for 30 finds_revoked "${POD[remote/shop/cart]}" client_asks remote
finish
