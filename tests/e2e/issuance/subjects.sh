#!/bin/bash
# Strict profiles: subject fields, email addresses and usages, as
# docs/protocols/profiles.md describes them.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1
must "a trust domain" domain_new east

sign() { # profile subject names [option of openssl req...]; FIELDS: more JSON
	csr c "$2" "$3" -utf8 "${@:4}" &&
		vault_sign east c "$(<"$1.secret")" "sign/$1" "${FIELDS-}" && chain_verify c
}
shows() { # option of openssl x509...
	openssl x509 -in c/leaf.pem -noout -nameopt RFC2253,-esc_msb "$@" | tr -d '\n' | tr -s ' '
}
gets() { # as sign; prints what the certificate has
	sign "$@" >/dev/null && shows -subject -ext keyUsage,extendedKeyUsage,subjectAltName
}
admit() { q_all profile admit "$1" script --new-secret "$1.secret"; }

# ---- Servers ----

expect 0 "a profile fixes some fields and allows others" 'subject "O=Acme, Inc.","C=DE"' \
	q profile set web --door vault --dns '*.shop.example' --usage server \
	--subject 'O=Acme, Inc.,C=DE' --allow-subject 'OU=Team *,L=*,CN=*'
must "and has a client" admit web
expect 0 "a request without them gets the fixed ones" '^subject=CN=www.shop.example,O=Acme\\, Inc.,C=DE' \
	gets web /CN=www.shop.example ''
expect 0 "one with allowed fields gets them too, in the usual order" \
	'^subject=CN=Web shop,OU=Team B,OU=Team A,O=Acme\\, Inc.,L=München,C=DEX509' \
	gets web '/CN=Web shop/OU=Team A/OU=Team B/L=München/C=DE' DNS:www.shop.example
check "which OpenSSL takes for that server" openssl verify -purpose sslserver -verify_hostname www.shop.example \
	-CAfile admin/root.pem -untrusted c/issuer.pem c/leaf.pem
serial=$(serial_of c/leaf.pem)
same "the record has the subject as OpenSSL prints it" "$(shows -subject)" \
	"subject=$(q cert show "$serial" -o json | jq -r .subject)"
for mask in nombstr pkix utf8only MASK:0x800 MASK:0x100; do # T61, BMP, UTF-8, BMP only, Universal only
	printf '[req]\ndistinguished_name=dn\nstring_mask=%s\n[dn]\n' $mask >mask.cnf
	expect 0 "a request in the string types $mask gets the same" '^subject=CN=www.shop.example,O=.*,L=München,C=DE' \
		gets web /L=München/CN=www.shop.example '' -config mask.cnf
done
while IFS='|' read -r claim reason subject names option; do
	# shellcheck disable=SC2086 # an option and its value
	expect 22 "refused: $claim" "$reason" sign web "$subject" "$names" $option
done <<'ROWS'
another organization|does not allow the subject field O=..Evil|/O=Evil|DNS:a.shop.example
another country|does not allow the subject field C=..US|/C=US|DNS:a.shop.example
a unit outside the pattern|OU=..Sales.*--allow-subject|/OU=Sales|DNS:a.shop.example
a field that no profile has|subject field street, which no profile allows|/street=Main|DNS:a.shop.example
two localities|more than one L|/L=Bonn/L=Ulm|DNS:a.shop.example
two common names|more than one CN|/CN=Shop/CN=a.shop.example|
another server's name as common name|www.bank.example.* could pass for a host name|/CN=www.bank.example|DNS:a.shop.example
a short host name as the only name|intranet.* could pass for a host name|/CN=intranet|
a SPIFFE path|could pass for a SPIFFE ID|/L=\/ns\/pay\/sa\/till|DNS:a.shop.example
an email address|does not allow the email address a@shop.example|/|DNS:a.shop.example,email:a@shop.example
the same in the subject|does not allow the email address a@shop.example|/emailAddress=a@shop.example|DNS:a.shop.example
a key usage|does not allow the key usage non-repudiation|/|DNS:a.shop.example|-addext keyUsage=digitalSignature,nonRepudiation
a CA's key usage|key usage keyCertSign|/|DNS:a.shop.example|-addext keyUsage=digitalSignature,keyCertSign
an extended key usage|allows only these usages: server|/|DNS:a.shop.example|-addext extendedKeyUsage=emailProtection
one that no profile has|the request has codeSigning|/|DNS:a.shop.example|-addext extendedKeyUsage=codeSigning
another extension|extension tlsfeature|/|DNS:a.shop.example|-addext tlsfeature=status_request
a Windows logon name|otherName msUPN|/|DNS:a.shop.example,otherName:msUPN;UTF8:a@shop.example
one bad name of three|orders_db.shop.example.* is not a valid host name|/|DNS:a.shop.example,DNS:orders_db.shop.example,DNS:b.shop.example
ROWS
expect 22 "an escape sequence is refused, and shown as text" 'L=..\\\\x1b\[2J.. contains a control character' \
	sign web $'/L=\e[2J' DNS:a.shop.example
FIELDS='{"ou":["Team V"],"locality":"Bonn","common_name":"v.shop.example"}' \
	expect 0 "Vault's own fields are honored" '^subject=CN=v.shop.example,OU=Team V,O=.*,L=Bonn,C=DE' gets web / ''
FIELDS='{"organization":"Evil"}' expect 22 "or refused" 'subject field O=..Evil' sign web / DNS:a.shop.example
FIELDS='{"user_ids":"root"}' expect 22 "and never ignored" 'user_ids is not supported' sign web / DNS:a.shop.example

# ---- People: EJBCA's profile ENDUSER ----

must "a profile for people" q profile set people --door vault,ejbca --usage client,email \
	--key-usage digital-signature,non-repudiation,key-encipherment --email '*@corp.example' \
	--subject /C=DE/O=Acme --allow-subject 'CN=*'
must "has a client" admit people
expect 0 "an RSA key gets all of its usages" \
	'^subject=emailAddress=Ann@corp.example,CN=Ann Lee,O=Acme,C=DE.*Digital Signature, Non Repudiation, Key Encipherment.*Client Authentication, E-mail Protection.*email:Ann@corp.example$' \
	gets people '/CN=Ann Lee/emailAddress=Ann@Corp.Example' '' -newkey rsa:2048
signs_mail() {
	echo hello | openssl cms -sign -signer c/leaf.pem -inkey c/key.pem -certfile c/issuer.pem |
		openssl cms -verify -CAfile admin/root.pem -verify_email Ann@corp.example
}
expect 0 "and signs mail" 'Verification successful' signs_mail
expect 0 "an ECDSA key gets no keyEncipherment, as RFC 8813 demands" 'critical Digital SignatureX509' \
	gets people /CN=john.doe '' -addext keyUsage=digitalSignature,keyEncipherment
check "a common name alone makes no alternative name" prints_no Alternative shows -text
expect 0 "the audit events name it" 'for CN=john.doe' q log follow --after 0 --once
cp -r c john
FIELDS='{"alt_names":"bob@corp.example"}' expect 0 "Vault's alt_names may be email addresses" \
	'email:bob@corp.example$' gets people /CN=Bob ''
expect 22 "not those of another domain" 'email address bob@other.example' sign people /CN=Bob email:bob@other.example
expect 22 "a request needs some name" 'contains no name' sign people /O=Acme ''

foreign_cert ra
must "EJBCA's client is admitted" q_all profile admit people ra --cert ra/cert.pem
by_ejbca() { # subject_dn
	csr c /CN=ignored/street=Main '' || return
	jq -n --rawfile csr c/csr.pem --arg dn "$1" '{certificate_request: $csr, subject_dn: $dn}' |
		https east /ejbca/ejbca-rest-api/v1/certificate/pkcs10enroll --cert ra/cert.pem --key ra/key.pem \
			-d @- >answer || { cat answer; return 22; }
	jq -r .certificate answer | base64 -d | openssl x509 -inform der -out c/leaf.pem && shows -subject
}
expect 0 "subject_dn replaces the subject of the CSR" '^subject=CN=Lee\\, Ann,O=Acme,C=DE$' by_ejbca 'CN=Lee\, Ann, O=Acme'
expect 22 "within the profile" 'subject field OU=..Board' by_ejbca 'CN=Ann,OU=Board'
expect 22 "and an unknown type is no part of a value" 'subject_dn: .*UID=7.* is not TYPE=VALUE' by_ejbca 'CN=Ann,UID=7'

# ---- EJBCA's profile OCSPSIGNER ----

expect 1 "OCSP signing stands alone" 'cannot have other usages' \
	q profile set ocsp --door vault --usage ocsp-signing,client --allow-subject 'CN=*'
expect 0 "and comes with a warning" 'can sign OCSP responses' \
	q profile set ocsp --door vault --usage ocsp-signing --key-usage digital-signature --allow-subject 'CN=*'
must "its client" admit ocsp
expect 0 "gets that usage only" 'Extended Key Usage: OCSP Signing$' gets ocsp /CN=Responder ''

# ---- Profiles that are not strict ----

must "a profile without such settings" q profile set old --door vault --dns '*.shop.example'
must "has a client" admit old
expect 0 "it leaves out subject fields and key usages, as in 1.0" \
	'^subject=CN=a.shop.exampleX509v3 Key Usage: critical Digital SignatureX509' \
	gets old /O=Evil/CN=a.shop.example '' -addext keyUsage=nonRepudiation
must "until it is made strict" q_all profile set old --strict yes
expect 22 "then it refuses them" 'subject field O=..Evil' sign old /O=Evil/CN=a.shop.example ''

# ---- Operators ----

while IFS='|' read -r status reason option value; do
	expect "$status" "profile set refuses $option $value" "$reason" q profile set web "$option" "$value"
done <<'ROWS'
2|country code of two capital letters|--subject|C=Germany
2|DC=com.* is not TYPE=VALUE|--subject|O=Acme,DC=com
2|ends with a comma|--subject|O=Acme,
2|is empty|--subject|
1|a pattern belongs in --allow-subject|--subject|OU=*
1|fixes C, and a subject has only one|--allow-subject|C=*
1|neither an address nor|--email|corp.example
1|usage server needs one of these key usages|--key-usage|non-repudiation
1|must be strict|--strict|no
ROWS
expect 0 "profile list shows the subject" 'people .*\*@corp.example .*C=DE,O=Acme +CN=\*' q profile list
q export >all.yaml
expect 0 "what export prints changes nothing" 'Nothing changes' q apply -f all.yaml --prune
cat >web.yaml <<'YAML'
profiles:
  web:
    subject: ["O=Müller, Söhne; Co", C=AT]
    email: "*@shop.example"
YAML
must "a second administrator" q operator add bob --new "$T/bob"
must "has to sign" q policy set --admin-signatures 2
expect 1 "what apply changes" 'subject from O=Acme.* to O=M' q apply -f web.yaml
expect 0 "and sees each value as one text" 'email addresses \*@shop.example; subject "O=M\\xc3\\xbcller, S\\xc3\\xb6hne\\x3b Co","C=AT"' \
	q sign order-*.pem --yes --identity "$T/bob"
must "it is submitted" q_all submit order-*.pem
rm -f order-*.pem
expect 0 "and certificates follow" '^subject=CN=a.shop.example,O=Müller\\, Söhne\\; Co,C=AT' gets web /CN=a.shop.example ''
must "a snapshot is saved" q snapshot save snapshot
check "and its certificates are rebuilt and verified" q log verify --all snapshot --root admin/root.pem
second_reader() {
	mkdir whole && cp admin/root.pem whole &&
		https east '/v1/log?after=0' --cert admin/operator.pem --key admin/operator.key -o whole/log.bin &&
		python3 "$ROOT/tests/vectors/read.py" --log whole
}
expect 0 "also by a reader that knows only the formats" "good: level $NEWEST_LEVEL" second_reader
expect 1 "a certificate with only a common name is revoked" 'has 1 of 2 signatures' q revoke "$(serial_of john/leaf.pem)"
must "by both administrators" eval 'q sign order-*.pem --yes --identity bob && q submit order-*.pem'
check "like any other" wait_for 15 is_revoked east john
finish
