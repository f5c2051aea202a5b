#!/bin/bash
# Which namespaces get the ConfigMaps, beside a real API server, and that those
# which refuse them hold up nothing: one by a quota, one by an admission policy.
# shellcheck disable=SC2317 # functions that check and expect call
# shellcheck disable=SC2119 # peers_need gets no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
peers_need
world_new

crls_of() { # namespace
	k east GET "/api/v1/namespaces/$1/configmaps/istio-ca-crl" | holds '.data["ca-crl.pem"]'
}
has_none() { # namespace
	k east GET "/api/v1/namespaces/$1/configmaps?labelSelector=istio.io/config" |
		holds '.items == []'
}
is_current() { # namespace
	local there
	there=$(crls_of "$1") && [ "$there" = "$(crls_of shop)" ]
}
alarm() { # pattern
	status_of east ".alarms[] | select(test(\"$1\"))"
}
lacking_after() { # account: its revocation's published_everywhere and lacking
	request "$T/$1" "$(token east shop "$1")" >/dev/null &&
		quorate revoke "$(identity shop "$1")" --wait all -o json 2>"$T/warning" |
		holds -c '[.published_everywhere, .lacking]'
}
write_is_denied() {
	kubectl -n frozen create configmap probe --dry-run=server 2>&1 | grep 'is frozen'
}

must "a cluster that a node may write to" cluster_for_node east
kubectl config use-context east >/dev/null
for n in shop frozen tenant left gke-system; do
	must "there is a namespace $n" kubectl create namespace $n
done

# ---- A quota ----

must "a tenant may have no ConfigMap" kubectl -n tenant create quota few --hard=configmaps=0
must "as the quota controller would record" k east PATCH \
	/api/v1/namespaces/tenant/resourcequotas/few/status \
	'{"status":{"hard":{"configmaps":"0"},"used":{"configmaps":"0"}}}' application/merge-patch+json
must "a node in east" domain_new east "${kubernetes[@]}" --set 'kubernetes.exclude_namespaces=gke-*'
must "its tokens are taken" cluster_keys east
check "kube-system gets the ConfigMaps" wait_for 10 is_current kube-system
for n in kube-public kube-node-lease gke-system; do
	check "$n gets none" has_none $n
done
check "an alarm names the tenant and the reason" wait_for 10 alarm 'namespace tenant refuses.*quota'
must "a second cluster asks to join" node_ask west
must "and is approved" node_approve west
check "it starts to issue" node_wait west 12
same "revoke --wait all names the tenant" '[false,["east/tenant"]]' "$(lacking_after cart)"
check "also in a warning" grep 'CRLs did not reach 1 namespace: east/tenant' "$T/warning"
expect 0 "and its text claims no more" 'did not reach every namespace' \
	quorate revoke "$(identity shop cart)" --wait all

rotate=(quorate root rotate --passphrase-file "$T/passphrase")
must "a root rotation begins" "${rotate[@]}"
expect 1 "its next step waits only for workloads to renew" 'every node publishes the roots' \
	"${rotate[@]}"
expect 1 "and names the tenant" 'roots did not reach 1 namespace: east/tenant' "${rotate[@]}"

# ---- A policy that refuses updates ----

must "a policy freezes a namespace that has the ConfigMaps" kubectl apply -f - <<'END'
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: frozen}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [configmaps]}
  validations:
  - {expression: "request.namespace != 'frozen'", message: this namespace is frozen}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: frozen}
spec: {policyName: frozen, validationActions: [Deny]}
END
must "it takes effect" wait_for 20 write_is_denied
same "the next revocation names both" '[false,["east/frozen","east/tenant"]]' "$(lacking_after till)"
check "so does the alarm" alarm 'namespace frozen .and 1 more. refuses.*is frozen'
must "the policy is lifted" kubectl delete validatingadmissionpolicybinding frozen
check "the namespace catches up" wait_for 40 is_current frozen

# ---- Selectors ----

must "two namespaces are in the mesh" kubectl label namespace shop frozen mesh=on
must "the node stops" node_stop east
sed -i 's/^kubernetes:$/&\n  namespace_selectors: ["mesh in (on)"]/' "$T/east/node.yaml"
node_start east
must "and starts with a selector" node_wait east
must "there is a new namespace" kubectl create namespace later
same "nothing lacks a revocation" '[true,[]]' "$(lacking_after desk)"
check "and the alarm is over" alarm_over east 'refuses'
check "an unselected namespace that had the ConfigMaps is still updated" is_current left
check "the new one gets none" has_none later
must "until it is labeled" kubectl label namespace later mesh=on
check "then it does" wait_for 5 is_current later
finish
