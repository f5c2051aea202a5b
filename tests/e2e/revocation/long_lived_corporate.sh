#!/bin/bash
# Long-lived certificates under a corporate chain that expires sooner than they
# would, and after its renewal.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$(dirname "$0")/../../corporate.sh"
world_new
phrase=(--passphrase-file "$T/passphrase")

gets() { # folder
	csr "$T/$1" / "DNS:$1.shop.example" &&
		vault_sign east "$T/$1" "$(cat "$T/secret")" sign/web '{"ttl": "9999h"}'
}
by_another() { # folder: than the first certificate's issuer
	gets "$1" && exits 1 cmp -s "$T/first/issuer.pem" "$T/$1/issuer.pem"
}
end_of() { # certificate file
	date -d "$(openssl x509 -in "$1" -noout -enddate | cut -d= -f2)" +%s
}
verifies() { # folder: for someone who trusts only the corporate root
	openssl verify -x509_strict -purpose sslserver -CAfile "$T/corp/root/cert.pem" \
		-untrusted "$T/$1/chain.pem" "$T/$1/leaf.pem"
}

must "a corporate root" corp_new root
must "a trust domain below it, for 200 days" corp_domain_new east root days=200 \
	"ext=nameConstraints=critical,permitted;URI:$TRUST_DOMAIN"
must "a shared issuer" q issuer share --key p384 "${phrase[@]}"
must "a profile" q profile set web --door vault --dns '*.shop.example' --ttl-max 398d
must "with a client" q_all profile admit web robot --new-secret "$T/secret"
must "a certificate" gets first
check "verifies under the corporate root" verifies first
expect 0 "its issuer permits a URI that the chain does, as Java needs" "Permitted:.*URI:$TRUST_DOMAIN.*Excluded: URI:$TRUST_DOMAIN" \
	xargs -a <(openssl x509 -in "$T/first/issuer.pem" -noout -ext nameConstraints)
alike "and expires with the chain" "$(end_of "$T/mesh.pem")" "$(end_of "$T/first/leaf.pem")"
check "no alarm asks for an issuer that could not last longer" alarm_over east 'shared issuer'

must "a request for renewal" q root renew --csr "$T/again.csr" "${phrase[@]}"
must "is answered for three years" corp_answer root again days=1095
expect 0 "the renewal signs the next shared issuer" 'signed the next shared issuer' \
	q root renew --chain "$T/again-chain.pem" "${phrase[@]}"
must "which takes over" wait_for 10 by_another second
check "its certificate verifies" verifies second
same "and has 398 days" 398 $((($(end_of "$T/second/leaf.pem") - $(date +%s) + 3600) / 86400))
expect 0 "the key type is kept" 'P-384' openssl x509 -in "$T/second/issuer.pem" -noout -text

# ---- A root rotation adds a CRL that the served chains do not name ----

url=http://${ADDR[east]}:8080
newest=$(q issuer share -o json 2>/dev/null | jq -r .key_id)
must "a URL for issuers" q policy set --issuer-crl-url "$url"
must "step 1" q root rotate --self-signed "${phrase[@]}"
must "step 2" q root rotate --force "${phrase[@]}"
expect 0 "status still warns" "$newest names no CRL" q status
must "the issuers are revoked" q issuer revoke nodes.shared "${phrase[@]}"
expect 22 "their certificates' CRL is gone" 404 curl --noproxy '*' -fsS -o /dev/null "$url/crl/$newest.crl"
finish
