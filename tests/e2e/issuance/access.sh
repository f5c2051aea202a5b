#!/bin/bash
# Every request by every kind of caller: the tables of docs/reference/access-matrix.md.
# Each caller presents its credentials in every place where any request accepts them.
# A route that the page lacks fails the test.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/endpoints.sh
. "$ROOT/tests/endpoints.sh"
world_new
page=$ROOT/docs/reference/access-matrix.md
callers=$(awk -F' *[|] *' 'NF == 4 && $2 ~ /^[a-z]/ && $2 != "caller" { print $2 }' "$page")
grep '^| [0-9]' "$page" | tr -d '|`,' >"$T/rows"

routes() { # of the code: METHOD PATH
	local f
	for f in $(grep -rl --include='*.c' '^static const struct route ' "$ROOT/src/front"); do
		grep -v '^#include' "$f" | ${CC:-cc} -E -P - | tr -s ' \t\n' ' ' | sed 's/" "//g' |
			grep -oE '\{HTTP1_[A-Z]+, "[^"]*"|\{"/[a-z]+\.[^"]*"'
	done | sed 's/^{"/POST /; s/^{HTTP1_//; s/[",]//g' | sort
}
alike "the table has each route, and no other" "$(routes)" \
	"$(awk '{ print $2, $3 }' "$T/rows" | sort)"

# ---- Callers: a folder each, with cert.pem and key.pem, a secret, or both ----

callers_make() {
	local who door
	mkdir "$T/c" && cd "$T/c" && xargs mkdir <<<"$callers" || return
	foreign_cert stranger && echo qs.guess >stranger/secret || return
	cp "$(token east shop cart)" workload/secret && request workload workload/secret &&
		cp workload/{chain,cert}.pem || return
	for who in auditor revoker admin; do
		[ $who = admin ] || q operator add $who --new "$T/$who" --role $who || return
		cp "$T/$who/operator.pem" $who/cert.pem && cp "$T/$who/operator.key" $who/key.pem
	done
	for door in vault ejbca est; do
		foreign_cert $door-key && q profile set $door --door $door --dns '*.example' &&
			q profile admit $door key --cert $door-key/cert.pem || return
		[ $door = ejbca ] || q profile admit $door secret --new-secret $door-secret/secret || return
	done
	q_all profile set vault --account shop/cart --ocsp http://ca.test &&
		cp "$(token east shop cart --aud "spiffe://$TRUST_DOMAIN")" vault-account/secret &&
		post vault-key /v1/auth/cert/login {} | holds .auth.client_token >vault-token/secret &&
		post admin /v1/page {} | holds .code >link/secret &&
		post admin /v1/visit "$(post admin /v1/page {})" | holds .visit >visit/secret &&
		csr est-device /CN=device.example '' &&
		post est-key /.well-known/est/simpleenroll "$(sed /^-/d est-device/csr.pem)" pkcs10 |
		base64 -d | openssl pkcs7 -inform der -print_certs -out est-device/cert.pem
}
post() { # who path body [type]
	https east "$2" --cert "$1/cert.pem" --key "$1/key.pem" -H "Content-Type: application/${4:-json}" -d "$3"
}
b64() {
	basenc --base64url -w 0 | tr -d =
}
jws() { # members-of-its-header payload option of openssl dgst...
	local header payload
	header=$(echo "{$1}" | b64) payload=$(echo "$2" | b64)
	printf '{"protected":"%s","payload":"%s","signature":"%s"}' "$header" "$payload" \
		"$(echo -n "$header.$payload" | openssl dgst -sha256 -binary "${@:3}" | b64)"
}
acme_signed() { # key path who-signs payload
	jws "$(printf '"alg":"RS256","nonce":"%016x%08x%08x","url":"https://%s%s",%s' \
		"$EPOCHSECONDS" "$SRANDOM" "$SRANDOM" "${ADDR[east]}:8444" "$2" "$3")" "$4" -sign "$1"
}
acme_account_make() {
	local jwk binding path=/acme/new-account
	# shellcheck disable=SC1091 # it is made here
	q profile set acme --door acme --dns '*.example' && q_all profile admit acme all --new-binding binding &&
		. ./binding && openssl genrsa -out own.key && openssl genrsa -out other.key || return
	jwk="{\"kty\":\"RSA\",\"e\":\"AQAB\",\"n\":\"$(openssl rsa -in own.key -noout -modulus |
		cut -d= -f2 | basenc --base16 -d | b64)\"}"
	binding=$(jws "\"alg\":\"HS256\",\"kid\":\"$EAB_KID\",\"url\":\"https://$(at east)$path\"" "$jwk" \
		-mac HMAC -macopt "hexkey:$(basenc --base64url -d <<<"$EAB_HMAC_KEY=" | basenc --base16)")
	kid=$(https east $path -H 'Content-Type: application/jose+json' -o /dev/null -w '%header{location}' \
		-d "$(acme_signed own.key $path "\"jwk\":$jwk" "{\"externalAccountBinding\":$binding}")")
}
must "a web certificate" endpoints_for east
must "a node" domain_new east "${ENDPOINTS[@]}"
cat "$T/admin/root.pem" "$T/web-ca.pem" >"$T/roots.pem"
must "its cluster has keys" cluster_keys east
must "and there are all those callers" callers_make
must "an account of ACME too" acme_account_make
printf '\0\0\0\0\0' >"$T/frame"

# ---- Requests ----

# As a part of curl's configuration.  A body is as good as it takes to get in.
ask() { # who port method path
	local secret= scheme=http role=vault path=$4
	[ ! -e "$1/secret" ] || read -r secret <"$1/secret"
	[[ $2 != 844? ]] || scheme=https
	[[ $path != */est/* ]] || role=est
	[[ $path != /acme/* ]] || role=${kid##*/}
	printf '%s\n' "url $scheme://${ADDR[east]}:$2${path//\*/$role}" "cacert $T/roots.pem" 'noproxy *' \
		'max-time 20' 'output /dev/null' silent "write-out \"$1 %{http_code} %header{grpc-status}\\n\""
	[ ! -e "$1/cert.pem" ] || printf '%s\n' "cert $1/cert.pem" "key $1/key.pem"
	if [ -n "$secret" ] && [ "$role" = est ]; then
		echo "user $1:$secret"
	elif [ -n "$secret" ]; then
		printf 'header "%s"\n' "Authorization: Bearer $secret" "X-Vault-Token: $secret"
	fi
	if [ "$2" = 8443 ]; then
		printf '%s\n' http2 'header "Content-Type: application/grpc"' "data-binary @$T/frame"
	elif [ "$3" = GET ]; then
		echo head # one answer has no end
	elif [[ $path = /acme/* ]]; then
		[ "$1" = acme-account ] && secret=own.key || secret=other.key
		echo 'header "Content-Type: application/jose+json"'
		echo "data $(acme_signed $secret "${path//\*/$role}" "\"kid\":\"$kid\"" {})"
	else
		printf '%s\n' "request $3" 'header "Content-Type: application/json"'
		printf 'data {"role":"vault","jwt":"%s","secret_id":"%s","code":"%s"}\n' "$secret" "$secret" "$secret"
	fi
	echo next
}

gets_in() { # port method path: who does
	local who
	for who in $callers; do ask "$who" "$@"; done | sed '$d' | curl -K - |
		awk '$2 == 0 || $2 == 405 || $2 >= 500 { print $1 "=" $2; next }
			$2 != 401 && $2 != 403 && $3 != 7 && $3 != 16 { print $1 }' | xargs
}

while read -r port method path who; do
	same "$port $method $path: $who" "$(xargs <<<"${who/anybody/$callers}")" "$(gets_in "$port" "$method" "$path")"
done < <(grep -v revoke-self "$T/rows" && grep revoke-self "$T/rows") # it ends the caller vault-token
finish
