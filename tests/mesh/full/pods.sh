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
# shellcheck source=tests/mesh/full/lib.sh
. "$(dirname "$0")/lib.sh"
machine_new
peers_need kubelet
world_new
trap machine_end EXIT
must "our image" make -s -C "$ROOT" B="$B" ARCHES="$(dpkg --print-architecture)" image
must "a cluster with all that belongs to it" cluster_full east
must "an image to look around with" busybox_import
image=$(ls -t "$B"/quorate-*.oci.tar | head -n 1)
must "ours is on its machine" ctr images import --base-name localhost/quorate "$image"
kubectl config use-context east >/dev/null
ours=(kubectl --namespace quorate-system)

# ---- The node ----

mkdir "$T/disk"
must "a volume" kubectl create -f - <<E
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $T/disk}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
    {key: kubernetes.io/hostname, operator: In, values: [machine]}]}]}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: quorate-system
  labels: {pod-security.kubernetes.io/enforce: restricted}
E
must "the chart is installed" helm install quorate "$CHART" --namespace quorate-system \
	--set "trustDomain=$TRUST_DOMAIN,cluster=east"
must "Services reach their pods" proxy_start east
balancer_gives() { # address
	"${ours[@]}" patch service quorate-clusters --subresource=status --type=merge \
		-p "{\"status\":{\"loadBalancer\":{\"ingress\":[{\"ip\":\"$1\"}]}}}"
}
must "a load balancer gives it an address" balancer_gives "$NET.101"
running() {
	"${ours[@]}" wait --for=jsonpath='{.status.phase}'=Running --timeout=1s pod/quorate-0
}
ready() {
	"${ours[@]}" wait --for=condition=Ready --timeout=1s pod/quorate-0
}
must "its pod runs" wait_for 60 running
expect 0 "an operator founds the trust domain" "API *$NET.101:8444" \
	quorate init --kube-context east --admin "$T/admin" --settle 0 \
	--passphrase-file "$T/passphrase" --cheap-sealing
must "kubelet finds it ready" wait_for 60 ready
expect 0 "it has taken from itself what it does not need" 'confined *yes' q status

# ---- A pod with a certificate ----

must "a pod that mounts one" kubectl create -f - <<E
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: cart, namespace: shop}
---
apiVersion: v1
kind: Pod
metadata: {name: cart, namespace: shop}
spec:
  serviceAccountName: cart
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  containers:
  - name: c
    image: localhost/busybox:1
    volumeMounts: [{name: identity, mountPath: /identity}]
  volumes:
  - name: identity
    projected:
      sources:
      - podCertificate:
          signerName: quorate.io/workload
          keyType: ECDSAP256
          keyPath: key.pem
          certificateChainPath: cert-chain.pem
      - clusterTrustBundle:
          signerName: quorate.io/workload
          labelSelector: {}
          path: root-cert.pem
E
file() { # name: as the pod sees it
	kubectl --namespace shop exec cart -- cat "/identity/$1"
}
must "it runs" kubectl --namespace shop wait --for=condition=Ready --timeout=60s pod/cart
for f in cert-chain.pem key.pem root-cert.pem; do file $f >"$T/$f"; done
check "its chain holds, by the roots beside it" openssl verify -x509_strict \
	-CAfile "$T/root-cert.pem" -untrusted "$T/cert-chain.pem" "$T/cert-chain.pem"
expect 0 "it names the pod's account" "URI:$(identity shop cart)" \
	openssl x509 -in "$T/cert-chain.pem" -noout -ext subjectAltName
alike "the key is that of the certificate" "$(openssl x509 -in "$T/cert-chain.pem" -noout -pubkey)" \
	"$(openssl pkey -in "$T/key.pem" -pubout)"

# ---- What changes reaches it ----

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=old" \
	-keyout "$T/old.key" -out "$T/old.pem" 2>/dev/null
must "one more root is trusted" q root import "$T/old.pem" --passphrase-file "$T/passphrase"
roots() { # how many the pod has
	file root-cert.pem | grep -c BEGIN | grep -qx "$1"
}
began=$(now_ms)
check "the running pod has it, too" wait_for 120 roots 2
echo "# after $((($(now_ms) - began) / 1000)) s"

# ---- An upgrade ----

before=$("${ours[@]}" get pod quorate-0 -o jsonpath='{.metadata.uid}')
must "the chart is upgraded" helm upgrade quorate "$CHART" --namespace quorate-system \
	--reuse-values --set config.log.level=debug --wait --timeout 2m
check "another pod is ready" ready
unlike "not the one of before" "$before" \
	"$("${ours[@]}" get pod quorate-0 -o jsonpath='{.metadata.uid}')"
same "it is the same node, by its volume" 1 "$(q member list -o json | jq length)"

# ---- A pod that must wait ----

till() { # the same pod under another name
	kubectl --namespace shop get pod cart -o json |
		jq '.metadata = {name: "till", namespace: "shop"} | del(.spec.nodeName, .status)' |
		kubectl create -f -
}
why() {
	kubectl --namespace shop get events --field-selector involvedObject.name=till |
		grep 'revoked'
}
must "the identity is revoked" q revoke "$(identity shop cart)"
must "another pod has it" till
check "an event says why it waits" wait_for 30 why
must "that is lifted" q revoke "$(identity shop cart)" --lift
check "then it starts" kubectl --namespace shop wait --for=condition=Ready --timeout=120s pod/till
finish
