# shellcheck shell=bash
# A minimal ACME client (RFC 8555) for accounts and orders, made of openssl, curl
# and jq.  An account is a folder with key.pem (RSA) and url.  Needs tests/lib.sh.

base64url() {
	basenc --base64url -w0 | tr -d =
}

acme_jwk() { # account
	local modulus
	modulus=$(openssl rsa -in "$1/key.pem" -noout -modulus) || return
	jq -nc --arg n "$(basenc --base16 -d <<<"${modulus#*=}" | base64url)" \
		'{e: "AQAB", kty: "RSA", n: $n}'
}

acme_jws() { # header payload option-of-openssl-dgst...
	local header payload signature
	header=$(printf %s "$1" | base64url)
	payload=$(printf %s "$2" | base64url)
	signature=$(printf %s "$header.$payload" |
		openssl dgst -sha256 -binary "${@:3}" | base64url)
	printf '{"protected":"%s","payload":"%s","signature":"%s"}' \
		"$header" "$payload" "$signature"
}

header_of() { # name: reads HTTP headers
	tr -d '\r' | sed -n "s/^$1: //Ip"
}

# Prints the answer and leaves its headers in ACCOUNT/headers.
acme_post() { # node account path payload
	local signer header nonce
	nonce=$(https "$1" /acme/new-nonce -I | header_of replay-nonce)
	if [ "$3" = /acme/new-account ]; then
		signer="{\"jwk\": $(acme_jwk "$2")}"
	else
		signer="{\"kid\": \"$(<"$2/url")\"}"
	fi
	header=$(jq -c --arg nonce "$nonce" --arg url "https://$(at "$1")$3" \
		'. + {alg: "RS256", nonce: $nonce, url: $url}' <<<"$signer")
	https "$1" "$3" -D "$2/headers" -H 'Content-Type: application/jose+json' \
		-d "$(acme_jws "$header" "$4" -sign "$2/key.pem")"
}

acme_register() { # node account binding-file [JSON with more fields]
	local kid key binding
	kid=$(sed -n 's/^EAB_KID=//p' "$3")
	key=$(sed -n 's/^EAB_HMAC_KEY=\([^=]*\).*/\1=/p' "$3" |
		basenc --base64url -d | basenc --base16 -w0)
	mkdir -p "$2" && openssl genrsa -out "$2/key.pem" 2048 || return
	binding=$(acme_jws \
		"{\"alg\":\"HS256\",\"kid\":\"$kid\",\"url\":\"https://$(at "$1")/acme/new-account\"}" \
		"$(acme_jwk "$2")" -mac HMAC -macopt "hexkey:$key")
	acme_post "$1" "$2" /acme/new-account \
		"$(jq -c --argjson binding "$binding" '.externalAccountBinding = $binding' <<<"${4:-"{}"}")" &&
		header_of location <"$2/headers" >"$2/url"
}

acme_account() { # node account [payload]: reads or updates it
	acme_post "$1" "$2" "/acme/account/$(sed 's|.*/||' "$2/url")" "${3-}"
}

# Its path goes to ACCOUNT/order.  No challenge is started, so no node dials.
acme_order() { # node account name
	acme_post "$1" "$2" /acme/new-order \
		"{\"identifiers\":[{\"type\":\"dns\",\"value\":\"$3\"}]}" &&
		header_of location <"$2/headers" | sed 's|^https://[^/]*||' >"$2/order"
}
