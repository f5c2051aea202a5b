#!/bin/bash
# What `quorate migrate plan` reads from a real API server, for objects that
# tests/mesh/migrate.sh does not run: ztunnel from Istio's chart, Argo Rollouts, and
# workloads that kubectl cannot restart.  The printed commands are run; no pod is.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # peers_need gets no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
peers_need
world_new
charts=$PEER/istio/manifests/charts
OURS=quorate.quorate-system.svc:8443
export HOME=$T
unset QUORATE_IDENTITY

in_shop() { kubectl --context east --namespace shop "$@"; }
pod() { # name owner's-kind owner's-name [label]
	in_shop create -f - <<P
apiVersion: v1
kind: Pod
metadata:
  name: $1
  labels: {${4-}}
  ownerReferences: [{apiVersion: v1, kind: $2, name: $3, uid: "1", controller: true}]
spec:
  containers: [{name: app, image: none}]
  initContainers:
  - name: istio-proxy
    image: none
    restartPolicy: Always
    env: [{name: CA_ADDR, value: "istiod.istio-system.svc:15012"}]
P
}
controller() { # kind name metadata spec
	in_shop create -f - <<P
apiVersion: apps/v1
kind: $1
metadata: {name: $2, $3}
spec: {selector: {matchLabels: {a: b}}, $4
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: app, image: none}]}}}
P
}
mesh_new() {
	kubectl --context east create namespace shop && in_shop create serviceaccount default &&
		kubectl --context east create namespace istio-system &&
		helm template istiod "$charts/istio-control/istio-discovery" --namespace istio-system \
			--set "global.hub=none,global.tag=1.31.0,global.caAddress=$OURS" \
			--set-json 'meshConfig.discoverySelectors=[{"matchLabels":{"mesh":"blue"}}]' \
			-s templates/deployment.yaml -s templates/configmap.yaml \
			-s templates/istiod-injector-configmap.yaml | kubectl --context east apply -f - &&
		helm install zt "$charts/ztunnel" --kube-context east --namespace kube-system \
			--set hub=none,tag=1.31.0-distroless &&
		kubectl --context east label namespace kube-public istio.io/dataplane-mode=ambient
}
rollout_new() {
	kubectl --context east create -f - <<P &&
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rollouts.argoproj.io}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: Rollout, plural: rollouts}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        x-kubernetes-preserve-unknown-fields: true
        properties: {spec: {type: object, properties: {restartAt: {type: string, format: date-time}}}}
P
		wait_for 20 rollout_object && pod web-7c-a ReplicaSet web-7c 'rollouts-pod-template-hash: 7c'
}
rollout_object() {
	in_shop create -f - <<<'{"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout",
		"metadata": {"name": "web"}, "spec": {},
		"status": {"conditions": [{"type": "Available", "status": "True"}]}}'
}
workloads_new() {
	controller Deployment till '' '' && pod till-5d-a ReplicaSet till-5d 'pod-template-hash: 5d' &&
		controller Deployment held '' 'paused: true,' &&
		pod held-5d-a ReplicaSet held-5d 'pod-template-hash: 5d' &&
		controller StatefulSet db '' 'updateStrategy: {type: OnDelete},' && pod db-0 StatefulSet db &&
		controller StatefulSet zk \
			'ownerReferences: [{apiVersion: v1, kind: Zoo, name: z, uid: "1", controller: true}]' '' &&
		pod zk-0 StatefulSet zk && pod kafka-0 StrimziPodSet kafka
}

plan() { # jq-expression
	quorate migrate plan --kube-context east -o json >"$T/plan" && holds "$1" <"$T/plan"
}
line() { # step text: the line of its command that has the text
	plan ".steps[$1 - 1].command" | grep -F -- "$2" | sed 's/ &&$//'
}
follow() { # step text
	local command
	command=$(line "$@") && [ -n "$command" ] && cd "$ROOT" &&
		eval "${command/istio\/ztunnel/$charts/ztunnel}"
}
ztunnel() { kubectl --context east --namespace kube-system "$1" daemonset ztunnel "${@:2}"; }
# As Argo's controller: pods from before restartAt go.
argo_restarts() {
	wait_for 30 eval 'in_shop get rollout web -o json | holds .spec.restartAt' &&
		in_shop delete pod web-7c-a --force --grace-period=0
}

must "a cluster" cluster_new east
must "an ambient mesh" mesh_new
must "an Argo Rollout" rollout_new
must "other workloads" workloads_new

must "the printed command installs the chart" follow 1 'helm install'
node_yaml=$(kubectl --context east --namespace quorate-system get configmap quorate -o 'jsonpath={.data.node\.yaml}')
check "whose node accepts ztunnel from its own namespace" grep kube-system/ztunnel <<<"$node_yaml"
check "and writes to the mesh's namespaces only" grep mesh=blue <<<"$node_yaml"
expect 0 "ztunnel's namespace will be allowed" "'\*,kube-system'" line 2 --namespaces

expect 0 "ztunnel keeps its version" 'upgrade zt .*--version 1\.0\.0 .*--namespace kube-system' line 4 helm
must "the printed command moves ztunnel" follow 4 helm
same "to quorate, with CRLs" "[\"$OURS\",true]" "$(ztunnel get -o json |
	holds -c '.spec.template.spec.containers[0].env | from_entries | [.CA_ADDRESS, has("CRL_PATH")]')"
check "step 4 waits for its rollout" plan '.steps[3] | .state != "done" and (.command | test("helm") | not)'
must "which ends" ztunnel patch --subresource=status --type=merge -p '{"status": {"observedGeneration": 2,
	"desiredNumberScheduled": 1, "updatedNumberScheduled": 1, "numberAvailable": 1}}'
check "and so does step 4" plan '.steps[3].state == "done"'

same "kubectl restarts only what it can" '["deployment/till"]' \
	"$(plan '.steps[4].command | [scan("rollout restart (\\S+)")[0]] | tojson')"
for note in 'deployment/held.*paused' 'StatefulSet/db.*OnDelete' 'StatefulSet/zk.*an operator owns it' \
	'StrimziPodSet/kafka.*cannot restart'; do
	check "a note says: $note" file_holds "$T/plan" ".notes | any(test(\"$note\"))"
done
argo_restarts >"$T/log/argo" 2>&1 &
check "the printed command restarts the Rollout" follow 5 rollouts.argoproj.io
check "and returns once its pod is gone" fails_with NotFound in_shop get pod web-7c-a
check "everything could be read" plan '.notes | any(test("cannot read")) | not'

# ---- Without Helm ----

# istioctl has no --reuse-values: a value that a command omits returns to its default.
istioctl_sets() { # step
	line "$1" 'istioctl install' | grep -oP -- '--set values\.\K\S+' | paste -sd ' '
}
moved="global.caAddress=$OURS ztunnel.caAddress=$OURS ztunnel.peerCaCrl.enabled=true"
must "istioctl has installed ztunnel too" ztunnel annotate meta.helm.sh/release-name-
same "step 6 repeats the values of step 4" "$moved pilot.env.ENABLE_CA_SERVER=false" "$(istioctl_sets 6)"
check "a note says to keep them" file_holds "$T/plan" '.notes | any(test("keep the value of each --set"))'
must "ztunnel asks istiod" kubectl --context east --namespace kube-system set env daemonset/ztunnel CA_ADDRESS-
same "its command keeps the sidecars' address" "$moved" "$(istioctl_sets 4)"
must "so do sidecars" kubectl --context east --namespace istio-system patch configmap istio-sidecar-injector \
	-p '{"data": {"values": "{}"}}'
same "one command moves both" "$moved" "$(istioctl_sets 4)"
finish
