#!/bin/bash
# Commands take their files as editors, shells and Secrets hand them out.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$(dirname "$0")/../../releases/lib.sh"
world_new
cd "$T" || exit 1

bom() { printf '\xef\xbb\xbf' && cat; }
utf16() { printf '\xff\xfe' && sed 's/$/\r/' | iconv -f UTF-8 -t UTF-16LE; }
secret() { base64 -w0; }
indented() { sed 's/^/    /'; }
one_line() { tr '\n' ' '; }
no_newline() { printf %s "$(cat)"; }
more_newlines() { cat && printf '\n\n'; }
der() { sed '/^-----/d' | base64 -d; }
TEXT='bom utf16 no_newline more_newlines'
PEM="$TEXT secret indented one_line der"

# The command reads the file "variant".
takes() { # what file forms command...
	local form
	for form in $3; do
		"$form" <"$2" >variant
		check "$1: $form" "${@:4}"
	done
}

must "a node starts" domain_new east
must "its cluster has keys" cluster_keys east
tok=$(token east shop cart)
must "a CSR" csr workload / ''
must "a join token" q token create --cluster west --out join.token
joins() { rm -rf west && q join --token-file variant --data west --listen "$NET.9" --no-wait; }

takes "a CSR" workload/csr.pem "$PEM" q request --csr variant --token-file "$tok" --out chain.pem
takes "a root" admin/root.pem "$PEM" q request --csr workload/csr.pem --token-file "$tok" --root variant
takes "a federated root" admin/root.pem "$PEM" q federate add partner.test --bundle variant
takes "a token" "$tok" "$TEXT secret indented" q request --csr workload/csr.pem --token-file variant
takes "a JWKS" tokens/east.jwks "$TEXT" q cluster set-jwks east --jwks variant
takes "a join token" join.token 'utf16 secret' joins
q bundle --format spiffe >bundle.json
takes "a SPIFFE bundle" bundle.json "$TEXT" q federate add partner.test --bundle variant

openssl pkey -in workload/key.pem -pubout | utf16 >public.key
check "an operator's public key" q operator add second --pubkey public.key --role auditor

# The node refuses a request that has a private key in it.
cat workload/{key,csr}.pem >both.pem
check "a key in the CSR's file is not sent" q request --csr both.pem --token-file "$tok"
expect 1 "a key alone is named" 'key.pem: it holds no CSR, only 1 private key' \
	q request --csr workload/key.pem --token-file "$tok"
head -n -1 workload/csr.pem >cut.pem
expect 1 "so is a truncated file" 'cut.pem:1: the block that begins here has no line -----END' \
	q request --csr cut.pem --token-file "$tok"

# ---- Passphrases ----

takes "a passphrase" passphrase "$TEXT" q root sign-crl --passphrase-file variant
echo 'another passphrase' | utf16 >wrong
expect 1 "a wrong one stays wrong" 'wrong passphrase' q root sign-crl --passphrase-file wrong

# The root key of a new trust domain, sealed by that program.
sealed_by() { # program passphrase-file
	rm -rf sealed && "$1" init --trust-domain "$TRUST_DOMAIN" --cluster sealed --data sealed/data \
		--admin sealed/admin --listen "$NET.9" --passphrase-file "$2" --cheap-sealing
}
# A key of another root opens, and is then refused as such.
opens_with() { # passphrase-file
	rm -rf mixed && cp -r admin mixed && cp sealed/admin/root.key mixed/ &&
		fails_with 'root.key is the key of a previous root' \
			q root sign-crl --identity mixed --passphrase-file "$1"
}
release_need
for form in bom utf16; do
	"$form" <passphrase >encoded
	must "1.0 seals with the bytes of a file: $form" sealed_by "$OLD/quorate" encoded
	check "that file still opens the key" opens_with encoded
	must "this build seals with its text" sealed_by "$B/bin/quorate" encoded
	check "so the plain file opens the key" opens_with passphrase
done

# ---- The log ----

serial=$(openssl x509 -in chain.pem -noout -serial | cut -d= -f2)
must "a proof" wait_for 10 q log prove "$serial" --out proof
cat chain.pem admin/root.pem >roots.pem
takes "trust entries, and a root that is not the first" admin/trust.json "$TEXT" \
	q trust verify variant --root roots.pem --keys log.keys
cat admin/root.pem chain.pem | utf16 >reversed.pem
takes "a proof" proof "$TEXT" q log verify variant --keys log.keys --cert reversed.pem
finish
