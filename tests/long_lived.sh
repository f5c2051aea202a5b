# shellcheck shell=bash
# Long-lived certificates of the profile "web", and who has their issuer's key.  After world_new.
export no_proxy='*'
root=$T/admin/root.pem

gets() { # folder node [JSON with more fields]
	csr "$T/$1" / "DNS:$1.shop.example" &&
		vault_sign "$2" "$T/$1" "$(cat "$T/secret")" sign/web "${3-}"
}
days_of() { # folder
	openssl x509 -in "$T/$1/leaf.pem" -noout -dates | cut -d= -f2 | date -f - +%s |
		xargs | awk '{ print int(($2 - $1) / 86400) }'
}
by_crl() { # node folder: with the CRL that the certificate names, from that node
	local path
	path=$(openssl x509 -in "$T/$2/leaf.pem" -noout -ext crlDistributionPoints | grep -o '/crl/.*') &&
		curl -fsS "http://${ADDR[$1]}:8080$path" | openssl crl -inform DER -out "$T/crl.pem" &&
		openssl verify -x509_strict -crl_check -CRLfile "$T/crl.pem" -CAfile "$root" \
			-untrusted "$T/$2/issuer.pem" "$T/$2/leaf.pem"
}
by_ocsp() { # status node folder
	local said
	said=$(openssl ocsp -CAfile "$root" -issuer "$T/$3/issuer.pem" -no_nonce \
		-cert "$T/$3/leaf.pem" -url "http://${ADDR[$2]}:8080/ocsp" 2>&1)
	echo "$said"
	[[ $said = *'verify OK'* && $said = *": $1"* && $said != *'times invalid'* ]]
}
is_good() { # node folder
	by_crl "$@" && by_ocsp good "$@"
}
is_listed() { # node folder
	fails_with 'certificate revoked' by_crl "$@" && by_ocsp revoked "$@"
}
revoke() { # folder
	q revoke "$(serial_of "$T/$1/leaf.pem")"
}
# shellcheck disable=SC2016 # jq's variable
holders_are() { # node JSON: of the newest shared issuer
	https "$1" /v1/view --cert "$T/admin/operator.pem" --key "$T/admin/operator.key" |
		holds --argjson ids "$2" '[.issuers[] | select(.class == "shared")] | max_by(.added).holders | ., . == $ids'
}
crl_number() { # of the last by_crl
	echo $(($(openssl crl -in "$T/crl.pem" -noout -crlnumber | cut -d= -f2)))
}
