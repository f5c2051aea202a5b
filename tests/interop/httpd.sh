#!/bin/bash
# Apache httpd checks its clients' certificates by OCSP, with the directives of
# docs/protocols/ocsp.md, at feature levels 6 and 7.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
export no_proxy='*'
host=$NET.100 root=$T/admin/root.pem
must "a trust domain at level 6" domain_new east --level 6
must "of two nodes" node_join west
url=http://${ADDR[west]}:8080
must "a profile with OCSP" q profile set web --door vault --dns '*.shop.example' --ocsp "$url"
must "and a client" q_all profile admit web robot --new-secret "$T/secret"

gets() { # folder
	csr "$T/$1" "/CN=$1.shop.example" '' && vault_sign east "$T/$1" "$(cat "$T/secret")" sign/web &&
		cat "$T/$1"/{leaf,issuer}.pem >"$T/$1/sent.pem"
}
answer() { # folder
	openssl ocsp -CAfile "$root" -issuer "$T/$1/issuer.pem" -cert "$T/$1/leaf.pem" -no_nonce \
		-url "$url/ocsp" -resp_text -respout "$T/response"
}
visits() { # folder
	curl -sS --max-time 10 --cacert "$root" --cert "$T/$1/sent.pem" --key "$T/$1/key.pem" -w '%{http_code}' \
		--resolve "www.shop.example:5443:$host" https://www.shop.example:5443/
}
# The response's first certificate is the responder's.
responder_key_id() {
	answer good 2>/dev/null | openssl x509 -noout -ext subjectKeyIdentifier 2>&1 | tail -n 1 | tr -d ' :'
}
has_key_id() {
	responder_key_id | grep -xE '[0-9A-F]{40}'
}
for c in www good bad; do must "a certificate for $c" gets $c; done
must "the responder answers" wait_for 15 answer good

{
	for module in mpm_prefork authz_core alias ssl; do
		echo "LoadModule ${module}_module /usr/lib/apache2/modules/mod_$module.so"
	done
	printf '%s\n' "ServerName www.shop.example" "Listen $host:5443" "PidFile $T/httpd.pid" \
		"ErrorLog $T/log/httpd" "DefaultRuntimeDir $T" 'Redirect 204 /' 'SSLEngine on' \
		"SSLCertificateFile $T/www/sent.pem" "SSLCertificateKeyFile $T/www/key.pem"
	sed -n "/^SSL/{s|/etc/.*/roots.pem|$root|; p}" "$ROOT/docs/protocols/ocsp.md"
} >"$T/httpd.conf"
# As root it would change its user, and then outlive this script.
unshare --map-user=65534 --map-group=65534 "${TIED[@]}" \
	/usr/sbin/apache2 -X -d "$T" -f "$T/httpd.conf" >"$T/log/httpd-start" 2>&1 &
httpd=$!
must "httpd listens" wait_for 15 port_open "$host" 5443

for c in good bad; do same "it serves the client $c" 204 "$(visits $c)"; done
must "one is revoked" q_all revoke "$(serial_of "$T/bad/leaf.pem")"
check "and refused" fails_with 'certificate revoked' visits bad
expect 0 "because of the OCSP response" 'certificate status: revoked' cat "$T/log/httpd"
same "the other is still served" 204 "$(visits good)"

same "at level 6 the responder's certificate is that of 1.0" Noextensionsincertificate "$(responder_key_id)"
must "the level is raised" q upgrade finalize
check "it gets a subject key identifier" wait_for 20 has_key_id
alike "which is the response's responder ID" "$(answer good 2>&1 | sed -n 's/ *Responder Id: //p')" "$(responder_key_id)"
same "httpd serves the good client as before" 204 "$(visits good)"
check "and refuses the other" fails_with 'certificate revoked' visits bad
kill $httpd && wait $httpd
finish
