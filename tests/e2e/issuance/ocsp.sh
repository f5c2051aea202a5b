#!/bin/bash
# OCSP and distribution points, as OpenSSL reads them: docs/protocols/ocsp.md.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
export no_proxy='*'
must "a clock" clock_make
must "a trust domain" domain_new east
for n in west south; do must "$n joins" node_join $n; done
must "a cluster has keys" cluster_keys east
must "a profile" q profile set web --door vault --dns '*.shop.example'
must "with a client" q_all profile admit web robot --new-secret "$T/secret"
root=$T/admin/root.pem url=http://${ADDR[west]}:8080

gets() { # folder node
	csr "$T/$1" / "DNS:$1.shop.example" && vault_sign "$2" "$T/$1" "$(cat "$T/secret")" sign/web
}
asks() { # node folder [option of openssl ocsp...]
	openssl ocsp -CAfile "$root" -issuer "$T/$2/issuer.pem" -no_nonce "${@:3}" \
		-cert "$T/$2/leaf.pem" -url "http://${ADDR[$1]}:8080/ocsp" 2>&1
}
says() { # what node folder [option...]: and its signature holds
	local said
	said=$(asks "${@:2}")
	echo "$said"
	[[ $said = *'verify OK'* && $said = *"$1"* && $said != *'times invalid'* ]]
}
later() { # node folder
	asks "$@" | grep trylater
}
by_crl() { # folder
	openssl verify -crl_check -crl_download -CAfile "$root" -untrusted "$T/$1/issuer.pem" "$T/$1/leaf.pem"
}
post() {
	curl -sS --fail-with-body "$url/ocsp" "$@"
}

must "a certificate from before" gets before east
expect 22 "the door is shut" 'profile set NAME --ocsp' post -d x
expect 1 "a URL is plain HTTP" 'http://HOST' q profile set web --ocsp https://ca.example
expect 1 "the mesh has none" "does not apply to Istio workload" \
	q profile set m --account a/b --dns a.example --crl "$url"
expect 0 "URLs refuse nobody" '[Nn]one| 0 ' q profile set web --ocsp "$url" --dry-run
must "the profile gets both" q_all profile set web --ocsp "$url" --crl "$url"
for c in a b c d; do must "certificate $c" gets $c east; done
same "it names the responder" "$url/ocsp" "$(openssl x509 -in "$T/a/leaf.pem" -noout -ocsp_uri)"
check "and a CRL, which OpenSSL fetches" by_crl a
request "$T/mesh" "$(token east shop cart)" >/dev/null 2>&1
must "a workload's" chain_split "$T/mesh"
check "names neither" prints_no 'URI:http' openssl x509 -in "$T/mesh/leaf.pem" -noout -text
for n in east west south; do check "$n says good" wait_for 10 says ': good' $n a; done
check "also by SHA-256" says ': good' west a -sha256
check "and to who sends a nonce" says ': good' west a -nonce
asks west a -reqout "$T/request" -respout "$T/first" >/dev/null
same "each was signed once" 2 "$(metric west ocsp_signed_total)"
check "a GET has the same bytes" cmp "$T/first" <(curl -sS "$url/ocsp/$(base64 -w0 "$T/request" | jq -Rr @uri)")
expect 0 "which verify by the root alone" 'Response verify OK' openssl ocsp -respin "$T/first" -CAfile "$root"
curl -sS -o /dev/null -D "$T/headers" "$url/ocsp/$(base64 -w0 "$T/request" | jq -Rr @uri)"
alike "and come with RFC 5019's dates" \
	"$(openssl ocsp -respin "$T/first" -noverify -resp_text | sed -nE 's/.*(Produced At|Next Update): //p' | date -f - +%s)" \
	"$(sed -nE 's/\r//; s/^(Last-Modified|Expires): //p' "$T/headers" | date -f - +%s)"
same "which hold for an hour" 3600 "$(asks west a | sed -n 's/.*Update: //p' | date -f - +%s | xargs | awk '{ print $2 - $1 }')"
for c in before mesh; do expect 1 "of $c nothing is said" unauthorized asks west $c; done
expect 1 "nor of a serial that was never given" unauthorized openssl ocsp -issuer "$T/a/issuer.pem" \
	-serial "0x4$(printf %031d 1)" -url "$url/ocsp"
must "another issuer's certificate" gets other south
check "is known at once" says ': good' west other
expect 1 "but not under this issuer" unauthorized asks west other -issuer "$T/a/issuer.pem"
same "what is no request is malformed" 30030A0101 "$(post -d x | basenc --base16)"

must "a revocation" q_all revoke "$(serial_of "$T/a/leaf.pem")" --reason key-compromise
for n in east west south; do check "$n says it at once" says keyCompromise $n a; done
expect 2 "and the CRL does" 'certificate revoked' by_crl a

# ---- A node is lost ----

node_kill east
export QUORATE_SERVER=$(servers west,south)
check "the others answer for its issuer" wait_for 10 says ': good' west b
q revoke "$(serial_of "$T/c/leaf.pem")" >/dev/null 2>&1 &
check "also of what no CRL can list now" wait_for 10 says ': revoked' south c
clock_set $((23 * 3600))
check "for as long as its leaves live" wait_for 30 says ': good' west b
node_kill south
check "without a quorum nothing is called good anew" wait_for 10 later west d
check "what was signed is still given" says ': good' west b
check "and what is revoked is said" says ': revoked' west a
node_start east
node_start south
for n in east south; do must "$n is back" node_wait $n; done

# ---- Time passes ----

clock_set $((3 * 86400))
must "days later, a certificate" wait_for 30 gets e east
check "responders were certified anew" wait_for 30 says ': good' south e
expect 1 "of what has expired nothing is said" unauthorized asks south a
must "a node joins" node_join north
check "and answers too" wait_for 10 says ': good' north e
must "an issuer is revoked" q_all issuer revoke east --passphrase-file "$T/passphrase"
check "and its leaves with it" says cACompromise north e
must "one more node" node_join far
must "and its certificate" gets f far
check "of which the others speak" wait_for 10 says ': good' north f
check "but not the node whose issuer was revoked" later east f
check "all have one log" wait_for 10 heads_equal east,west,south,north
finish
