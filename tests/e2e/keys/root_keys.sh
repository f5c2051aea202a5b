#!/bin/bash
# A root of each key type, in a file and in an HSM, does all that a root does;
# and issuers carry the URLs and policy OIDs that operators set.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
export no_proxy='*' SOFTHSM2_CONF=$T/softhsm.conf QUORATE_PIN_FILE=$T/pin
mkdir "$T/softhsm"
echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF"
echo 271828 >"$T/pin"
must "an HSM" softhsm2-util --init-token --free --label vault --pin 271828 --so-pin 12345678
phrase=(--passphrase-file "$T/passphrase")
node_name east
url=http://${ADDR[east]}:8080

text_of() { # file
	openssl x509 -in "$1" -noout -text
}
issues() { # folder: a chain that verifies with every CRL
	request "$T/$1" "$(token east shop cart)" --server "$(at east)" &&
		curl -sSf -o "$T/crls" "$url/crl.pem" && chain_current "$T/$1" "$T/crls"
}
# As a verifier that has only the issuer's certificate.
follows_urls() { # folder
	local issuer=$T/$1/issuer.pem
	curl -sSf -D "$T/headers" -o "$T/root.cer" "$(text_of "$issuer" | sed -n 's/.*CA Issuers - URI://p')" &&
		grep -i '^content-type: application/pkix-cert' "$T/headers" &&
		openssl x509 -inform der -in "$T/root.cer" -out "$T/fetched.pem" &&
		openssl verify -x509_strict -crl_check -crl_download -CAfile "$T/fetched.pem" "$issuer"
}
second_reader() {
	mkdir -p "$T/read" && cp "$T/admin/root.pem" "$T/read" &&
		https east '/v1/log?after=0' --cert "$T/admin/operator.pem" --key "$T/admin/operator.key" \
			-o "$T/read/log.bin" && python3 "$ROOT/tests/vectors/read.py" --log "$T/read"
}
rotated() { # option of root rotate...
	q root rotate --force "${phrase[@]}" "$@" &&
		q root rotate --force "${phrase[@]}" &&
		q root rotate --force "${phrase[@]}"
}

expect 2 "a root cannot have every key type" 'write p256, p384, rsa3072 or rsa4096' \
	domain_init east --key ed25519
expect 1 "another type than P-256 needs level 7" 'p384 needs feature level 7' \
	domain_init east --key p384 --level 6
expect 1 "and so do issuers' URLs" 'feature level 7' domain_init east --issuer-crl-url "$url" --level 6

# ---- RSA in a file ----

must "a trust domain with an RSA root" domain_new east --key rsa4096 \
	--issuer-crl-url "$url" --issuer-aia-url "$url" --issuer-policies 2.999.1,2.999.2
expect 0 "it has the size that was asked for" 'Public-Key: \(4096 bit\)' text_of "$T/admin/root.pem"
must "a cluster has keys" cluster_keys east
check "its chains verify" wait_for 10 issues first
expect 0 "the issuer has the policy OIDs" 'Policy: 2.999.2' text_of "$T/first/issuer.pem"
check "and URLs that the node serves" follows_urls first
expect 22 "but not for another key" 404 curl -sSf "$url/ca/$(printf %040d 1).crl"
expect 0 "the second reader takes the log" "good: level $NEWEST_LEVEL" second_reader
check "the root signs its CRL" q root sign-crl "${phrase[@]}"
check "and appoints an operator" q operator add bob --new "$T/bob" --by-root "${phrase[@]}"
expect 0 "a backup verifies" ', verified' q snapshot save "$T/saved"

expect 1 "a URL is plain HTTP" '"https://ca.example" must be http://' \
	q policy set --issuer-aia-url https://ca.example
echo 'policy: {issuer-policies: [2.999.3]}' >"$T/declared.yaml"
expect 0 "apply changes the OIDs" 'issuer policies from 2.999.1, 2.999.2 to 2.999.3' \
	q apply -f "$T/declared.yaml"
must "another setting changes" q policy set --ttl-default 12h
expect 0 "and the audit names what stayed" "root's CRL at $url.*policy OIDs 2.999.3" q audit

# ---- From type to type ----

check "the root moves to P-384 in the HSM" rotated --key p384 --root-key 'pkcs11:token=vault;object=ec'
check "its chains verify" wait_for 10 issues ec
expect 0 "it signs with SHA-384" 'ecdsa-with-SHA384' text_of "$T/ec/issuer.pem"
expect 0 "the issuer has the OID of today" 'Policy: 2.999.3' text_of "$T/ec/issuer.pem"
check "and the new root's URLs" follows_urls ec
check "that root appoints an operator" q operator add carol --new "$T/carol" --by-root
expect 1 "a key in the HSM is not taken for another type" 'is of type p384, not rsa3072' \
	q root rotate --key rsa3072 --root-key 'pkcs11:token=vault;object=ec'
expect 1 "nor for an operator" 'not P-256' \
	q operator add erin --new "$T/erin" --operator-key 'pkcs11:token=vault;object=ec'

check "the root moves to RSA in the HSM" rotated --key rsa3072 --root-key 'pkcs11:token=vault;object=rsa'
check "its chains verify" wait_for 10 issues rsa
expect 0 "it has the size that was asked for" 'Public-Key: \(3072 bit\)' text_of "$T/admin/root.pem"
check "that root appoints an operator" q operator add dave --new "$T/dave" --by-root
check "and approves a node, which replays all three roots" node_join west

# ---- Every node is lost ----

must "a backup" q snapshot save "$T/last"
for n in east west; do node_kill $n && rm -rf "${T:?}/$n"; done
expect 0 "the RSA root restores it" 'The backup is restored' q snapshot restore "$T/last" \
	--data "$T/east" --cluster east --listen "${ADDR[east]}" --yes
node_start east
must "the node is ready" node_wait east 30
check "its chains verify" wait_for 10 issues restored
check "and its new issuer has the URLs too" follows_urls restored

# ---- An existing key in the HSM ----

adopt() { # object
	q init --trust-domain other.example --cluster east --data "$T/other" --admin "$T/other-admin" \
		--ca-key "pkcs11:token=vault;object=$1" --chain "$T/admin/root.pem"
}
expect 1 "adoption generates no key" 'has no such key' adopt missing
check "it takes the one that is there" adopt rsa
expect 0 "which stays in the HSM" '^pkcs11:token=vault;object=rsa' cat "$T/other-admin/root.key"
finish
