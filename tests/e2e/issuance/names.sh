#!/bin/bash
# Certificates with DNS names: Istio's control plane gets its own, as
# docs/how-to/workload-certificates.md says, and nobody else does.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain of one node" domain_new east
must "its cluster may ask for istio-system" cluster_keys east --namespaces '*,istio-system'
istiod=$(token east istio-system istiod)
cart=$(token east shop cart)
svc=istio-system.svc

# Get a certificate with these names; as request in tests/lib.sh.
named() { # folder token-file name,...
	mkdir -p "$1" && openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-subj / -addext "subjectAltName=DNS:${3//,/,DNS:}" -keyout "$1/key.pem" \
		-out "$1/csr.pem" 2>/dev/null &&
		q request --csr "$1/csr.pem" --token-file "$2" --out "$1/chain.pem"
}
is() { # folder name
	chain_verify "$1" && openssl verify -CAfile "$T/admin/root.pem" \
		-untrusted "$1/issuer.pem" -verify_hostname "$2" "$1/leaf.pem"
}

expect 1 "without a profile istiod has no name, and hears what would give it one" \
	"quorate profile set NAME --account istio-system/istiod --dns istiod.$svc" \
	named "$T/istiod" "$istiod" istiod.$svc
must "there is a profile" q profile set istiod --account istio-system/istiod \
	--dns istiod.$svc,istiod-remote.$svc,istio-pilot.$svc
check "then it has" named "$T/istiod" "$istiod" istiod.$svc,istiod-remote.$svc,istio-pilot.$svc
check "its clients find it by that name" is "$T/istiod" istiod.$svc
check "and by another" is "$T/istiod" istio-pilot.$svc
expect 2 "but by no other" 'hostname mismatch' is "$T/istiod" istiod-canary.$svc
expect 0 "the log says so" "istiod-remote.$svc" q cert find \
	"$(identity istio-system istiod)" -o json
expect 1 "another workload does not" 'no profile.*shop/cart' named "$T/cart" "$cart" istiod.$svc
check "without a name it is served as ever" request "$T/cart" "$cart"

# ---- What is no name, whatever a profile allows ----

must "a profile allows many" q profile set carts --account shop/cart --dns '*.shop.svc'
long=$(printf 'a%.0s' {1..60})
long=$long.$long.$long.$long # 243
while read -r name; do
	expect 1 "not $name" 'DNS name [0-9]+ is not valid: upper-case' named "$T/odd" "$cart" "$name"
done <<ROWS
Cart.shop.svc
cart.shop.svc.
*.shop.svc
cart..shop.svc
10.0.0.1
$long.a.shop.svc
ROWS
expect 1 "not a label too many" 'no profile' named "$T/odd" "$cart" a.cart.shop.svc
many=$(printf ',c%s.shop.svc' {1..64})
check "64 names are had" named "$T/many" "$cart" "${many:1}"
expect 1 "65 are not" 'more than 64' named "$T/odd" "$cart" "${many:1},cart.shop.svc"

# ---- Renewal by certificate ----

want=(-addext "subjectAltName=DNS:istiod.$svc")
expect 0 "a renewal keeps the name" 'status: 0' renew "$T/again" "$T/istiod" east "${want[@]}"
check "it has it" is "$T/again" istiod.$svc
must "the profile is removed" q profile remove istiod
expect 1 "then no renewal has the name" 'status: 7' renew "$T/odd" "$T/again" east "${want[@]}"
expect 0 "without it, it is renewed" 'status: 0' renew "$T/bare" "$T/again" east
expect 2 "and has it no more" 'hostname mismatch' is "$T/bare" istiod.$svc
expect 0 "the audit has who allowed what" "profile +istiod +istio-system/istiod may have the DNS names istiod.$svc" \
	q audit
expect 0 "and that it ended" 'profile +istiod +removed' q audit
finish
