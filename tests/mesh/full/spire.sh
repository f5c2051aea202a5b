#!/bin/bash
# A SPIRE server and agent of another trust domain beside a node: each side takes
# the other's bundle as it gives it, and workloads of both meet over mutual TLS,
# until one side trusts the other no more.  About 20 s, once SPIRE is built.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/full/lib.sh
. "$(dirname "$0")/lib.sh"
peers_need spire
world_new
must "a workload with go-spiffe builds" spiffe_build

must "a node in east" domain_new east --set publish.dir="$T/published"
must "its tokens are taken" cluster_keys east
must "a workload has a certificate" request "$T/cart" "$(token east shop cart)"

# ---- SPIRE ----

# Its root is that of an upstream authority: else it makes itself one each day.
mkdir "$T/spire"
root_new() { # file-without-suffix
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
		-subj "/CN=$(basename "$1")" -keyout "$1.key" -out "$1.pem" 2>/dev/null
}
must "there is a root for SPIRE" root_new "$T/spire/upstream"
cat >"$T/spire/server.conf" <<C
server {
	trust_domain = "spire.test"
	bind_address = "$NET.100"
	bind_port = 8081
	socket_path = "$T/spire/server.sock"
	data_dir = "$T/spire"
}
plugins {
	DataStore "sql" {
		plugin_data {
			database_type = "sqlite3"
			connection_string = "$T/spire/server.db"
		}
	}
	UpstreamAuthority "disk" {
		plugin_data {
			cert_file_path = "$T/spire/upstream.pem"
			key_file_path = "$T/spire/upstream.key"
		}
	}
	KeyManager "memory" { plugin_data {} }
	NodeAttestor "join_token" { plugin_data {} }
}
C
cat >"$T/spire/agent.conf" <<C
agent {
	trust_domain = "spire.test"
	server_address = "$NET.100"
	server_port = 8081
	socket_path = "$T/spire/agent.sock"
	data_dir = "$T/spire/agent"
	trust_bundle_path = "$T/spire/upstream.pem"
}
plugins {
	KeyManager "memory" { plugin_data {} }
	NodeAttestor "join_token" { plugin_data {} }
	WorkloadAttestor "unix" { plugin_data {} }
}
C
server() { # command [argument...]: said to the SPIRE server
	spire-server "$@" -socketPath "$T/spire/server.sock"
}
spire() { # program [argument...]
	# Whom it believes when it asks for a bundle (profile https_web).
	SSL_CERT_FILE=$T/admin/root.pem "${TIED[@]}" "spire-$1" run \
		-config "$T/spire/$1.conf" "${@:2}" >"$T/log/spire-$1" 2>&1 &
	PID["spire-$1"]=$!
	wait_for 30 "spire-$1" healthcheck -socketPath "$T/spire/$1.sock"
}
agent_start() {
	local token
	token=$(server token generate -spiffeID spiffe://spire.test/machine) &&
		spire agent -joinToken "${token#Token: }"
}
NODES+=(spire-server spire-agent) # their logs are shown, too
must "a SPIRE server runs" spire server
must "and an agent" agent_start

# ---- Each takes the other's bundle ----

server bundle show -format spiffe >"$T/spire/bundle.json"
expect 0 "we take SPIRE's" '^spire.test: 1 certificate is trusted' \
	q federate add spire.test --bundle "$T/spire/bundle.json"
expect 0 "SPIRE takes ours" 'bundle set' \
	server bundle set -format spiffe -id spiffe://quorate.test -path "$T/published/bundle.json"
must "a workload of SPIRE's is to trust us" server entry create \
	-parentID spiffe://spire.test/machine -spiffeID spiffe://spire.test/till \
	-selector "unix:uid:$(id -u)" -federatesWith spiffe://quorate.test

# ---- Workloads meet ----

cart() { # command operand
	"${TIED[@]}" spiffe -domain "$TRUST_DOMAIN" -published "$T/published" \
		-chain "$T/cart/chain.pem" -key "$T/cart/key.pem" "$@"
}
till() {
	"${TIED[@]}" spiffe -agent "$T/spire/agent.sock" "$@"
}
serve() { # who address
	"$1" serve "$2:7000" >"$T/log/$1" 2>&1 &
	PID[$1]=$!
	wait_for 20 port_open "$2" 7000
}
CART=$(identity shop cart) TILL=spiffe://spire.test/till
check "the till has our roots from its agent" wait_for 30 till verify "$T/cart/chain.pem"
must "our cart serves" serve cart "$NET.101"
must "SPIRE's till serves" serve till "$NET.102"
expect 0 "the till calls the cart: both know who it is" "^$CART says: welcome, $TILL\$" \
	till dial "$NET.101:7000"
expect 0 "and the cart the till" "^$TILL says: welcome, $CART\$" cart dial "$NET.102:7000"

# ---- SPIRE asks for our bundle itself ----

must "SPIRE is told where it is" server federation create -trustDomain quorate.test \
	-bundleEndpointURL "https://$(at east)/v1/bundle?format=spiffe" \
	-bundleEndpointProfile https_web
root_new "$T/old"
must "we trust one more root" q root import "$T/old.pem" --passphrase-file "$T/passphrase"
roots() { # SPIRE has that many of ours
	server federation refresh -id quorate.test &&
		[ "$(server bundle list -id spiffe://quorate.test | grep -c BEGIN)" = "$1" ]
}
check "SPIRE has it, too" wait_for 20 roots 2

# ---- One side trusts the other no more ----

must "we trust SPIRE no more" q federate remove spire.test
check "the node says so" wait_for 5 no_match spire.test "$T/published/federated.json"
expect 1 "the cart lets the till in no more" 'bad certificate' till dial "$NET.101:7000"
expect 1 "and does not call it" 'no bundle of spire.test' cart dial "$NET.102:7000"
must "SPIRE asks for our bundle no more" server federation delete -id quorate.test
must "and forgets it" server bundle delete -id spiffe://quorate.test -mode dissociate
check "its agent hears of it" wait_for 30 fails_with 'no X.509 bundle .*quorate.test' \
	till verify "$T/cart/chain.pem"
expect 1 "then we are nobody to the till" 'no X.509 bundle .*quorate.test' \
	till verify "$T/cart/chain.pem"
finish
