# shellcheck shell=bash
# What istio-csr does to a cluster, after its pkg/controller/configmap.go: it
# creates or updates the root ConfigMap, and writes no CRLs.  It does not name its
# field manager, so the API server takes the name of the program: "cmd" in its image.

istio_csr_writes() { # cluster roots-file namespace...
	local body ns maps
	body=$(jq -cn --rawfile roots "$2" '{data: {"root-cert.pem": $roots},
		metadata: {name: "istio-ca-root-cert", labels: {"istio.io/config": "true"}}}') || return
	for ns in "${@:3}"; do
		maps=/api/v1/namespaces/$ns/configmaps
		k "$1" PUT "$maps/istio-ca-root-cert?fieldManager=cmd" "$body" ||
			k "$1" POST "$maps?fieldManager=cmd" "$body" || return
	done
}

# In the namespace default, with two of the options that its chart passes.  No pod runs.
istio_csr_deployment() { # cluster name namespace-of-istiod
	kubectl --context "$1" --namespace default create -f - <<P
apiVersion: apps/v1
kind: Deployment
metadata: {name: $2}
spec:
  selector: {matchLabels: {app: $2}}
  template:
    metadata: {labels: {app: $2}}
    spec:
      containers:
      - name: $2
        image: none
        args: [--serving-certificate-dns-names=$2.default.svc, --istiod-cert-namespace=$3]
P
}

istio_csr_is_up() { # cluster name
	k "$1" GET "/apis/apps/v1/namespaces/default/deployments/$2" | holds '.spec.replicas > 0'
}

# It reverts every change of the roots, until its Deployment has no replicas.
istio_csr_reverts() { # cluster name roots-file namespace...
	while istio_csr_is_up "$1" "$2"; do
		istio_csr_writes "$1" "${@:3}"
		sleep 1
	done
}
