# shellcheck shell=bash
# tests/mesh/full/spire_lib.sh -- A SPIRE server and agent for the trust domain
# spire.test.  Source it after tests/lib.sh, and call `peers_need spire`.
#
#	spire_server_start https_spiffe && spire_agent_start
#	quorate_polls_spire https_spiffe
#	spire_polls_quorate east https_spiffe   # east has endpoints_for's options
#	spire_workload till                     # at $T/spire/agent.sock
#	spire_root_prepare; ...; spire_root_activate
#
# SPIRE_AT is its address (default: $NET.100).  With SPIRE_CA_TTL=6m and
# SPIRE_SVID_TTL=1m it makes a new root every three minutes by itself.

# shellcheck source=tests/endpoints.sh
. "$ROOT/tests/endpoints.sh"

# Makes the CA of web_cert the only one that the system trusts.  The script must
# have a mount namespace of its own.
system_trusts_web_ca() {
	[ "$(readlink /proc/$$/ns/mnt)" != "$(readlink "/proc/$PPID/ns/mnt")" ] ||
		{ echo "this script has no mount namespace of its own"; return 1; }
	unset SSL_CERT_FILE SSL_CERT_DIR
	mount --bind "$T/web-ca.pem" /etc/ssl/certs/ca-certificates.crt
}

spire_server() { # command [argument...]
	spire-server "$@" -socketPath "$T/spire/server.sock"
}

spire_run() { # server|agent [argument...]
	"${TIED[@]}" "spire-$1" run -config "$T/spire/$1.conf" "${@:2}" >>"$T/log/spire-$1" 2>&1 &
	# shellcheck disable=SC2034 # for node_stop
	PID["spire-$1"]=$!
	[[ " ${NODES[*]} " == *" spire-$1 "* ]] || NODES+=("spire-$1") # for logs_show
	wait_for 30 "spire-$1" healthcheck -socketPath "$T/spire/$1.sock"
}

# A server that runs is restarted, and keeps its roots.
spire_server_start() { # profile of its bundle endpoint
	local files=
	SPIRE_AT=${SPIRE_AT:-$NET.100}
	node_gone spire-server || node_stop spire-server || return
	mkdir -p "$T/spire"
	if [ "$1" = https_web ]; then
		web_cert "$T/spire" "$SPIRE_AT" || return
		files="serving_cert_file {
			cert_file_path = \"$T/spire/tls.crt\"
			key_file_path = \"$T/spire/tls.key\"
			file_sync_interval = \"1h\"
		}"
	fi
	cat >"$T/spire/server.conf" <<C
server {
	trust_domain = "spire.test"
	bind_address = "$SPIRE_AT"
	bind_port = 8081
	socket_path = "$T/spire/server.sock"
	data_dir = "$T/spire"
	ca_ttl = "${SPIRE_CA_TTL:-24h}"
	default_x509_svid_ttl = "${SPIRE_SVID_TTL:-1h}"
	federation {
		bundle_endpoint {
			address = "$SPIRE_AT"
			port = 8443
			refresh_hint = "1m"
			profile "$1" {
				$files
			}
		}
	}
}
plugins {
	DataStore "sql" {
		plugin_data {
			database_type = "sqlite3"
			connection_string = "$T/spire/server.db"
		}
	}
	KeyManager "disk" { plugin_data { keys_path = "$T/spire/keys.json" } }
	NodeAttestor "join_token" { plugin_data {} }
}
C
	spire_run server
}

spire_agent_start() {
	local token
	cat >"$T/spire/agent.conf" <<C
agent {
	trust_domain = "spire.test"
	server_address = "$SPIRE_AT"
	server_port = 8081
	socket_path = "$T/spire/agent.sock"
	data_dir = "$T/spire/agent"
	trust_bundle_path = "$T/spire/first.pem"
}
plugins {
	KeyManager "memory" { plugin_data {} }
	NodeAttestor "join_token" { plugin_data {} }
	WorkloadAttestor "unix" { plugin_data {} }
}
C
	spire_server bundle show >"$T/spire/first.pem" &&
		token=$(spire_server token generate -spiffeID spiffe://spire.test/machine) &&
		spire_run agent -joinToken "${token#Token: }"
}

# This user's processes are spiffe://spire.test/NAME.  SPIRE must have our bundle.
spire_workload() { # name
	spire_server entry create -parentID spiffe://spire.test/machine \
		-spiffeID "spiffe://spire.test/$1" -selector "unix:uid:$(id -u)" \
		-federatesWith "spiffe://$TRUST_DOMAIN"
}

# ---- Rotation ----

spire_root() { # active|prepared|old: its ID
	spire_server localauthority x509 show -output json | holds ".$1.authority_id"
}

# An agent that lacks the root when the server renews can never connect again.
spire_root_prepare() {
	spire_server localauthority x509 prepare && wait_for 30 spire_agent_trusts "$(spire_root prepared)"
}

spire_agent_trusts() { # ID of a root
	spire-agent api fetch x509 -socketPath "$T/spire/agent.sock" -write "$T/spire" &&
		openssl storeutl -noout -text "$T/spire/bundle.0.pem" | tr -d : | grep -i "$1"
}

# Tainting the old root makes the server, the agent and workloads renew.
spire_root_activate() {
	spire_server localauthority x509 activate -authorityID "$(spire_root prepared)" &&
		spire_server localauthority x509 taint -authorityID "$(spire_root old)"
}

# ---- Federation ----

quorate_polls_spire() { # profile [option of federate add...]
	local first=()
	if [ "$1" = https_spiffe ]; then
		spire_server bundle show -format spiffe >"$T/spire/bundle.json" || return
		first=(--endpoint-id spiffe://spire.test/spire/server --bundle "$T/spire/bundle.json")
	fi
	q federate add spire.test --url "https://$SPIRE_AT:8443/" --profile "$1" "${first[@]}" "${@:2}"
}

# SPIRE then polls every 75 s, which is a quarter of our refresh hint.
spire_polls_quorate() { # node profile
	local first=() verb=create
	wait_for 20 endpoint_url "$1" "$2" || return
	if [ "$2" = https_spiffe ]; then
		q bundle --format spiffe >"$T/spire/quorate.json" || return
		first=(-endpointSpiffeID "$(endpoint_id)" -trustDomainBundleFormat spiffe
			-trustDomainBundlePath "$T/spire/quorate.json")
	fi
	! spire_server federation show -trustDomain "$TRUST_DOMAIN" || verb=update
	spire_server federation "$verb" -trustDomain "$TRUST_DOMAIN" -bundleEndpointProfile "$2" \
		-bundleEndpointURL "$(endpoint_url "$1" "$2")" "${first[@]}" && spire_polls_now
}

spire_polls_now() {
	spire_server federation refresh -id "$TRUST_DOMAIN"
}

spire_has_our_roots() {
	{
		spire_server bundle list -id "spiffe://$TRUST_DOMAIN" -format spiffe
		q bundle --format spiffe
	} | same_roots
}

node_has_spire_roots() { # node
	{
		spire_server bundle show -format spiffe
		https "$1" '/v1/bundle?format=federated' | jq '.trust_domains["spire.test"]'
	} | same_roots
}
