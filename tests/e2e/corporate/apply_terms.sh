#!/bin/bash
# apply checks a corporate chain with the code of init.  Its errors name the keys of quorate.yaml,
# and no option that apply lacks.  A script plays the kubectl of an empty cluster.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
mkdir "$T/bin" "$T/repo" && cd "$T/repo" || exit 1

printf '#!/bin/sh\nexit 0\n' >"$T/bin/kubectl"
chmod +x "$T/bin/kubectl"
cat >quorate.yaml <<'END'
trust-domain: quorate.test
root:
  subject: CN=Mesh CA,O=Example Corp,C=US
  anchor: corporate
  chain: pki/mesh-ca.pem
  crls: [pki/root.crl]
  crl-urls: []
  sha256: ""
nodes:
  primary: {istiod: yes}
END

apply() { # option...
	PATH=$T/bin:$PATH HOME=$T quorate apply -f quorate.yaml --passphrase-file "$T/passphrase" \
		--root-key-dir "$T/safe" "$@"
}
is_refused() { # what pattern
	expect 1 "$1" "$2" apply --dry-run
	same "and that advises no option of init" "" "$(grep -oE -- '--(anchor|chain|crl|set)' "$T/said")"
}
answer() { # extension...
	corp_answer root mesh-ca "$@" && cp "$T/mesh-ca-chain.pem" pki/mesh-ca.pem
}
publish() { corp_crl "$1" && cp "$T/corp/$1/crl.der" pki/root.crl; }

expect 6 "apply writes the request" 'corporate CA must sign' apply
cp pki/mesh-ca.csr "$T"
must "two corporate CAs" eval 'corp_new root && corp_new other'
must "one of them answers" answer

must "the CRL is the other one's" publish other
is_refused "a missing CRL belongs in root.crls" 'list its file in root.crls'

for i in $(seq 9000); do
	printf 'R\t400101000000Z\t250101000000Z\t7%039X\tunknown\t/CN=x\n' "$i"
done >>"$T/corp/root/index"
must "the CRL has grown" publish root
is_refused "a large CRL needs root.anchor: own" 'or use root.anchor: own'

: >"$T/corp/root/index"
must "the CRL is small again" publish root
must "the answer constrains the subject" answer $'ext=nameConstraints=critical,permitted;dirName:d\n[d]\nO=Example Corp'
is_refused "a chain that Go rejects is refused" 'name constraint'

sed -i 's|crl-urls: ..|crl-urls: [ftp://192.0.2.9/--key]|' quorate.yaml
expect 1 "an error keeps the user's own words" 'root.crl-urls "ftp://192.0.2.9/--key"' apply --dry-run
finish
