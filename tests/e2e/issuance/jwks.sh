#!/bin/bash
# An operator registers key sets in which some keys cannot be used.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1

base64url() {
	basenc --base64url --wrap=0 | tr -d =
}

# shellcheck disable=SC2317 # check calls it
algorithms_are() { # JSON array
	q cluster list -o json | holds "[.[0].keys[].alg] == $1"
}

must "a trust domain at level 6" domain_new east --level 6
must "east has an RSA key" cluster_keys east
openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-521 |
	openssl pkey -pubout -outform DER | tail -c 132 >point
jq -n --arg x "$(head -c 66 point | base64url)" --arg y "$(tail -c 66 point | base64url)" \
	'{keys: [{kty: "EC", crv: "P-521", x: $x, y: $y}]}' >es512.jwks
jq -s '{keys: map(.keys[])}' es512.jwks tokens/east.jwks >both.jwks
jq '.keys += [{kty: "OKP", crv: "Ed25519", x: "AA"}]' tokens/east.jwks >unknown.jwks
jq '.keys += [{kty: "RSA", e: "AQAB"}]' tokens/east.jwks >damaged.jwks

expect 0 "an unknown key is skipped with a warning" 'Warning: unknown.jwks.*key 2: unsupported' \
	q cluster set-jwks east --jwks unknown.jwks
check "the other key verifies tokens" request cart "$(token east shop cart)"
expect 1 "a damaged key refuses the file" 'damaged.jwks: key 2: "n" is missing' \
	q cluster set-jwks east --jwks damaged.jwks
echo 'clusters: {east: {jwks: unknown.jwks}}' >unknown.yaml
expect 1 "declared settings skip no key" 'key 2: unsupported.*remove it from the file' \
	q apply -f unknown.yaml --dry-run

expect 1 "ES512 alone needs level 7" 'ES512.*quorate upgrade finalize' \
	q cluster set-jwks east --jwks es512.jwks
expect 0 "beside another key it is skipped" 'Warning: .*ES512.*quorate upgrade finalize' \
	q cluster set-jwks east --jwks both.jwks
check "and only that other key is registered" algorithms_are '["RS256"]'
must "the upgrade is finalized" q upgrade finalize
check "then there is no warning" prints_no Warning q cluster set-jwks east --jwks both.jwks
check "and both keys are registered" algorithms_are '["ES512", "RS256"]'
must "the log is saved" q snapshot save log.saved
check "it verifies offline" q log verify --all log.saved --root admin/root.pem
finish
