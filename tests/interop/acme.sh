#!/bin/bash
# The door acme, with certbot, lego, uacme, Caddy and Go's client: docs/protocols/acme.md.
# ORDER_SECONDS=10: only how many orders three nodes complete, three times.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/releases/acme.sh
. "$ROOT/tests/releases/acme.sh"
need_go acme
world_new
must "Go's client builds" go build -C "$ROOT/tests/interop/outside" -mod=readonly \
	-buildvcs=false -o "$B/interop/" ./acme ./ari
host=$NET.100 # every name's
where=(--set "acme.resolver=$host" --set acme.resolver_port=5053 --set acme.http_port=5002 --set acme.tls_port=5001)
must "a trust domain" domain_new east "${where[@]}"
must "a second node" node_join west "${where[@]}"
must "and a third" node_join south "${where[@]}"
must "a profile" q profile set web --door acme --dns '*.shop.example' --wildcards yes --ip "$host"
must "with a binding" q_all profile admit web servers --new-binding "$T/binding"
set -a
# shellcheck disable=SC1091 # it was just made
. "$T/binding"
set +a
check "of which no node has either half" no_match -rlF -e "$EAB_KID" -e "$EAB_HMAC_KEY" "$T/east"
root=$T/admin/root.pem directory=https://$(at west)/acme/directory
by_go() {
	SSL_CERT_FILE=$root no_proxy='*' timeout 120 "$B/interop/acme" -servers "$(servers east,west,south)" -address "$host" "$@"
}
if [ -n "${ORDER_SECONDS-}" ]; then
	for _ in 1 2 3; do by_go -seconds "$ORDER_SECONDS" || not_ok "orders are completed"; done
	finish
fi

"${TIED[@]}" pebble-challtestsrv -dns01 "$host:5053" -management "$host:8055" -http01 '' -https01 '' \
	-tlsalpn01 '' -defaultIPv4 "$host" -defaultIPv6 '' >"$T/log/dns" 2>&1 &
must "a name server" wait_for 10 port_open "$host" 8055
cat >"$T/publish" <<EOF
#!/bin/sh
curl -sS --noproxy '*' http://$host:8055/set-txt \\
	-d "{\\"host\\":\\"_acme-challenge.\$CERTBOT_DOMAIN.\\",\\"value\\":\\"\$CERTBOT_VALIDATION\\"}"
EOF
chmod +x "$T/publish"

got() { # folder chain name
	mkdir -p "$T/$1" && cat "$2" "$root" >"$T/$1/chain.pem" && chain_verify "$T/$1" &&
		openssl x509 -in "$T/$1/leaf.pem" -noout -checkhost "$3" | grep 'does match'
}
# Its web server looks up its own address; attempts:0 keeps that query unsent.
by_certbot() {
	RES_OPTIONS=attempts:0 REQUESTS_CA_BUNDLE=$root no_proxy='*' certbot "$@" -n --server "$directory" --agree-tos \
		--register-unsafely-without-email --eab-kid "$EAB_KID" --eab-hmac-key "$EAB_HMAC_KEY" \
		--config-dir "$T/certbot" --work-dir "$T/certbot" --logs-dir "$T/certbot"
}
by_lego() {
	LEGO_CA_CERTIFICATES=$root no_proxy='*' lego --server "$directory" --path "$T/lego" --accept-tos \
		--email a@shop.example --eab --kid "$EAB_KID" --hmac "$EAB_HMAC_KEY" \
		--tls --tls.port "$host:5001" -d b.shop.example run
}
renews() { # folder now|later
	openssl x509 -in "$T/$1/leaf.pem" -outform der |
		SSL_CERT_FILE=$root no_proxy='*' "$B/interop/ari" "$directory" | grep -x "$2"
}

check "certbot, by http-01" by_certbot certonly --standalone --http-01-address "$host" --http-01-port 5002 -d a.shop.example
check "has its certificate" got a "$T/certbot/live/a.shop.example/fullchain.pem" a.shop.example
check "certbot, by dns-01" by_certbot certonly --manual --preferred-challenges dns \
	--manual-auth-hook "$T/publish" -d '*.shop.example'
check "has a wildcard" got any "$T/certbot/live/shop.example/fullchain.pem" any.shop.example
check "lego, by tls-alpn-01" by_lego
check "has its own" got b "$T/lego/certificates/b.shop.example.crt" b.shop.example

# uacme trusts only the system's CAs, so it gets a mount namespace with others.
by_uacme() {
	# shellcheck disable=SC2016 # of the inner shell
	no_proxy='*' unshare --map-root-user --mount sh -c \
		'mount --bind "$0" /etc/ssl/certs/ca-certificates.crt && exec uacme "$@"' "$root" \
		--acme-url "$directory" --confdir "$T/uacme" --type EC --yes --no-ocsp "$@"
}
cat >"$T/hook" <<EOF
#!/bin/sh
[ "\$2" = dns-01 ] && CERTBOT_DOMAIN=\$3 CERTBOT_VALIDATION=\$5 "$T/publish"
EOF
chmod +x "$T/hook"
check "uacme registers" by_uacme --eab "$EAB_KID:$EAB_HMAC_KEY" new
check "orders by dns-01" by_uacme --hook "$T/hook" issue u.shop.example
check "and has its certificate" got u "$T/uacme/u.shop.example/cert.pem" u.shop.example

same "a nonce comes with 204 by GET, and 200 by HEAD" "204 200" \
	"$(for head in '' -I; do https east /acme/new-nonce $head -o /dev/null -w '%{http_code}\n'; done | xargs)"
expect 0 "a new account has its binding" '"externalAccountBinding":\{"protected"' acme_register east "$T/own" "$T/binding"
expect 0 "reads the directory by POST-as-GET" '"newOrder"' acme_post east "$T/own" /acme/directory ''
check "and gets a nonce" acme_post east "$T/own" /acme/new-nonce ''
check "with 204" grep '^HTTP/1.1 204' "$T/own/headers"
at_url() { # url [payload]
	acme_post east "$T/own" "/${1#https://*/}" "${2-}"
}
orders=$(acme_account east "$T/own" | jq -r .orders)
same "it has no orders yet" '{"orders":[]}' "$(at_url "$orders")"
must "it makes one" acme_order east "$T/own" o.shop.example
same "which is listed" "https://$(at east)$(<"$T/own/order")" "$(at_url "$orders" | jq -r '.orders[]')"
expect 22 "for that account alone" 'another account' at_url "${orders%/*}/$(printf %032d 0)"
at_url "$(at_url "$(at_url "$orders" | jq -r '.orders[0]')" | jq -r '.authorizations[0]')" |
	jq '.challenges[] | select(.type == "dns-01")' >"$T/challenge"
digest() { openssl dgst -sha256 -binary | base64url; }
CERTBOT_DOMAIN=o.shop.example CERTBOT_VALIDATION=$(printf %s.%s "$(jq -r .token "$T/challenge")" \
	"$(acme_jwk "$T/own" | tr -d '\n' | digest)" | digest) "$T/publish"
expect 0 "a valid challenge says since when" '"status":"valid","validated":"20' at_url "$(jq -r .url "$T/challenge")" '{}'
with_header() { # path members-of-the-header payload
	local header
	header=$(jq -c --arg nonce "$(https east /acme/new-nonce -I | header_of replay-nonce)" --arg url "https://$(at east)$1" \
		--arg kid "$(<"$T/own/url")" '{alg: "RS256", $nonce, $url, $kid} + . | del(.[] | nulls)' <<<"{$2}")
	https east "$1" -H 'Content-Type: Application/JOSE+JSON; charset=utf-8' -d "$(acme_jws "$header" "$3" -sign "$T/own/key.pem")"
}
while IFS='|' read -r what problem members; do
	expect 22 "new-account with $what" "acme:error:$problem" with_header /acme/new-account "$members" '{}'
done <<EOF
kid|malformed.*jwk and no kid|
a nonce that is not base64url|malformed.*not base64url|"nonce": "a+b="
an unknown nonce|badNonce|"nonce": "abc"
a short RSA key|badPublicKey|"kid": null, "jwk": {"kty": "RSA", "e": "AQAB", "n": "$(printf %0128d 0 | tr 0 '\377' | base64url)"}
EdDSA|badSignatureAlgorithm.*ES256|"kid": null, "alg": "EdDSA", "jwk": {"kty": "OKP", "crv": "Ed25519", "x": "AA"}
EOF
must "it is deactivated" acme_account east "$T/own" '{"status":"deactivated"}'
expect 22 "and then refused" 'acme:error:unauthorized.*401' acme_account east "$T/own"

# Debian's package would start a web server.
if (cd "$T" && online apt-get download -qq caddy && dpkg -x caddy*.deb caddy) 2>/dev/null; then
	printf '%s\n' '{' 'admin off' "default_bind $host" 'http_port 5002' 'https_port 5001' "acme_ca $directory" \
		"acme_ca_root $root" 'acme_eab {' "key_id $EAB_KID" "mac_key $EAB_HMAC_KEY" '}' '}' \
		c.shop.example 'respond hello' >"$T/Caddyfile"
	HOME=$T no_proxy='*' "${TIED[@]}" "$T/caddy/usr/bin/caddy" run --config "$T/Caddyfile" >"$T/log/caddy" 2>&1 &
	check "Caddy serves with one" wait_for 30 curl -fsS --noproxy '*' --max-time 5 --cacert "$root" \
		--resolve "c.shop.example:5001:$host" https://c.shop.example:5001
	kill $! && wait $!
else
	echo "skip Caddy: its package could not be fetched"
fi

check "a certificate is to be renewed later" renews a later
check "certbot revokes it" by_certbot revoke --cert-name a.shop.example --no-delete-after-revoke
check "everywhere" wait_for 15 is_revoked south "$T/a"
check "and then at once" renews a now
check "another one later" renews b later
must "its issuer rotates" q issuer rotate west --passphrase-file "$T/passphrase"
check "and then at once, too" wait_for 15 renews b now

disown "${PID[east]}"
by_go -kill "${PID[east]}" >"$T/claims" 2>&1 || not_ok "Go's client comes to its end"
cat "$T/claims"
FAILED=$((FAILED + $(grep -c '^not ok' "$T/claims")))
must "that node was killed" wait_for 5 node_gone east
node_start east
check "and finds its state whole" node_wait east
check "as the others'" wait_for 15 heads_equal east,west,south
must "the profile fixes a subject" q_all profile set web --subject O=Acme
directory=https://$(at south)/acme/directory must "a third node's certificate" by_lego
must "is there" got c "$T/lego/certificates/b.shop.example.crt" b.shop.example
expect 0 "with that subject" 'O = Acme, CN = b.shop.example' openssl x509 -in "$T/c/leaf.pem" -noout -subject
check "to be renewed later" wait_for 5 renews c later
must "its issuer is revoked" q issuer revoke south --passphrase-file "$T/passphrase"
check "and then at once" wait_for 5 renews c now
must "the binding is dismissed" q_all profile dismiss web servers
expect 1 "and its accounts with it" 'binding was removed' by_lego
finish
