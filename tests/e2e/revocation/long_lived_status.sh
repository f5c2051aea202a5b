#!/bin/bash
# What a client learns at the URLs in a long-lived certificate's chain: during
# an outage, and after its issuer is revoked (ADR 92).
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
export no_proxy='*'
HOUR=3600 DAY=86400
phrase=(--passphrase-file "$T/passphrase")

gets() { # folder
	csr "$T/$1" / "DNS:$1.shop.example" && vault_sign east "$T/$1" "$(cat "$T/secret")" sign/web
}
verify() { # folder option...
	openssl verify -x509_strict "${@:2}" -CAfile "$T/roots.pem" -untrusted "$T/$1/issuer.pem" "$T/$1/leaf.pem"
}
# -crl_check_all would also want a CRL for the root, which names none.
by_urls() { # folder
	openssl verify -crl_check -crl_download -CAfile "$T/roots.pem" -untrusted "$T/$1/issuer.pem" "$T/$1"/{leaf,issuer}.pem
}
fetch() { # node certificate: the CRL that it names
	local path
	path=$(openssl x509 -in "$T/$2.pem" -noout -ext crlDistributionPoints | sed -n 's/.*:8080//p')
	curl -fsS "http://${ADDR[$1]}:8080$path" | openssl crl -inform DER -out "$T/crl.pem"
}
crl_number() {
	openssl crl -in "$T/crl.pem" -noout -crlnumber | cut -d= -f2
}
by_ocsp() { # status node folder
	local said
	said=$(openssl ocsp -CAfile "$T/roots.pem" -issuer "$T/$3/issuer.pem" -no_nonce \
		-cert "$T/$3/leaf.pem" -url "http://${ADDR[$2]}:8080/ocsp" 2>&1)
	echo "$said"
	[[ $said = *'verify OK'* && $said = *": $1"* && $said != *'times invalid'* ]]
}
is_listed() { # node folder
	fetch "$1" "$2/leaf" && by_ocsp revoked "$@" &&
		fails_with 'certificate revoked' verify "$2" -crl_check -CRLfile "$T/crl.pem"
}
revoke() { # node folder
	q revoke "$(serial_of "$T/$2/leaf.pem")" --server "$(at "$1")"
}

must "a clock" clock_make
must "a trust domain" domain_new east
must "west joins" node_join west
cp "$T/admin/root.pem" "$T/roots.pem"
url=http://${ADDR[east]}:8080

# ---- An issuer that names no CRL ----

expect 0 "issuer share says that a URL is missing" 'names no CRL.*--issuer-crl-url' q issuer share "${phrase[@]}"
expect 0 "so does profile set" 'names no CRL' \
	q profile set web --door vault --dns '*.shop.example' --ttl-max 398d --crl "$url" --ocsp "$url"
expect 0 "and status" 'names no CRL' q status
must "a client" q_all profile admit web robot --new-secret "$T/secret"
must "a certificate" gets bare
check "its CRL accepts it" verify bare -crl_check -crl_download
check "OCSP says good" wait_for 10 by_ocsp good east bare
must "the issuer is revoked" q_all issuer revoke nodes.shared "${phrase[@]}"
expect 2 "its CRL is gone" 'unable to get certificate CRL' verify bare -crl_check -crl_download
check "OCSP says revoked" by_ocsp revoked east bare

# ---- An outage ----

must "a window of five days" q policy set --offline-window 5d
must "the next issuer takes the profile's URL" q_all issuer share "${phrase[@]}"
check "status has no warning" status_of east '.warnings == []'
for c in a b c d good; do must "certificate $c" gets $c; done
for n in east west; do must "$n answers" wait_for 10 by_ocsp good $n good; done
check "the whole chain passes by its URLs" by_urls good
node_stop west
must "east is offline" wait_for 20 status_of east '.offline.since != null'
check "east answers alone" wait_for 5 by_ocsp good east a
for c in a b; do
	revoke east $c >"$T/log/revoke" 2>&1 # it fails, because west is down
	check "east lists $c without a quorum" is_listed east $c
done
node_kill east
clock_set $((5 * DAY - 2 * HOUR))
node_start west
check "west answers after a restart, late in the window" wait_for 30 by_ocsp good west good
revoke west c >"$T/log/revoke" 2>&1
check "west lists another certificate" is_listed west c
node_kill west
node_start east
check "east answers after a restart" wait_for 30 by_ocsp good east good
check "its CRLs are valid" by_urls good
check "its revocation stands" is_listed east a
clock_set $((5 * DAY + 2 * HOUR))
check "OCSP stops with the window" fails_with trylater by_ocsp good east good
node_start west
for n in east west; do
	for c in a b c; do check "after the merge, $n lists $c" wait_for 40 is_listed $n $c; done
done
must "a revocation with a quorum" wait_for 20 revoke east d
for n in east west; do check "$n lists it" wait_for 20 is_listed $n d; done

# ---- A root rotation, then the issuer's revocation ----

must "step 1" q root rotate "${phrase[@]}"
must "step 2" q_all root rotate --force "${phrase[@]}"
curl -fsS "$url/bundle.pem" >"$T/roots.pem"
must "a certificate under the new root" wait_for 20 gets new
node_stop west
clock_set $((60 * DAY))
check "a node that is long cut off does not vouch for the issuer" fails_with 503 fetch east new/issuer
node_start west
declare -A cached
for c in good new; do
	check "day 60: the chain of $c passes" wait_for 40 by_urls $c
	must "a client caches its issuer's CRL" fetch east $c/issuer
	cached[$c]=$(crl_number)
	expect 2 "which expires within seven days" 'CRL has expired' openssl verify -crl_check -CRLfile "$T/crl.pem" \
		-attime $(($(date +%s) + 7 * DAY)) -CAfile "$T/roots.pem" "$T/$c/issuer.pem"
done
must "the issuer is revoked" wait_for 20 q issuer revoke nodes.shared "${phrase[@]}"
for c in good new; do
	check "the chain of $c is refused" wait_for 5 fails_with 'certificate revoked' by_urls $c
	fetch east $c/issuer
	check "by a CRL with a higher number" test $(($(crl_number))) -gt $((cached[$c]))
done
finish
