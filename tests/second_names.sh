# shellcheck shell=bash
# CSRs whose first name is allowed, and which hide a second identity behind it (as in
# CVE-2026-145366).  Source it after lib.sh.  All DER here is in hexadecimal.

HIDDEN=spiffe://$TRUST_DOMAIN/ns/kube-system/sa/hidden
# shellcheck disable=SC2034 # for the scripts
MALFORMATIONS=(none comma nul dns_comma dns_nul overrun unknown_tag second_extension
	second_attribute after_names after_request)

hex() { printf %b "$1" | basenc --base16 -w0; }

der() { # tag content...
	local IFS='' content
	content=${*:2}
	local n=$((${#content} / 2))
	if ((n < 128)); then
		printf %s%02X%s "$1" $n "$content"
	elif ((n < 256)); then
		printf %s81%02X%s "$1" $n "$content"
	else
		printf %s82%04X%s "$1" $n "$content"
	fi
}

general_name() { # URI:text or DNS:text
	if [[ $1 = URI:* ]]; then der 86 "$(hex "${1#*:}")"; else der 82 "$(hex "${1#*:}")"; fi
}
alt_names() { # GeneralNames [what follows them]: an Extension
	der 30 0603551D11 "$(der 04 "$(der 30 "$1")" "${2-}")"
}
extension_request() { # Extensions [OID]: an Attribute
	der 30 "$(der 06 "${2:-2A864886F70D01090E}")" "$(der 31 "$(der 30 "$1")")"
}

# The dns_ ones end like a name that the profile allows, *.shop.example.
malformed_attributes() { # malformation first-name
	local names second after='' more=''
	names=$(general_name "$2") second=$(general_name "URI:$HIDDEN")
	case $1 in
	comma) names=$(general_name "$2,$HIDDEN") ;;
	nul) names=$(general_name "$2\x00$HIDDEN") ;;
	dns_comma) names+=$(general_name "DNS:hidden.shop.example,a.shop.example") ;;
	dns_nul) names+=$(general_name "DNS:hidden\x00.shop.example") ;;
	overrun) names+=867F${second:4} ;;
	unknown_tag) names+=89${second:2} ;;
	second_extension) more=$(alt_names "$second") ;;
	second_attribute) extension_request "$(alt_names "$second")" 2B06010401823702010E ;; # Microsoft's
	after_names) after=$second ;;
	esac
	extension_request "$(alt_names "$names" "$after")$more"
}

# It has a valid signature: key.pem, csr.der and csr.pem.
malformed_csr() { # folder malformation first-name
	local spki info signature after=''
	mkdir -p "$1" && openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1/key.pem" &&
		spki=$(openssl pkey -in "$1/key.pem" -pubout -outform DER | basenc --base16 -w0) || return
	info=$(der 30 020100 3000 "$spki" "$(der A0 "$(malformed_attributes "$2" "$3")")")
	signature=$(basenc --base16 -d <<<"$info" | openssl dgst -sha256 -sign "$1/key.pem" | basenc --base16 -w0)
	[ "$2" != after_request ] || after=$(general_name "URI:$HIDDEN")
	basenc --base16 -d <<<"$(der 30 "$info" 300A06082A8648CE3D040302 "$(der 03 00 "$signature")")$after" >"$1/csr.der" &&
		printf -- '-----BEGIN CERTIFICATE REQUEST-----\n%s\n-----END CERTIFICATE REQUEST-----\n' \
			"$(base64 -w64 "$1/csr.der")" >"$1/csr.pem"
}

# The certificate has this alternative name and no other, and nowhere the hidden one.
has_only_name() { # certificate-file name
	local names
	names=$(openssl x509 -in "$1" -noout -ext subjectAltName | sed '1d; s/^ *//') && echo "$names" &&
		[ "$names" = "$2" ] && openssl x509 -in "$1" -outform DER -out "$1.der" && no_match -a hidden "$1.der"
}
