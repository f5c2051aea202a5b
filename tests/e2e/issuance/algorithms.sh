#!/bin/bash
# Kinds of keys, and hybrid key exchange (docs/reference/algorithms.md).  Where the system's
# OpenSSL has no ML-DSA, this takes conda-forge's if it can.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
has_ml_dsa() {
	openssl list -signature-algorithms | grep -q ML-DSA
}
mixed=
if ! has_ml_dsa && { [ -x "$B/openssl/bin/openssl" ] ||
	micromamba create -qy -p "$B/openssl" -c conda-forge openssl=3.5 >/dev/null 2>&1; }; then
	mkdir "$T/lib" && ln -s "$B"/openssl/lib/lib{ssl,crypto}.so.3 "$T/lib"
	export LD_LIBRARY_PATH=$T/lib PATH=$B/openssl/bin:$PATH
	mixed=yes
fi
must "a trust domain" domain_new east
# Whatever library the others are given, this one has the system's.
LD_LIBRARY_PATH='' must "a second node" node_join west
must "its cluster has keys" cluster_keys east
must "a profile" q profile set web --door vault --dns '*.shop.example' --account tools/issuer \
	--ocsp "http://${ADDR[west]}:8080"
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
expect 1 "Ed25519 does not come" 'keys do not work with Istio' in_mesh ed25519
expect 22 "nor at a door by default" 'key ed25519 --not-for-istio' asks ed25519
expect 2 "a profile does not name it by accident" 'add --not-for-istio' q profile set web --key ed25519
must "but on purpose" q_all profile set web --key ed25519,mldsa44,mldsa65,mldsa87 --not-for-istio
check "then it is certified" asks ed25519
expect 1 "and still not in the mesh" 'keys do not work with Istio' in_mesh ed25519

if has_ml_dsa; then
	for n in 44 65 87; do
		check "ML-DSA-$n is certified" asks "ML-DSA-$n"
		expect 1 "not in the mesh" 'keys do not work with Istio' in_mesh "mldsa$n"
	done
	for port in 8443 8444; do
		expect 0 "the key exchange on $port is hybrid" X25519MLKEM768 exchange $port
	done
	"${TIED[@]}" openssl s_server -accept "$NET.99:8444" -groups X25519MLKEM768 -tls1_3 -www \
		-cert "$T/c/leaf.pem" -key "$T/c/key.pem" -trace >"$T/hello" 2>&1 &
	wait_for 10 port_open "$NET.99" 8444 && q status --server "$NET.99:8444" >/dev/null 2>&1
	check "the command offers it too" grep 'NamedGroup: X25519MLKEM768' "$T/hello"
else
	expect 1 "what OpenSSL lacks is refused" 'has no ML-DSA-65' in_mesh mldsa65
	echo "skip ML-DSA and ML-KEM: $(openssl version) has neither"
fi
check "the other node has the last one" q cert show "$(serial_of "$T/c/leaf.pem")" --server "$(at west)"
check "and the same log" wait_for 10 heads_equal east,west

# ---- Issuers ----

key_of() { # the certificate that comes in: its kind
	openssl x509 "$@" -noout -text | sed -nE 's/.*CURVE: P-/p/p; s/.*Public-Key: \(([0-9]{4}) bit\)/rsa\1/p
		s/.*Key Algorithm: ED/ed/p; s/.*Key Algorithm: ML-DSA-/mldsa/p'
}
signs_with() { # kind
	asks ed25519 && [ "$(key_of <"$T/c/issuer.pem")" = "$1" ]
}
to_come() { # the kinds of east's issuers that are still to sign
	local cert
	q issuer list -o json | jq -r '.issuers[] | select(.name == "east" and .state == "active")
		| select((.not_before | fromdate) > now) | .cert' | while read -r cert; do
		base64 -d <<<"$cert" | key_of -inform DER
	done | sort -u
}
rotate() { # kind [option...]
	q issuer rotate east --passphrase-file "$T/passphrase" --key "$@"
}
restart() { # node
	node_stop "$1" && node_start "$1" && node_wait "$1"
}
proved() {
	q log prove "$(serial_of "$T/c/leaf.pem")" --out "$T/proof-$1" &&
		q trust verify "$T/admin/trust.json" --root "$T/admin/root.pem" --keys "$T/keys-$1" &&
		q log verify "$T/proof-$1" --keys "$T/keys-$1" --cert "$T/c/leaf.pem"
}
is_good() {
	no_proxy='*' openssl ocsp -CAfile "$T/admin/root.pem" -issuer "$T/c/issuer.pem" \
		-cert "$T/c/leaf.pem" -url "http://${ADDR[west]}:8080/ocsp" >"$T/ocsp" && grep ': good' "$T/ocsp"
}
switch() { # kind [--not-for-istio]
	must "$1: a rotation" rotate "$@"
	check "$1: the new issuer takes over" wait_for 20 signs_with "$1"
	same "$1: its successors keep the kind" "$1" "$(to_come)"
	check "$1: the other node answers OCSP for it" wait_for 10 is_good
	check "$1: its leaf is proved" proved "$1"
	must "$1: and revoked" q revoke "$(serial_of "$T/c/leaf.pem")"
	check "$1: by a CRL that OpenSSL takes" wait_for 20 is_revoked west "$T/c"
	must "$1: the node starts again" restart east
	check "$1: with the same issuer" wait_for 20 signs_with "$1"
	if [ $# = 1 ]; then
		check "$1: it signs for the mesh" in_mesh p256
		must "$1: the other node has caught up" q_all policy get
		check "$1: and renews that leaf" renew "$T/renewed" "$T/p256" west
	else
		expect 1 "$1: it does not sign for the mesh" 'issuer .* does not work with Istio' in_mesh p256
		check "$1: which goes on to the other node" request "$T/p256" "$workload" --server "$(servers east,west)"
	fi
}

expect 2 "no issuer leaves the mesh by accident" 'add --not-for-istio' rotate ed25519
expect 0 "a rotation to P-384 warns" 'warning: P-384' rotate p384
for kind in p384 rsa2048 rsa3072 rsa4096; do switch "$kind"; done
quorate-load --server "${ADDR[east]}:8443" --root "$T/admin/root.pem" --token "$workload" \
	--connections 8 --streams 100 --retry-ms 100 --seconds 8 --json >"$T/load.json"
echo "# $(jq -c 'del(.per_second)' "$T/load.json")"
check "a slow issuer that is overrun sends clients on, and gives the others theirs" \
	holds '.acknowledged > 50' <"$T/load.json"
switch ed25519 --not-for-istio
expect 1 "nor does the last issuer that is left to the mesh end" \
	'last one that issues Istio workload certificates' q issuer retire west
if [ -n "$mixed" ]; then
	expect 1 "ML-DSA waits until every node has it" 'west.*OpenSSL 3.5' rotate mldsa44 --not-for-istio
	must "the other node is upgraded" restart west
fi
if has_ml_dsa; then
	for n in 44 65 87; do switch mldsa$n --not-for-istio; done
	check "a node joins by such an issuer" node_join south
fi
if [ -n "$mixed" ]; then
	node_stop south
	LD_LIBRARY_PATH='' expect 1 "it does not run without ML-DSA" 'OpenSSL 3.5' timeout 20 quorated --data "$T/south"
	node_start south
	must "and goes on with it" node_wait south
fi
switch p256
is_so() { # cluster jq-condition
	status_of east ".members[] | select(.cluster == \"$1\") | $2"
}
has_ml_dsa || must "a third node joins" node_join south
must "and issues" wait_for 30 is_so south '.issuing and .state == "voter"'
must "the second leaves the mesh" q issuer rotate west --passphrase-file "$T/passphrase" --key ed25519 --not-for-istio
must "and serves doors only" wait_for 20 is_so west .doors_only
node_kill south
must "the third is away" wait_for 20 is_so south '.reachable | not'
expect 1 "so the first does not leave it by accident" 'use --force' rotate ed25519 --not-for-istio
node_start south
must "the third is back" node_wait south
all_leave=(q issuer rotate --passphrase-file "$T/passphrase" --key ed25519 --not-for-istio)
expect 1 "not all leave the mesh by accident" 'use --force' "${all_leave[@]}"
check "but on purpose" "${all_leave[@]}" --force
check "the nodes judged all alike" wait_for 10 heads_equal east,west

if has_ml_dsa; then
	cd "$T" || exit 1
	must "a second administrator" q operator add bob --new bob
	must "both must sign" q_all policy set --admin-signatures 2
	must "an ML-DSA issuer is requested while every node answers" \
		fails_with 'approval required' rotate mldsa44 --not-for-istio --force
	must "and signed" q sign order-*.pem --yes --identity bob
	must "the third node stops" node_stop south
	must "the others have a quorum" wait_for 20 status_of east .quorum
	expect 1 "a new request needs that node's answer" 'every node must support ML-DSA' rotate mldsa65 --not-for-istio --force
	check "the waiting one does not" q submit order-*.pem
fi
finish
