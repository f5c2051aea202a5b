#!/bin/bash
# cert-manager's controllers before a real API server, with the Issuers of
# docs/protocols/vault.md, and by ACME.  MANY=1000: then so many Certificates at once, by us and by its
# own CA issuer, and whose time that is.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/../lib.sh"
peers_need cert-manager
world_new
kc() {
	kubectl --context east --namespace shop "$@"
}

must "a cluster" cluster_for_node east --set tokenReview=true
must "with a node" domain_new east "${kubernetes[@]}"
must "a second one" node_join west
must "and a third" node_join south
k east GET /openid/v1/jwks >"$T/jwks"
must "its tokens are taken" q cluster set-jwks east --jwks "$T/jwks"
must "it has cert-manager's kinds" kc create -f "$PEER/cert-manager-crds/"
must "and serves them" wait_for 30 kc wait crd --all --for condition=Established
must "a namespace" kc create namespace shop
kc config view --minify --raw >"$T/kubeconfig"
"${TIED[@]}" cert-manager -kubeconfig "$T/kubeconfig" >"$T/log/cert-manager" 2>&1 &
PID["cert-manager"]=$!

foreign_cert "$T/robot"
must "a profile" q profile set ingress --door vault --account shop/quorate-issuer --dns '*.shop.example'
must "with a secret" q profile admit ingress script --new-secret "$T/secret"
must "and a certificate" q_all profile admit ingress robot --cert "$T/robot/cert.pem"
must "the cluster has the one" kc create secret generic quorate --from-file "secret=$T/secret"
must "the other" kc create secret tls robot --cert "$T/robot/cert.pem" --key "$T/robot/key.pem"
must "and the root" kc create secret generic quorate-root --from-file "ca.crt=$T/admin/root.pem"

# The first block of YAML on that page, for this trust domain.
example() { # page
	awk '/^```/ && on { exit } on; /^```yaml/ { on = 1 }' "$ROOT/docs/$1" |
		sed "s/ca.corp.example:8444/$(at east)/; s/corp.example/$TRUST_DOMAIN/"
}
issuer() { # name YAML-of-its-spec
	printf '%s\n' 'apiVersion: cert-manager.io/v1' 'kind: Issuer' "metadata: {name: $1}" "spec: ${2//[$'\t\n']/ }" |
		kc apply -f - && kc wait "issuer/$1" --for condition=Ready --timeout 60s
}
vault() { # name YAML-of-its-auth
	issuer "$1" "{vault: {server: 'https://$(at west)', path: pki/sign/ingress,
		caBundleSecretRef: {name: quorate-root}, auth: $2}}"
}
certificate() { # name issuer [JSON members of its spec]
	echo "{\"apiVersion\":\"cert-manager.io/v1\",\"kind\":\"Certificate\",\"metadata\":{\"name\":\"$1\"},
		\"spec\":{\"secretName\":\"$1\",\"dnsNames\":[\"$1.shop.example\"],\"issuerRef\":{\"name\":\"$2\"}${3:+,$3}}}"
}
# Its Secret has a chain to our root, and the log has the certificate.
issued() { # name [revision]
	local d=$T/got/$1
	mkdir -p "$d"
	kc wait "certificate/$1" --for "jsonpath={.status.revision}=${2:-1}" --timeout 90s ||
		{ tail "$T/log/cert-manager"; return 1; }
	kc get secret "$1" -o json | jq -j '.data["tls.crt"] | @base64d' | cat - "$T/admin/root.pem" >"$d/chain.pem" &&
		chain_verify "$d" && q cert show "$(serial_of "$d/leaf.pem")"
}
gets() { # as certificate
	certificate "$@" | kc create -f - && issued "$1"
}
says() { # kind pattern
	kc get "$1" -o json | grep -E "$2"
}

# ---- Its Vault issuer ----

must "the example of docs/protocols/vault.md" kc apply -f <(example protocols/vault.md)
expect 0 "gives a certificate, to the account" "requested by +$(identity shop quorate-issuer)" issued www
same "ca.crt is the root" "$(cat "$T/admin/root.pem")" "$(kc get secret www -o json | jq -j '.data["ca.crt"] | @base64d')"
must "an Issuer with appRole" vault approle \
	'{appRole: {path: approle, roleId: ingress, secretRef: {name: quorate, key: secret}}}'
expect 0 "gives one" 'how +secret' gets a approle '"commonName":"a.shop.example"'
must "one with a certificate" vault cert '{clientCertificate: {secretName: robot}}'
expect 0 "too" 'how +key' gets b cert '"usages":["server auth"],"privateKey":{"algorithm":"ECDSA","size":384}'
must "one with a fixed token" vault fixed '{tokenSecretRef: {name: quorate, key: secret}}'
check "too" gets c fixed
certificate x.y fixed | kc create -f - >/dev/null
check "a refusal stands in the request" wait_for 30 says certificaterequests 'does not allow the name x.y.shop.example'

# ---- Its ACME issuer: of an address, and its solver runs here, on port 80 ----

solver() {
	# shellcheck disable=SC2046 # words
	"${TIED[@]}" cert-manager $(kc get pods -o json | jq -r '.items[0].spec.containers[0].args[]') \
		--listen-port=80 >"$T/log/solver" 2>&1 &
}
must "a profile for ACME" q profile set acme --door acme --ip "$NET.100"
must "with a binding" q_all profile admit acme cert-manager --new-binding "$T/binding"
must "which the cluster has" kc create secret generic binding --from-env-file "$T/binding"
must "and an account for pods" kc create serviceaccount default
must "an Issuer registers" issuer acme "{acme: {server: 'https://$(at south)/acme/directory',
	caBundle: $(base64 -w 0 "$T/admin/root.pem"), privateKeySecretRef: {name: account},
	externalAccountBinding: {keyID: '$(sed -n s/EAB_KID=//p "$T/binding")', keySecretRef: {name: binding, key: EAB_HMAC_KEY}},
	solvers: [{http01: {ingress: {}}}]}}"
certificate ordered acme | jq --arg ip "$NET.100" '.spec |= del(.dnsNames) + {ipAddresses: [$ip]}' | kc create -f - >/dev/null
must "it orders, and makes a solver's pod" wait_for 30 says pods acmesolver
solver
expect 0 "and gets the certificate" 'door +acme' issued ordered

# ---- Renewal ----

# Two minutes of its life are before it is signed: a third is left in 20 s.
must "short lives" q_all profile set ingress --ttl-max 90s
must "and the API server is asked about each token" q_all cluster set east --token-check review
must "such a certificate" gets brief quorate
first=$(serial_of "$T/got/brief/leaf.pem")
check "is renewed by the clock" issued brief 2
unlike "and is another one" "$first" "$(serial_of "$T/got/brief/leaf.pem")"
must "as before" q_all profile set ingress --ttl-max 0
must "all of it" q_all cluster set east --token-check keys

# ---- Its default lifetime ----

must "a shared issuer" q issuer share --passphrase-file "$T/passphrase"
must "and a long-lived profile" q_all profile set ingress --ttl-max 398d
must "a Certificate without a duration" gets plain quorate
same "has 90 days" 90 "$(openssl x509 -in "$T/got/plain/leaf.pem" -noout -dates | cut -d= -f2 |
	date -f - +%s | xargs | awk '{ print int(($2 - $1) / 86400) }')"
must "as before" q_all profile set ingress --ttl-max 0

# ---- Many ----

cpu_s() { # process...: theirs and their children's
	local p
	for p; do cat $(printf '/proc/%s/stat ' "${PID[$p]}" $(pgrep -P "${PID[$p]}")); done |
		awk -v hz="$(getconf CLK_TCK)" '{ t += $14 + $15 } END { print t / hz }'
}
spent() {
	echo "[$(now_ms), $(cpu_s cert-manager), $(cpu_s api-east etcd), $(cpu_s "${NODES[@]}")]"
}
many() { # issuer key
	local i before name=$1-${2,,}
	for ((i = 0; i < MANY; i++)); do
		certificate "$name-$i" "$1" "\"privateKey\":{\"algorithm\":\"$2\"}"
	done >"$T/many"
	before=$(spent)
	kc create --validate=false -f "$T/many" >/dev/null &
	same "$MANY Certificates by $1 have their Secrets" "$MANY" "$(grep -c -m "$MANY" "^secret/$name-" < <(
		timeout 900 kubectl --context east -n shop get secrets --field-selector type=kubernetes.io/tls -o name --watch))"
	jq -rn --argjson a "$before" --argjson b "$(spent)" '[range(4) | $b[.] - $a[.]] | .[0] /= 1000 | map(. * 10 | round / 10)
		| "# '"$1, $2"': \(.[0]) s; CPU seconds of cert-manager \(.[1]), API server and etcd \(.[2]), three nodes \(.[3])"'
}
if [ -n "${MANY-}" ]; then
	kc delete certificates --all >/dev/null
	must "its own CA issuer, which asks nobody" issuer own '{ca: {secretName: robot}}'
	for run in ${RUNS:-quorate:ECDSA own:ECDSA quorate:RSA}; do many "${run%:*}" "${run#*:}"; done
fi
finish
