#!/bin/bash
# No certificate is issued that the name constraints of its chain would reject,
# and operators hear of it when they set a profile.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
cd "$T" || exit 1
must "a trust domain whose issuers are constrained" domain_new east --name-constraints
must "its cluster may ask for istio-system" cluster_keys east --namespaces '*,istio-system'
istiod=$(token east istio-system istiod)
outside=istiod.istio-system.svc
reason="DNS name $outside violates a name constraint \(permitted: $TRUST_DOMAIN\) of the CA .*CN=east issuer"

named() { # folder name
	csr "$1" / "DNS:$2" && q request --csr "$1/csr.pem" --token-file "$istiod" --out "$1/chain.pem"
}

expect 1 "profile set refuses istiod's usual name, with the constraint and the CA" "$reason" \
	q profile set istiod --account istio-system/istiod --dns $outside
expect 0 "a pattern that is permitted in part is a warning" \
	'^Warning: some requests that profile wide allows will be refused: the DNS name' \
	q profile set wide --account istio-system/istiod --dns "**.${TRUST_DOMAIN#*.}"
expect 1 "a name in the other part is not issued" \
	"DNS name istiod.other.${TRUST_DOMAIN#*.} violates a name constraint" named a "istiod.other.${TRUST_DOMAIN#*.}"
check "one below the trust domain is" named a "istiod.$TRUST_DOMAIN"
check "and verifies" chain_verify a
check "as does a workload's" eval 'request b "$istiod" && chain_verify b'

must "a profile for addresses" q profile set pumps --door vault --ip 10.1.0.0/16
must "with a client" q_all profile admit pumps script --new-secret secret
csr c /CN=10.1.0.7 ''
expect 22 "a common name that OpenSSL would check as a host is refused" \
	'common name.* 10.1.0.7 violates a name constraint' vault_sign east c "$(<secret)" sign/pumps
csr c / IP:10.1.0.7
check "the address alone is issued" vault_sign east c "$(<secret)" sign/pumps
check "and verifies" chain_verify c
same "nothing that was refused is in the log" 3 \
	"$(q cert list -o json | jq '[.. | objects | select(.profile and .profile != "node")] | length')"
finish
