#!/bin/bash
# Root and operator keys in real back ends: go.step.sm/crypto with swtpm and with local-kms, an
# emulator of AWS KMS; and quorate-transit with the bao or vault that is in PATH.
# local-kms listens on all addresses, so everything runs in a network namespace.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"

if [ -z "${KMS_NAMESPACE-}" ]; then
	need_go kms
	if ! why=$(go build -C "$ROOT/tests/kms" -mod=readonly -buildvcs=false \
		-gcflags='github.com/...=-N -l' -ldflags='-s -w' -o "$B/kms/" . tool 2>&1); then
		not_ok "the signing program builds" "$why"
		finish
	fi
	KMS_NAMESPACE=yes B=$B exec unshare -rn "$0"
fi

world_new
must "the namespace has loopback" ip link set lo up
cd "$T" || exit
unset "${!AWS_@}" "${!VAULT_@}" "${!BAO_@}"
export HOME=$T QUORATE_KMS_PROGRAM=$B/kms/kms PATH=$ROOT/deploy:$PATH
export AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy AWS_REGION=eu-west-2
export AWS_ENDPOINT_URL=http://127.0.0.1:4599 AWS_EC2_METADATA_DISABLED=true
export VAULT_ADDR=http://127.0.0.1:8200 VAULT_TOKEN=dummy

new_key() { # back-end name type: prints the URI
	local tpm="tpmkms:name=$2;device=$T/tpm.sock;storage-directory=$T/tpm-keys" type=${3/p/ecdsa-p}
	case $1 in
	tpm) "$QUORATE_KMS_PROGRAM" create "$tpm" "$3" >/dev/null && echo "$tpm" ;;
	aws) "$QUORATE_KMS_PROGRAM" create "awskms:name=$2" "$3" ;;
	transit) "$vault" write "ca/transit/keys/$2" type="${type/rsa/rsa-}" >/dev/null &&
		echo "transit:ca/transit/$2@1" ;;
	esac
}

rotate_to() { # URI
	q root rotate --self-signed --root-key "$1" && q root rotate --force && q root rotate --force
}

issues() { # node
	request "$T/cart" "$(token "$1" shop cart)" && chain_verify "$T/cart"
}

ceremonies() { # back-end type-of-a-later-root...
	rm -rf "$T/admin" "$T/mesh.csr"
	must "$1: a trust domain starts under a corporate root" corp_domain_new "$1" corp \
		--root-key "$(new_key "$1" root p256)" --operator-key "$(new_key "$1" admin p256)"
	check "$1: the operator signs a change" cluster_keys "$1" --namespaces shop
	for type in "${@:2}"; do
		check "$1: the root rotates to $type" rotate_to "$(new_key "$1" "$type" "$type")"
		check "$1: that root signs in TLS" q operator add "$type" --new "$T/$1-$type" --by-root
		check "$1: certificates verify under it" wait_for 20 issues "$1"
	done
}

must "the company has a root" corp_new corp

mkdir tpm-state
"${TIED[@]}" swtpm socket --tpm2 --tpmstate dir="$T/tpm-state" --flags not-need-init,startup-clear \
	--server type=unixio,path="$T/tpm.sock" >"$T/log/swtpm" 2>&1 &
must "swtpm starts" wait_for 20 test -S "$T/tpm.sock"
ceremonies tpm p384

PORT=4599 KMS_DATA_PATH=$T/aws-keys "${TIED[@]}" "$B/kms/local-kms" >"$T/log/local-kms" 2>&1 &
must "local-kms starts" wait_for 20 port_open 127.0.0.1 4599
ceremonies aws p384 rsa3072

if ! vault=$(command -v bao || command -v vault); then
	echo "skip transit: neither bao nor vault is in PATH; conda-forge has vault"
	finish
fi
"${TIED[@]}" "$vault" server -dev -dev-root-token-id=dummy >"$T/log/vault" 2>&1 &
must "Transit starts" wait_for 60 "$vault" secrets enable -path=ca/transit transit
ceremonies transit p384 rsa3072
must "Transit rotates the operator's key" "$vault" write -f ca/transit/keys/admin/rotate
must "a policy has only the manual's permissions" "$vault" policy write operator <(
	echo 'path "ca/transit/keys/admin" { capabilities = ["read"] }
		path "ca/transit/sign/admin" { capabilities = ["update"] }'
)
VAULT_TOKEN=$("$vault" token create -policy=operator -field=token)
check "the pinned version still signs" q policy set --ttl-default 11h
expect 1 "the server's refusal is shown" 'permission denied' q root sign-crl
expect 1 "a missing version is named" 'no public key of version 9' \
	quorate-transit key transit:ca/transit/admin@9
expect 1 "a URI cannot leave its mount" 'MOUNT/NAME@VERSION' quorate-transit key transit:ca/../sys/x@1
finish
