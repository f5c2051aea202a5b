# shellcheck shell=bash
# What istio-csr does to a cluster, after its pkg/controller/configmap.go: it
# creates or updates the root ConfigMap, and writes no CRLs.  It does not name its
# field manager, so the API server takes the name of the program.

istio_csr_writes() { # cluster roots-file namespace...
	local body ns maps
	body=$(jq -cn --rawfile roots "$2" '{data: {"root-cert.pem": $roots},
		metadata: {name: "istio-ca-root-cert", labels: {"istio.io/config": "true"}}}') || return
	for ns in "${@:3}"; do
		maps=/api/v1/namespaces/$ns/configmaps
		k "$1" PUT "$maps/istio-ca-root-cert?fieldManager=istio-csr" "$body" ||
			k "$1" POST "$maps?fieldManager=istio-csr" "$body" || return
	done
}
