#!/bin/bash
# Every request by every kind of caller: the tables of docs/access.md.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
page=$ROOT/docs/access.md
callers=$(awk -F' *[|] *' 'NF == 4 && $2 ~ /^[a-z]/ && $2 != "caller" { print $2 }' "$page")
grep '^| [0-9]' "$page" | tr -d '|`,' >"$T/rows"

routes() { # of the code: METHOD PATH
	local f
	for f in $(grep -l '^static const struct route ' "$ROOT"/src/front/*.c); do
		grep -v '^#include' "$f" | ${CC:-cc} -E -P - | tr -s ' \t\n' ' ' | sed 's/" "//g' |
			grep -oE '\{HTTP1_[A-Z]+, "[^"]*"|\{"/[a-z]+\.[^"]*"'
	done | sed 's/^{"/POST /; s/^{HTTP1_//; s/[",]//g' | sort
}
same "the table has each route, and no other" "" \
	"$(diff <(routes) <(awk '{ print $2, $3 }' "$T/rows" | sort))"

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
	q_all profile set vault --account shop/cart &&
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
must "a node" domain_new east
must "its cluster has keys" cluster_keys east
must "and there are all those callers" callers_make
printf '\0\0\0\0\0' >"$T/frame"

# ---- Requests ----

# As a part of curl's configuration.  A body is as good as it takes to get in.
ask() { # who port method path
	local secret= scheme=http role=vault path=$4
	[ ! -e "$1/secret" ] || read -r secret <"$1/secret"
	[[ $2 != 844? ]] || scheme=https
	[[ $path != */est/* ]] || role=est
	printf '%s\n' "url $scheme://${ADDR[east]}:$2${path//\*/$role}" "cacert $T/admin/root.pem" 'noproxy *' \
		'max-time 20' 'output /dev/null' silent "write-out \"$1 %{http_code} %header{grpc-status}\\n\""
	[ ! -e "$1/cert.pem" ] || printf '%s\n' "cert $1/cert.pem" "key $1/key.pem"
	if [ -n "$secret" ] && [ $role = est ]; then
		echo "user $1:$secret"
	elif [ -n "$secret" ]; then
		printf 'header "%s"\n' "Authorization: Bearer $secret" "X-Vault-Token: $secret"
	fi
	if [ "$2" = 8443 ]; then
		printf '%s\n' http2 'header "Content-Type: application/grpc"' "data-binary @$T/frame"
	elif [ "$3" = GET ]; then
		echo head # one answer has no end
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
done <"$T/rows"
finish
