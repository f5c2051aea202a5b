#!/bin/bash
# The Helm chart on a real API server: it takes every object of every kind of
# node, admits the pod where only restricted ones may run, and a mistake is
# refused with a text that helps.  No controller runs: the pod is made from its
# template here.  About 40 s, once the peers are built.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
peers_need
world_new
must "a cluster" cluster_new east
kubectl config use-context east >/dev/null

needed=trustDomain=corp.example,cluster=east
check "helm lint finds nothing" helm lint --strict "$CHART" --set "$needed"

# ---- What is installed ----

# A release has a namespace of its own, of the same name.
namespace() { # name
	kubectl create namespace "$1" &&
		kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted
}
install() { # release [option of helm...]
	helm install "$1" "$CHART" --namespace "$1" --set "$needed" "${@:2}"
}
# The StatefulSet's pod as its controller would make it.
pod() { # release
	kubectl --namespace "$1" get statefulset "$1" -o json | jq '.spec
		| .volumeClaimTemplates[0].metadata.name as $claim
		| {apiVersion: "v1", kind: "Pod", metadata: .template.metadata, spec: .template.spec}
		| .metadata.name = "node-0"
		| .spec.volumes += [{name: $claim, persistentVolumeClaim: {claimName: $claim}}]'
}
admitted() { # release
	pod "$1" | kubectl --namespace "$1" create --dry-run=server -f -
}
node_yaml() { # release
	kubectl --namespace "$1" get configmap "$1" -o jsonpath='{.data.node\.yaml}'
}
service() { # name jq-expression
	kubectl --namespace "${1%-clusters}" get service "$1" -o json | jq -c ".spec | $2"
}
may() { # release verb resource[/name] [option of kubectl...]
	kubectl auth can-i "$2" "$3" --as "system:serviceaccount:$1:$1" "${@:4}"
}

must "a namespace for restricted pods" namespace quorate
expect 0 "a node behind a load balancer; what to do next is said" \
	'^  quorate init --kube-context CONTEXT --kube-namespace quorate$' install quorate
check "its pod is admitted" admitted quorate
expect 1 "as not every pod is" 'violates PodSecurity "restricted' \
	kubectl --namespace quorate run other --image=none --dry-run=server \
	--overrides='{"spec":{"serviceAccountName":"quorate"}}'
same "it knows where it is" 'api_addresses:
- quorate.quorate.svc
cluster: east
kubernetes:
  identity: quorate-identity
  load_balancer: quorate-clusters
  server: pod
  service: quorate
listen: 0.0.0.0
ports:
  grpc: 8443
  http: 8080
  https: 8444
  mesh: 7700
stop:
  wait_ms: 85000
trust_domain: corp.example' "$(node_yaml quorate)"
same "workloads find it at Istio's port" '[8080,8443,8444]' "$(service quorate '[.ports[].port] | sort')"
same "other clusters at the node's ports" '["LoadBalancer",[7700,7701,8080,8443,8444]]' \
	"$(service quorate-clusters '[.type, ([.ports[].port] | sort)]')"
for verb in get patch delete; do
	check "it may $verb its identity" may quorate $verb secret/quorate-identity -n quorate
done
expect 1 "no other Secret" '^no$' may quorate get secret/other -n quorate
check "it may get its Service" may quorate get service/quorate-clusters -n quorate
check "and write ConfigMaps" may quorate patch configmap/istio-ca-crl -n default

must "its random node ports are freed" kubectl --namespace quorate delete service quorate-clusters
must "a namespace" namespace port
check "a node on a port of its machines" install port --set service.type=NodePort,address=192.0.2.7
check "its pod is admitted" admitted port
same "others dial what it listens on" '[[30080,30080],[30443,30443],[30444,30444],[30700,30700],[30701,30701]]' \
	"$(service port-clusters '[.ports[] | [.port, .nodePort]] | sort')"
expect 0 "which it tells them" '^advertise: 192.0.2.7$' node_yaml port

must "a namespace" namespace six
check "a node with IPv6" install six --set 'service.ipFamilies={IPv6,IPv4}'
check "its pod is admitted" admitted six
same "so has its Service" '[["IPv6","IPv4"],"RequireDualStack"]' \
	"$(service six-clusters '[.ipFamilies, .ipFamilyPolicy]')"
expect 0 "it listens there" "^listen: '::'$" node_yaml six

must "a namespace" namespace witness
check "a witness" install witness --set witness=true
check "its pod is admitted" admitted witness
expect 0 "it has no issuer" '^role: witness$' node_yaml witness
check "it may get its identity" may witness get secret/quorate-identity -n witness
expect 1 "and writes no ConfigMap" '^no$' may witness patch configmap/istio-ca-crl -n default

# ---- What changes ----

upgrade() { # [option of helm...]
	helm upgrade quorate "$CHART" --namespace quorate --set "$needed" "$@"
}
generation() {
	kubectl --namespace quorate get statefulset quorate -o jsonpath='{.metadata.generation}'
}
must "an upgrade that changes nothing" upgrade
same "leaves the pod alone" 1 "$(generation)"
must "one that changes node.yaml" upgrade --set config.log.level=debug,config.raft.compact_after=2000000
expect 0 "as it was said" '^  compact_after: 2000000$' node_yaml quorate
same "makes a new pod" 2 "$(generation)"
for n in six witness; do
	must "the node ports of $n are freed" kubectl --namespace $n delete service $n-clusters
done
check "all else may change" upgrade --set service.type=NodePort,address=east.example \
	--set ports.grpc=31443,ports.https=31444,ports.http=31080,ports.mesh=31700 \
	--set networkPolicy=false,maxUnavailable=0,priorityClassName=system-cluster-critical \
	--set nodeSelector.zone=a,podAnnotations.who=me,image.repository=registry.example/quorate \
	--set 'tolerations[0].operator=Exists,imagePullSecrets[0].name=registry'
check "the pod is admitted" admitted quorate

# ---- Mistakes ----

must "a namespace" namespace wrong
refused() { # claim pattern option...
	expect 1 "$1" "$2" helm install wrong "$CHART" --namespace wrong "${@:3}"
}
refused "without its names: the command is told" \
	'helm install wrong CHART --namespace wrong .*--set trustDomain=corp.example,cluster=east'
refused "a cluster that is no DNS label" "cluster \"East_1\" is not a DNS label" \
	--set trustDomain=corp.example,cluster=East_1
refused "a value that there is not" "'trustdomain' not allowed" --set "$needed,trustdomain=a"
refused "an address with a port" "address \"east.example:7700\"" --set "$needed,address=east.example:7700"
refused "a node port without an address" 'address=HOST' --set "$needed,service.type=NodePort"
refused "a key that has a value of its own" "config.ports cannot be set" --set "$needed,config.ports.grpc=9443"
refused "a monitor where nobody knows them" 'ensure CRDs are installed' --set "$needed,serviceMonitor.enabled=true"
finish
