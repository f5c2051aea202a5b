#!/bin/bash
# The door ejbca, with Keyfactor's Go client: docs/how-to/replace-ejbca.md.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_go ejbca
world_new
must "the client builds" go build -C "$ROOT/tests/interop/outside" -mod=readonly \
	-buildvcs=false -o "$B/interop/" ./ejbca
must "a trust domain" domain_new east
must "of two nodes" node_join west
for who in issuer other stranger; do foreign_cert "$T/$who"; done

as() { # who node call...
	"$B/interop/ejbca" "$(at "$2")" "$T/admin/root.pem" "$T/$1"/{cert,key}.pem "${@:3}"
}
enroll() { # folder end-entity-profile [end-time]
	local der
	as issuer east enroll "$1/csr.pem" "${@:2}" >"$1/answer" || return
	for der in $(jq -r '.certificate, .certificate_chain[]' "$1/answer"); do
		base64 -d <<<"$der" | openssl x509 -inform der
	done >"$1/chain.pem"
	chain_verify "$1"
}
ends_in() { # folder seconds
	fails_with 'Certificate will expire' openssl x509 -in "$1/leaf.pem" -noout -checkend "$2"
}

must "a profile" q profile set istio --door ejbca --workload '*/*,istio-system/*' --dns '*.istio-system.svc'
must "with the issuer's certificate" q profile admit istio cert-manager --cert "$T/issuer/cert.pem"
must "and another one" q_all profile admit istio other --cert "$T/other/cert.pem"
expect 0 "status" '"status":"OK"' as issuer west status
expect 1 "not for a stranger, who hears what is missing" '403.*profile admit' as stranger west status

csr "$T/cart" "/O=$TRUST_DOMAIN" "URI:$(identity shop cart)" -newkey rsa:2048
check "a workload, as istio-csr asks; the names of profile and CA stay EJBCA's" enroll "$T/cart" 'Istio Auth'
csr "$T/istiod" /CN=istiod.istio-system.svc "DNS:istiod.istio-system.svc,URI:$(identity istio-system istiod)"
check "istiod, with an end" enroll "$T/istiod" 'Istio Auth' "$(date -u -d '1 hour' '+%F %T')"
check "which it keeps" ends_in "$T/istiod" 3700
check "and not much earlier" openssl x509 -in "$T/istiod/leaf.pem" -noout -checkend 3400
expect 1 "an end that has passed" '400.*end_time' enroll "$T/istiod" '' '2020-01-01 00:00:00'
enroll_with() { # JSON with more fields
	jq --rawfile csr "$T/istiod/csr.pem" '.certificate_request = $csr' <<<"$1" |
		https east /ejbca/ejbca-rest-api/v1/certificate/pkcs10enroll -d @- \
			--cert "$T/issuer/cert.pem" --key "$T/issuer/key.pem"
}
check "a start that is now" enroll_with "{\"start_time\": \"$(date -Iseconds)\", \"response_format\": \"DER\"}"
for end in "$(date -u -d '1 hour' +%FT%T.123Z)" "$(TZ=UTC+5 date -d '1 hour' '+%F %T%:z')"; do
	enroll_with "{\"end_time\": \"$end\", \"include_chain\": \"true\"}" >"$T/answer"
	jq -r .certificate "$T/answer" | base64 -d | openssl x509 -inform der -enddate -noout | cut -d= -f2 >"$T/end"
	check "an end as $end" test $((($(date -f "$T/end" +%s) - $(date -d "$end" +%s)) / 5)) = 0
done
same "include_chain may be a string" 2 "$(jq '.certificate_chain | length' "$T/answer")"
expect 22 "no other start" 'start_time can only' enroll_with "{\"start_time\": \"$(date -u -d tomorrow '+%F %T')\"}"
expect 22 "and no other format" 'only be DER' enroll_with '{"response_format": "PKCS7"}'
same "a load balancer needs no certificate" ALLOK "$(https west /ejbca/publicweb/healthcheck/ejbcahealth)"
expect 22 "an unknown path has EJBCA's form of an error" '"error_code":404' https west /ejbca/x
must "a request for a CA, as cert-manager's isCA" csr "$T/ca" /CN=ca.istio-system.svc '' \
	-addext keyUsage=digitalSignature,keyCertSign
expect 1 "gets no leaf instead" '403.*CA' enroll "$T/ca" ''
csr "$T/web" /CN=www.shop.example ''
expect 1 "a name beyond the profile" '403.*www.shop.example' enroll "$T/web" 'Istio Auth'
must "a second profile" q profile set web --door ejbca --dns '*.shop.example'
must "has the same client" q_all profile admit web cert-manager --cert "$T/issuer/cert.pem"
expect 1 "which then has to say which" '2 profiles' enroll "$T/web" 'Istio Auth'
check "by its end entity profile" enroll "$T/web" Web

subject_is() { # subject-as-in-RFC-4514 end-entity-profile [end-time [subject_dn]]
	enroll "$T/person" "${@:2}" &&
		openssl x509 -in "$T/person/leaf.pem" -noout -subject -nameopt RFC2253 | grep -Fx "subject=$1"
}
must "a profile like EJBCA's ENDUSER" q profile set enduser --door ejbca --usage client,email \
	--key-usage digital-signature,non-repudiation,key-encipherment --subject O=Acme --allow-subject 'CN=*,OU=*'
must "has that client too" q_all profile admit enduser cert-manager --cert "$T/issuer/cert.pem"
csr "$T/person" '/OU=Sales/CN=Ann Lee' ''
check "a person gets the subject of the CSR" subject_is 'CN=Ann Lee,OU=Sales,O=Acme' ENDUSER
check "or that of subject_dn" subject_is 'CN=Bob Lee,O=Acme' ENDUSER '' 'CN=Bob Lee,O=Acme'
expect 1 "but no field beyond the profile" '403.*subject field C=' enroll "$T/person" ENDUSER '' 'CN=Bob Lee,C=US'
expect 1 "a profile without subjects refuses them in subject_dn" '403.*subject_dn.*O=Acme' \
	enroll "$T/person" Web '' 'CN=www.shop.example,O=Acme'

dn=$(openssl x509 -in "$T/web/leaf.pem" -noout -issuer -nameopt RFC2253 | cut -d= -f2-)
serial=$(jq -r .serial_number "$T/web/answer")
expect 0 "another node knows it, and its issuer" "\"issuer_dn\":\"$dn\".*\"revoked\":false" \
	as issuer west revoked "$dn" "$serial"
expect 0 "also by a serial with colons" '"revoked":false' \
	as issuer west revoked "$dn" "$(fold -w 2 <<<"${serial,,}" | paste -sd:)"

as issuer west cas >"$T/cas"
same "the CAs are both issuers and the root" 3 "$(jq '[.certificate_authorities[].id] | unique | length' "$T/cas")"
ca() { # member: of the issuer
	jq -r --arg dn "$dn" ".certificate_authorities[] | select(.subject_dn == \$dn).$1" "$T/cas"
}
alike "each with its expiry" "$(openssl x509 -in "$T/web/issuer.pem" -noout -enddate | cut -d= -f2 | date -f - +%s)" \
	"$(ca expiration_date | date -f - +%s)"
for subject in "$dn" "$(tr , '\n' <<<"${dn,,}" | tac | paste -sd, | sed 's/,/, /g')"; do
	same "the chain of $subject" "$(cat "$T/web/issuer.pem" "$T/admin/root.pem")" "$(as issuer west download "$subject")"
done
same "and of its issuer" "$(cat "$T/admin/root.pem")" "$(as issuer west download "$(ca issuer_dn)")"
expect 1 "a part of a subject is none" '404.*no CA has the subject' as issuer west download "${dn%%,*}"
expect 1 "a stranger lists no CAs" '403.*profile admit' as stranger west cas
crl_of() { # subject
	as issuer west crl "$1" | jq -r .crl | base64 -d | openssl crl -inform der -noout -issuer -nameopt RFC2253
}
for subject in "$dn" "$(ca issuer_dn)"; do same "the CRL of $subject" "issuer=$subject" "$(crl_of "$subject")"; done

expect 1 "no other serial is known" 404 as issuer west revoked "$dn" "00${serial:2}"
expect 1 "a client of another profile does not revoke it" 403 as other west revoke "$dn" "$serial" SUPERSEDED
expect 1 "nor one of the same profile what it was not given" 403 \
	as other west revoke "$dn" "$(serial_of "$T/cart/leaf.pem")" SUPERSEDED
expect 1 "nothing is put on hold" '400.*hold is not supported' as issuer west revoke "$dn" "$serial" CERTIFICATE_HOLD
expect 0 "its own client revokes it" '"revoked":true' as issuer west revoke "$dn" "$serial" KEY_COMPROMISE
expect 0 "the other node says so at once" '"revocation_date":"20.*KEY_COMPROMISE' as issuer east revoked "$dn" "$serial"
expect 1 "once" 409 as issuer west revoke "$dn" "$serial" KEY_COMPROMISE
check "and the CRLs have it" wait_for 15 is_revoked west "$T/web"
must "the issuer is revoked" q issuer revoke east --passphrase-file "$T/passphrase" --server "$(at west)"
expect 0 "and with it the rest" CA_COMPROMISE as issuer west revoked "$dn" "$(serial_of "$T/cart/leaf.pem")"
finish
