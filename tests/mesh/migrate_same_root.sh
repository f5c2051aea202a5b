#!/bin/bash
# istio-csr and quorate are under the same corporate root, whose keys nobody can export.
# The migration plan asks for none of them, also if that root signs the workloads itself.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$(dirname "$0")/../corporate.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/istio_csr_lib.sh
. "$(dirname "$0")/istio_csr_lib.sh"
network_new
peers_need
world_new

mesh_new() {
	local charts=$PEER/istio/manifests/charts in=(--kube-context east --namespace istio-system)
	cluster_new east && helm install base "$charts/base" "${in[@]}" --create-namespace &&
		helm install istiod "$charts/istio-control/istio-discovery" "${in[@]}" \
			--set "meshConfig.trustDomain=$TRUST_DOMAIN,env.ENABLE_CA_SERVER=false,global.tag=1.31.0" \
			--set global.caAddress=cert-manager-istio-csr.default.svc:443,global.multiCluster.clusterName=east &&
		istio_csr_deployment east cert-manager-istio-csr istio-system &&
		istio_csr_writes east "$T/corp/root/cert.pem" default istio-system
}

node_new() {
	local init=(q init --kube-context east --admin "$T/admin" --cheap-sealing --passphrase-file "$T/passphrase")
	istio_images && chart_add east "$NET.101" --set "address=$NET.101" &&
		"${init[@]}" --settle 0 --subject 'CN=Mesh CA' --csr "$T/mesh.csr" && corp_answer root mesh &&
		"${init[@]}" --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem" && wait_for 30 node_voter east
}

next_is() { q migrate plan --kube-context east >"$T/plan" && grep -E "^next +$1" "$T/plan"; } # step

must "the company has a root" corp_new root
must "a mesh gets its certificates from it" mesh_new
must "quorate is installed below it" node_new
check "the plan is at step 3" wait_for 30 next_is 3
check "which asks for no corporate key" no_match -e --ca-key "$T/plan"
check "its command succeeds" q root import "$T/corp/root/cert.pem" --passphrase-file "$T/passphrase"
check "and the plan goes on with step 4" wait_for 30 next_is 4
finish
