#!/bin/bash
# A SPIRE server and agent of another trust domain beside a node.  Each side polls
# the other's bundle in both profiles through root rotations, and workloads of both
# meet over mutual TLS, until one side trusts the other no more.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/full/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/full/spire_lib.sh
. "$(dirname "$0")/spire_lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
peers_need spire
[ -n "${QUORATE_MOUNTS-}" ] || QUORATE_MOUNTS=1 exec unshare --mount "$0"
world_new
must "a workload with go-spiffe builds" spiffe_build

must "a web certificate" endpoints_for east
must "whose CA the system trusts" system_trusts_web_ca
must "a corporate root" corp_new root
must "a node in east, under name constraints" corp_domain_new east root \
	"ext=nameConstraints=critical,permitted;URI:$TRUST_DOMAIN,permitted;DNS:corp.test" \
	--set publish.dir="$T/published" --set outside.bundle_interval_s=1 "${ENDPOINTS[@]}"
must "its tokens are taken" cluster_keys east
must "a workload has a certificate" request "$T/cart" "$(token east shop cart)"
must "a SPIRE server runs" spire_server_start https_spiffe
must "and an agent" spire_agent_start

# ---- Each imports the other's bundle ----

spire_server bundle show -format spiffe >"$T/spire/bundle.json"
expect 0 "we take SPIRE's" '^spire.test: 1 certificate is trusted' \
	q federate add spire.test --bundle "$T/spire/bundle.json"
expect 0 "SPIRE takes ours" 'bundle set' \
	spire_server bundle set -format spiffe -id spiffe://quorate.test -path "$T/published/bundle.json"
must "a workload of SPIRE's is to trust us" spire_workload till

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

# ---- Each polls the other ----

spire_follows() { # argument of quorate root...
	q root "$@" --force --passphrase-file "$T/passphrase" && spire_polls_now && spire_has_our_roots
}
till_has_active_root() {
	local file=$T/spire/svid.0.pem
	spire-agent api fetch x509 -socketPath "$T/spire/agent.sock" -write "$T/spire" &&
		openssl x509 -in "$file" -noout -ext authorityKeyIdentifier | tr -d : | grep -i "$(spire_root active)"
}
both_rotate() { # profile address-of-a-new-cart [option of our first step...]
	check "$1: SPIRE follows step 1 of our rotation" spire_follows rotate "${@:3}"
	check "and step 2" spire_follows rotate
	check "and step 3" spire_follows rotate
	for _ in 1 2; do
		must "SPIRE prepares a root" spire_root_prepare
		check "we fetch it" wait_for 30 node_has_spire_roots east
		must "SPIRE uses it" spire_root_activate
		must "also for the till" wait_for 90 till_has_active_root
	done
	must "the cart renews" request "$T/cart" "$(token east shop cart)"
	must "and serves again" serve cart "$2"
	check "the till calls the cart" wait_for 30 till dial "$2:7000"
	check "and the cart the till" wait_for 30 cart dial "$NET.102:7000"
}

must "we poll SPIRE with https_spiffe" quorate_polls_spire https_spiffe
must "and SPIRE polls us" spire_polls_quorate east https_spiffe
check "it follows to our own anchor" spire_follows renew --anchor own
check "and back to the corporate one" spire_follows renew --anchor corporate
both_rotate https_spiffe "$NET.103" --self-signed

must "SPIRE changes to https_web" spire_server_start https_web
must "we poll that" quorate_polls_spire https_web
must "and SPIRE polls ours" spire_polls_quorate east https_web
both_rotate https_web "$NET.104"

# ---- One side trusts the other no more ----

must "we trust SPIRE no more" q federate remove spire.test
check "the node says so" wait_for 5 no_match spire.test "$T/published/federated.json"
expect 1 "the cart lets the till in no more" 'bad certificate' till dial "$NET.104:7000"
expect 1 "and does not call it" 'no bundle of spire.test' cart dial "$NET.102:7000"
must "SPIRE asks for our bundle no more" spire_server federation delete -id quorate.test
must "and forgets it" spire_server bundle delete -id spiffe://quorate.test -mode dissociate
check "its agent hears of it" wait_for 30 fails_with 'no X.509 bundle .*quorate.test' \
	till verify "$T/cart/chain.pem"
expect 1 "then we are nobody to the till" 'no X.509 bundle .*quorate.test' \
	till verify "$T/cart/chain.pem"
finish
