#!/bin/bash
# The Helm chart's values for names, images, addresses and OpenShift, with a real
# Helm and API server: on its own, as a subchart, and as an upgrade from 1.0.0's
# chart.  No pod runs; subchart.sh runs one.
# shellcheck disable=SC2317 # functions that check and expect call
# shellcheck disable=SC2119 # peers_need gets no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
# shellcheck source=tests/prometheus.sh
. "$ROOT/tests/prometheus.sh"
peers_need
release_need
world_new
must "there is a cluster" cluster_new east
kubectl config use-context east >/dev/null

needed=trustDomain=corp.example,cluster=east

render() { # [option of helm...]
	helm template ca "$CHART" --namespace pki --set "$needed" "$@"
}
# The objects of one template, as JSON.
rendered() { # template [option of helm...]
	render -s "templates/$1.yaml" "${@:2}" | kubectl create --dry-run=client -o json -f -
}
node_yaml() { # [option of helm...]
	rendered config "$@" | holds '.data["node.yaml"]'
}
get() { # namespace kind/name jq-expression
	kubectl --namespace "$1" get "$2" -o json | holds -c "$3"
}
refused() { # claim pattern values
	expect 1 "$1" "$2" render --set "$3"
}

# ---- Bundle endpoints ----

both=(--set 'federation.host=bundle.corp.example,federation.spiffe=true,federation.webSecretName=web')
check "by default there is no bundle endpoint" prints_no federation render
check "their Service leads only to them" holds '[.spec.ports[].port] == [8445, 8446]' <<<"$(rendered federation "${both[@]}")"
expect 0 "the NetworkPolicy admits them" '"port": 8446' rendered networkpolicy "${both[@]}"
expect 0 "the Secret is mounted" '"mountPath": "/etc/quorate-web"' rendered statefulset "${both[@]}"
expect 0 "where the node looks" 'web_dir: /etc/quorate-web' node_yaml "${both[@]}"
ranged=("${both[@]}" --set 'service.loadBalancerSourceRanges={10.0.0.0/8}')
expect 0 "it inherits the source ranges" 10.0.0.0/8 rendered federation "${ranged[@]}"
expect 0 "unless it has its own" 192.0.2.0/24 rendered federation "${ranged[@]}" \
	--set 'federation.loadBalancerSourceRanges={192.0.2.0/24}'
refused "it does not become public unasked" 'may be public' "${both[1]},service.annotations.internal=yes"
for port in ports.https=8445 ports.mesh=8444,ports.https=9444 config.federation.web_port=8445; do
	refused "$port collides with an endpoint" 'are both 8445' "${both[1]},$port"
done
refused "they need a host" 'federation.host must be' federation.spiffe=true
refused "a witness has no SVID" 'has no issuer' federation.spiffe=true,federation.host=a.example,witness=true

# ---- metadata.namespace ----

in_default() {
	kubectl --namespace default get configmaps,services,statefulsets,serviceaccounts,roles \
		--selector app.kubernetes.io/name=quorate -o name
}
must "there is a namespace" kubectl create namespace pki
render >"$T/rendered.yaml"
must "rendered objects are applied without --namespace" kubectl apply -f "$T/rendered.yaml"
check "none is in the default namespace" prints_nothing in_default
same "all that have a namespace are in the release's" \
	'["ClusterRole","ClusterRoleBinding"]' \
	"$(kubectl get -f "$T/rendered.yaml" -o json |
		holds -c '[.items[] | select(.metadata.namespace != "pki") | .kind]')"
same "so are the Service and the ServiceMonitor for metrics" 2 \
	"$(render --set serviceMonitor.enabled=true -s templates/servicemonitor.yaml |
		grep -c '^  namespace: "pki"$')"

# ---- Monitoring ----

check "by default there are no alerts and no dashboard" prints_no 'PrometheusRule|-dashboard' render
check "and node.yaml has no log.format, which 1.0.0 would refuse" prints_no 'format' node_yaml
expect 0 "log.format reaches node.yaml" 'format: json' node_yaml --set log.format=json
refused "no other format does" 'log.format' log.format=xml
refused "alerts need a job to look at" 'nothing scrapes the node' prometheusRule.enabled=true
rendered dashboard --set dashboard.enabled=true >"$T/dashboard.json"
# shellcheck disable=SC2016 # a variable of jq
check "the dashboard's ConfigMap has the file, and the sidecar's label" \
	file_holds "$T/dashboard.json" --rawfile board "$ROOT/deploy/prometheus/board.json" \
	'.data["quorate.json"] == $board and .metadata.labels.grafana_dashboard == "1"'

# The PrometheusRule's spec, as a file of rules.
chart_rules() { # values
	render -s templates/prometheusrule.yaml --set "prometheusRule.enabled=true,$1" |
		sed '1,/^spec:/d; s/^  //'
}
chart_rules serviceMonitor.enabled=true,prometheusRule.runbookBaseURL=https://git.test/docs/ >"$T/rules.yml"
same "each alert links to its runbook below the given URL" \
	"$(sed -n 's|.*runbook_url: .*/docs/|https://git.test/docs/|p' "$ROOT/deploy/prometheus/quorate.rules.yml")" \
	"$(sed -n 's/.*runbook_url: //p' "$T/rules.yml")"
check "and looks only at this release, whatever its name" no_match -P \
	'\b(quorate_[a-z_]++(?!\{job="ca-metrics",namespace="pki")|job=~)' "$T/rules.yml"
if prometheus_need; then
	cp "$T/rules.yml" "$T/quorate.rules.yml"
	sed 's/job="quorate"/job="ca-metrics", namespace="pki"/' \
		"$ROOT/tests/data/failure-modes.test.yml" >"$T/cases.yml"
	expect 0 "the chart's rules pass every failure mode" SUCCESS promtool test rules "$T/cases.yml"
fi
expect 0 "another job can be named" 'up{job="mine"}' chart_rules prometheusRule.job=mine

# ---- A cluster without an istiod ----

expect 0 "by default the node may write istiod-tls" 'resourceNames: \[istiod-tls\]' render
expect 0 "also if the value is absent, as with --reuse-values" 'resourceNames: \[istiod-tls\]' \
	render --set istiod=null
check "with istiod=false it may not" prints_no istiod-tls render --set istiod=false
expect 0 "and the node is told so" '^  istiod: false$' node_yaml --set istiod=false
check "by default node.yaml lacks the key, which 1.0 would refuse" prints_no istiod node_yaml

# ---- Which namespaces get the ConfigMaps ----

rules() { # JSON of discoverySelectors
	node_yaml --set-json "discoverySelectors=$1"
}
expect 0 "discoverySelectors become the node's selectors" \
	"^ *- a=b,c in \\(d,e\\),f notin \\(g\\),h,!i$" rules '[{"matchLabels": {"a": "b"},
	"matchExpressions": [{"key": "c", "operator": "In", "values": ["d", "e"]},
	{"key": "f", "operator": "NotIn", "values": ["g"]}, {"key": "h", "operator": "Exists"},
	{"key": "i", "operator": "DoesNotExist"}]}]'
alike "an empty one selects every namespace, as in Istio" "$(node_yaml)" \
	"$(rules '[{"matchLabels": {"a": "b"}}, {}]')"
expect 0 "excludeNamespaces reaches the node" '^ *- gke-\*$' node_yaml --set 'excludeNamespaces={gke-*}'
refused "In needs values" 'In for the key a requires values' \
	'discoverySelectors[0].matchExpressions[0].key=a,discoverySelectors[0].matchExpressions[0].operator=In'
refused "a label value is checked" discoverySelectors 'discoverySelectors[0].matchLabels.a=b c'
refused "so is an exclusion" excludeNamespaces 'excludeNamespaces={Shop}'

# ---- The image, the pod and the load balancer ----

digest=sha256:$(printf image | sha256sum | cut -d' ' -f1)
must "a release sets them" helm install pinned "$CHART" --namespace pinned --create-namespace \
	--set "$needed,image.tag=v7,image.digest=$digest,image.pullPolicy=Always,podLabels.team=pki" \
	--set 'service.loadBalancerSourceRanges={192.0.2.0/24,2001:db8::/32}'
same "the digest replaces the tag" "[\"localhost/quorate@$digest\",\"Always\"]" \
	"$(get pinned statefulset/pinned '.spec.template.spec.containers[0] | [.image, .imagePullPolicy]')"
same "a pod label stays out of the immutable selector" '["pki",null]' \
	"$(get pinned statefulset/pinned '.spec | [.template.metadata.labels.team, .selector.matchLabels.team]')"
same "the load balancer has its source ranges" '["192.0.2.0/24","2001:db8::/32"]' \
	"$(get pinned service/pinned-clusters .spec.loadBalancerSourceRanges)"
refused "a short digest is refused" 'image.digest "sha256:12" is invalid' image.digest=sha256:12
refused "so is an unknown pull policy" 'image/pullPolicy' image.pullPolicy=always
refused "and a label of the selector" 'podLabels cannot set app.kubernetes.io/name' \
	'podLabels.app\.kubernetes\.io/name=x'
refused "and one that would put the pod into the mesh" 'podLabels cannot set istio.io/dataplane-mode' \
	'podLabels.istio\.io/dataplane-mode=ambient'
refused "and source ranges without a load balancer" 'requires service.type=LoadBalancer' \
	'service.type=NodePort,address=192.0.2.7,service.loadBalancerSourceRanges={192.0.2.0/24}'

# ---- Addresses ----

api_addresses() { # list
	node_yaml --set "config.api_addresses=$1" | sed -n 's/^- //p' | xargs
}
same "api_addresses adds to the Service's name" 'ca.example 192.0.2.5 ca.pki.svc' \
	"$(api_addresses '{ca.example,192.0.2.5}')"
same "a list that has that name stays as it is" 'ca.example ca.pki.svc 192.0.2.5' \
	"$(api_addresses '{ca.example,ca.pki.svc,192.0.2.5}')"
refused "a single text is refused" 'config.api_addresses must be a list' config.api_addresses=ca.example
refused "so is a name with a port" 'api_addresses has "ca.example:8443"' 'config.api_addresses={::1,ca.example:8443}'
expect 0 "config may be null" '^- ca.pki.svc$' node_yaml --set config=null

for address in east.example cafe 10.0.0.5 2001:db8::5 ::1 2001:db8:: 2001:DB8:0:0:0:0:0:5 ::ffff:10.0.0.5; do
	expect 0 "$address is an address" "^    advertise: ['\"]?${address}['\"]?\$" render --set "address=$address"
done
for address in 10.0.0.5:7700 cafe:7700 east.example:7700 '[2001:db8::5]:7700' 2001:db8:0:0:0:0:0:5:7700 \
	::ffff:10.0.0.5:7700 2001:db8::1::5 2001:db8:5 2001:db8::54321 1:2:3:4::5:6:7:8 10.0.0.256 10.0.5; do
	refused "$address is not" 'is not a host name or an IP address; leave out the port' "address=$address"
done

# ---- OpenShift ----

security_context() { # [option of helm...]
	rendered statefulset "$@" | holds -c '.spec.template.spec.securityContext | keys'
}
same "on OpenShift the pod names no user or group" \
	'["fsGroupChangePolicy","runAsNonRoot","seccompProfile"]' "$(security_context --set openshift=true)"
must "a namespace admits only restricted pods" \
	kubectl label namespace pinned pod-security.kubernetes.io/enforce=restricted
must "its release is set up for OpenShift" helm upgrade pinned "$CHART" --namespace pinned \
	--set "$needed,openshift=true"
check "the pod is admitted" pod_of_set east pinned/pinned
expect 0 "ztunnel is in istio-system" '^  - istio-system/ztunnel$' node_yaml --set ambient=true
expect 0 "on OpenShift, in kube-system" '^  - kube-system/ztunnel$' node_yaml --set ambient=true,openshift=true
expect 0 "or where the values say" '^  - ztunnel/ztunnel$' \
	node_yaml --set ambient=true,openshift=true,ztunnelNamespace=ztunnel
refused "which needs ambient mode" 'add --set ambient=true' ztunnelNamespace=ztunnel

# ---- Remote access ----

west=remoteClusters.west.secretName=remote
remote_agents() { # values
	node_yaml --set "$1" | sed -n '/remote_node_agents/,/^  [a-z]/s/^  - //p' | xargs
}
reader_may() { # values
	rendered reader --set "remoteReader=true,$1" | holds '.rules[]? | "\(.verbs | join(",")) \(.resources[])"'
}
remote_files() { # values
	rendered statefulset --set "$1" |
		holds '.spec.template.spec.volumes[].projected.sources[]?.secret | "\(.name)/\(.items[].key) \(.items[].path)"'
}
same "another cluster's ztunnel is expected where this one's is, unless the values say otherwise" \
	"north/kube-system/ztunnel west/zt/ztunnel" "$(remote_agents "ambient=true,ztunnelNamespace=zt,$west,\
remoteClusters.north.secretName=n,remoteClusters.north.ztunnelNamespace=kube-system,\
remoteClusters.south.secretName=s,remoteClusters.south.ambient=false")"
expect 0 "without ambient mode no agent is trusted" 'remote_node_agents: \[\]' node_yaml --set $west
same "a Secret's key may differ from the cluster's name" "remote/cluster2 west" \
	"$(remote_files $west,remoteClusters.west.key=cluster2)"
same "the reader may only read pods" "get,list pods" "$(reader_may ambient=true)"
same "or only review tokens" "create tokenreviews" "$(reader_may tokenReview=true)"
refused "deny rules need an istiod" 'serve an istiod' denyRules.enabled=true,istiod=false
refused "a reader needs a purpose" 'would grant nothing' remoteReader=true
refused "a witness node has no remote access" 'no effect on a witness' "witness=true,$west"
refused "a cluster is not its own remote" 'which is this cluster' remoteClusters.east.secretName=remote
refused "a remote's ztunnelNamespace needs ambient mode" 'remoteClusters.west.ambient=true' \
	"$west,remoteClusters.west.ztunnelNamespace=zt"

refused "an offline window is a duration" offlineWindow offlineWindow=soon

# ---- Names ----

expect 0 "the notes name the overrides" \
	'^  quorate init --kube-context CONTEXT --kube-namespace pki --kube-release signer$' \
	helm install named "$CHART" --namespace default --set "$needed,fullnameOverride=signer,namespaceOverride=pki"
expect 0 "also for Istio" 'caAddress=signer.pki.svc:8443$' helm get notes named --namespace default
expect 0 "the notes of an upgrade lead to the node that exists" '^  kubectl --context CONTEXT --namespace pki logs signer-0$' \
	helm upgrade named "$CHART" --namespace default --reuse-values
check "and do not ask for a new trust domain" prints_no 'quorate init' helm get notes named --namespace default
objects() { # release its-namespace [namespace-of-objects]
	helm get manifest "$1" --namespace "$2" | kubectl get --namespace "${3:-$2}" -f - -o json
}
same "every object has that name and namespace" '["/signer","pki/signer","pki/signer-clusters"]' \
	"$(objects named default pki | holds -c '[.items[].metadata | "\(.namespace // "")/\(.name)"] | unique')"
for right in 'get secret/signer-identity' 'get service/signer-clusters' \
	'patch endpointslice/signer-others-ipv4' 'patch configmap/istio-ca-crl'; do
	# shellcheck disable=SC2086 # words
	check "its account may $right" kubectl auth can-i $right --namespace pki --as system:serviceaccount:pki:signer
done
refused "a name that no Service can have is refused" 'fullnameOverride "1.ca" is invalid' fullnameOverride=1.ca
refused "so is one too long for a StatefulSet" 'at most 52' "fullnameOverride=$(printf 'a%.0s' {1..53})"
refused "and an invalid namespace" 'namespaceOverride "PKI" is not a namespace name' namespaceOverride=PKI

# ---- As a subchart, twice ----

mkdir -p "$T/parent/charts" && cp -r "$CHART" "$T/parent/charts"
cat >"$T/parent/Chart.yaml" <<P
apiVersion: v2
name: parent
version: 1.0.0
dependencies:
- {name: quorate, version: ">=1.0.0-0", alias: issuer, condition: issuer.enabled}
- {name: quorate, version: ">=1.0.0-0", alias: witness}
P
cat >"$T/parent/values.yaml" <<P
global: {team: platform}
issuer: {enabled: true, fullnameOverride: issuer, trustDomain: corp.example, cluster: east}
witness: {fullnameOverride: witness, witness: true, trustDomain: corp.example, cluster: south}
P
parent() { # [option of helm...]
	helm upgrade --install platform "$T/parent" --namespace platform --create-namespace "$@"
}
selected_by() { # service
	kubectl --namespace platform get pods -o name --selector \
		"$(get platform "service/$1" '.spec.selector | to_entries | map("\(.key)=\(.value)") | join(",")')"
}
must "a parent chart is installed" parent
for node in issuer witness; do must "$node has its pod" pod_of_set east platform/$node; done
for node in issuer witness; do same "its Service selects only $node's" pod/$node-0 "$(selected_by $node)"; done
must "the parent's condition is turned off" parent --set issuer.enabled=false
same "that node is gone" statefulset.apps/witness "$(kubectl --namespace platform get statefulsets -o name)"
expect 1 "without a condition, enabled=false is refused" 'add "condition: witness.enabled"' \
	parent --set witness.enabled=false
expect 1 "a missing value is named as the parent sets it" '--set witness.trustDomain=' \
	parent --set witness.cluster=

# ---- Backups ----

backup=backup.enabled=true,backup.secretName=auditor,backup.claimName=files
job() { # jq-expression of the pod template
	get backups cronjob/kept-backup ".spec.jobTemplate.spec.template | $1"
}
job_pod() {
	job '. + {apiVersion: "v1", kind: "Pod"} | .metadata.name = "job"' | kubectl --namespace backups create -f -
}
check "there is no CronJob by default" prints_no CronJob render
refused "a backup needs a Secret" 'requires backup.secretName' backup.enabled=true
refused "and a claim" 'requires backup.claimName' backup.enabled=true,backup.secretName=auditor
refused "but not the node's" "the node's own volume" "$backup,backup.claimName=data-ca-0"
refused "it keeps at least one" 'backup/keep' "$backup,backup.keep=0"
must "a namespace" kubectl create namespace backups
must "that admits only restricted pods" kubectl label namespace backups pod-security.kubernetes.io/enforce=restricted
must "1.0.0's chart is installed" helm install kept "$OLD/../../deploy/helm/quorate" --namespace backups \
	--set "$needed"
must "an upgrade enables backups" helm upgrade kept "$CHART" --namespace backups --reuse-values --set "$backup"
same "the job runs the command that tests/e2e/faults/restart.sh tests" \
	'quorate snapshot save /backups --keep 7 --identity /etc/quorate-auditor --read-only-identity --server kept.backups.svc:8444' \
	"$(job '.spec.containers[0].command | join(" ")')"
alike "with the default requests" \
	"$(rendered backup --set "$backup,networkPolicy=false" | holds -c '.spec.jobTemplate.spec.template.spec.containers[0].resources')" \
	"$(job '.spec.containers[0].resources')"
secured='.spec | [.securityContext, (.containers[0] | .securityContext, .image)]'
alike "with the node's image and security context" "$(get backups statefulset/kept ".spec.template | $secured")" "$(job "$secured")"
kubectl --namespace backups create serviceaccount default >/dev/null 2>&1
check "its pod is admitted" job_pod
pods_of() { # kind/name path-of-the-selector
	kubectl --namespace backups get pods -o name --field-selector metadata.name=job \
		--selector "$(get backups "$1" "$2"' | to_entries | map("\(.key)=\(.value)") | join(",")' | tr -d '"')"
}
same "its NetworkPolicy selects it" pod/job "$(pods_of networkpolicy/kept-backup .spec.podSelector.matchLabels)"
check "the node's Service does not" prints_nothing pods_of service/kept .spec.selector
expect 0 "a long name is shortened" "name: $(printf 'a%.0s' {1..45})-backup$" \
	render --set "$backup,fullnameOverride=$(printf 'a%.0s' {1..52})"

# ---- From 1.0.0 ----

# What an upgrade must not change.  A UID shows that the object was not recreated.
identity_of() { # release
	objects "$1" "$1" | holds -c '[.items[] | [.kind, .metadata.uid, .data["node.yaml"]?, (.spec // {}
		| .selector, .podSelector, .serviceName, .volumeClaimTemplates,
		(.template // {} | .metadata.labels, .spec.volumes, .spec.securityContext))]]'
}
for how in reuse-values reset-then-reuse-values; do
	must "1.0.0's chart is installed" helm install $how "$OLD/../../deploy/helm/quorate" \
		--namespace $how --create-namespace --set "$needed,ambient=true"
	before=$(identity_of $how)
	check "helm upgrade --$how works" helm upgrade $how "$CHART" --namespace $how --$how
	alike "objects, selectors, volumes and node.yaml are the same" "$before" "$(identity_of $how)"
done
finish
