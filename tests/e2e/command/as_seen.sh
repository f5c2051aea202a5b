#!/bin/bash
# Names are found and shown as a person sees them, other CAs' exports are read as
# they come, and printed commands can be pasted.
# shellcheck disable=SC2317 # functions that check calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1

self() { # file subject [option of openssl req...]; all have one key
	openssl req -x509 -key key -utf8 -days 30 -out "$1" -subj "$2" "${@:3}"
}
found() { # option of cert list...
	q cert list --imported -o json "$@" | jq -r '[.[].serial] | sort | join(" ")'
}
api() { # path
	https east "$1" --cert admin/operator.pem --key admin/operator.key
}

must "a trust domain" domain_new east
openssl ecparam -name prime256v1 -genkey -noout -out key
mkdir old
self old/1.pem "/O=Acme, Inc./L=Große  Straße/ST=İzmir/title=L’Or/CN=Jürgen MÜLLER" -set_serial 1 \
	-addext subjectAltName=IP:10.0.0.1,IP:2001:db8::1,DNS:api.corp.test,DNS:xn--bcher-kva.test
self old/2.pem /CN=110.0.0.17 -set_serial 2 -addext subjectAltName=IP:2001:db8::17,DNS:api.corp.testing
self old/3.pem '/CN=Старый CA' -set_serial 254
self old/4.pem '/CN=Старый CA' -set_serial -2
self old/5.pem /CN=漏洩 -set_serial 0x0505
must "certificates are imported" q cert import old

# ---- Search and tables ----

for text in 'Acme, Inc.' 'ACME\, INC.' müller $'mu\xcc\x88ller' 'grosse strasse' 'J\C3\BCrgen' \
	izmir "T=L'Or" '"Acme, Inc."' 'O = Acme' organizationName=acme OID.2.5.4.8=#1305697a6d6972 \
	api.corp.test. https://api.corp.test/a api.corp.test:443 DNS:bücher.test 'IP Address:10.0.0.1' \
	'[2001:db8::1]:443' "$(openssl x509 -in old/1.pem -noout -subject -nameopt RFC2253,oid,dump_all)" \
	' 10.0.0.1' 2001:DB8:0:0:0:0:0:1 2001:db8::1 "$(openssl x509 -in old/1.pem -noout -subject)"; do
	same "--search $text finds one" 01 "$(found --search "$text")"
done
same "the start of an address finds all that have it" '01 02' "$(found --search 2001:db8::)"
same "one wrong attribute finds none" '' "$(found --search 'O = "Acme, Inc.", CN = other')"
same "an issuer is found likewise" 01 "$(found --issuer 'acme, inc.')"
expect 0 "a wide letter takes two columns" 'CN=漏洩 {7}20' q cert list --imported
expect 4 "a block with a comment" blocked q revoke --namespace shop --block-only --comment $'ü\xe2\x80\x8f'
expect 0 "only its direction mark is escaped" 'ü\\xe2\\x80\\x8f' q blocked

# ---- CRLs ----

self respelled.pem '/CN=СТАРЫЙ  ca '
printf 'R\t491231000000Z\t250101000000Z\tFE\tunknown\t/CN=x\n' >index
printf '%s\n' '[ca]' default_ca=ca database=index default_md=sha256 >config
must "a CRL spells its issuer differently" \
	openssl ca -gencrl -config config -cert respelled.pem -keyfile key -crldays 7 -out ca.crl
check "its signer is found" q cert import old ca.crl
same "it revokes serial 254, and not -2" '[["revoked",null],["valid",true]]' \
	"$(q cert list --imported --search Старый -o json | jq -c 'map([.state, .serial_negative])')"

# ---- Values ----

for when in 2026 202603 260331 31032026; do
	expect 0 "--since $when is an age, with a warning" "warning: --since $when means $when seconds ago. For the date, write 2026-0" \
		q revoke --namespace shop --since $when --dry-run
	same "which a list prints once" 1 "$(q cert list --since $when 2>&1 | grep -c warning)"
	expect 22 "the web UI's API, which cannot warn, refuses it" ambiguous api "/v1/certs?since=$when"
done
expect 0 "--until warns too" 'warning: --until 2000 means' q audit --until 2000
same "and takes that many seconds" '[]' "$(q audit --until 2000 -o json 2>/dev/null | jq -c .)"
check "--since does too" file_holds <(q audit --since 2000 -o json) 'length > 0'
for when in 1800 86400 172800 604800 31536000; do
	check "--since $when is an age" q cert list --since $when
done
check "--until includes a day without leading zeros" q cert list --since 2026-01-05T12:00 --until 2026-1-5
day=$(q audit -o json | jq -r 'map(.time) | min | .[:10]')
same "the API includes the day of until, and no later one" 'true false' "$(
	for when in "$day" 2020-01-01; do api "/v1/trail?until=$when" | jq '.acts != []'; done | xargs
)"
expect 0 "an imported serial is taken as openssl prints it" 'serial +0505' q cert show serial=0505
expect 0 "or in both bases" 'serial +0505' q cert show '1285 (0x505)'
for text in serial=-02 'Serial Number: -2 (-0x2)' '(Negative)02' 'fe(negative)'; do
	expect 0 "$text is not 254" 'serial +fe.negative' q cert show "$text"
done
check "spaces around a workload are dropped" q cert find 'shop/cart '
expect 1 "half a workload is explained" NAMESPACE/ACCOUNT q cert find cart
cp -a admin stale && echo "$NET.1:1" >stale/servers
QUORATE_SERVER='' expect 1 "a directory whose nodes are down suggests another" 'add --server' q blocked --identity stale
init=(q init --trust-domain t.test --cluster east --passphrase-file passphrase --cheap-sealing
	--data 'My Data' --admin 'CA (new)')
expect 2 "a space in a URL is named" 'a space.*Corp%20CA' \
	"${init[@]}" --chain old/1.pem --crl-url "http://$NET.1/Corp CA.crl"
expect 2 "a subject with spaces may be OpenSSL's" "reverse of OpenSSL" \
	"${init[@]}" --subject 'CN=Mesh CA, O=Corp, C=USA'
expect 0 "printed paths are quoted" "--data '[^']*My Data'" \
	"${init[@]}" --set 'api_addresses=["a.test", b.test]'
check "--set splits a list" grep -F '"a.test", "b.test"' 'My Data/node.yaml'

# ---- Files ----

printf '\0\5\26\7' >old/._1.pem
echo 'Each file has a line -----BEGIN CERTIFICATE-----.' >old/README
check "stray files are skipped" q cert import old
rm old/._1.pem
for form in PEM DER; do
	openssl x509 -in old/1.pem -outform $form | head -c 200 >old/cut
	expect 1 "truncated $form stops the import under any name" 'nothing was imported: old/cut' q cert import old
done
finish
