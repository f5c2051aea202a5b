#!/bin/bash
# The report and GET /v1/keys say where each key is kept, and claim no more
# than somebody declared.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/report.sh
. "$ROOT/tests/report.sh"
world_new
export SOFTHSM2_CONF=$T/softhsm.conf QUORATE_PIN_FILE=$T/pin
mkdir "$T/softhsm"
echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF"
echo 424242 >"$T/pin"
must "an HSM" softhsm2-util --init-token --free --label hsm --pin 424242 --so-pin 12345678
hsm='pkcs11:token=hsm;object'
report() { rm -f "$T/r.html" && q report --out "$T/r.html" "$@"; }
places() { # kind [option of report...]
	report -o json "${@:2}" |
		jq -r --arg kind "$1" '[.keys[][] | select(.kind == $kind) | "\(.name) \(.place) \(.evidence)"] | sort | join(", ")'
}
rotate() { q root rotate --force --passphrase-file "$T/passphrase"; }
get() { https "$1" "$2" --cert "$T/admin/operator.pem" --key "$T/admin/operator.key"; }

must "east starts" domain_new east --root-key "$hsm=root" --administrator "ann=$T/ann"
must "a shared issuer is created" q issuer share
same "its key is a file" "nodes.shared file declared" "$(places 'shared issuer')"
must "west joins with an HSM" node_join west --set "issuer_key=$hsm=issuer?pin-source=$T/pin"
must "bob's key is in the HSM" q operator add bob --new "$T/bob" --operator-key "$hsm=bob"
openssl ecparam -name prime256v1 -genkey | openssl pkey -pubout >"$T/cy.pub"
cy() { q operator add cy --pubkey "$T/cy.pub" "$@"; }
must "cy brings a public key" cy
same "each operator's place is known, except cy's" \
	"admin file declared, ann file declared, bob hsm declared, cy unknown none" "$(places operator)"
expect 2 "a place must be one of three" 'expected file, hsm or kms' cy --kept-in volume
expect 2 "a new key's place is not the user's to say" 'needs --pubkey' q operator add dan --new "$T/dan" --kept-in hsm
must "cy's place is declared" cy --kept-in file
must "and corrected" cy --kept-in kms
expect 0 "the audit shows what was signed" 'declared to be in a KMS' q audit
must "cy's role changes" cy --role auditor
expect 0 "the last declaration holds, in the text" '^  kms +operator: cy$' report
check "and in the HTML" report_says '^operator \| cy \| kms \| declared'
same "each node declares its issuer keys" "node 1 (east) file declared, node 2 (west) hsm declared" "$(places issuers)"
same "east knows what west says of its seal key" "$(get west /v1/status | jq '.seal_key')" \
	"$(get east /v1/keys | jq '.nodes[] | select(.kind == "seal" and .name == "node 2 (west)").place')"
same "the web UI gets the report's rows" "$(report -o json | jq -S .keys)" "$(get west /v1/keys | jq -S .)"

must "a next root is registered" rotate
same "each root has its own place" "current hsm declared, next file declared" "$(places root)"
must "it takes over" rotate
same "the places follow the keys" "current file declared, previous hsm declared" "$(places root)"
must "the previous root goes" rotate
must "the log is saved" q snapshot save "$T/saved"
saved=(--snapshot "$T/saved" --root "$T/admin/root.pem")
same "a saved log has the replaced root's place" "current file declared, replaced hsm declared" "$(places root "${saved[@]}")"
same "but not the nodes' word" "node 1 (east) unknown none, node 2 (west) unknown none" "$(places issuers "${saved[@]}")"

mv "$T/admin" "$T/first-admin"
must "a trust domain at level 7 starts" domain_new old --level 7
must "it takes an operator" q operator add eve --new "$T/eve"
must "and a next root" rotate
expect 1 "but no declaration" 'level 8' cy --kept-in kms
same "its places are unknown" "admin unknown none, eve unknown none; current unknown none, next unknown none" \
	"$(places operator); $(places root)"
finish
