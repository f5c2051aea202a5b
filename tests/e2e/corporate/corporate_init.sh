#!/bin/bash
# init under a corporate CA: both steps, the answers that such CAs give, and the
# answers under which no workload certificate would verify.
# shellcheck disable=SC2016 # jq's variables, and eval
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
SUBJECT='CN=Mesh CA,O=Example Corp,C=US'

make_cas() {
	corp_new root key=rsa2048 pss=yes strings=printable &&
		corp_new issuing by=root key=p384 digest=sha384 strings=printable &&
		corp_new other && corp_new short by=root pathlen=1 &&
		corp_new weak key=rsa1024 && corp_new sibling by=issuing
}
must "the company has its CAs" make_cas

init() { domain_init east "$@"; }
step_2() { init --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem" "$@"; }
key_of() { openssl req -in "$1" -noout -pubkey; }

only_key() { # back to the state after the first step
	node_gone east || node_kill east
	rm -rf "$T/east" "$T/admin" && cp -a "$T/waiting" "$T/admin"
}

# A workload's certificate verifies for who trusts only that root.
serves() { # root-file
	node_start east && node_wait east && rm -f "$T/tokens/east.key" && cluster_keys east &&
		request "$T/w" "$(token east shop cart)" && chain_split "$T/w" &&
		q crl --out "$T/w/crls.pem" &&
		openssl verify -purpose sslclient -crl_check_all -CRLfile "$T/w/crls.pem" \
			-CAfile "$1" -untrusted "$T/w/chain.pem" "$T/w/leaf.pem"
}

issuers_end_with() { # certificate-file
	local end
	end=$(openssl x509 -in "$1" -noout -enddate) &&
		q issuer list -o json | holds --arg until "$(date -u -d "${end#*=}" +%FT%TZ)" \
			'[.issuers[].not_after] | max == $until'
}

# ---- The request ------------------------------------------------------------

expect 2 "--csr needs a subject" 'needs --subject' init --csr "$T/mesh.csr"
expect 2 "and no chain" 'cannot be combined' init --subject "$SUBJECT" --csr "$T/mesh.csr" --chain x
expect 2 "--anchor needs a chain" 'need --chain' init --anchor own
expect 1 "a subordinate CA needs level 7" 'level 7' \
	init --subject "$SUBJECT" --csr "$T/mesh.csr" --level 6
expect 1 "a wrong setting shows before the request is sent" 'nonsense' \
	init --subject "$SUBJECT" --csr "$T/mesh.csr" --set nonsense=1
expect 1 "--csr overwrites no other kind of file" 'is not a certificate request' \
	init --subject "$SUBJECT" --csr "$T/corp/root/cert.pem"
expect 1 "a chain without a key is refused" 'holds no key that waits' init --chain "$T/corp/root/cert.pem"
check "none of these made a directory" not test -e "$T/admin"

expect 1 "a request that cannot be written keeps its key" 'the key is safe' \
	init --subject "$SUBJECT" --csr "$T/nowhere/mesh.csr"
cp -a "$T/admin" "$T/waiting"
expect 0 "the first step writes a request" 'path length 1' init --subject CN=Typo --csr "$T/first.csr"
expect 0 "it can be repeated with another subject" "$SUBJECT" init --subject "$SUBJECT" --csr "$T/mesh.csr"
alike "and keeps the key" "$(key_of "$T/first.csr")" "$(key_of "$T/mesh.csr")"
check "it makes no node" not test -e "$T/east"
expect 1 "another key type is refused" 'already holds the p256 key' \
	init --subject "$SUBJECT" --key p384 --csr "$T/mesh.csr"
expect 1 "so is an init that forgets the request" 'waits for its certificate' init
expect 1 "other commands say what is missing" 'init --chain' q status

# ---- Answers that cannot work -----------------------------------------------

refused() { # claim pattern ca setting...
	corp_answer "${@:3:1}" mesh "${@:4}" || not_ok "the CA signs: $1"
	expect 1 "refused: $1" "$2" step_2
}
refused "not a CA" 'is not a CA certificate; ask for' issuing ca=FALSE pathlen=none usage=digitalSignature
refused "no keyCertSign" 'lacks the key usage keyCertSign' issuing usage=cRLSign pathlen=none
refused "no cRLSign" 'lacks the key usage cRLSign' issuing usage=keyCertSign
refused "path length 0" 'Mesh CA.* has path length 0.*with path length 1' issuing pathlen=0
refused "a CA above with no room" 'short CA.* has path length 1.*two levels' short
refused "serverAuth alone" 'both serverAuth and clientAuth' issuing ext=extendedKeyUsage=serverAuth
refused "anyExtendedKeyUsage alone" 'both serverAuth and clientAuth' issuing \
	ext=extendedKeyUsage=anyExtendedKeyUsage
refused "a required policy" 'requireExplicitPolicy' issuing \
	ext=certificatePolicies=1.2.3.4 ext=policyConstraints=critical,requireExplicitPolicy:0
refused "an unknown critical extension" 'unknown critical extension 1.2.3.5' issuing \
	ext=1.2.3.5=critical,ASN1:NULL
refused "what only Envoy rejects" 'crlDistributionPoints, which Envoy rejects.*with --anchor own' issuing \
	ext=crlDistributionPoints=critical,URI:http://127.0.0.1/crl
refused "expired" 'Mesh CA.* expired at' issuing from=-40 days=30
refused "not yet valid" 'is not valid before' issuing from=2
refused "SHA-1" 'weak digest SHA1' issuing md=sha1
refused "RSA-1024 above" 'weak CA.* has a weak or unsupported key' weak
refused "another trust domain's names" 'example.org' issuing \
	'ext=nameConstraints=critical,permitted;URI:example.org'
refused "the node's address excluded" "${ADDR[east]}" issuing \
	'ext=nameConstraints=critical,excluded;IP:127.0.0.0/255.0.0.0'

corp_answer issuing mesh
R=$T/corp/root I=$T/corp/issuing
expect 1 "refused: a certificate for another key" "is for this CA's key" \
	init --chain "$T/corp/sibling/cert.pem" --chain "$I/cert.pem" --chain "$R/cert.pem"
expect 1 "refused: the root is missing" 'root CA.*, which issued .*issuing CA.*, is missing' \
	init --chain "$T/mesh.pem" --chain "$I/cert.pem" --crl "$T/mesh-crls.pem"
expect 1 "refused: a CRL is missing" 'CRL of .*root CA.* is missing' \
	init --chain "$T/mesh-chain.pem" --crl "$I/crl.pem" --crl "$T/corp/other/crl.pem"
expect 1 "refused: a certificate where a CRL belongs" 'holds no CRL' \
	init --chain "$T/mesh-chain.pem" --crl "$I/cert.pem"
expect 1 "refused: the request where its answer belongs" 'holds no certificate' init --chain "$T/mesh.csr"
expect 2 "refused: an LDAP URL" 'write an http' step_2 --crl-url ldap://directory
corp_crl issuing from=-9 && cp "$I/crl.pem" "$T/stale.crl"
expect 1 "refused: a stale CRL" 'CRL of .*issuing CA.*expired' \
	init --chain "$T/mesh-chain.pem" --crl "$T/stale.crl" --crl "$R/crl.pem"
corp_revoke issuing "$T/mesh.pem"
expect 1 "refused: revoked, though an older CRL does not say so" 'Mesh CA.* is revoked by' \
	step_2 --crl "$I/crl.der"
check "no refusal changed the directory" diff -r "$T/waiting" "$T/admin"
check "or made a node" not test -e "$T/east"

# ---- Answers that do ---------------------------------------------------------

corp_answer issuing mesh days=365 'subject=/C=US/O=Example Corp/OU=PKI/CN=Mesh CA 1' \
	keyid=0102030405060708 ext=extendedKeyUsage=serverAuth,clientAuth,OCSPSigning \
	ext=certificatePolicies=1.2.3.4
cat "$R/cert.pem" "$T/corp/other/cert.pem" "$I/cert.pem" "$R/cert.pem" >"$T/above.pem"
corp_pkcs7 "$T/above.pem" >"$T/above.p7b"
openssl x509 -in "$T/mesh.pem" -outform DER -out "$T/mesh.cer"
untidy() {
	init --subject "$SUBJECT" --chain "$T/above.p7b" --chain "$T/mesh.cer" \
		--crl "$R/crl.der" --crl "$T/stale.crl" --crl "$I/crl.pem"
}
expect 0 "PKCS #7 and DER, in any order, with strangers and duplicates" 'anchor +corporate' untidy
cp "$T/said" "$T/made"
check "it says that the subject was rewritten" grep -q "subject is CN=Mesh CA 1,OU=PKI" "$T/made"
check "which certificate it left out" grep -q 'other CA.* is not part of the chain' "$T/made"
check "and that nodes cannot fetch the CRLs" grep -q 'cannot fetch the CRL of .*issuing CA' "$T/made"
expect 1 "the second step is not done twice" 'finished trust domain' untidy
check "workloads verify under the corporate root" serves "$R/cert.pem"
check "the last issuer ends with the chain" issuers_end_with "$T/mesh.pem"
must "a second node joins" node_join west
check "an issuer is rotated" q issuer rotate --passphrase-file "$T/passphrase"
check "and still none outlives the chain" issuers_end_with "$T/mesh.pem"
node_kill west

# What a second step leaves if it is killed before the node's directory is there.
node_kill east
rm -r "$T/east" "$T/admin/trust.json" "$T/admin/servers" && cp "$T/waiting/init-pending" "$T/admin"
corp_answer root mesh days=1826 keyid=none pathlen=none ext=1.2.3.5=critical,ASN1:NULL
expect 0 "an interrupted second step is repeated: RSA-PSS, no key identifier" 'anchor +own' \
	step_2 --anchor own
cp "$T/said" "$T/made"
check "under that anchor, a critical extension is a warning" grep -q 'corporate root may not.*1.2.3.5' "$T/made"
check "with the same key" cmp "$T/waiting/root.key" "$T/admin/root.key"
check "workloads verify under our own root" serves "$T/admin/root.pem"

node_kill east
rm "$T/admin/trust.json" && cp "$T/waiting/init-pending" "$T/admin"
expect 1 "one that was killed at its very end counts as done" 'finished trust domain' step_2
node_start east
check "and its node still starts" node_wait east
check "and knows the operator" q issuer list

only_key
rm -r "$T/admin/init-pending" "$T/admin/tokens"
rm "$T/admin/init-options"
corp_answer root mesh
expect 0 "a backup of root.key alone is enough" '"anchor": *"corporate"' step_2 -o json

# ---- Other keys --------------------------------------------------------------

fresh() {
	node_gone east || node_kill east
	rm -rf "$T/east" "$T/admin"
}
fresh
check "a P-384 key, and a directoryName constraint" corp_domain_init east issuing \
	'ext=nameConstraints=permitted;dirName:names' 'ext=[names]' ext=C=US 'ext=O=Example Corp' \
	--key p384 --issuer-policies 1.2.3.4
check "serves workloads" serves "$R/cert.pem"
expect 0 "whose issuer has the policy that init was given" 'Policy: 1.2.3.4' \
	openssl x509 -in "$T/w/issuer.pem" -noout -text

fresh
export SOFTHSM2_CONF=$T/softhsm.conf QUORATE_PIN_FILE=$T/pin
mkdir "$T/softhsm" && echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF" && echo 271828 >"$T/pin"
must "an HSM" softhsm2-util --init-token --free --label vault --pin 271828 --so-pin 12345678
check "an RSA key in it" corp_domain_init east issuing --key rsa3072 --root-key 'pkcs11:token=vault;object=ca'
check "stays there" grep -q '^pkcs11:' "$T/admin/root.key"
check "and serves workloads" serves "$R/cert.pem"

fresh
corp_new old by=issuing key=rsa2048 pathlen=1 days=900
corp_chain old >"$T/old.pem" && corp_crls old >"$T/old.crl"
adopt() { init --ca-key "$T/corp/$1/key.pem" "${@:2}"; }
expect 2 "an adopted key needs its certificate" 'needs the CA.s certificate' adopt old
expect 0 "an existing subordinate CA is adopted" 'CA +CN=Example old CA' \
	adopt old --chain "$T/old.pem" --crl "$T/old.crl"
check "and serves workloads" serves "$R/cert.pem"

fresh
corp_sign other "$T/mesh.csr" "$T/bad.pem" && corp_revoke other "$T/bad.pem"
expect 1 "adoption does not silently lift revocations" 'CRL lists 1 ' \
	adopt other --chain "$T/corp/other/cert.pem" --crl "$T/corp/other/crl.pem"
printf 'R\t491231000000Z\t250101000000Z\t1%031d\tunknown\t/CN=x\n' {1..9000} >>"$T/corp/other/index"
must "the CA revokes many more" corp_crl other
expect 1 "nor those of a CRL that is too large to publish" 'CRL lists 9001 ' \
	adopt other --chain "$T/corp/other/cert.pem" --crl "$T/corp/other/crl.pem"
expect 0 "an existing root is adopted" 'starts with an empty one' adopt other --chain "$T/corp/other/cert.pem"
check "who trusts its old certificate accepts our workloads" serves "$T/corp/other/cert.pem"

fresh
expect 1 "our own constraints must allow the first node's name, too" 'node.elsewhere.test' \
	init --name-constraints --set api_addresses=node.elsewhere.test
check "a self-signed root can have a subject" init --subject "$SUBJECT"
expect 0 "and has it" 'CN = Mesh CA' openssl x509 -in "$T/admin/root.pem" -noout -subject
finish
