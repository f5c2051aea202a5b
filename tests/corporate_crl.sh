# shellcheck shell=bash
# tests/corporate_crl.sh -- the web server of tests/corporate.sh's CAs, and what
# nodes make of its CRLs; source it after that file.

# http://$NET.201:PORT/CA/crl.der is a CA's newest CRL.
crl_server_start() { # port [PEM with a certificate and key, for https]
	mkdir -p "$T/corp" || return
	"${TIED[@]}" "$ROOT/tests/e2e/crl_server.py" "$NET.201" "$1" "$T/corp" "${@:2}" \
		>>"$T/log/web-$1" 2>&1 &
	wait_for 20 port_open "$NET.201" "$1"
}

has_crl() { # PEM-file ca: it has that CA's newest CRL
	[[ $(<"$1") = *"$(<"$T/corp/$2/crl.pem")"* ]]
}

publishes() { # node ca
	curl -sS --noproxy '*' --fail --max-time 5 -o "$T/$1.crls" "http://${ADDR[$1]}:8080/crl.pem" &&
		has_crl "$T/$1.crls" "$2"
}

# As a peer that trusts only the corporate root, with the CRLs that a node serves.
corporate_verify() { # folder node
	curl -sS --noproxy '*' --fail --max-time 5 -o "$1/crls.pem" "http://${ADDR[$2]}:8080/crl.pem" &&
		openssl verify -crl_check_all -CRLfile "$1/crls.pem" -CAfile "$T/corp/root/cert.pem" \
			-untrusted "$1/chain.pem" "$1/chain.pem"
}

gauge_is() { # node metric value
	[ "$(metric "$1" "$2")" = "$3" ]
}

# The CA signs the same key again, and the operator installs that.
corp_renew() { # ca [setting...]
	rm -f "$T/mesh.csr"
	q root renew --csr "$T/mesh.csr" --passphrase-file "$T/passphrase" &&
		corp_answer "$1" mesh "${@:2}" &&
		q root renew --chain "$T/mesh-chain.pem" --passphrase-file "$T/passphrase"
}

# From now on the CA's CRLs have these extensions, as openssl.cnf has them.
corp_crl_extensions() { # ca line...
	local config=$T/corp/$1/config
	sed -i '/^\[extra\]/,$d; s/^crl_extensions = .*/crl_extensions = extra/' "$config" &&
		printf '%s\n' '[extra]' 'authorityKeyIdentifier = keyid' "${@:2}" >>"$config"
}

# The CA signs the partition of its CRL that $T/corp/NAME serves at that URL.
corp_partition() { # ca URL/NAME
	corp_crl_extensions "$1" "issuingDistributionPoint = critical,fullname:URI:$2" && corp_crl "$1" &&
		cp "$T/corp/$1/crl.pem" "$T/corp/new" && mv "$T/corp/new" "$T/corp/${2##*/}"
}

corp_others_revoked() { # ca first last: about 50 bytes each
	seq -f $'R\t491231000000Z\t250101000000Z,superseded\t7A%030.0f\tunknown\t/CN=other' "$2" "$3" \
		>>"$T/corp/$1/index" && corp_crl "$1"
}

# The CA publishes a delta CRL as crl+.pem, with a copy in $T/delta.pem.  Its base CRL stays as it is.
corp_delta() { # ca [certificate reason]; BASE: the base CRL's number, as DER
	local d=$T/corp/$1
	printf '[delta]\n2.5.29.27 = critical,DER:%s\n' "${BASE:-02:01:01}" >>"$d/config" && cp "$d/index" "$d/kept" &&
		{ [ $# -eq 1 ] || corp_ca "$1" -revoke "$2" -crl_reason "$3"; } &&
		corp_ca "$1" -gencrl -crlexts delta -crl_lastupdate "$(corp_date 0)" -crldays 2 -out "$T/delta.pem" &&
		cp "$T/delta.pem" "$d/new" && mv "$d/new" "$d/crl+.pem" && mv "$d/kept" "$d/index"
}
