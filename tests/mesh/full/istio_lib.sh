# shellcheck shell=bash
# tests/mesh/full/istio_lib.sh -- Istio primary-remote as real pods, beside the nodes of
# two_lib.sh.  Scripts source it after tests/lib.sh.
#
#	full_world_new; istio_images_build; two_clusters_new; two_nodes_new; two_istios_new
#	server_new remote till; server_new primary cart; pod_calls primary cart till
#
# Istio's images are made of its programs, a plain Envoy and this machine's iptables.

# shellcheck source=tests/mesh/full/two_lib.sh disable=SC2153 # ROOT is tests/lib.sh's
. "$ROOT/tests/mesh/full/two_lib.sh"

libraries_copy() { # folder program...
	ldd "${@:2}" | grep -oP '(?<=\s)/\S+(?= \()' | sort -u | xargs cp -L --parents -t "$1"
}

# Without CLOUD_PLATFORM, Istio probes the clouds' metadata addresses.
istio_image_pack() { # name entrypoint [other program of $PEER...]
	local d=$T/$1 programs=("${@:2}")
	programs=("${programs[@]/#/$PEER/}")
	install -D -t "$d/usr/local/bin" "${programs[@]}" && libraries_copy "$d" "${programs[@]}" &&
		image_pack "$d" "localhost/$1:none" "{\"Entrypoint\": [\"$2\"], \"User\": \"1337:1337\",
			\"Env\": [\"PATH=/usr/local/bin:/usr/sbin:/bin\", \"CLOUD_PLATFORM=none\"]}"
}

istio_images_build() {
	local d=$T/proxyv2 name
	cp -a "$T/busybox" "$d" &&
		cp -r --parents -t "$d" /usr/sbin/xtables-nft-multi /usr/lib/*/xtables &&
		libraries_copy "$d" /usr/sbin/xtables-nft-multi &&
		install -D -m 644 "$PEER/istio/tools/packaging/common/envoy_bootstrap.json" \
			"$d/var/lib/istio/envoy/envoy_bootstrap_tmpl.json" || return
	for name in ip{,6}tables{,-nft}{,-save,-restore}; do ln -s xtables-nft-multi "$d/usr/sbin/$name"; done
	istio_image_pack proxyv2 pilot-agent envoy && istio_image_pack pilot pilot-discovery
}

curl_image_build() {
	local d=$T/curl
	cp -a "$T/busybox" "$d" && install -t "$d/bin" /usr/bin/curl && libraries_copy "$d" /usr/bin/curl &&
		image_pack "$d" localhost/curl:1 '{"User": "100", "Env": ["PATH=/bin"]}'
}

istios() { # cluster argument of kubectl...
	kubectl --context "$1" --namespace istio-system "${@:2}"
}

gateway_publish() { # cluster
	balancer_gives "$1" "${ADDR[$1]}" istio-system/istio-eastwestgateway &&
		istios "$1" rollout status --timeout=120s deployment/istio-eastwestgateway
}

# Steps 2 to 4 of docs/how-to/primary-remote-by-hand.md.
two_istios_new() {
	must "istiod may have its name in the primary" typed_approval typed 'profile set'
	two_istios_install ''
	revocation_enforce
}

two_istios_install() { # what sed changes in the commands for istiod and the gateways
	must "the reader has an Istio release" istio_release_new
	must "the primary gets istiod" typed externalIstiod "$1"
	must "the primary gets an east-west gateway" typed expose-istiod.yaml "s/rollout status/& --timeout=120s/; $1"
	must "that gateway is ready" gateway_publish primary
	must "the remote gets Istio's remote profile" typed remotePilotAddress
	must "istiod serves the remote" typed create-remote-secret
	must "the remote gets an east-west gateway" typed networkGateway=network2 "$1"
	must "that gateway is ready too" gateway_publish remote
}

revocation_enforce() {
	must "the primary gets the Gateway API's defaults" typed_shared gateway-api.yaml
	must "mTLS is required" typed_shared PeerAuthentication
	must "connections get a limited duration" typed_shared DestinationRule
	must "except those to istiod" typed DestinationRule
	must "deny rules are turned on" typed denyRules
	must "the primary's node restarts" ours primary rollout status --timeout=120s statefulset/quorate
}

# ---- Workloads ----

# A pod in shop with a sidecar.  It answers every request on a connection with its name:
# at port 8000 behind Envoy's HTTP proxy, and at port 8001 behind its TCP proxy.
server_new() { # cluster name
	kubectl --context "$1" --namespace shop apply -f - <<E && shop_pod_wait "$1" "$2"
{apiVersion: v1, kind: ServiceAccount, metadata: {name: $2}}
---
apiVersion: v1
kind: Pod
metadata: {name: $2, labels: {app: $2}}
spec:
  serviceAccountName: $2
  containers:
  - name: c
    image: localhost/busybox:1
    securityContext: {runAsUser: 1000}
    command:
    - sh
    - -c
    - for port in 8000 8001; do nc -ll -p \$port -e sh -c "\$0" & done; wait
    - |
      while read -r line; do
        [ \${#line} -gt 1 ] || printf 'HTTP/1.1 200 OK\r\nContent-Length: ${#2}\r\n\r\n$2'
      done
E
}

pod_calls() { # cluster pod service
	kubectl --context "$1" --namespace shop exec "$2" -- timeout 5 wget -qO- "http://$3:8000/" | grep -x "$3"
}

pod_address() { # cluster pod
	k "$1" GET "/api/v1/namespaces/shop/pods/$2" | holds .status.podIP
}

# ---- Traffic.  The script creates $T/calls. ----

# It answers with its name, and notes each answer of its peer in $T/calls/NAME.
caller_new() { # cluster name peer
	kubectl --context "$1" --namespace shop apply -f - <<E
{apiVersion: v1, kind: ServiceAccount, metadata: {name: $2}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: $2}
spec:
  selector: {matchLabels: {app: $2}}
  template:
    metadata: {labels: {app: $2}}
    spec:
      serviceAccountName: $2
      terminationGracePeriodSeconds: 10
      volumes: [{name: calls, hostPath: {path: $T/calls}}]
      containers:
      - name: c
        image: localhost/busybox:1
        volumeMounts: [{name: calls, mountPath: /calls}]
        lifecycle: {preStop: {sleep: {seconds: 5}}}
        command:
        - sh
        - -c
        - |
          trap exit TERM
          echo $2 >index.html && httpd -p 8000
          while sleep 0.5; do
            echo \`date +%T; timeout 10 wget -qO- http://$3:8000/ 2>&1\` >>/calls/$2
          done
E
}

handshakes_force() {
	kubectl --context primary --namespace shop apply -f - <<E
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: handshakes}
spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {connectionPool: {http: {maxRequestsPerConnection: 1}}}}
E
}

# Both make five more calls, and all since the last look were answered.
no_call_failed() {
	local file
	for file in "$T"/calls/{cart,till}; do
		wait_for 30 awk "END { exit NR < $(wc -l <"$file") + 5 }" "$file" && mv "$file" "$file.seen" || return
	done
	exits 1 grep -vE '^\S+ (cart|till)$' "$T"/calls/*.seen
}

# ---- Outages ----

# As in a power cut, its machine and API server answer nobody and close no connection.
cluster_fails() { cluster_rules "$1" --insert; }   # cluster
cluster_returns() { cluster_rules "$1" --delete; } # cluster

cluster_rules() { # cluster command-of-iptables
	iptables "$2" INPUT -d "${API[$1]%:*}" ! -s "${MACHINE[$1]}" -j DROP &&
		on "$1" iptables -t mangle "$2" PREROUTING -i eth0 ! -s "${API[$1]%:*}" -j DROP &&
		on "$1" iptables -t mangle "$2" POSTROUTING -o eth0 ! -d "${API[$1]%:*}" -j DROP
}
