# shellcheck shell=bash
# tests/mesh/sds_lib.sh -- a real Envoy that subscribes to roots and CRLs with
# the configuration of deploy/istio/revocation.yaml.  Scripts source it after
# tests/mesh/lib.sh.  Clients are workloads of the cluster east.

# The subscription of the shipped filter, with this world's address and files.
subscription() { # host root-file [filter]
	awk '/^ *validation_context_sds_secret_config:$/ { on = 1; next }
		on && /^  [-#] / { exit } on' "$ROOT/deploy/istio/${3:-revocation}.yaml" |
		sed "s|quorate.quorate-system.svc|$1|
			s|/var/run/secrets/istio/root-cert.pem|$2|
			s|/var/run/secrets/tokens/istio-token|$T/token|"
}

# Gives the Envoy its listener, also while it runs, as istiod would.
envoy_listens() { # subscription
	cat >"$T/listener.new" <<END && mv "$T/listener.new" "$T/envoy/listener.yaml"
resources:
- "@type": type.googleapis.com/envoy.config.listener.v3.Listener
  name: till
  address: {socket_address: {address: $NET.9, port_value: 8000}}
  filter_chains:
  - filters:
    - name: envoy.filters.network.http_connection_manager
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
        stat_prefix: till
        http_filters: [{name: envoy.filters.http.router, typed_config: {
          "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router}}]
        route_config: {virtual_hosts: [{name: all, domains: ["*"], routes: [
          {match: {prefix: /}, direct_response: {status: 200, body: {inline_string: served}}}]}]}
    transport_socket:
      name: envoy.transport_sockets.tls
      typed_config:
        "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
        require_client_certificate: true
        common_tls_context:
          tls_certificates: [{certificate_chain: {filename: $T/till/chain.pem}, private_key: {filename: $T/till/key.pem}}]
          validation_context_sds_secret_config:
$1
END
}

envoy_start() { # subscription
	mkdir -p "$T/envoy" && request "$T/till" "$(token east shop till)" &&
		tr -d '\n' <"$(token east shop till)" >"$T/token" && # as the kubelet writes it
		envoy_listens "$1" || return
	cat >"$T/envoy.yaml" <<END
node: {id: till, cluster: shop}
admin: {address: {socket_address: {address: $NET.9, port_value: 15000}}}
dynamic_resources: {lds_config: {path_config_source: {path: $T/envoy/listener.yaml}}}
END
	"${TIED[@]}" "$PEER/envoy" -c "$T/envoy.yaml" --concurrency 1 --disable-hot-restart \
		--drain-time-s 1 --log-level warn >>"$T/log/envoy" 2>&1 &
	# shellcheck disable=SC2034 # for the scripts
	PID["envoy"]=$!
	[[ " ${NODES[*]} " = *" envoy "* ]] || NODES+=(envoy) # a failure shows its log
}

envoy_stats() { # prefix
	curl -sS --noproxy '*' --max-time 5 "http://$NET.9:15000/stats?filter=^$1"
}

client() { # name [option of request...]: a workload, and what curl shows of it
	request "$T/$1" "$(token east shop "$1")" "${@:2}" && chain_split "$T/$1" &&
		cat "$T/$1/leaf.pem" "$T/$1/issuer.pem" >"$T/$1/client.pem"
}

served() { # name; TLS 1.3 tells of a refusal too late for curl
	curl -sS --noproxy '*' --tls-max 1.2 --fail --max-time 5 --insecure \
		--cert "$T/$1/client.pem" --key "$T/$1/key.pem" "https://$NET.9:8000/"
}

refused() { # name
	fails_with 'certificate revoked' served "$1"
}

# Envoy refuses it with the alert that the manual's drill expects in that row of its table.
refused_as_in_drill() { # name row
	local alert
	alert=$(grep "^| $2" "$ROOT/docs/how-to/check-a-mesh.md" | grep -oE 'certificate [a-z]+') &&
		fails_with "alert $alert" served "$1"
}

revoke() { # name [option of revoke...]
	q revoke "$(serial_of "$T/$1/leaf.pem")" "${@:2}"
}
