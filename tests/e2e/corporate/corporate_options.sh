#!/bin/bash
# No option that is given with --csr is dropped silently, by init, root renew or root rotate.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
pass=(--passphrase-file "$T/passphrase")
export SOFTHSM2_CONF=$T/softhsm.conf QUORATE_PIN_FILE=$T/pin
mkdir "$T/softhsm" && echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF" && echo 271828 >"$T/pin"
must "an HSM" softhsm2-util --init-token --free --label card --pin 271828 --so-pin 12345678
must "a corporate root" corp_new root
must "and a CA to adopt" corp_new old

must "init writes a request" domain_init east --subject CN=Mesh --csr "$T/mesh.csr" \
	--ca-key "$T/corp/old/key.pem" --operator alice --operator-key 'pkcs11:token=card;object=alice' \
	--offline-window 24h --anchor own --crl-url "http://$NET.201:8000/root.crl" \
	--set publish.dir="$T/publish" --set outside.crl_interval_s=77
corp_answer root mesh keyid=0102030405060708
step_2() { q init --admin "$T/admin" "${pass[@]}" --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem" "$@"; }

mv "$T/admin/init-options" "$T/kept"
for text in '[' '[]' '{"--operator": "a"}' '{"--operator": [1]}' '{"--operater": ["a"]}'; do
	echo "$text" >"$T/admin/init-options"
	expect 1 "the kept options cannot be $text" 'init-options is damaged' step_2
done
mv "$T/kept" "$T/admin/init-options"

expect 0 "the second run has the first one's anchor" 'anchor +own' \
	step_2 --operator alice --offline-window 72h --set outside.crl_interval_s=0
cp "$T/said" "$T/made"
same "it warns of the options that differ" '--set --offline-window' \
	"$(sed -n 's/^Warning: \(.*\) replaces what.*/\1/p' "$T/made" | xargs)"
check "it knows that the key is adopted" grep -q 'starts with an empty one' "$T/made"
check "and has the CRL's URL" no_match 'cannot fetch' "$T/made"
check "the operator's key is in the HSM" grep -q '^pkcs11:' "$T/admin/operator.key"
check "a new setting replaces the earlier one" grep -q 'crl_interval_s: "\?0' "$T/east/node.yaml"
check "and leaves the others" grep -q "$T/publish" "$T/east/node.yaml"
node_start east
must "the node runs where the first run said" node_wait east
expect 0 "with the later window" 'offline window +3d' q policy get

expect 0 "a renewal says where its anchor belongs" '--anchor has no effect with --csr' \
	q root renew "${pass[@]}" --csr "$T/again.csr" --anchor corporate
expect 0 "its request has the installed key identifier" ' 01:02:03:04:05:06:07:08$' \
	openssl req -in "$T/again.csr" -noout -text

rotate() { q root rotate "${pass[@]}" "$@"; }
must "a rotation writes a request" rotate --subject CN=Next --csr "$T/next.csr" --anchor corporate \
	--root-key 'pkcs11:token=card;object=next'
corp_answer root next
expect 0 "step 1 has its anchor" 'anchor +corporate' rotate --chain "$T/next-chain.pem" --crl "$T/next-crls.pem"
must "the corporate CA has a newer CRL" corp_crl root
check "its repeat says that it takes no CRL" fails_with 'crl has no effect' rotate --chain "$T/next-chain.pem" --crl "$T/corp/root/crl.pem"
expect 0 "step 2 says that it makes no key" '--key has no effect after step 1' rotate --force --key p384
same "no options are left for a later command" '' "$(find "$T/admin" -name '*options')"

must "step 3" rotate --force
cp "$T/corp/old/cert.pem" "$T/admin/next-root.pem" && cp "$T/admin/root.key" "$T/admin/next-root.key"
expect 1 "a next root from an earlier run does not override --subject" 'with another subject' \
	rotate --self-signed --subject CN=Other
expect 1 "nor --root-key" '--root-key describes another' rotate --self-signed --root-key 'pkcs11:token=card;object=other'
finish
