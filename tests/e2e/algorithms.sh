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
	echo "skip ML-DSA and ML-KEM: $(openssl version) has neither"
fi
check "the other node has the last one" q cert show "$(serial_of "$T/c/leaf.pem")" --server "$(at west)"
check "and the same log" wait_for 10 heads_equal east,west

# ---- Issuers ----

signs_with() { # digest
	rm -rf "$T/p256"
	in_mesh p256 && chain_verify "$T/p256" &&
		openssl x509 -in "$T/p256/leaf.pem" -noout -text | grep "ecdsa-with-$1"
}
to_come() { # the curves of east's issuers that are still to sign
	local cert
	q issuer list -o json | jq -r '.. | objects | select(.name == "east" and .cert and .state == "active")
		| select((.not_before | fromdate) > now) | .cert' | while read -r cert; do
		base64 -d <<<"$cert" | openssl x509 -inform DER -noout -text | grep -o 'CURVE: .*'
	done | sort -u
}
after() { # Unix time
	[ "$(date +%s)" -gt "$1" ]
}
rotate() { # kind; of two issuers of one second neither is the newer
	wait_for 5 after "$(date +%s)" && q issuer rotate east --key "$1" --passphrase-file "$T/passphrase"
}

expect 2 "an issuer has no RSA key" 'p256 or p384' q issuer rotate --key rsa2048
expect 0 "a rotation to P-384 warns" 'warning: P-384' rotate p384
check "the new issuer takes over" wait_for 20 signs_with SHA384
same "its successors keep the kind" 'CURVE: P-384' "$(to_come)"
must "the other node has caught up" q_all policy get
check "its leaf is renewed at the other node" renew "$T/renewed" "$T/p256" west
check "proved" q log prove "$(serial_of "$T/p256/leaf.pem")" --out "$T/proof"
must "and revoked" q revoke "$(serial_of "$T/p256/leaf.pem")"
check "by a CRL that OpenSSL takes" wait_for 20 is_revoked west "$T/p256"
must "the node stops" node_stop east
node_start east
must "and starts" node_wait east
check "with the same issuer" wait_for 20 signs_with SHA384
must "the way back" rotate p256
check "is a rotation too" wait_for 20 signs_with SHA256
same "with its successors" 'CURVE: P-256' "$(to_come)"
check "both nodes judged all alike" wait_for 10 heads_equal east,west
finish
