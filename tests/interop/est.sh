#!/bin/bash
# The door est, with strongSwan's client: docs/protocols/est.md.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
must "a trust domain" domain_new east
must "of two nodes" node_join west
must "a profile" q profile set gateways --door est --dns '*.gw.example' --usage server
foreign_cert "$T/factory"
must "with a maker's certificate" q profile admit gateways made --cert "$T/factory/cert.pem"
must "and a password" q_all profile admit gateways fleet --new-secret "$T/secret"

mkdir "$T/ca"
must "cacerts" pki --estca --url "https://$(at east)" --cacert "$T/admin/root.pem" \
	--caout "$T/ca/ca.pem" --outform pem
same "has the root and both nodes' issuers" 3 "$(cat "$T"/ca/* | grep -c BEGIN)"
cas=("$T"/ca/*)
same "curl and openssl read the same" 3 "$(https east /.well-known/est/cacerts | openssl base64 -d |
	openssl pkcs7 -inform der -print_certs | grep -c BEGIN)"

enroll() { # node folder name option of pki...
	csr "$T/$2" "/CN=$3" '' &&
		pki --est --url "https://$(at "$1")" --in "$T/$2/csr.pem" "${cas[@]/#/--cacert=}" \
			--outform pem "${@:4}" >"$T/$2/cert.pem" &&
		openssl verify -x509_strict -CAfile <(cat "${cas[@]}") -verify_hostname "$3" "$T/$2/cert.pem"
}
reenroll() { # node folder name folder-of-the-last
	enroll "$1" "$2" "$3" --cert "$T/$4/cert.pem" --key "$T/$4/key.pem"
}
# strongSwan does not show what an error says.
by_hand() { # path name folder-of-a-certificate
	csr "$T/c" "/CN=$2" '' && sed /^-/d "$T/c/csr.pem" | https west "/.well-known/est/$1" \
		-H 'Content-Type: application/pkcs10' --data-binary @- --cert "$T/$3/cert.pem" --key "$T/$3/key.pem"
}
password=(--userpass "fleet:$(cat "$T/secret")")

must "simpleenroll" enroll east first a.gw.example "${password[@]}"
must "another device" enroll west other b.gw.example "${password[@]}"
expect 1 "not with another password" 401 enroll east none a.gw.example --userpass fleet:guess
expect 1 "nor for another name" 403 enroll east none www.example "${password[@]}"
check "by a maker's certificate, and with a label" by_hand gateways/simpleenroll c.gw.example factory
expect 22 "not another label" 'no client of that profile' by_hand other/simpleenroll c.gw.example factory
in_form() { # command that rewrites the last CSR
	"$@" <"$T/c/csr.pem" | https west /.well-known/est/simpleenroll -H 'Content-Type: Application/PKCS10 ; a=b' \
		--data-binary @- -u "fleet:$(cat "$T/secret")" | openssl base64 -d | openssl pkcs7 -inform der -print_certs
}
for form in cat 'sed s/$/\r/' 'openssl req -text' 'openssl req -newhdr' 'openssl req -outform der' base64; do
	# shellcheck disable=SC2086 # words
	expect 0 "a CSR through $form" 'subject=CN ?= ?c.gw.example' in_form $form
done
must "the password is changed" q_all profile admit gateways fleet --new-secret "$T/second-secret"
check "simplereenroll needs none, at any node" reenroll west second a.gw.example first
check "again and again" reenroll east third a.gw.example second
expect 22 "a device takes no other's name" 'same names as the presented certificate' by_hand simplereenroll b.gw.example third
expect 22 "nor enrols one" 'no client' by_hand simpleenroll b.gw.example third
must "one of its certificates is revoked" q_all revoke "$(serial_of "$T/second/cert.pem")"
expect 22 "and so is its last" 'revoked: enroll again' by_hand simplereenroll a.gw.example third
expect 22 "and its first" 'revoked: enroll again' by_hand simplereenroll a.gw.example first
check "the other device goes on" by_hand simplereenroll b.gw.example other
must "until its client is dismissed" q_all profile dismiss gateways fleet
expect 22 "then it ends" 'nor a client' by_hand simplereenroll b.gw.example other

# ---- A device that has no host name, with strongSwan's own requests ----

must "a profile with subjects" q profile set pumps --door est --usage client --subject C=DE,O=Acme --allow-subject 'CN=Pump *'
must "and a password" q_all profile admit pumps plant --new-secret "$T/plant"
pump() { # folder subject option of pki...
	mkdir -p "$T/$1" && pki --gen --type ecdsa --size 256 --outform pem >"$T/$1/key.pem" &&
		pki --req --in "$T/$1/key.pem" --dn "$2" --outform pem >"$T/$1/csr.pem" &&
		pki --est --url "https://$(at east)" --in "$T/$1/csr.pem" "${cas[@]/#/--cacert=}" \
			--outform pem "${@:3}" >"$T/$1/cert.pem" &&
		openssl verify -x509_strict -purpose sslclient -CAfile <(cat "${cas[@]}") "$T/$1/cert.pem" &&
		openssl x509 -in "$T/$1/cert.pem" -noout -subject -nameopt RFC2253
}
shown=(--cert "$T/pump/cert.pem" --key "$T/pump/key.pem")
expect 0 "it enrolls" 'subject=CN=Pump 7,O=Acme,C=DE' pump pump 'O=Acme, CN=Pump 7' --userpass "plant:$(cat "$T/plant")"
expect 0 "and renews by that certificate" 'subject=CN=Pump 7,O=Acme,C=DE' pump next 'C=DE, O=Acme, CN=Pump 7' "${shown[@]}"
expect 1 "but not as another device" 403 pump next 'C=DE, O=Acme, CN=Pump 8' "${shown[@]}"
finish
