#!/bin/bash
# pkilint finds no error in any kind of certificate, CRL or OCSP response that
# quorate makes, but for the two kinds of name that pkilint/lint.py excuses.  The
# first run installs it from PyPI.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
install() {
	online "$ROOT/tests/lint/tools/install.sh" pkilint >"$T/bin-of-pkilint"
}
must "pkilint is installed" install
lint() { # directory
	"$(cat "$T/bin-of-pkilint")/python" "$ROOT/tests/interop/pkilint/lint.py" "$1"
}
all=$T/all phrase=(--passphrase-file "$T/passphrase") url=http://ca.example.com:8080
mkdir "$all"

keep() { # folder: its chain
	chain_split "$T/$1" && cp "$T/$1/chain.pem" "$all/$1.pem"
}
in_mesh() { # folder [option of request...]
	request "$T/$1" "$(token east shop cart)" --server "$(at east)" "${@:2}" && keep "$1"
}
enrolled() { # folder profile subject names [option of openssl req...]
	csr "$T/$1" "${@:3}" && vault_sign east "$T/$1" "$(cat "$T/$2.secret")" "sign/$2" && keep "$1"
}
profile() { # name option...
	q profile set "$1" --door vault "${@:2}" &&
		q_all profile admit "$1" robot --new-secret "$T/$1.secret"
}
answered() { # folder status [option of openssl ocsp...]
	openssl ocsp -noverify -issuer "$T/$1/issuer.pem" "${@:3}" -cert "$T/$1/leaf.pem" \
		-url "http://${ADDR[east]}:8080/ocsp" -respout "$all/$1-$2.ocsp" 2>&1 | grep "$2"
}
published() { # name: the bundle, every CRL and the node's own chain
	curl -sSf "http://${ADDR[east]}:8080/bundle.pem" "http://${ADDR[east]}:8080/crl.pem" >"$all/$1-published.pem" &&
		openssl s_client -connect "${ADDR[east]}:8443" -showcerts </dev/null >"$all/$1-node.pem" 2>/dev/null
}
signs_with() { # folder pattern: of the leaf's text
	in_mesh "$1" && openssl x509 -in "$T/$1/leaf.pem" -noout -text | grep "$2"
}

# ---- A root of quorate's own ----

must "a trust domain" domain_new east --key rsa3072 --issuer-crl-url "$url" --issuer-aia-url "$url" \
	--issuer-policies 1.3.6.1.4.1.32473.1,2.5.29.32.0
must "a cluster has keys" cluster_keys east
cp "$T/admin/operator.pem" "$all"
for kind in p256 p384 rsa2048; do must "a workload with a $kind key" in_mesh $kind --type $kind; done
must "a profile" profile web --dns '*.shop.example.com' --wildcards yes --ip 192.0.2.0/24 \
	--ocsp "$url" --crl "$url"
must "a server" enrolled server web /CN=a.shop.example.com DNS:a.shop.example.com,IP:192.0.2.1
must "one without a subject" enrolled bare web / DNS:b.shop.example.com
must "a wildcard" enrolled wildcard web / 'DNS:*.shop.example.com'
must "OCSP calls one good" wait_for 10 answered server good
must "also by SHA-256" answered bare good -sha256
must "refuses to answer for a workload" answered p256 unauthorized
must "a revocation with a reason" q revoke "$(serial_of "$T/server/leaf.pem")" --reason key-compromise
must "and one without" q revoke "$(serial_of "$T/bare/leaf.pem")" --wait all
for c in server bare; do must "OCSP calls $c revoked" wait_for 10 answered $c revoked; done
must "a profile for people" profile people --usage client,email --email '*@example.com' \
	--key-usage digital-signature,non-repudiation,key-encipherment --subject /C=DE/O=Example \
	--allow-subject 'CN=*,OU=*,L=*'
must "a person" enrolled person people '/CN=Ann Lee/OU=Sales/L=München/emailAddress=ann@example.com' '' \
	-utf8 -newkey rsa:2048
must "what the node publishes" published own

must "subordinate CAs are allowed" q policy set --delegated-ttl 1d
must "a profile for SPIRE" profile spire --usage ca
must "an issuer on P-384" q issuer rotate east --key p384 "${phrase[@]}"
must "which signs" wait_for 15 signs_with by-p384 ecdsa-with-SHA384
csr "$T/spire" /CN=spire "URI:spiffe://$TRUST_DOMAIN"
must "a CA below it" vault_sign east "$T/spire" "$(cat "$T/spire.secret")" root/sign-intermediate
must "with its chain" keep spire

must "a shared issuer" q issuer share "${phrase[@]}"
must "a long-lived profile" profile long --dns '*.shop.example.com' --ttl-max 398d --ocsp "$url" --crl "$url"
must "a long-lived certificate" wait_for 15 enrolled long long /CN=c.shop.example.com DNS:c.shop.example.com
must "it is revoked" q revoke "$(serial_of "$T/long/leaf.pem")" --wait all
must "as OCSP says" wait_for 10 answered long revoked
must "and the shared issuer's CRL" curl -sSf -o "$all/shared-crl.pem" "http://${ADDR[east]}:8080/crl/nodes.shared.pem"
must "the root's CRL gets an entry" q issuer revoke nodes.shared "${phrase[@]}"

# ---- Under a corporate CA that constrains directory names ----

must "a corporate root" corp_new root key=rsa2048
must "and an issuing CA" corp_new issuing by=root key=rsa2048 pss=yes
for p in spire people web long; do must "profile $p cannot work under it, and goes" q profile remove $p; done
must "a request" q root rotate --key p384 --subject '/C=US/O=Example Corp/CN=Mesh CA' --csr "$T/mesh.csr" "${phrase[@]}"
must "its answer" corp_answer issuing mesh keyid=0102030405060708 \
	$'ext=nameConstraints = permitted;dirName:corp\n[corp]\nC = US\nO = Example Corp'
cat "$T/mesh-chain.pem" "$T/mesh-crls.pem" >"$all/others.pem"
rotate() {
	q root rotate --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem" --force "${phrase[@]}"
}
for step in 1 2; do
	must "step $step of the rotation" rotate
	must "a chain after it" wait_for 15 in_mesh step$step
	must "and the CRLs" published step$step
done
must "an issuer within the constraint takes over" wait_for 15 signs_with below 'Issuer: .*Example Corp, OU'
expect 0 "and the rotation completes" 'Step 3 of 3' rotate
check "its chain verifies under the corporate root" openssl verify -x509_strict \
	-CAfile "$T/corp/root/cert.pem" -untrusted "$T/below/chain.pem" "$T/below/leaf.pem"
must "a profile" profile corp --dns '*.shop.example.com' --subject '/C=US/O=Example Corp' --ocsp "$url"
must "a server" enrolled inside corp /CN=d.shop.example.com DNS:d.shop.example.com
must "OCSP calls it good" wait_for 10 answered inside good
check "and its responder is within the constraint" openssl ocsp -respin "$all/inside-good.ocsp" \
	-CAfile "$T/corp/root/cert.pem" -verify_other "$T/inside/chain.pem"
must "what the node publishes" published corporate

expect 0 "pkilint finds no error" '^0 errors in [0-9]{2,} certificates, [0-9]{2,} links' lint "$all"
sed 's/^/# /' "$T/said"
mkdir "$T/bad"
csr "$T/bad" /CN=bad DNS:not_a..name -x509 && rm "$T/bad/key.pem"
expect 1 "and does find one where there is" 'csr.pem: pkix.invalid_domain_name_syntax' lint "$T/bad"
finish
