#!/bin/bash
# Kinds of keys, and hybrid key exchange (docs/algorithms.md).  The program
# openssl must be of the library that the nodes run with.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
must "a trust domain" domain_new east
# Whatever library the others are given, this one has the system's.
LD_LIBRARY_PATH='' must "a second node" node_join west
must "its cluster has keys" cluster_keys east
must "a profile" q profile set web --door vault --dns '*.shop.example' --account tools/issuer
must "which each node has" q_all policy get
jwt=$(cat "$(token east tools issuer --aud "spiffe://$TRUST_DOMAIN" --pod '')")
workload=$(token east shop cart)

asks() { # key, as openssl req -newkey names it
	local tok
	tok=$(https east /v1/auth/kubernetes/login -d "{\"role\":\"web\",\"jwt\":\"$jwt\"}" |
		jq -r .auth.client_token)
	csr "$T/c" / DNS:a.shop.example -newkey "$1" && vault_sign east "$T/c" "$tok" sign/web &&
		chain_verify "$T/c" &&
		cmp <(openssl x509 -in "$T/c/leaf.pem" -noout -pubkey) <(openssl pkey -in "$T/c/key.pem" -pubout)
}
in_mesh() { # kind
	request "$T/$1" "$workload" --type "$1" --server "$(at east)"
}
exchange() { # port
	openssl s_client -connect "${ADDR[east]}:$1" -alpn h2,http/1.1 -brief </dev/null
}

# ---- Leaves ----

expect 0 "P-384 in the mesh comes with a warning" 'warning: .*P-384' in_mesh p384
expect 1 "Ed25519 does not come" 'not for Istio' in_mesh ed25519
expect 22 "nor at a door by default" 'key ed25519 --not-for-istio' asks ed25519
expect 2 "a profile does not name it by accident" 'say --not-for-istio' q profile set web --key ed25519
must "but on purpose" q_all profile set web --key ed25519,mldsa44,mldsa65,mldsa87 --not-for-istio
check "then it is certified" asks ed25519
expect 1 "and still not in the mesh" 'not for Istio' in_mesh ed25519

if openssl list -signature-algorithms | grep -q ML-DSA; then
	for n in 44 65 87; do
		check "ML-DSA-$n is certified" asks "ML-DSA-$n"
		expect 1 "not in the mesh" 'not for Istio' in_mesh "mldsa$n"
	done
	for port in 8443 8444; do
		expect 0 "the key exchange on $port is hybrid" X25519MLKEM768 exchange $port
	done
else
	expect 1 "what OpenSSL lacks is refused" 'has no ML-DSA-65' in_mesh mldsa65
	echo "# skipped: $(openssl version) has neither ML-DSA nor ML-KEM"
fi
check "the other node has the last one" q cert show "$(serial_of "$T/c/leaf.pem")" --server "$(at west)"
check "and the same log" wait_for 10 heads_equal east,west
finish
