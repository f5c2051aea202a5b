#!/bin/bash
# quorate cert import: other CAs' certificates become searchable on every node,
# and gain no power.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1

ca_new() { # ca subject
	csr "$1" "$2" '' -x509 -days 900 && mv "$1/csr.pem" "$1/cert.pem" && : >"$1/index"
}

issue() { # name ca serial subject names [option of openssl x509...]
	csr "$1" "$4" "$5" -utf8 && openssl x509 -req -in "$1/csr.pem" -CA "$2/cert.pem" -CAkey "$2/key.pem" \
		-set_serial "0x$3" -days 300 -copy_extensions copy -out "$1/leaf.pem" "${@:6}" 2>/dev/null
}

crl() { # ca file days-ago [serial,reason...]; $CRL_EXTENSION is one more line
	local row
	for row in "${@:4}"; do
		printf 'R\t491231000000Z\t250102030405Z,%s\t%s\tunknown\t/CN=%s\n' \
			"${row#*,}" "${row%%,*}" "${row%%,*}"
	done >"$1/index"
	printf '%s\n' '[ca]' 'default_ca = ca' "database = $1/index" 'default_md = sha256' \
		'crl_extensions = crl' '[crl]' "${CRL_EXTENSION-}" >"$1/config"
	openssl ca -gencrl -config "$1/config" -cert "$1/cert.pem" -keyfile "$1/key.pem" -crldays 7 \
		-crl_lastupdate "$(date -u -d "$3 days ago" +%Y%m%d%H%M%SZ)" -out "$2" 2>/dev/null
}

imported() { # jq-expression [option of cert list...]
	q cert list --imported --all -o json "${@:2}" | holds "$1"
}

serials() { # option of cert list...
	imported '[.[].serial] | sort | join(" ")' "$@"
}

trust_entries() {
	https east /v1/trust --cert admin/operator.pem --key admin/operator.key | holds '.entries | length'
}

must "a trust domain" domain_new east
must "east has token keys" cluster_keys east
must "west joins" node_join west
must "a workload has one of our certificates" request ours "$(token east shop cart)"
trust_before=$(trust_entries)

long=7f$(printf '%046d' 5)
ca_new corp /O=Corp/CN=Issuing && ca_new twin /O=Corp/CN=Issuing && ca_new other /CN=Other
issue web corp 01 '/O=Müller GmbH/CN=Web Shop' DNS:www.corp.example,IP:192.0.2.7,email:ops@corp.example
issue stolen corp 02 /CN=stolen DNS:stolen.corp.example
issue held corp 03 /CN=held DNS:held.corp.example
issue soon corp 80 /CN=soon DNS:soon.corp.example -days 5
expired=(-days -1) # which OpenSSL refuses since it has -not_after
if openssl x509 -help 2>&1 | grep -q -- -not_after; then
	expired=(-not_before "$(date -u -d '2 days ago' +%Y%m%d%H%M%SZ)"
		-not_after "$(date -u -d '1 day ago' +%Y%m%d%H%M%SZ)")
fi
must "an expired certificate" issue old corp "$long" $'/CN=old\e[2J' '' "${expired[@]}"
issue cart corp 5fffffffffffffffffffffffffffffff / "URI:$(identity shop cart)"
issue same-name twin 02 /CN=same-name DNS:twin.corp.example
issue same-serial other 02 /CN=same-serial DNS:other.example
crl corp corp.crl 2 02,keyCompromise 03,certificateHold 99,superseded
mkdir -p export/more
cat {web,stolen,held,web}/leaf.pem corp/cert.pem >export/all.pem
openssl x509 -in soon/leaf.pem -outform DER -out export/more/soon.cer
openssl crl2pkcs7 -nocrl -certfile old/leaf.pem -certfile cart/leaf.pem -out export/more/two.p7b
echo 'Exported on Monday' >export/README

# ---- Bad input imports nothing ----

expect 1 "a CRL needs its CA's certificate" 'corp.crl:1.*add the certificate of its issuer' \
	q cert import web/leaf.pem corp.crl
expect 1 "another CA of that name does not do" 'does not verify' q cert import twin/cert.pem corp.crl
CRL_EXTENSION='2.5.29.27 = critical,DER:02:01:01' crl corp delta.crl 1 01,superseded
expect 1 "a delta CRL is refused" 'is a delta CRL' q cert import corp/cert.pem delta.crl
head -c 300 web/leaf.pem >cut.pem
expect 1 "a cut file is named" 'nothing was imported: cut.pem:1' q cert import export cut.pem
expect 1 "so is a missing one" 'nowhere.pem: No such file' q cert import nowhere.pem
expect 1 "a key alone is nothing" 'no certificate and no CRL' q cert import web/key.pem
expect 0 "a dry run counts" 'would import 7 certificates, 1 CRL and 3 revocations' \
	q cert import export corp.crl --dry-run
check "none of these imported anything" imported 'length == 0'
must "an auditor" q operator add carol --new carol --role auditor
expect 1 "who cannot import" 'lacks the required role' q cert import export --identity carol
trust_before=$((trust_before + 1))

# ---- The inventory ----

expect 0 "a directory and a CRL are imported" 'Imported 7 certificates, 1 CRL and 3 revocations' \
	q cert import export corp.crl --source ejbca
expect 0 "a file without certificates is reported" 'skipped: export/README' q cert import export
expect 0 "two more CAs, without CRLs" 'hold no CRL' q cert import same-{name,serial}/leaf.pem
expect 0 "a repetition adds nothing" 'Imported 0 certificates, 0 CRLs' q cert import export corp.crl
export QUORATE_SERVER
QUORATE_SERVER=$(at west)
check "the other node lists each once, as imported" imported 'length == 9 and all(.imported)'
check "cert list has only ours" holds 'all(.imported | not)' <<<"$(q cert list -o json)"
expect 0 "and points to the others" 'add --imported' q cert find shop/cart
same "a search finds a DNS name" 01 "$(serials --search WWW.corp)"
same "an address" 01 "$(serials --search 192.0.2.7)"
same "an email address" 01 "$(serials --search ops@)"
same "a subject in UTF-8" 01 "$(serials --search Müller)"
same "an issuer" 02 "$(serials --issuer CN=Other)"
same "a namespace" 5fffffffffffffffffffffffffffffff "$(serials --namespace shop)"
same "a source" '02 02' "$(serials --source 'another CA')"
same "what expires soon" 80 "$(serials --expiring 30d)"
same "what has expired, with its 24-byte serial" "$long" "$(serials --state expired)"
check "the CRL revokes only its own CA's certificates" imported \
	'map([.subject, .revoked.reason, .revoked.time]) == [["CN=stolen", "keyCompromise",
	"2025-01-02T03:04:05Z"], ["CN=held", "certificateHold", "2025-01-02T03:04:05Z"]]' --state revoked
same "a search has them among ours" "$(q cert list --imported -o json | jq -c 'map(.sha256)')" \
	"$(q cert list --include-imported -o json | jq -c 'map(select(.imported).sha256)')"
expect 0 "with the same filters" '80 .*imported' q cert list --include-imported --expiring 30d
expect 0 "and in CSV" '^0x02,revoked,.*,CN=stolen,.*,keyCompromise,.*,ejbca,' q cert list --imported --revoked -o csv
expect 0 "--limit says that there are more" 'There are more' q cert list --imported --limit 2
check "a subject cannot clear the terminal" prints_no $'\e' q cert list --imported
expect 0 "cert show finds a short serial" 'subject +CN=Web Shop,O=M' q cert show 1
expect 0 "or one as OpenSSL prints it" 'CN=old' q cert show "$(sed 's/../&:/g; s/:$//' <<<"${long^^}")"
expect 1 "a serial of three CAs is ambiguous" '3 imported certificates match' q cert show 02
sum=$(openssl x509 -in same-serial/leaf.pem -outform DER | sha256sum)
expect 0 "its fingerprint is not, and no CRL is known" 'none imported' q cert show "${sum:0:12}"
expect 1 "an unknown serial is not found" 'no imported certificate' q cert show 04 --imported
check "cert show exports the same bytes" cmp web/leaf.pem <(q cert show 01 -o pem)
check "so does cert list" cmp <(cat {stolen,held}/leaf.pem) <(q cert list --imported --state revoked -o pem)

crl corp newer.crl 1
must "a newer CRL lists nothing" q cert import corp/cert.pem newer.crl
same "it ends the hold, but not the revocation" 02 "$(serials --state revoked)"
crl corp older.crl 3 03,certificateHold
must "an older CRL arrives late" q cert import corp/cert.pem older.crl
same "and brings no hold back" 02 "$(serials --state revoked)"

# ---- They have no power ----

expect 1 "an imported certificate cannot be revoked" 'nothing is revoked.*own CA \(CN=Issuing,O=Corp\)' q revoke 01
expect 1 "nor one whose serial looks like ours" 'nothing is revoked.*imported' \
	q revoke 5fffffffffffffffffffffffffffffff
expect 0 "revoking its workload says that it stays valid" 'imported certificates match too, and stay valid' \
	q revoke shop/cart
must "the block is lifted" q revoke shop/cart --lift
cat cart/leaf.pem corp/cert.pem corp/cert.pem >cart/chain.pem
expect 1 "it renews nothing" 'status: 16' renew renewed cart east
expect 22 "and is no operator" 'does not belong to an operator", *"kind": *"unknown-operator"' \
	https east /v1/imported --cert cart/leaf.pem --key cart/key.pem
same "the trust chain has not grown" "$trust_before" "$(trust_entries)"
expect 0 "the audit trail has the import" 'admin +import +ejbca +7 certificates' q audit
{ printf '\0\0\0\x26' && head -c 34 /dev/zero; } >unsigned.bin
expect 22 "a batch that nobody signed is refused" 'no operator has authorized' \
	https east /v1/imported --cert admin/operator.pem --key admin/operator.key --data-binary @unsigned.bin

# ---- A restored backup has them ----

must "a backup is saved" q snapshot save backup
cp -a admin admin-restored
node_name restored
must "and restored" q snapshot restore backup --yes --data restored --cluster east \
	--listen "${ADDR[restored]}" --passphrase-file passphrase --identity admin-restored
node_start restored
must "its node starts" node_wait restored 30
same "and finds them" 02 "$(serials --state revoked --identity admin-restored --server "$(at restored)")"
must "it stops" node_stop restored

# ---- One approval covers an import, also an interrupted one ----

quorate-inventory 6000 >many.pem
must "a second administrator" q operator add bob --new bob --role admin
must "both must sign" q policy set --admin-signatures 2
expect 1 "an import needs approval" 'approval required' q cert import many.pem --source many
expect 0 "bob sees what he signs" 'import +many +6001 certificates' q sign order-*.pem --yes --identity bob
must "it is submitted" q submit order-*.pem
rm order-*.pem
quorate cert import many.pem --source many >/dev/null &
importing=$!
until [ "$(q cert list --source many --limit 1 -o json | jq length)" != 0 ] ||
	! kill -0 $importing 2>/dev/null; do :; done
{ kill -KILL $importing && wait $importing; } 2>/dev/null
expect 0 "the same command finishes it" 'already imported' q cert import many.pem --source many
check "every certificate is there once" imported \
	'length == 6001 and (map(select(.revoked)) | length) == 60' --source many

# ---- Snapshots ----

must "a snapshot is saved" q snapshot save snapshot
check "it verifies" q log verify --all snapshot --root admin/root.pem
must "west stops" node_stop west
rm -r west/node/state
node_start west
must "west rebuilds its state" node_wait west 60
same "with the inventory" 02 "$(serials --state revoked --source ejbca)"
finish
