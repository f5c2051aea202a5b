#!/bin/bash
# A shared issuer under a corporate root: an order by lego, and what OpenSSL, Go
# and quorate accept from a key of our own with the same extensions (ADR 92).
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
need_go shared_issuer
world_new
must "Go's verifier builds" go build -o "$B/interop/verify" "$ROOT/tests/lifecycle/verify.go"
must "the renewal client builds" go build -C "$ROOT/tests/interop/outside" -mod=readonly \
	-buildvcs=false -o "$B/interop/" ./ari
export no_proxy='*'
host=$NET.100 corporate=$T/corp/root/cert.pem phrase=(--passphrase-file "$T/passphrase")

# The active issuer's certificate, for our own key and under our own root.
imitate() {
	csr "$T/real" / DNS:a.shop.example && vault_sign east "$T/real" "$(cat "$T/secret")" sign/web &&
		csr "$T/own" / '' && foreign_cert "$T/top" &&
		openssl x509 -in "$T/real/issuer.pem" -key "$T/own/key.pem" -x509toreq -copy_extensions copy \
			-ext basicConstraints,keyUsage,extendedKeyUsage,nameConstraints |
		openssl x509 -req -copy_extensions copy -CA "$T/top/cert.pem" -CAkey "$T/top/key.pem" -out "$T/own/cert.pem"
}
forge() { # name
	csr "$T/forged" /O=forged "$1" && openssl x509 -req -in "$T/forged/csr.pem" -copy_extensions copy \
		-CA "$T/own/cert.pem" -CAkey "$T/own/key.pem" -out "$T/forged/leaf.pem" 2>/dev/null
}
by_openssl() { # name
	forge "$1" && openssl verify -CAfile "$T/top/cert.pem" -untrusted "$T/own/cert.pem" "$T/forged/leaf.pem"
}
by_go() { # the last one; Go asks for CRLs only once a chain has passed
	cat "$T/forged/leaf.pem" "$T/own/cert.pem" |
		jq -Rs --rawfile roots "$T/top/cert.pem" '{$roots, chains: [.], time: now | ceil}' | "$B/interop/verify"
}
accepted() { # name...
	for name; do
		check "OpenSSL accepts $name" by_openssl "$name"
		expect 0 "Go accepts $name" 'no current CRL' by_go
	done
}
refused() { # name...
	for name; do
		expect 2 "OpenSSL refuses $name" 'subtree violation' by_openssl "$name"
		expect 0 "Go refuses $name" 'not authorized to sign for this name' by_go
	done
}
renews() { # now|later
	openssl x509 -in "$ordered" -outform der | SSL_CERT_FILE=$corporate "$B/interop/ari" "$directory" | grep -x "$1"
}

must "a corporate root" corp_new root
must "a trust domain below it" corp_domain_new east root \
	--set "acme.resolver=$host" --set acme.resolver_port=5053 --set acme.tls_port=5001
url=http://${ADDR[east]}:8080 directory=https://$(at east)/acme/directory
must "a URL for issuers" q policy set --issuer-crl-url "$url"
must "an istiod in a namespace of its own" q profile set istiod --account mesh/istiod --dns istiod.mesh.svc
must "a shared issuer" q issuer share --exclude-nodes yes "${phrase[@]}"
must "a profile" q profile set web --door acme,vault --dns '*.shop.example' --ttl-max 398d --crl "$url"
must "with a client" q profile admit web robot --new-secret "$T/secret"
must "and a binding" q profile admit web servers --new-binding "$T/binding"

# ---- ACME ----

"${TIED[@]}" pebble-challtestsrv -dns01 "$host:5053" -management "$host:8055" -http01 '' -https01 '' \
	-tlsalpn01 '' -defaultIPv4 "$host" -defaultIPv6 '' >"$T/log/dns" 2>&1 &
must "a name server" wait_for 10 port_open "$host" 8055
# shellcheck disable=SC1091 # it was just made
. "$T/binding"
check "lego, which trusts only the corporate root, orders" env LEGO_CA_CERTIFICATES="$corporate" \
	lego --server "$directory" --path "$T/lego" --accept-tos --email a@shop.example \
	--eab --kid "$EAB_KID" --hmac "$EAB_HMAC_KEY" --tls --tls.port "$host:5001" -d b.shop.example run
ordered=$T/lego/certificates/b.shop.example.crt
check "its chain leads there" openssl verify -x509_strict -purpose sslserver -CAfile "$corporate" -untrusted "$ordered" "$ordered"
check "it is to be renewed later" renews later

# ---- Without a restriction ----

must "an imitation" imitate
accepted DNS:any.example DNS:cart.shop.svc email:a@any.example "IP:$host"
"${TIED[@]}" openssl s_server -accept "$host:8444" -www -key "$T/forged/key.pem" \
	-cert "$T/forged/leaf.pem" -cert_chain "$T/own/cert.pem" >"$T/log/server" 2>&1 &
must "a server at an address that a node may get" wait_for 10 port_open "$host" 8444
check "quorate does not take it for a node" fails_with 'does not belong to the expected node' \
	q crl --server "$host:8444" --root "$T/top/cert.pem"
refused "URI:spiffe://$TRUST_DOMAIN/ns/a/sa/b" URI:spiffe://partner.example/ns/a/sa/b "IP:${ADDR[east]}" \
	DNS:istiod-canary.istio-system.svc 'DNS:*.istio-system.svc' DNS:istiod.mesh.svc
expect 0 "a profile with addresses warns of Envoy" 'Envoy will reject' \
	q profile set hosts --door vault --ip 10.1.0.0/16 --ttl-max 90d
must "it is removed" q profile remove hosts
gateway=(profile set gateway --door vault --dns gateway.istio-system.svc --ttl-max 90d)
expect 1 "a profile beside istiod is refused" 'exclude-nodes names' q "${gateway[@]}"
expect 2 "that option is yes or no" 'expected yes or no' q issuer share --exclude-nodes off
expect 0 "it warns" 'could impersonate' q issuer share --exclude-nodes no "${phrase[@]}"
check "and allows the profile" q "${gateway[@]}"
must "a successor" q issuer share --rotate "${phrase[@]}"
must "an imitation" imitate
accepted DNS:gateway.istio-system.svc
refused "URI:spiffe://$TRUST_DOMAIN/ns/a/sa/b"
must "the profile is removed" q profile remove gateway
must "the next successor" q issuer share --rotate "${phrase[@]}"
must "an imitation" imitate
accepted DNS:gateway.istio-system.svc "IP:${ADDR[east]}"
refused DNS:{istiod,istiod-remote,istio-pilot}.istio-system.svc DNS:istiod.mesh.svc
must "an issuer that excludes all again" q issuer share --exclude-nodes yes "${phrase[@]}"
must "and its successor" q issuer share --rotate "${phrase[@]}"
must "an imitation" imitate
refused DNS:gateway.istio-system.svc
must "a node asks to join" node_ask west
expect 0 "its approval warns of the new address" "could impersonate .* as .?${ADDR[west]}" node_approve west
must "it votes" wait_for 20 node_voter west

# ---- With one ----

expect 2 "a pattern is no domain" 'not a domain or a network' q issuer share --permit '*.shop.example'
expect 1 "a restriction must cover the profiles" 'profile web' q issuer share --permit other.example "${phrase[@]}"
must "an issuer for one network too" q_all issuer share --permit shop.example,10.1.0.0/16 "${phrase[@]}"
must "an imitation" imitate
expect 0 "the list shows its limits" 'permits shop.example, 10.1.0.0/16\.$' q issuer list
expect 0 "and so does the text that a second signer reads" 'root; permits shop.example, 10.1.0.0/16' q audit -o json
check "no constraint stops a DNS name that begins like a SPIFFE ID" by_openssl "DNS:spiffe://$TRUST_DOMAIN/a.shop.example"
accepted IP:10.1.2.3
refused IP:10.2.0.1 IP:fd00::1
must "an issuer for one domain" q issuer share --permit shop.example "${phrase[@]}"
expect 0 "a repeat changes nothing" 'Nothing was changed' q issuer share --permit shop.example
expect 1 "a profile outside it is refused" 'name constraint.*issuer share --permit' \
	q profile set other --door vault --dns a.other.example --ttl-max 90d
check "unless it is short-lived" q profile set other --door vault --dns a.other.example
check "every usage stays possible" q profile set mail --door vault --email '*@shop.example' --usage email --ttl-max 90d
expect 0 "a free common name warns of Java" 'Java will reject' \
	q profile set people --door vault --usage client --email '*@shop.example' --allow-subject 'CN=*' --ttl-max 90d
check "also OCSP signing" q profile set ocsp --door vault --dns o.shop.example --usage ocsp-signing --ttl-max 90d
must "all are revoked" q issuer revoke nodes.shared "${phrase[@]}"
check "the ACME client is told to renew now" renews now
must "a successor, without --permit" q issuer share "${phrase[@]}"
must "a root rotation" q root rotate --self-signed "${phrase[@]}"
must "certifies it again" q_all root rotate --force "${phrase[@]}"
must "an imitation" imitate
accepted DNS:a.b.shop.example email:a@shop.example email:a@b.shop.example
refused DNS:any.example email:a@any.example "IP:$host" IP:fd00::1 URI:spiffe://shop.example/a
expect 0 "it has no other usages" '^ +TLS Web Server Authentication, TLS Web Client Authentication, E-mail Protection$' \
	openssl x509 -in "$T/real/issuer.pem" -noout -ext extendedKeyUsage
check "status has no warning" status_of east '.warnings == []'
finish
