#!/bin/bash
# A mesh that runs with istiod's own CA moves to ours while a client asks a
# server through both their sidecars, on ever new connections.  What `quorate
# migrate plan` prints is done, word for word, and no request fails.  About 90 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
network_new
peers_need
world_new
cd "$ROOT" || exit
istiod_chart=$PEER/istio/manifests/charts/istio-control/istio-discovery

# ---- Deployments: a pod each, and what a controller does ----

declare -A POD=() # namespace/deployment -> its pod
address=110       # of the last one

pod_next() { # namespace deployment
	local name
	name=$2-$((++address))
	command kubectl --context east --namespace "$1" get deployment "$2" -o json |
		jq --arg name "$name" --arg owner "$2-5d8f" '.spec.template
			| {apiVersion: "v1", kind: "Pod", metadata, spec} | .metadata += {name: $name,
				ownerReferences: [{apiVersion: "apps/v1", kind: "ReplicaSet", name: $owner, uid: "1"}]}
			| .metadata.labels["pod-template-hash"] = "5d8f" | .spec.nodeName = "machine"' |
		command kubectl --context east --namespace "$1" create -f - &&
		pod_start "$name" east "$1/$name" "$NET.$address" &&
		wait_for 60 pod_ready east "$1/$name" && POD[$1/$2]=$name
}
pod_gone() { # namespace pod
	node_stop "$2"
	command kubectl --context east --namespace "$1" delete pod "$2" --force --grace-period=0
}
rollout() { # namespace deployment
	local old=${POD[$1/$2]}
	pod_next "$1" "$2" || return
	[ "$2" != cart ] || { client "$2"; sleep 1; }
	pod_gone "$1" "$old"
}
template() {
	command kubectl --context east --namespace istio-system get deployment istiod -o json |
		jq -c .spec.template
}

# ---- What the plan's commands find here ----

kubectl() {
	case "${5-} ${6-}" in
	"rollout restart") rollout "$4" "${7#deployment/}" ;;
	"rollout status") ;; # the former has waited
	*) command kubectl "$@" ;;
	esac
}
helm() {
	local before
	case "$1 $2" in
	"install quorate")
		command helm "$@" --set address=$NET.101 && pod_of_set east quorate-system/quorate &&
			pod_start east east quorate-system/quorate-0 $NET.101 ;;
	"upgrade istiod")
		before=$(template)
		command helm "${@/#istio\/istiod/$istiod_chart}" || return
		[ "$before" = "$(template)" ] || rollout istio-system istiod ;;
	*) command helm "$@" ;;
	esac
}
quorate() {
	case "$1" in
	init) command quorate "$@" --admin "$T/admin" --settle 0 --cheap-sealing \
		--passphrase-file "$T/passphrase" ;;
	root) command quorate "$@" --passphrase-file "$T/passphrase" ;;
	*) command quorate "$@" ;;
	esac
}

# ---- A mesh with a CA of its own ----

mesh_new() {
	cluster_new east && helm install istio-base "$PEER/istio/manifests/charts/base" \
		--kube-context east --namespace istio-system --create-namespace &&
		helm install istiod "$istiod_chart" --kube-context east --namespace istio-system \
			--set "meshConfig.trustDomain=$TRUST_DOMAIN,global.hub=none,global.tag=none" \
			"${ISTIO_PLAIN[@]}" && pod_next istio-system istiod
}
deployment() { # app
	kubectl --context east --namespace shop create serviceaccount "$1" &&
		kubectl --context east --namespace shop create -f - <<P && pod_next shop "$1"
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      serviceAccountName: $1
      containers:
      - name: app
        image: echo
        ports: [{containerPort: 8000}]
        securityContext: {runAsUser: 1000}
        lifecycle: {preStop: {sleep: {seconds: 2}}}
P
}
rules() { # only mTLS, and no connection for long
	kubectl --context east apply -f - <<P
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: default, namespace: istio-system}
spec: {mtls: {mode: STRICT}}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: connections-end, namespace: istio-system}
spec: {host: "*.local", trafficPolicy: {connectionPool: {tcp: {maxConnectionDuration: 1s}}}}
P
}
must "images" istio_images
must "a mesh" mesh_new
must "Services lead to their endpoints" proxy_start east istiod
must "a namespace with injection" shop_new east
must "a server" deployment till
must "a client" deployment cart
must "only mTLS, on ever new connections" rules

# ---- Traffic ----

client() { # deployment: who asks from now on
	echo "${ADDR[${POD[shop/$1]}]}" >"$T/client.new" && mv "$T/client.new" "$T/client"
}
asking() { # until the file $T/stop is there; what fails is counted
	local n=0 failed=0
	while [ ! -e "$T/stop" ]; do
		ask east "$(cat "$T/client")" >/dev/null 2>>"$T/log/asking" || {
			failed=$((failed + 1))
			date +%T >>"$T/log/asking"
		}
		n=$((n + 1))
	done
	echo "$failed of $n failed" >"$T/asked"
}
client cart
check "the client reaches the server" wait_for 20 ask east "$(cat "$T/client")"
asking &

# ---- The plan ----

plan() { # jq-expression
	quorate migrate plan --kube-context east -o json >"$T/plan" && holds "$1" <"$T/plan"
}
next_is() { # number
	plan "[.steps[] | select(.state == \"next\") | .number] == [$1]"
}
follow() { # number: its command, as the last plan had it
	local command
	command=$(file_holds "$T/plan" ".steps[$1 - 1].command") && echo "$command" && eval "$command"
}
step() { # number what-it-does
	check "step $1 is next" wait_for 20 next_is "$1"
	must "$2" follow "$1"
}
published() { # roots CRLs: in every namespace
	kubectl --context east get configmaps --all-namespaces -o json | holds '
		def blocks(key): [.items[].data | select(has(key))[key] | [scan("BEGIN")] | length] | unique;
		[blocks("root-cert.pem"), blocks("ca-crl.pem")] == '"[[$1], [$2]]"
}
box() { # a pod of nobody; it need not run
	command kubectl --context east --namespace shop "$1" -f - <<P
apiVersion: v1
kind: Pod
metadata: {name: box, labels: {app: box}}
spec: {serviceAccountName: cart, containers: [{name: app, image: echo}]}
P
}

# Machines outside the cluster keep their certificates for a while.
old_leaf() {
	local f
	for f in cert key; do
		kubectl --context east --namespace istio-system get secret istio-ca-secret \
			-o jsonpath="{.data.ca-$f\\.pem}" | base64 -d >"$T/old-$f.pem" || return
	done
	openssl req -newkey rsa:2048 -nodes -subj / -keyout "$T/machine.key" -out "$T/machine.csr" &&
		openssl x509 -req -in "$T/machine.csr" -CA "$T/old-cert.pem" -CAkey "$T/old-key.pem" \
			-days 1 -out "$T/machine.pem" -extfile <(echo "subjectAltName=critical,URI:$(identity shop vm)
keyUsage=critical,digitalSignature,keyEncipherment
extendedKeyUsage=serverAuth,clientAuth")
}
# With TLS 1.3, curl may be refused before it reads the alert that says why.
machine_asks() { # [option of curl...]
	curl -sS --fail --max-time 5 "$@" --insecure --cert "$T/machine.pem" --key "$T/machine.key" \
		"https://${ADDR[${POD[shop/till]}]}:8000/"
}

must "a pod without an owner" box create
must "a machine has a certificate of the old CA" old_leaf
check "with which it is served" machine_asks
step 1 "a node of quorate comes into the mesh"
expect 0 "which it leaves to its CA" 'ALARM.*migrate plan' quorate status
check "as it was" published 1 0
step 2 "it learns the cluster's name"
step 3 "the two CAs vouch for each other"
step 4 "new pods ask quorate"
step 5 "all workloads are restarted"
check "but for the pod without an owner" next_is 5
check "which is named" file_holds "$T/plan" '.notes | any(test("pod/box"))'
must "it goes" box delete
step 6 "istiod is no CA any more"
check "every namespace has both roots, and no CRL yet" wait_for 90 published 2 0
check "the machine is still served" machine_asks
step 7 "the old CA is trusted no more"
check "by nobody, and revocation begins" wait_for 20 published 1 2
check "nothing is left to do" plan '.steps | all(.state == "done")'

# ---- What has come of it ----

secrets() { # deployment jq-expression
	ip netns exec "pod-${ADDR[${POD[shop/$1]}]}" curl -sS http://127.0.0.1:15000/certs |
		holds "$2"
}
logged_serial() { # deployment: its sidecar's certificate is in our log
	quorate cert list -o json | holds --arg serial \
		"$(secrets "$1" '.certificates[0].cert_chain[0].serial_number')" \
		'any(.serial == $serial)'
}
check "the server has a certificate of ours" logged_serial till
check "the client, too" logged_serial cart
must "a server that starts now" rollout shop till
check "knows one root" secrets till \
	'[.certificates[].ca_cert[].serial_number] | unique | length == 1'
check "and refuses the machine" fails_with 'alert unknown ca' machine_asks --tls-max 1.2
touch "$T/stop"
wait_for 10 test -s "$T/asked"
expect 0 "no request failed" '^0 of [1-9][0-9]* failed' cat "$T/asked"
echo "# $(cat "$T/asked")"
[ ! -s "$T/log/asking" ] || sed 's/^/# /' "$T/log/asking"
must "the server is revoked" quorate revoke "$(identity shop till)"
check "the client refuses it" wait_for 30 finds_revoked "${POD[shop/cart]}" ask east "$(cat "$T/client")"
finish
