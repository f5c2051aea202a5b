#!/bin/bash
# Root and operator keys move from files into a KMS, and its program misbehaves.
# The lifecycle test runs the other procedures with such keys, and tests/kms real back ends.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit
export QUORATE_KMS_PROGRAM=$ROOT/tests/kms/stand-in.sh KMS_CALLS=$T/calls
kms=external:$T/kms
pass=(--passphrase-file "$T/passphrase")
# shellcheck disable=SC2016 # no shell may expand it
odd='a;$(>ran)'
mkdir kms
for key in alice:256 bob:256 other:256 "$odd:256" p384:384 p521:521; do
	openssl genpkey -algorithm EC -pkeyopt "group:P-${key#*:}" -out "kms/${key%:*}"
done
openssl genpkey -quiet -algorithm RSA -out kms/rsa

with() { # fault argument of quorate...
	KMS_FAULT=$1 q "${@:2}"
}
add() { # operator URI [option...]
	q operator add "$1" --new "$T/$1" --operator-key "${@:2}"
}

must "a trust domain has its keys in files" domain_new east --root-key-dir "$T/safe"
must "an operator has a key in the KMS" add alice "$kms/alice"
same "the key file has the URI and the public key" \
	"$(echo "$kms/alice" && openssl pkey -in kms/alice -pubout)" "$(cat alice/operator.key)"
check "the command can be repeated" add alice "$kms/alice"
export QUORATE_IDENTITY=$T/alice
check "the new key removes the old one" q operator remove admin

# ---- Root keys ----

expect 0 "a request is signed in the KMS" 'request is in' \
	q root rotate --root-key "$kms/rsa" --subject CN=Next --csr next.csr "${pass[@]}"
expect 1 "another URI does not replace its key" '--root-key describes another' \
	q root rotate --root-key "$kms/p384" --csr other.csr "${pass[@]}"
check "the same URI can be given again" q root rotate --root-key "$kms/rsa" --csr same.csr "${pass[@]}"
rm safe/next-root.key
for key in rsa p384; do
	expect 0 "a rotation to $key starts" 'Step 1 of 3' \
		q root rotate --root-key "$kms/$key" --self-signed "${pass[@]}"
	for step in 2 3; do
		expect 0 "it takes step $step" "Step $step of 3" q root rotate --force "${pass[@]}"
	done
	pass=()
	check "the $key root signs a TLS handshake, however slowly" \
		with sign:takes-1.1 operator add "by-$key" --new "by-$key" --by-root
done
check "no private key is left" no_match -rl 'PRIVATE KEY\|quorseal' alice safe
sed -i '1s/^/\xef\xbb\xbf\n/' safe/root.key
check "the root approves a node, also after an editor saved its file" node_join west
expect 1 "a root key of another type than --key is refused" 'of type p256, not p384' \
	q root rotate --root-key "$kms/other" --key p384
expect 1 "a key that cannot sign starts no rotation" 'access denied' \
	with sign:denies root rotate --root-key "$kms/other" --identity by-rsa
check "it leaves no key file" test ! -e safe/next-root.key
expect 0 "the current key gets a warning as the next one" 'Warning: this key is or was in use' \
	q root rotate --root-key "$kms/p384" --subject CN=Same --csr again.csr --identity by-rsa
rm safe/next-root.*
expect 1 "a root's wrong signature is refused" 'does not match the pinned public key' \
	with sign:other root sign-crl --identity by-rsa

# ---- An operator whose key the administrator cannot reach ----

mkdir -m 700 bob && cp alice/{root.pem,servers,trust-domain} bob
check "the manual's commands make an operator directory" env -C bob URI="$kms/bob" bash -ec \
	"$(block_of "$ROOT/docs/how-to/hsm-and-kms.md" force_pubkey | sed "s|step-kms-plugin|$QUORATE_KMS_PROGRAM|")"
check "its public key is registered" q operator add bob --pubkey bob/public.pem
check "it signs a change" q policy set --ttl-default 11h --identity bob

# ---- A program that misbehaves ----

while read -r fault why; do
	expect 1 "$fault is explained" "$why" with "$fault" policy set --ttl-default 10h
done <<'END'
key:floods key external:.*printed more than 8192 bytes
key:rubbish expected a public key in PEM
key:denies exit status 3
key:other is no longer the pinned key
sign:floods sign external:.*printed more than 8192 bytes
sign:rubbish expected a signature in base64
sign:silent expected a signature in base64
sign:dies ended with signal 9
sign:denies KMS did not sign the TLS handshake
sign:other does not match the pinned public key
END
: >calls
QUORATE_KMS_TIMEOUT=3s expect 1 "a program that hangs is stopped" 'sign .*did not finish in 3s' \
	with sign:hangs status
same "it is not run again for the other node" 1 "$(grep -c ^sign calls)"
same "without a terminal its children are stopped too" "was stopped" \
	"$(QUORATE_KMS_TIMEOUT=1s KMS_FAULT=key:wraps setsid -w quorate status 2>&1 | grep -oE 'was stopped|still running')"
: >calls
expect 0 "a throttled signature is repeated" 'trying once more' with sign:throttles policy set --ttl-default 9h
expect 1 "a signature that outlasts the node's patience is named" 'took [0-9]+ ms to sign' \
	with sign:takes-6 operator list --server "$(at east)"
must "east trusts its cluster" cluster_keys east --namespaces shop
must "a workload has a certificate" request cart "$(token east shop cart)"
check "a slow key does not make nodes seem unreachable" \
	with sign:takes-1.1 revoke --namespace shop --block --wait all
same "the program does not read a script's input" kept \
	"$(echo kept | { with key:reads status >/dev/null && cat; })"
QUORATE_KMS_PROGRAM=$T/none expect 1 "a missing program is named" 'none key .*cannot run' q status
QUORATE_KMS_TIMEOUT=soon expect 1 "a bad limit is named" 'QUORATE_KMS_TIMEOUT "soon"' q status

same "the report says that the root key is in a KMS" kms \
	"$(q report --since 1d --out report.html -o json | jq -r ".keys.log[0].place")"

# ---- URIs and files ----

expect 1 "an operator's key must be P-256" 'is not P-256, as' add carol "$kms/p384"
expect 1 "P-521 is refused" 'not P-256, P-384 or RSA' add carol "$kms/p521"
expect 1 "a path is no URI" 'or a KMS URI' add carol /bin/true
check "no shell reads a URI" add carol "$kms/$odd"
expect 1 "init refuses one key for root and operator" 'names the root key' \
	q init --trust-domain new.example --cluster east --admin new --data new-data \
	--root-key "$kms/other" --operator-key "$kms/./other"
for uri in 'azurekms:vault=v-1;name=k?version=1' cloudkms:projects/p/locations/l \
	'yubikey:slot-id=9a?pin-source=passphrase'; do
	KMS_FAULT=key:denies expect 1 "$uri reaches the program" 'access denied' add dave "$uri" --identity by-rsa
done
: >calls
while read -r uri why; do
	expect 1 "$uri is refused" "$why" add dave "$uri" --identity by-rsa
done <<'END'
azurekms:vault=mock.invalid/;name=k vault= takes only
awskms:key-id=1?region=mock.invalid region= takes only
tpmkms:name=k;attestation-ca-url=x unsupported attribute
yubikey:slot-id=9a PIN is missing
yubikey:slot-id=9a?pin-source=absent cannot open absent
yubikey:slot-id=9a?serial=1;pin-source=passphrase serial= takes only
END
sed -i '1s/$/;credentials-file=config/' carol/operator.key
expect 1 "a directory cannot bring a credential helper" 'can name a command' q status --identity carol
echo "$kms/alice" >carol/operator.key
expect 1 "a key file must pin its key" 'after the line with the KMS URI' q status --identity carol
check "the program ran for none of these" test ! -s calls
finish
