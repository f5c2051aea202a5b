#!/bin/bash
# A malformed second name in a CSR reaches no certificate, whichever way the CSR comes in.
# tests/mesh/pods.sh has pod certificates, and tests/unit/front/test_https.c has joins.
# shellcheck disable=SC2317 # functions that check calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/second_names.sh
. "$ROOT/tests/second_names.sh"
# shellcheck source=tests/releases/acme.sh
. "$ROOT/tests/releases/acme.sh"
world_new
cd "$T" || exit 1
URI=URI:$(identity shop cart) DNS=DNS:cart.shop.example RESOLVER=$NET.100

# ---- Each sends the CSR in a folder, and writes chain.pem there or prints the refusal ----

by_istio() { grpc_request "$1" east -H "authorization: Bearer $(<"$cart")"; }
by_istio_renewal() { grpc_request "$1" east --cert workload/chain.pem --key workload/key.pem; }
by_vault() { vault_sign east "$1" "$(<web.secret)" sign/web; }
by_vault_ca() { vault_sign east "$1" "$(<spire.secret)" root/sign-intermediate; }

post() { # folder path content-type option-of-curl...
	https east "$2" -H "Content-Type: $3" -o "$1/answer" "${@:4}" || { cat "$1/answer" && return 1; }
}
by_ejbca() {
	post "$1" /ejbca/ejbca-rest-api/v1/certificate/pkcs10enroll application/json \
		--cert robot/cert.pem --key robot/key.pem -d "$(jq -Rs '{certificate_request: .}' "$1/csr.pem")" &&
		jq -r .certificate "$1/answer" | base64 -d | openssl x509 -inform DER -out "$1/chain.pem"
}
est() { # folder operation option-of-curl...
	post "$1" "/.well-known/est/web/$2" application/pkcs10 -d "$(base64 -w0 "$1/csr.der")" "${@:3}" &&
		base64 -di "$1/answer" | openssl pkcs7 -inform DER -print_certs -out "$1/chain.pem"
}
by_est() { est "$1" simpleenroll -u "script:$(<web.secret)"; }
by_est_renewal() { est "$1" simplereenroll --cert device/chain.pem --key device/key.pem; }

digest() { printf %s "$1" | openssl dgst -sha256 -binary | base64url; }
acme() { acme_post east account "/${1#https://*/}" "${2-}"; } # URL [payload]
order_is_ready() {
	local challenge proof
	acme_order east account "${DNS#*:}" >order.json &&
		challenge=$(acme "$(jq -r '.authorizations[0]' order.json)" | holds '.challenges[] | select(.type == "dns-01")') &&
		proof=$(digest "$(jq -r .token <<<"$challenge").$(digest "$(acme_jwk account)")") &&
		curl -sS --noproxy '*' "http://$RESOLVER:8055/set-txt" \
			-d "{\"host\": \"_acme-challenge.${DNS#*:}.\", \"value\": \"$proof\"}" &&
		acme "$(jq -r .url <<<"$challenge")" '{}' | holds '., .status == "valid"'
}
# A refusal leaves the order ready for the next CSR.
by_acme() {
	[ -e order.json ] || order_is_ready || return
	acme "$(jq -r .finalize order.json)" "{\"csr\": \"$(base64url <"$1/csr.der")\"}" >"$1/answer" ||
		{ cat "$1/answer" && return 1; }
	rm order.json && acme "$(jq -r .certificate "$1/answer")" >"$1/chain.pem"
}

# ---- What must come of it ----

# Nothing, if the request is granted.
reason() { # malformation first-name
	case $1/$2 in
	comma/URI:*) echo "other than the caller's identity|SPIFFE ID must be a Kubernetes name|must have exactly one name" ;;
	nul/URI:*) echo 'URI name is empty or holds a NUL' ;;
	comma/* | dns_comma/*) echo 'DNS name in it is empty or holds a comma' ;;
	nul/* | dns_nul/*) echo 'DNS name 1 is not valid|not a valid host name|must have exactly one name' ;;
	overrun/* | unknown_tag/* | second_extension/*) echo 'alternative names are malformed' ;;
	second_attribute/URI:*) echo "other than the caller's identity|several URIs" ;;
	second_attribute/*) echo 'does not allow the workload kube-system/hidden' ;;
	after_request/*) echo 'DER data at byte [0-9]+ is truncated or damaged|not a PKCS #10 request' ;;
	esac
}
gives_only() { # way folder name
	rm -f "$2/chain.pem" && "by_$1" "$2" && has_only_name "$2/chain.pem" "$3"
}
try_all() { # way first-name
	local m why csr
	for m in "${MALFORMATIONS[@]}"; do
		why=$(reason "$m" "$2") csr=${2//[:\/]/-}/$m
		[ -e "$csr" ] || malformed_csr "$csr" "$m" "$2"
		if [ -n "$why" ]; then
			check "$1, ${2%%:*}, $m: it is refused" fails_with "$why" "by_$1" "$csr"
		else
			check "$1, ${2%%:*}, $m: the certificate has only the first name" gives_only "$1" "$csr" "$2"
		fi
	done
}

profiles_new() {
	q profile set carts --account shop/cart --dns '*.shop.example' &&
		q profile set web --protocol "$(paste -sd, <<<"$protocols")" --dns '*.shop.example' --workload 'shop/*' &&
		q policy set --delegated-ttl 24h &&
		q profile set spire --protocol vault --usage ca && q profile admit spire script --new-secret spire.secret &&
		q profile admit web script --new-secret web.secret && q profile admit web servers --new-binding binding &&
		foreign_cert robot && q_all profile admit web robot --cert robot/cert.pem &&
		q issuer rotate --passphrase-file passphrase
}

# A new protocol fails here until it has a function by_NAME.
protocols=$(sed -n 's/^\tENROLLMENT([A-Z0-9_]*, *\([a-z0-9_]*\),.*/\1/p' "$ROOT/src/base/protocols.def")
must "protocols.def lists the protocols" grep -x acme <<<"$protocols"
must "a node" domain_new east --set "acme.resolver=$RESOLVER" --set acme.resolver_port=5053
must "it accepts service-account tokens" cluster_keys east
must "every protocol has a client" profiles_new
cart=$(token east shop cart)

must "a workload has a certificate" request workload "$cart"
try_all istio "$URI"
try_all istio_renewal "$URI"
for protocol in $protocols; do
	[ "$protocol" = acme ] || try_all "$protocol" "$URI"
done
malformed_csr spire none "URI:spiffe://$TRUST_DOMAIN"
must "the new issuer signs a subordinate CA" wait_for 20 by_vault_ca spire
try_all vault_ca "URI:spiffe://$TRUST_DOMAIN"
malformed_csr device none "$URI"
must "a device has a certificate from EST" by_est device
try_all est_renewal "$URI"

if command -v pebble-challtestsrv >/dev/null; then
	"${TIED[@]}" pebble-challtestsrv -dns01 "$RESOLVER:5053" -management "$RESOLVER:8055" \
		-http01 '' -https01 '' -tlsalpn01 '' >log/dns 2>&1 &
	must "a name server" wait_for 10 port_open "$RESOLVER" 8055
	must "an ACME account" acme_register east account binding
	try_all acme "$DNS"
else
	echo "skip ACME: pebble is not installed"
fi
finish
