#!/bin/bash
# Gateways and waypoints that a real istiod makes for the Gateway API mount our
# CRLs.  About 30 s, once the peers are built.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
network_new
peers_need
world_new

istio_install() {
	local charts=$PEER/istio/manifests/charts
	kubectl --context east apply --server-side \
		-f "$PEER/istio/tests/integration/pilot/testdata/gateway-api-crd.yaml" &&
		helm install istio-base "$charts/base" --kube-context east \
			--namespace istio-system --create-namespace &&
		helm install istiod "$charts/istio-control/istio-discovery" --kube-context east \
			--namespace istio-system --set env.PILOT_ENABLE_AMBIENT=true \
			--set env.AMBIENT_ENABLE_MULTI_NETWORK=true \
			--set global.hub=none,global.tag=none &&
		pod_of_set east istio-system/istiod deployment &&
		pod_start istiod east istio-system/istiod-0 $NET.111
}
gateway() { # class port protocol
	kubectl --context east apply -f - <<P
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: $1, namespace: default}
spec: {gatewayClassName: $1, listeners: [{name: mesh, port: $2, protocol: $3}]}
P
}
mounts_crl() { # deployment
	kubectl --context east get deployment "$1" -o json |
		holds '.spec.template.spec | (.volumes | any(.configMap.name == "istio-ca-crl")) and
			(.containers[] | select(.name == "istio-proxy") | .volumeMounts
				| any(.mountPath == "/var/run/secrets/istio/crl"))'
}
must "images" image_new pilot pilot-discovery usr/local/bin/pilot-discovery="$PEER/pilot-discovery"
must "a cluster" cluster_new east
must "istiod" istio_install
must "each class is told to" kubectl --context east apply -f "$ROOT/deploy/istio/gateway-api.yaml"
must "a gateway" gateway istio 80 HTTP
must "a waypoint" gateway istio-waypoint 15008 HBONE
must "an east-west gateway" gateway istio-east-west 15008 HBONE
check "the gateway mounts CRLs" wait_for 60 mounts_crl istio-istio
check "so does the waypoint" wait_for 60 mounts_crl istio-waypoint
check "and the east-west gateway" wait_for 60 mounts_crl istio-east-west
finish
