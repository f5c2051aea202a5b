# shellcheck shell=bash
# tests/mesh/lib.sh -- Kubernetes clusters on loopback: a real API server each,
# over one etcd.  Scripts source it after tests/lib.sh.
#
#	peers_need          # or the script ends: skipped, or failed in CI
#	cluster_new east    # its API server answers
#	k east GET /api/v1/namespaces
#	kubectl --context east get namespaces; helm --kube-context east list
#
# Whatever is started ends with the world.

declare -A API=() # cluster -> HOST:PORT
KUBE_OPTIONS=(--endpoint-reconciler-type=none --authorization-mode=RBAC) # of its API server
KUBE_ISSUER=https://kubernetes.default.svc.cluster.local # of its tokens
KUBE_SERVICES=10.96.0.0/16,fd00:10:96::/112
KUBE_DAYS=30 # for which its certificates are valid
CHART=$ROOT/deploy/helm/quorate

peers_need() { # [what of tests/mesh/peers.sh besides...]
	need_go mesh
	PEER=$("$ROOT/tests/mesh/peers.sh" "$@") || { not_ok "the peers build"; finish; }
	PATH=$PEER:$PATH
	# A call of kubectl or Helm then takes a third less CPU.  Benchmarks keep Go's default.
	[ -n "${OPTIMIZED-}" ] || export GOGC=400
}

# A CA, and what it signs: all below $T/kube/CLUSTER.
kube_ca() { # cluster
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days "$KUBE_DAYS" \
		-subj "/CN=kubernetes-$1" -addext keyUsage=critical,digitalSignature,keyCertSign -keyout "$T/kube/$1/ca.key" \
		-out "$T/kube/$1/ca.crt" 2>/dev/null
}
kube_leaf() { # cluster name subject extensions
	local d=$T/kube/$1
	openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "$3" \
		-keyout "$d/$2.key" -out "$d/$2.csr" 2>/dev/null &&
		openssl x509 -req -in "$d/$2.csr" -CA "$d/ca.crt" -CAkey "$d/ca.key" \
			-CAcreateserial -days "$KUBE_DAYS" -extfile <(echo "$4") \
			-out "$d/$2.crt" 2>/dev/null
}

etcd_start() {
	local at=$NET.200
	"${TIED[@]}" "$PEER/etcd" --data-dir "$T/kube/etcd" --unsafe-no-fsync \
		--listen-client-urls "http://$at:2379" --advertise-client-urls "http://$at:2379" \
		--listen-peer-urls "http://$at:2380" --initial-advertise-peer-urls "http://$at:2380" \
		--initial-cluster "default=http://$at:2380" >"$T/log/etcd" 2>&1 &
	PID["etcd"]=$!
}

kube_start() { # cluster
	local d=$T/kube/$1 host=${API[$1]%:*}
	# shellcheck disable=SC2046 # words: tokens by any of its keys are taken
	"${TIED[@]}" "$PEER/kube-apiserver" --etcd-servers="http://$NET.200:2379" \
		--etcd-prefix="/$1" --bind-address="$host" --secure-port=6443 \
		"${KUBE_OPTIONS[@]}" --enable-aggregator-routing=true \
		--service-cluster-ip-range="$KUBE_SERVICES" \
		--tls-cert-file="$d/server.crt" --tls-private-key-file="$d/server.key" \
		--client-ca-file="$d/ca.crt" \
		--service-account-issuer="$KUBE_ISSUER" \
		$(printf -- '--service-account-key-file=%s ' "$d"/sa*.key) \
		--service-account-signing-key-file="$d/sa.key" >>"$T/log/api-$1" 2>&1 &
	PID["api-$1"]=$!
}

# As the cluster's admin.
kube_curl() { # cluster [option of curl...] path
	local d=$T/kube/$1
	curl -sS --noproxy '*' --fail-with-body --cacert "$d/ca.crt" \
		--cert "$d/admin.crt" --key "$d/admin.key" "${@:2:$#-2}" "https://${API[$1]}${!#}"
}

k() { # cluster method path [body [content-type]]
	kube_curl "$1" --max-time 20 -X "$2" \
		${4+--data-binary "$4" -H "Content-Type: ${5:-application/json}"} "$3"
}

# The admin's kubeconfig has a context for each cluster, of the same name.
kube_context() { # cluster
	local d=$T/kube/$1
	export KUBECONFIG=$T/kube/config
	kubectl config set-cluster "$1" --server="https://${API[$1]}" \
		--certificate-authority="$d/ca.crt" --embed-certs &&
		kubectl config set-credentials "$1" --client-certificate="$d/admin.crt" \
			--client-key="$d/admin.key" --embed-certs &&
		kubectl config set-context "$1" --cluster="$1" --user="$1"
}

cluster_new() { # cluster
	local d=$T/kube/$1
	mkdir -p "$d"
	API[$1]=$NET.$((201 + ${#API[@]})):6443
	[ -n "${PID["etcd"]-}" ] || etcd_start
	kube_ca "$1" && openssl genrsa -out "$d/sa.key" 2048 2>/dev/null &&
		kube_leaf "$1" server /CN=kube-apiserver "subjectAltName=IP:${API[$1]%:*},IP:10.96.0.1" &&
		kube_leaf "$1" admin /O=system:masters/CN=admin extendedKeyUsage=clientAuth ||
		return
	kube_context "$1" || return
	kube_start "$1"
	wait_for 120 k "$1" GET /readyz && wait_for 20 k "$1" GET /api/v1/namespaces/default &&
		k "$1" POST /api/v1/nodes '{"metadata":{"name":"machine"}}'
}

# What kubelet mounts for a pod of ours: CA and a token, in $T/kube/CLUSTER/pod.
credentials() { # cluster [seconds]
	local d=$T/kube/$1/pod
	mkdir -p "$d"
	cp "$T/kube/$1/ca.crt" "$d"
	k "$1" POST /api/v1/namespaces/quorate-system/serviceaccounts/quorate/token \
		"{\"spec\":{\"expirationSeconds\":${2:-3600}}}" |
		holds .status.token >"$d/token.new" && mv "$d/token.new" "$d/token"
}

# A cluster that lets a node write; what the node is told of it: "${kubernetes[@]}".
cluster_for_node() { # cluster [option of helm...]
	# shellcheck disable=SC2034 # for the scripts
	cluster_new "$1" && kubectl --context "$1" create namespace quorate-system &&
		helm template quorate "$CHART" --namespace quorate-system \
			--set "trustDomain=$TRUST_DOMAIN,cluster=$1" "${@:2}" -s templates/rbac.yaml |
		kubectl --context "$1" --namespace quorate-system apply -f - &&
		credentials "$1" &&
		kubernetes=(--set kubernetes.server="${API[$1]}"
			--set kubernetes.credentials="$T/kube/$1/pod")
}

# ---- Pods, as the API server knows them: nothing runs ----

uid_of() { # cluster path
	k "$1" GET "$2" | holds .metadata.uid
}

# Pod ACCOUNT-pod of service account ACCOUNT, on node node-CLUSTER.
pod_new() { # cluster namespace account
	k "$1" POST /api/v1/namespaces "{\"metadata\":{\"name\":\"$2\"}}" >/dev/null 2>&1
	k "$1" POST /api/v1/nodes "{\"metadata\":{\"name\":\"node-$1\"}}" >/dev/null 2>&1
	k "$1" POST "/api/v1/namespaces/$2/serviceaccounts" "{\"metadata\":{\"name\":\"$3\"}}" &&
		k "$1" POST "/api/v1/namespaces/$2/pods" "{\"metadata\":{\"name\":\"$3-pod\"},
			\"spec\":{\"serviceAccountName\":\"$3\",\"nodeName\":\"node-$1\",
			\"containers\":[{\"name\":\"c\",\"image\":\"none\"}]}}"
}

# Its token for Istio's agent, as kubelet mounts it.
pod_token() { # cluster namespace account file
	k "$1" POST "/api/v1/namespaces/$2/serviceaccounts/$3/token" "{\"spec\":{
		\"audiences\":[\"istio-ca\"],\"expirationSeconds\":3600,\"boundObjectRef\":{
		\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"name\":\"$3-pod\",
		\"uid\":\"$(uid_of "$1" "/api/v1/namespaces/$2/pods/$3-pod")\"}}}" |
		holds .status.token >"$4"
}

# What kubelet files for a pod that mounts a certificate; its key is in
# $T/REQUEST.key.
pod_asks() { # cluster namespace account request [algorithm]
	local csr
	if [ "${5-}" = ed25519 ]; then
		openssl genpkey -algorithm ed25519 -out "$T/$4.key"
	else
		openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$T/$4.key"
	fi 2>/dev/null || return
	csr=$(openssl req -new -key "$T/$4.key" -subj / -outform DER | base64 -w0)
	jq -n --arg csr "$csr" --arg pod "$3-pod" --arg account "$3" --arg node "node-$1" \
		--arg pod_uid "$(uid_of "$1" "/api/v1/namespaces/$2/pods/$3-pod")" \
		--arg account_uid "$(uid_of "$1" "/api/v1/namespaces/$2/serviceaccounts/$3")" \
		--arg node_uid "$(uid_of "$1" "/api/v1/nodes/node-$1")" '{spec: {
			signerName: "quorate.io/workload", podName: $pod, podUID: $pod_uid,
			serviceAccountName: $account, serviceAccountUID: $account_uid,
			nodeName: $node, nodeUID: $node_uid, stubPKCS10Request: $csr}}' >"$T/asks" &&
		pod_asks_again "$1" "$2" "$4"
}

# The same request under another name.
pod_asks_again() { # cluster namespace request
	k "$1" POST "/apis/certificates.k8s.io/v1/namespaces/$2/podcertificaterequests" \
		"$(jq -c --arg name "$3" '.metadata.name = $name' "$T/asks")" >/dev/null
}

# As ztunnel asks for a pod in shop, with the token in $T/tokens/ztunnel.
agent_asks() { # account [node]: its answer's status
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj / \
		-keyout "$T/agent.key" -addext "subjectAltName=URI:$(identity shop "$1")" \
		-out "$T/agent.csr" 2>/dev/null &&
		python3 - "$T/agent.csr" "$(identity shop "$1")" >"$T/agent.grpc" <<'P' &&
import sys
def field(number, data):  # protobuf, length-delimited
    n, size = len(data), b""
    while n > 127:
        size, n = size + bytes([n & 127 | 128]), n >> 7
    return bytes([number << 3 | 2]) + size + bytes([n]) + data
text = field(3, sys.argv[2].encode())  # of google.protobuf.Value
entry = field(1, b"ImpersonatedIdentity") + field(2, text)
message = field(1, open(sys.argv[1], "rb").read()) + field(4, field(1, entry))
sys.stdout.buffer.write(b"\0" + len(message).to_bytes(4, "big") + message)
P
		curl -sS --http2 --noproxy '*' --cacert "$T/admin/root.pem" --data-binary "@$T/agent.grpc" \
			-H 'content-type: application/grpc' -H 'te: trailers' -v \
			-H "authorization: Bearer $(cat "$T/tokens/ztunnel")" -o "$T/agent.answer" \
			"https://${ADDR[${2:-east}]}:8443/istio.v1.auth.IstioCertificateService/CreateCertificate" 2>&1 |
		grep -i 'grpc-'
}

# ---- Pods that run ----

# Pods have addresses of their own: the script begins anew in a network that
# ends with it.  Before world_new; needs root.
network_new() { # [option of unshare...]
	if [ -z "${QUORATE_NETWORK-}" ]; then
		local why
		if ! why=$(unshare --net --mount "$@" true 2>&1); then
			echo "skip $0: pods need a network of their own: $why"
			exit 0
		fi
		QUORATE_NETWORK=1 exec unshare --net --mount "$@" "$0"
	fi
	NET=192.0.2 # for examples (RFC 5737): nobody else has it
	# The bridge has an address of its own: else it takes the lowest of its ports',
	# and whoever knows it loses it whenever a pod comes.
	mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns &&
		ip link set lo up && ip link add br0 address 02:00:00:00:00:01 type bridge &&
		ip link set br0 up &&
		sysctl -q net.ipv4.ip_forward=1 || exit 1
	local i
	for i in {1..9} {200..209}; do ip addr add "$NET.$i/24" dev br0; done
}

# What a container's image has besides the machine's own programs.
image_new() { # name "entrypoint" [path=file...]
	local d=$T/images/$1 f
	mkdir -p "$d" && echo "$2" >"$d/entrypoint" || return
	for f in "${@:3}"; do
		mkdir -p "$d/$(dirname "${f%%=*}")" && ln -fL "${f#*=}" "$d/${f%%=*}" 2>/dev/null ||
			cp "${f#*=}" "$d/${f%%=*}" || return
	done
}

# The API server has the pod; from now on it runs, as NAME for all that tests/lib.sh
# does with nodes.
pod_start() { # name cluster namespace/pod address [name=address...]
	ADDR[$1]=$4
	"${TIED[@]}" "$ROOT/tests/mesh/kubelet.py" "$T/kube/$2" "${API[$2]}" "$3" "$4" \
		"$T/images" "$T/pods/$2/$3" "${@:5}" >>"$T/log/$1" 2>&1 &
	PID[$1]=$!
	[[ " ${NODES[*]} " = *" $1 "* ]] || NODES+=("$1")
}

# Our chart in a new cluster; its pod runs.
chart_install() { # cluster address [option of helm...]
	cluster_new "$1" && chart_add "$@"
}

chart_add() { # the same in a cluster that there is
	helm install quorate "$CHART" --kube-context "$1" \
		--namespace quorate-system --create-namespace \
		--set "trustDomain=$TRUST_DOMAIN,cluster=$1" "${@:3}" &&
		pod_of_set "$1" quorate-system/quorate &&
		pod_start "$1" "$1" quorate-system/quorate-0 "$2"
}

# To its processes of that name.  One that dies is started again.
pod_kill() { # name program signal
	local pid
	for pid in $(ip netns pids "pod-${ADDR[$1]}"); do
		[ "$(cat "/proc/$pid/comm" 2>/dev/null)" != "$2" ] || kill "-$3" "$pid"
	done
}

# Connections of pods to that cluster's Services reach an endpoint.
proxy_start() { # cluster [a Service that there is]
	k "$1" PATCH /api/v1/nodes/machine/status "{\"status\":{\"addresses\":[
		{\"type\":\"InternalIP\",\"address\":\"${API[$1]%:*}\"}]}}" application/merge-patch+json &&
		kubectl config view --minify --flatten --context "$1" >"$T/kube/$1/kubeconfig" &&
		"${TIED[@]}" "$PEER/kube-proxy" --kubeconfig="$T/kube/$1/kubeconfig" \
			--hostname-override=machine --proxy-mode=iptables --masquerade-all \
			--conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 \
			--conntrack-tcp-timeout-close-wait=0 --healthz-bind-address= \
			>"$T/log/proxy-$1" 2>&1 &
	wait_for 20 eval "iptables-save -t nat | grep KUBE-SERVICES.*${2-quorate}"
}

balancer_gives() { # cluster address [namespace/service]: what a load balancer writes
	local service=${3:-quorate-system/quorate-clusters}
	kubectl --context "$1" -n "${service%/*}" patch service "${service#*/}" \
		--subresource=status --type=merge \
		-p "{\"status\":{\"loadBalancer\":{\"ingress\":[{\"ip\":\"$2\"}]}}}"
}

# The first pod of a StatefulSet or Deployment, as its controller would make it.
pod_of_set() { # cluster namespace/name [deployment]
	local set
	set=$(kubectl --context "$1" --namespace "${2%/*}" get "${3:-statefulset}" "${2#*/}" -o json) || return
	[ -n "${3-}" ] || k "$1" PATCH "/apis/apps/v1/namespaces/${2%/*}/statefulsets/${2#*/}/status" \
		"$(jq '.metadata.generation | {status: {observedGeneration: ., updateRevision: "\(.)"}}' <<<"$set")" \
		application/merge-patch+json >/dev/null || return
	jq --arg name "${2#*/}-0" '.spec.template.metadata.labels["controller-revision-hash"] = "\(.metadata.generation)" | .spec
		| {apiVersion: "v1", kind: "Pod", metadata: .template.metadata, spec: .template.spec}
			+ {claims: [.volumeClaimTemplates[]?.metadata.name]}
		| .metadata.name = $name | .spec.nodeName = "machine"
		| .spec.volumes += [.claims[] | {name: ., persistentVolumeClaim: {claimName: .}}]
		| del(.claims)' <<<"$set" |
		kubectl --context "$1" --namespace "${2%/*}" create -f -
}

# ---- Istio ----

# For its chart.  Envoy is plain: it has no filters of Istio's own.
# shellcheck disable=SC2034 # for the scripts
ISTIO_PLAIN=(--set env.PILOT_ENABLE_METADATA_EXCHANGE=false
	--set env.PILOT_ENABLE_ALPN_FILTER=false --set telemetry.enabled=false)

istio_images() {
	local template=$PEER/istio/tools/packaging/common/envoy_bootstrap.json
	image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated" &&
		image_new pilot pilot-discovery usr/local/bin/pilot-discovery="$PEER/pilot-discovery" &&
		image_new proxyv2 pilot-agent usr/local/bin/pilot-agent="$PEER/pilot-agent" \
			usr/local/bin/envoy="$PEER/envoy" \
			var/lib/istio/envoy/envoy_bootstrap_tmpl.json="$template" &&
		image_new echo echo.py usr/local/bin/echo.py="$ROOT/tests/mesh/echo.py"
}

pod_ready() { # cluster namespace/pod
	kubectl --context "$1" --namespace "${2%/*}" get pod "${2#*/}" -o json |
		holds '.status.conditions[]? | select(.type == "Ready") | .status == "True"'
}

declare -A TILL_IP=() # cluster -> address of its Service till

# Namespace shop: its pods get sidecars, and its Service till leads to those of
# app till.
shop_new() { # cluster
	kubectl --context "$1" create namespace shop &&
		kubectl --context "$1" label namespace shop istio-injection=enabled &&
		kubectl --context "$1" --namespace shop create -f - <<P
apiVersion: v1
kind: Service
metadata: {name: till}
spec: {selector: {app: till}, ports: [{name: http, port: 8000}]}
P
	TILL_IP[$1]=$(kubectl --context "$1" --namespace shop get service till \
		-o jsonpath='{.spec.clusterIP}')
}

# A pod in shop, of the service account and app APP; it echoes requests.
workload() { # cluster name app templates address [name=address...]
	kubectl --context "$1" --namespace shop create serviceaccount "$3" \
		--dry-run=client -o yaml | kubectl --context "$1" --namespace shop apply -f - &&
		kubectl --context "$1" --namespace shop create -f - <<P &&
apiVersion: v1
kind: Pod
metadata: {name: $2, labels: {app: $3}, annotations: {inject.istio.io/templates: "$4"}}
spec:
  serviceAccountName: $3
  nodeName: machine
  containers: [{name: app, image: echo, ports: [{containerPort: 8000}], securityContext: {runAsUser: 1000}}]
P
		pod_start "$2" "$1" "shop/$2" "$5" "${@:6}"
}

# What the server says to the application in that pod.
ask() { # cluster address
	ip netns exec "pod-$2" setpriv --reuid 1000 --regid 1000 --clear-groups \
		curl -sS --fail-with-body --max-time 5 --resolve "till.shop:8000:${TILL_IP[$1]}" \
		http://till.shop:8000/
}

# The command gets a 503 from the Envoy of that pod, because the certificate of
# the server behind it is revoked.  Envoy gives that reason only in its debug log.
finds_revoked() { # name command...
	local log=$T/log/$1 from
	ip netns exec "pod-${ADDR[$1]}" curl -sS --fail -o /dev/null -X POST \
		'http://127.0.0.1:15000/logging?connection=debug' &&
		from=$(stat -c %s "$log") && fails_with 'error: 503' "${@:2}" &&
		tail -c "+$((from + 1))" "$log" | grep 'certificate revoked'
}

# Adds the record that Helm writes before it changes anything.
upgrade_is_left_pending() { # context namespace release
	local there=(kubectl --context "$1" --namespace "$2")
	"${there[@]}" get secret --selector "owner=helm,name=$3,status=deployed" -o json | holds '.items[0]' >"$T/release" &&
		holds '.data.release | @base64d' <"$T/release" | base64 -d | gzip -d |
		jq -c '.version += 1 | .info.status = "pending-upgrade"' | gzip | base64 -w0 >"$T/pending" &&
		jq --rawfile release "$T/pending" --arg name "$3" '(.metadata.labels.version | tonumber + 1 | tostring) as $version |
			{apiVersion, kind, type, stringData: {release: $release}, metadata: {
				name: "sh.helm.release.v1.\($name).v\($version)",
				labels: (.metadata.labels + {version: $version, status: "pending-upgrade"})}}' "$T/release" |
		"${there[@]}" create -f -
}
