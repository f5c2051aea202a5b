# shellcheck shell=bash
# tests/corporate.sh -- a company's PKI, made with openssl; source it after
# tests/lib.sh.  It shares the clock of clock_make.
#
#	corp_new root key=rsa4096
#	corp_new issuing by=root
#	corp_sign issuing "$T/mesh.csr" "$T/mesh.pem" days=730
#	corp_chain issuing          # its certificate and those above it, PEM
#	corp_crl issuing [days=7]   # a new $T/corp/issuing/crl.pem and crl.der
#	corp_revoke issuing "$T/mesh.pem"
#	corp_domain_new east issuing [setting...] [option of init...]
#
# A CA is the directory $T/corp/NAME, with cert.pem, key.pem and its newest CRL.
#
# Settings of a certificate, for corp_new and corp_sign:
#	days=N       lifetime (root 7300, corp_new 3650, corp_sign 730)
#	from=N       it begins in N days; may be negative
#	subject=/DN  replaces the requested subject
#	pathlen=N    or none (corp_new none, corp_sign 1)
#	ca=FALSE     basic constraints
#	usage=LIST   key usage (digitalSignature,keyCertSign,cRLSign)
#	keyid=HEX    subject key identifier; or hash (SHA-1, the default), or none
#	cdp=URL      CRL distribution point (default: the signer's url=)
#	ext=LINE     any other extension, as openssl.cnf has it; may be repeated
#	md=NAME      digest of this signature (default: the signer's)
# Settings of a CA, for corp_new:
#	by=NAME      its issuer; without it, a root
#	key=KIND     rsaBITS, p256 (default), p384 or p521
#	pss=yes      it signs with RSASSA-PSS
#	digest=NAME  it signs with this digest (sha256)
#	url=URL      where its CRL is, for the certificates that it signs
#	strings=printable   its name, and each subject=, is a PrintableString

# The last value of NAME= among the settings.
corp_setting() { # name default setting...
	local name=$1 value=$2 word
	for word in "${@:3}"; do
		[[ $word != "$name="* ]] || value=${word#*=}
	done
	echo "$value"
}

corp_key() { # kind file
	case $1 in
	rsa*) openssl genpkey -quiet -algorithm RSA -pkeyopt "rsa_keygen_bits:${1#rsa}" -out "$2" ;;
	*) openssl genpkey -quiet -algorithm EC -pkeyopt "ec_paramgen_curve:P-${1#p}" -out "$2" ;;
	esac
}

corp_config() { # ca setting...
	local d=$T/corp/$1 mask=utf8only
	[ "$(corp_setting strings '' "${@:2}")" != printable ] || mask=nombstr
	cat <<-EOF
		[ca]
		default_ca = this
		[this]
		database = $d/index
		new_certs_dir = $d/issued
		certificate = $d/cert.pem
		private_key = $d/key.pem
		crlnumber = $d/crlnumber
		rand_serial = yes
		unique_subject = no
		default_md = $(corp_setting digest sha256 "${@:2}")
		string_mask = $mask
		policy = anything
		crl_extensions = crl
		[anything]
		commonName = optional
		[crl]
		authorityKeyIdentifier = keyid
		[req]
		distinguished_name = anything
		string_mask = $mask
	EOF
}

# openssl ca as that CA; it speaks only if it fails.
corp_ca() { # ca option...
	local d=$T/corp/$1 pss=()
	[ ! -e "$d/pss" ] || pss=(-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest)
	openssl ca -batch -config "$d/config" "${pss[@]}" "${@:2}" 2>"$d/said" ||
		{ cat "$d/said" >&2; return 1; }
}

corp_extensions() { # ca setting...
	local pathlen cdp usage word
	pathlen=,pathlen:$(corp_setting pathlen 1 "${@:2}")
	cdp=$(corp_setting cdp "$(cat "$T/corp/$1/url")" "${@:2}")
	usage=$(corp_setting usage digitalSignature,keyCertSign,cRLSign "${@:2}")
	echo "basicConstraints = critical,CA:$(corp_setting ca TRUE "${@:2}")${pathlen%,pathlen:none}"
	[ -z "$usage" ] || echo "keyUsage = critical,$usage"
	echo "subjectKeyIdentifier = $(corp_setting keyid hash "${@:2}")"
	echo "authorityKeyIdentifier = keyid"
	[ -z "$cdp" ] || echo "crlDistributionPoints = URI:$cdp"
	for word in "${@:2}"; do
		[[ $word != ext=* ]] || echo "${word#ext=}"
	done
}

corp_date() { # days from now, a minute early
	date -u -d "@$(($(date +%s) + $1 * 86400 - 60))" +%y%m%d%H%M%SZ
}

corp_sign() { # ca csr-file certificate-file setting...
	local ca=$1 csr=$2 out=$3 from subject md more=()
	shift 3
	from=$(corp_setting from 0 "$@")
	subject=$(corp_setting subject '' "$@")
	md=$(corp_setting md '' "$@")
	[ -z "$subject" ] || more+=(-subj "$subject")
	[ -z "$md" ] || more+=(-md "$md")
	[ -e "$T/corp/$ca/cert.pem" ] || more+=(-selfsign)
	corp_extensions "$ca" "$@" >"$T/corp/$ca/extensions" &&
		corp_ca "$ca" -notext -preserveDN -utf8 -in "$csr" -out "$out" "${more[@]}" \
			-extfile "$T/corp/$ca/extensions" -startdate "$(corp_date "$from")" \
			-enddate "$(corp_date $((from + $(corp_setting days 730 "$@"))))"
}

# Settings: days=N (7) until the next update, from=N days from now.
corp_crl() { # ca setting...
	local d=$T/corp/$1 from
	from=$(corp_setting from 0 "${@:2}")
	corp_ca "$1" -gencrl -out "$d/crl.pem" -crl_lastupdate "$(corp_date "$from")" \
		-crl_nextupdate "$(corp_date $((from + $(corp_setting days 7 "${@:2}"))))" &&
		openssl crl -in "$d/crl.pem" -outform DER -out "$d/crl.new" &&
		mv "$d/crl.new" "$d/crl.der" # a server may be reading it
}

# The first CRL of a root lasts a year, that of any other CA a week.
corp_new() { # name setting...
	local name=$1 d=$T/corp/$1 by days=3650 crl_days=7
	shift
	by=$(corp_setting by "$name" "$@")
	[ "$by" != "$name" ] || days=7300 crl_days=365
	mkdir -p "$d/issued" && : >"$d/index" && : >"$d/url" && echo 01 >"$d/crlnumber" &&
		echo "$by" >"$d/by" && corp_config "$name" "$@" >"$d/config" || return
	[ "$(corp_setting pss no "$@")" = no ] || : >"$d/pss"
	corp_key "$(corp_setting key p256 "$@")" "$d/key.pem" &&
		openssl req -new -config "$d/config" -key "$d/key.pem" -out "$d/csr.pem" -utf8 \
			-subj "$(corp_setting subject "/C=US/O=Example Corp/CN=Example $name CA" "$@")" &&
		corp_sign "$by" "$d/csr.pem" "$d/new.pem" "days=$days" pathlen=none "$@" subject= &&
		mv "$d/new.pem" "$d/cert.pem" && corp_setting url '' "$@" >"$d/url" &&
		corp_crl "$name" "days=$crl_days"
}

corp_revoke() { # ca certificate-file [setting of corp_crl...]
	corp_ca "$1" -revoke "$2" -crl_reason CACompromise && corp_crl "$1" "${@:3}"
}

# The names of that CA and of those above it, a line each.
corp_path() { # ca
	local by
	echo "$1"
	by=$(cat "$T/corp/$1/by") || return
	[ "$by" = "$1" ] || corp_path "$by"
}

corp_chain() { # ca
	local ca
	for ca in $(corp_path "$1"); do cat "$T/corp/$ca/cert.pem"; done
}

corp_crls() { # ca: the newest CRL of it and of each CA above it, PEM
	local ca
	for ca in $(corp_path "$1"); do cat "$T/corp/$ca/crl.pem"; done
}

corp_pkcs7() { # PEM-file: its certificates as a .p7b, DER
	openssl crl2pkcs7 -nocrl -certfile "$1" -outform DER
}

# The CA answers $T/NAME.csr: NAME.pem is the certificate alone, NAME-chain.pem
# has the CAs above it too, and NAME-crls.pem their CRLs.
corp_answer() { # ca name setting...
	corp_sign "$1" "$T/$2.csr" "$T/$2.pem" "${@:3}" &&
		{ cat "$T/$2.pem" && corp_chain "$1"; } >"$T/$2-chain.pem" &&
		corp_crls "$1" >"$T/$2-crls.pem"
}

# Both steps of init under that CA, with the files of corp_answer for "mesh".
corp_domain_init() { # node ca [setting...] [option of init...]
	local n=$1 ca=$2 settings=() subject=(--subject 'CN=Mesh CA,O=Example Corp,C=US')
	shift 2
	while [ $# -gt 0 ] && [[ $1 != --* ]]; do
		settings+=("$1")
		shift
	done
	[[ " $* " != *" --subject "* ]] || subject=()
	domain_init "$n" "${subject[@]}" "$@" --csr "$T/mesh.csr" &&
		corp_answer "$ca" mesh "${settings[@]}" &&
		domain_init "$n" "$@" --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem"
}

corp_domain_new() { # as corp_domain_init; then the node starts, and is ready
	corp_domain_init "$@" >/dev/null && node_start "$1" && node_wait "$1"
}
