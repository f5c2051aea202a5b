# shellcheck shell=bash
# tests/mesh/migrate_lib.sh -- runs the commands that `quorate migrate plan` prints, word
# for word, on a mesh with traffic.  Scripts source it after world_new, and set:
#
#	PLAN=(--kube-context east)      # the options of the plan
#	NODE_AT[east]=$NET.101          # where each cluster's node will run
#	HOSTS[east]="NAME=ADDRESS ..."  # for the pods of a cluster without kube-proxy
#
# No controller runs here, so kubectl and helm below do a controller's work.

# shellcheck source=tests/mesh/migrate_steps_lib.sh
. "$ROOT/tests/mesh/migrate_steps_lib.sh"
ISTIO_CHARTS=$PEER/istio/manifests/charts
ISTIOD_CHART=$ISTIO_CHARTS/istio-control/istio-discovery
declare -A NODE_AT=() HOSTS=()
declare -A POD=() # cluster/namespace/deployment -> its pod
ISTIOD_AT=        # an address that every istiod keeps
last_pod=110

# ---- Deployments: a pod each ----

pod_next() { # cluster namespace deployment
	local name=$3-$((++last_pod)) at=$NET.$last_pod
	local k=(command kubectl --context "$1" --namespace "$2")
	[ "$3" != istiod ] || at=${ISTIOD_AT:-$at}
	# shellcheck disable=SC2086 # words
	"${k[@]}" get deployment "$3" -o json |
		jq --arg name "$name" --arg owner "$3-5d8f" '.spec.template
			| {apiVersion: "v1", kind: "Pod", metadata, spec} | .metadata += {name: $name,
				ownerReferences: [{apiVersion: "apps/v1", kind: "ReplicaSet", name: $owner, uid: "1"}]}
			| .metadata.labels["pod-template-hash"] = "5d8f" | .spec.nodeName = "machine"' |
		"${k[@]}" create -f - &&
		pod_start "$name" "$1" "$2/$name" "$at" ${HOSTS[$1]-} &&
		wait_for 60 pod_ready "$1" "$2/$name" && POD[$1/$2/$3]=$name && rolled_out "$@"
}
rolled_out() { # cluster namespace deployment
	local k=(command kubectl --context "$1" --namespace "$2")
	"${k[@]}" patch deployment "$3" --subresource=status --type=merge -p "$(
		"${k[@]}" get deployment "$3" -o json | jq -c '{status: {replicas: 1, updatedReplicas: 1,
			readyReplicas: 1, availableReplicas: 1, observedGeneration: .metadata.generation}}')"
}
pod_gone() { # cluster namespace pod
	node_stop "$3"
	command kubectl --context "$1" --namespace "$2" delete pod "$3" --force --grace-period=0
}
rollout() { # cluster namespace deployment
	local old=${POD[$1/$2/$3]}
	if [ "$3" = istiod ] && [ -n "$ISTIOD_AT" ]; then
		pod_gone "$1" "$2" "$old" && pod_next "$@"
		return
	fi
	pod_next "$@" || return
	[ "$3" != cart ] || { client "$1" "$3"; sleep 1; }
	pod_gone "$1" "$2" "$old"
}
istiod_template() { # cluster
	command kubectl --context "$1" --namespace istio-system get deployment istiod -o json |
		jq -c .spec.template
}
deployment() { # cluster app
	kubectl --context "$1" --namespace shop create serviceaccount "$2" &&
		kubectl --context "$1" --namespace shop create -f - <<P && pod_next "$1" shop "$2"
apiVersion: apps/v1
kind: Deployment
metadata: {name: $2}
spec:
  selector: {matchLabels: {app: $2}}
  template:
    metadata: {labels: {app: $2}}
    spec:
      serviceAccountName: $2
      containers:
      - name: app
        image: echo
        ports: [{containerPort: 8000}]
        securityContext: {runAsUser: 1000}
        lifecycle: {preStop: {sleep: {seconds: 2}}}
P
}

# ---- What the plan's commands find here ----

kubectl() {
	command kubectl "$@" || return
	[ "${5-} ${6-}" != "rollout restart" ] || rollout "$2" "$4" "${7#deployment/}"
}
helm() {
	local before cluster
	[[ $* =~ --kube-context\ ([a-z]+) ]] && cluster=${BASH_REMATCH[1]}
	case "$1 $2" in
	"install quorate")
		command helm "$@" --set "address=${NODE_AT[$cluster]}" &&
			pod_of_set "$cluster" quorate-system/quorate &&
			pod_start "$cluster" "$cluster" quorate-system/quorate-0 "${NODE_AT[$cluster]}" ;;
	"upgrade istiod")
		before=$(istiod_template "$cluster")
		command helm "${@/#istio\/istiod/$ISTIOD_CHART}" || return
		[ "$before" = "$(istiod_template "$cluster")" ] || rollout "$cluster" istio-system istiod ;;
	*) command helm "$@" ;;
	esac
}
quorate() {
	case "$1" in
	init) command quorate "$@" --admin "$T/admin" --settle 0 --cheap-sealing \
		--passphrase-file "$T/passphrase" ;;
	root | issuer) command quorate "$@" --passphrase-file "$T/passphrase" ;;
	*) command quorate "$@" ;;
	esac
}

# ---- A mesh with a CA of its own ----

mesh_new() { # cluster [option of helm...]
	cluster_new "$1" && istio_add "$@"
}
istio_add() { # the same in an existing cluster
	helm install istio-base "$ISTIO_CHARTS/base" \
		--kube-context "$1" --namespace istio-system --create-namespace &&
		helm install istiod "$ISTIOD_CHART" --kube-context "$1" --namespace istio-system \
			--set "meshConfig.trustDomain=$TRUST_DOMAIN,global.hub=none,global.tag=none" \
			"${ISTIO_PLAIN[@]}" "${@:2}" && pod_next "$1" istio-system istiod
}
rules() { # cluster: only mTLS, and no connection for long
	kubectl --context "$1" apply -f - <<P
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

# ---- Traffic ----

client() { # cluster deployment: who asks from now on
	echo "${ADDR[${POD[$1/shop/$2]}]}" >"$T/client.new" && mv "$T/client.new" "$T/client"
}
client_asks() { # its cluster
	ask "$1" "$(cat "$T/client")"
}
asking() { # the client's cluster; until the file $T/stop is there
	local n=0 failed=0
	while [ ! -e "$T/stop" ]; do
		client_asks "$1" >/dev/null 2>>"$T/log/asking" || {
			failed=$((failed + 1))
			date +%T >>"$T/log/asking"
		}
		n=$((n + 1))
		sleep 0.05
	done
	echo "$failed of $n failed" >"$T/asked"
}
no_request_failed() {
	touch "$T/stop"
	wait_for 10 test -s "$T/asked"
	expect 0 "no request failed" '^0 of [1-9][0-9]* failed' cat "$T/asked"
	echo "# $(cat "$T/asked")"
	[ ! -s "$T/log/asking" ] || sed 's/^/# /' "$T/log/asking"
}

# ---- Sidecars ----

secrets() { # cluster deployment jq-expression
	ip netns exec "pod-${ADDR[${POD[$1/shop/$2]}]}" curl -sS http://127.0.0.1:15000/certs |
		holds "$3"
}
logged_serial() { # cluster deployment: its sidecar's certificate is in our log
	# shellcheck disable=SC2016 # a variable of jq
	quorate cert list -o json | holds --arg serial \
		"$(secrets "$1" "$2" '.certificates[0].cert_chain[0].serial_number')" \
		'any(.serial == $serial)'
}
knows_one_root() { # cluster deployment
	secrets "$1" "$2" '[.certificates[].ca_cert[].serial_number] | unique | length == 1'
}
