#!/bin/bash
# Every attribute of a PKCS#11 URI counts, and HSMs and keys may differ from
# SoftHSM's and ours.  tests/e2e/quirky_hsm.c imitates the other HSMs.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
QUIRKY_MODULE=$(sed -n 's/^module: //p' /usr/share/p11-kit/modules/softhsm2.module)
export SOFTHSM2_CONF=$T/softhsm.conf QUORATE_PIN_FILE=$T/pin QUIRKY_PIN=424242 QUIRKY_MODULE
mkdir "$T/softhsm"
echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF"
echo $QUIRKY_PIN >"$T/pin"
token_new() { # label; prints its slot
	softhsm2-util --init-token --free --label "$1" --pin $QUIRKY_PIN --so-pin 12345678 | grep -oE '[0-9]+$' | tail -1
}
tool() { python3 "$ROOT/tests/e2e/hsm_objects.py" "$QUIRKY_MODULE" "$slot" $QUIRKY_PIN "$@"; }
uses() { tool uses "$1"; }
csr() { # option of init...
	rm -rf "$T/new" "$T/new.csr"
	q init --trust-domain new.example --cluster east --admin "$T/new" --data "$T/new-data" \
		--subject CN=New --csr "$T/new.csr" "$@" &&
		openssl req -in "$T/new.csr" -noout -verify 2>&1 | grep 'verify OK'
}
slot=$(token_new one) other=$(token_new two)
must "the module builds" preload_make quirky_hsm
quirky=module-path=$(realpath "$B/tests/quirky_hsm.so")
one='pkcs11:token=one'
must "a trust domain has all keys in the HSM" domain_new east --key rsa3072 --root-key "$one;object=root" \
	--operator-key "$one;object=admin?$quirky" --set "issuer_key=pkcs11:token=two;object=issuer?pin-source=$T/pin"
same "generated keys can only sign" "sign sign" "$(uses root) $(uses admin)"

# ---- URIs ----

check "a slot selects one of two HSMs" csr --ca-key "pkcs11:slot-id=$slot;library-manufacturer=SoftHSM;object=admin?module-name=SoftHSM2"
while read -r more why; do
	expect 1 "no key is generated with $more" "$why" csr --root-key "$one;object=stray$more"
	echo "$one;object=admin$more" >"$T/admin/operator.key"
	check "a stored URI with $more still opens its key" q operator list
done <<END
;slot-id=$other no HSM matches.*slot
;slot-description=Other no HSM matches
;slot-manufacturer=Other no HSM matches
;library-description=Other no HSM matches
;library-manufacturer=Other no HSM matches
;library-version=99 no HSM matches
?module-name=other no HSM matches
;slot-id=0x1 decimal number
;type=cert type=private
;token=one twice
?token=two belongs before
END
expect 0 "an unknown query attribute is ignored, with a warning" 'warning: .* attribute max-sessions is ignored' \
	csr --root-key "$one;object=shared-uri?max-sessions=1"
same "and the key is made" sign "$(uses shared-uri)"
expect 1 "nor are issuer keys generated in another slot" 'no HSM matches.*slot' \
	node_ask west --set "issuer_key=$one;slot-id=$other;object=stray?pin-source=$T/pin"
expect 1 "nor with an id= that the node would replace" 'no id=' \
	node_ask north --set "issuer_key=$one;object=stray;id=%01?pin-source=$T/pin"
same "none of these left a key" none "$(uses stray)"
node_stop east
sed -i 's/token=two/&;slot-id=7/' "$T/east/node.yaml"
must "a node has a stale slot-id" grep slot-id=7 "$T/east/node.yaml"
must "it still starts" node_start east
must "and becomes ready" node_wait east
expect 1 "an error does not quote a PIN in the path" 'object=x;: no HSM' csr --ca-key 'pkcs11:token=no;object=x;pin-value=secret'

# ---- Other HSMs ----

echo "$one;object=admin?$quirky" >"$T/admin/operator.key"
QUIRKS=trace expect 0 "signing opens one read-only session, and closes it" '^\[read-only\]\[closed\]$' \
	eval 'q operator list >/dev/null'
for quirk in protected only-rw bare-point no-login pad nul forgets; do
	QUIRKS=$quirk check "an HSM with the quirk $quirk signs" q operator list
done
for quirk in pad no-login; do
	QUIRKS=$quirk check "one with $quirk needs no PIN from us" env -u QUORATE_PIN_FILE setsid -w quorate operator list
done
QUIRKS=picky check "one that lacks an attribute generates a key" csr --key rsa3072 --root-key "$one;object=picky?$quirky"
expect 0 "which cannot decrypt either" '^sign recover$' uses picky
QUIRKS=protected expect 1 "a refused generation names the code" "vendor's tool.*CKR_TOKEN_WRITE_PROTECTED" \
	csr --root-key "$one;object=stray?$quirky"
QUIRKS=broken expect 1 "an unreadable HSM names the code" CKR_DEVICE_ERROR q operator list
QUIRKS=no-sign expect 1 "a failed signature in TLS names the code" CKR_KEY_FUNCTION_NOT_PERMITTED q operator list

# ---- Other software's keys ----

pair() { # name, options of openssl req
	openssl req -x509 -nodes -subj "/CN=$1" -keyout "$T/$1.pem" -outform DER -out "$T/$1.cert" "${@:2}"
}
put() { must "the HSM takes $1.$2" tool "$2" "$T/$1.$2" "$3" "${4:-}" "${@:5}"; }
must "an EC key" pair ec -newkey ec -pkeyopt ec_paramgen_curve:P-384
must "a second one" pair ec2 -newkey ec -pkeyopt ec_paramgen_curve:P-384
must "an RSA key" pair rsa -newkey rsa:3072
must "the first in SEC 1" openssl ec -in "$T/ec.pem" -outform DER -out "$T/ec.p384"
put ec p384 a1 "" extractable
expect 1 "a private key alone is not enough" 'no single public key or certificate' csr --ca-key "$one;id=%a1"
put ec cert a1 signKey
check "a key is found by its certificate's label" csr --ca-key "$one;object=signKey"
QUIRKS=bad-search expect 1 "a failed search generates no key" 'cannot search.*CKR_DEVICE_ERROR' \
	csr --root-key "$one;object=signKey?$quirky"
must "the HSM takes the RSA key" softhsm2-util --import "$T/rsa.pem" --no-public-key --token one --pin $QUIRKY_PIN --id a2 --label private
put rsa cert a2 rsaKey
QUIRKS=no-modulus expect 0 "an RSA key too, with a warning of its uses" 'lets this key decrypt' csr --ca-key "$one;object=rsaKey?$quirky"
expect 0 "an exportable key gets a warning" CKA_EXTRACTABLE csr --ca-key "$one;id=%a1"
put ec p384 a3 each always-authenticate
put ec cert a3
check "a key may want the PIN for each signature" csr --ca-key "$one;object=each"
put ec p384 a4 apart
put ec cert a5 apart
check "halves with different IDs are paired by their label" csr --ca-key "$one;object=apart"
put ec2 cert a4
expect 1 "halves of different keys are refused" 'belongs to another key' csr --ca-key "$one;object=apart"

# ---- Stored URIs ----

check "a PIN's file URI may name localhost" csr --ca-key "$one;object=admin?pin-source=file://localhost$T/pin"
expect 0 "a relative pin-source gets a warning" 'pin-source is relative' \
	env -C "$T" quorate operator add near --new near --operator-key "$one;object=near?pin-source=pin"
for try in first second; do
	check "a root key is named by its slot a $try time" \
		q root rotate --root-key "pkcs11:slot-id=$slot;object=next" --subject CN=Next --csr "$T/$try.csr"
done
check "so is an operator's key" q operator add slot --new "$T/slot" --operator-key "pkcs11:slot-id=$slot;object=slot?$quirky"
check "it signs" q operator list --identity "$T/slot"
must "its HSM is removed" softhsm2-util --delete-token --token one
expect 1 "the other HSM does not get its PIN" 'no HSM matches' q operator list --identity "$T/slot"
finish
