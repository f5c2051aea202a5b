#!/bin/bash
# Our chart and our image on a whole Kubernetes: every controller, a scheduler, a
# kubelet and containerd.  The node's pod runs as it does in production, and one
# beside it has its certificate from it, in a volume that kubelet keeps.  About
# 3 minutes, once the peers are built.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/full/cluster_lib.sh
. "$(dirname "$0")/cluster_lib.sh"
full_world_new
must "our image is built" image_build "$ROOT" "$B" "$VERSION"
must "a cluster starts" cluster_full east
kubectl config use-context east >/dev/null

# ---- The node ----

must "a namespace admits only restricted pods" kubectl create -f - <<E
apiVersion: v1
kind: Namespace
metadata:
  name: quorate-system
  labels: {pod-security.kubernetes.io/enforce: restricted}
E
must "the chart is installed" helm install quorate "$CHART" --namespace quorate-system \
	--set "trustDomain=$TRUST_DOMAIN,cluster=east,image.repository=$IMAGE"
must "a load balancer gives it an address" service_publish east
expect 0 "an operator founds the trust domain" "API *$NET.101:8444" \
	quorate init --kube-context east --admin "$T/admin" --settle 0 \
	--passphrase-file "$T/passphrase" --cheap-sealing
must "kubelet finds it ready" node_pod_ready east
expect 0 "it has taken from itself what it does not need" 'confined *yes' q status

# ---- A pod with a certificate ----

must "a pod mounts one" shop_pod_new east cart cart
must "it runs" shop_pod_wait east cart
for f in cert-chain.pem key.pem root-cert.pem; do shop_pod_file east cart $f >"$T/$f"; done
check "its chain holds, by the roots beside it" openssl verify -x509_strict \
	-CAfile "$T/root-cert.pem" -untrusted "$T/cert-chain.pem" "$T/cert-chain.pem"
expect 0 "it names the pod's account" "URI:$(identity shop cart)" \
	openssl x509 -in "$T/cert-chain.pem" -noout -ext subjectAltName
alike "the key is that of the certificate" "$(openssl x509 -in "$T/cert-chain.pem" -noout -pubkey)" \
	"$(openssl pkey -in "$T/key.pem" -pubout)"

# ---- What changes reaches it ----

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=old" \
	-addext keyUsage=critical,keyCertSign,cRLSign -keyout "$T/old.key" -out "$T/old.pem" 2>/dev/null
must "one more root is trusted" q root import "$T/old.pem" --ca-key "$T/old.key" \
	--passphrase-file "$T/passphrase"
roots() { # how many the pod has
	shop_pod_file east cart root-cert.pem | grep -c BEGIN | grep -qx "$1"
}
began=$(now_ms)
check "the running pod has it, too" wait_for 120 roots 2
echo "# after $((($(now_ms) - began) / 1000)) s"

# ---- An upgrade ----

before=$(node_pod east .metadata.uid)
must "the chart is upgraded" helm upgrade quorate "$CHART" --namespace quorate-system \
	--reuse-values --set config.log.level=debug --wait --timeout 2m
check "another pod is ready" node_pod_ready east
unlike "not the one of before" "$before" "$(node_pod east .metadata.uid)"
same "it is the same node, by its volume" 1 "$(q member list -o json | jq length)"

# ---- A pod that must wait ----

must "the identity is revoked" q revoke "$(identity shop cart)"
must "another pod has it" shop_pod_new east till cart
check "an event says why it waits" wait_for 30 shop_pod_told east till revoked
must "that is lifted" q revoke "$(identity shop cart)" --lift
check "then it starts" shop_pod_wait east till
finish
