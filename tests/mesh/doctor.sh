#!/bin/bash
# quorate doctor on a sidecar mesh from Istio's charts: each mistake is found, and is
# gone after the commands that doctor prints.  About 2 min, once the peers are built.
# shellcheck disable=SC2119 # network_new and peers_need get no option
# shellcheck disable=SC2016 # for eval
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/mesh/doctor_lib.sh
. "$(dirname "$0")/doctor_lib.sh"
network_new
peers_need
world_new

must "a mesh" mesh_new
must "its istiod serves" istiod_serves
must "a namespace with injection" shop_new east
must "and a workload" app_new shop till
check "a correct mesh has no findings" wait_for 20 is_clean
check "the namespace enforces revocation" row_is namespace shop "" quorate yes
expect 0 "the table says so" '^namespace +shop +1.31.0 +quorate +yes' q doctor --kube-context east

# ---- istiod's values, and the pods that were injected with them ----

injected_with() { # option of helm...
	istiod_set "$@" && sleep 1 && rollout shop deployment/till
}
must "an old Istio" injected_with --set global.tag=1.26.4
check "is found" finds version 'before 1.27'
check "and enforces nothing" row_is namespace shop "" quorate no
must "Istio is upgraded" istiod_set --set global.tag=1.31.0
check "the old pod is still found" finds version 'before 1.27'
check "while istiod is in order" row_is istiod istio-system istiod quorate yes
check "a restart fixes that" fixed

must "four wrong values" injected_with --set global.pilotCertProvider=custom \
	--set meshConfig.trustDomain=cluster.local --set global.sds.token.aud=other \
	--set-string meshConfig.defaultConfig.proxyMetadata.PILOT_ENABLE_CA_CRL=false
check "pilotCertProvider is found" finds cert-provider 'is custom'
check "so is the trust domain" found trust-domain 'cluster.local, but quorate issues for corp.example'
check "the audience" found token-audience 'audience other'
check "and PILOT_ENABLE_CA_CRL" found crl-disabled =false
check "the pods get no certificate" row_is namespace shop "" none no
check "the commands fix all four" fixed

must "another address" injected_with --set global.caAddress=quorate.quorate-system:8443
check "is found" finds ca-address 'quorate.quorate-system:8443, which is not'
check "and fixed" fixed
must "no address, and no CA in istiod" injected_with --set global.caAddress=
check "is found" finds ca-address 'whose CA is turned off'
check "and fixed" fixed
must "another name for the cluster" injected_with --set global.multiCluster.clusterName=cluster1
check "is found" finds cluster-name 'calls this cluster cluster1'
check "and fixed" fixed
must "istiod's own CA" istiod_set --set env.ENABLE_CA_SERVER=true,pilot.env.ENABLE_CA_SERVER=true
check "is found" finds istiod-ca 'own CA is on'
check "and fixed" fixed

# ---- istiod's certificate ----

must "a canary revision" chart install canary istio/istiod istio-system "${ISTIOD[@]}" \
	--set revision=canary
check "lacks its name" finds istiod-profile istiod-canary.istio-system.svc
check "and gets it" fixed
must "the Secret is deleted" kube istio-system delete secret istiod-tls
check "which is found" finds istiod-tls 'no Secret'
check "and fixed" fixed

# ---- The subscription ----

without_pings() {
	grep -v 'grpc.keepalive\|grpc.http2' "$ROOT/deploy/istio/revocation.yaml" | kube istio-system apply -f -
}
must "an EnvoyFilter without keepalives" without_pings
check "is found" finds sds-keepalive quorate-trust
check "and may miss revocations" row_is namespace shop "" quorate partly
check "until it is replaced" fixed

# ---- ConfigMaps ----

sidecar_started() { # time
	kube shop patch pod till-0 --subresource=status --type=merge -p "$(jq -n --arg at "$1" \
		'{status: {initContainerStatuses: [{name: "istio-proxy", image: "x", imageID: "x",
			ready: true, restartCount: 0, state: {running: {startedAt: $at}}}]}}')"
}
must "a sidecar that is older than the CRLs" sidecar_started 2020-01-01T00:00:00Z
check "is found" finds started-before-crls 'started before'
check "and restarted" fixed

node_restarts() {
	node_stop east && kube quorate-system delete pod quorate-0 --force && chart_runs east "$NET.101" &&
		wait_for 60 pod_ready east quorate-system/quorate-0
}
must "shop is excluded" chart upgrade quorate deploy/helm/quorate quorate-system --reuse-values \
	--set 'excludeNamespaces={shop,gke-*}'
must "by the node" node_restarts
must "a workload has a certificate" eval 'pod_new east bank teller && pod_token east bank teller "$T/teller" &&
	wait_for 20 request "$T/teller.d" "$T/teller"'
must "and is revoked" q revoke "$(identity bank teller)" --wait all
check "shop's CRLs are stale" finds crl-configmap 'lacks a revocation'
check "so it enforces some" row_is namespace shop "" quorate partly
foreign_roots() {
	kube shop create configmap istio-ca-root-cert --from-file="root-cert.pem=$T/kube/east/ca.crt" \
		--dry-run=client -o yaml | kube shop replace -f -
}
must "its roots are replaced" foreign_roots
must "and its CRLs deleted" kube shop delete configmap istio-ca-crl
check "the first is found" finds root-configmap "another CA's roots"
check "so is the second" found crl-configmap 'missing or empty'
check "the fix is for the chart" fix crl-configmap
must "whose node restarts" node_restarts
check "then all is well" wait_for 20 is_clean
expect 0 "the other exclusion stays" 'gke-\*' kube quorate-system get configmap quorate -o yaml

# ---- What cannot be read ----

viewer() {
	kube default create serviceaccount viewer &&
		kube default create clusterrole viewer --verb=get,list \
			--resource=deployments,daemonsets,statefulsets,namespaces,services,pods &&
		kube default create clusterrolebinding viewer --clusterrole=viewer \
			--serviceaccount=default:viewer &&
		kubectl config set-credentials viewer --token="$(kube default create token viewer)" &&
		kubectl config set-context viewer --cluster=east --user=viewer
}
must "a user who may not read ConfigMaps" viewer
check "gets exit status 3" wait_for 10 exits 3 doctor --kube-context viewer
check "with the reason" found unread 'istio-ca-crl.*forbidden'
check "and never a yes" file_holds "$T/report" \
	'(.components | length) == 3 and all(.components[]; .revocation == "unknown")'
expect 1 "a wrong context is a failure" 'context.*nowhere' q doctor --kube-context nowhere

# ---- A large cluster ----

namespaces() {
	jq -n '{apiVersion: "v1", kind: "List", items: [range(500) | {apiVersion: "v1", kind: "Namespace",
		metadata: {name: "team-\(.)", labels: {"istio-injection": "enabled"}}}]}' |
		kube default create -f -
}
must "500 namespaces" namespaces
check "have no findings" wait_for 90 is_clean
check "JSON lists them all" file_holds "$T/report" '(.components | length) == 503'
q doctor --kube-context east | sed '/^$/,$d' >"$T/table" # without the advice on deny rules
check "the table has a few short lines" awk 'length > 80 { bad = 1 } END { exit bad || NR < 2 || NR > 10 }' "$T/table"

# ---- A pod whose certificate was revoked before its issuer, as in a stolen cluster ----

kube shop create token default --audience istio-ca --bound-object-kind Pod --bound-object-name till-0 >"$T/tokens/till"
must "the pod gets a certificate" wait_for 20 request "$T/till" "$T/tokens/till" --server "$(at east)"
must "which is revoked" q revoke "$(serial_of "$T/till/chain.pem")"
must "and then its issuer" q issuer revoke east --force --passphrase-file "$T/passphrase"
check "the pod is found" finds revoked-issuer 'Proxies refuse 1 pod of .*till'
is_restarted() {
	exits 5 doctor && file_holds "$T/report" '[.findings[] | select(.check == "revoked-issuer").commands[]] | any(test("rollout restart"))'
}
check "with the command that restarts it" is_restarted
for scope in shop/default '--namespace shop' '--namespace shop --cluster east' '--cluster east'; do
	read -ra target <<<"$scope"
	block=()
	[[ $scope != --* ]] || block=(--block)
	must "$scope is blocked" q revoke "${target[@]}" "${block[@]}"
	check "the pod is still found" finds revoked-issuer 'Proxies refuse 1 pod of .*till'
	check "but is not to be restarted" not is_restarted
	must "that block is lifted" q revoke "${target[@]}" --lift
done
check "the command is back" is_restarted

# ---- Without the CA ----

must "the node stops" node_stop east
must "shop loses its CRLs" kube shop delete configmap istio-ca-crl
check "which is still found" finds crl-configmap 'missing or empty'
check "the CA is reported" found unread "the CA's roots"
check "and the others are unknown" row_is namespace team-1 "" quorate unknown
finish
