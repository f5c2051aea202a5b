#!/bin/bash
# The archive of `make portable` on a system that has the C library and nothing else:
# an operator's commands, then keys in SoftHSM, which brings a libcrypto of its own.
# The system is a chroot, so this needs root.  With ARCH and SYSROOT it is made of
# another architecture's libraries, under qemu-user (tests/cross).
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/image.sh
. "$ROOT/tests/image.sh"
ARCH=${ARCH:-$NATIVE} SYSROOT=${SYSROOT-}
[ "$(id -u)" = 0 ] || { echo "skip portable.sh: chroot needs root"; exit 0; }
if [ -z "${FROM-}" ] && [ "$(getconf GNU_LIBC_VERSION)" != "glibc 2.36" ]; then
	echo "skip portable.sh: the portable command is built on Debian 12"
	exit 0
fi
world_new
[ -n "${FROM-}" ] || must "make portable" make -s -C "$ROOT" B="$B" ARCHES="$ARCH" portable

system=$T/system
cpu=$(sed 's/amd64/x86_64/; s/arm64/aarch64/' <<<"$ARCH")
libs=/usr/lib/$cpu-linux-gnu
mkdir -p "$system"/{dev,usr/local,"$T"}
must "the archive unpacks" tar -xzf "$FILES-linux-$ARCH.tar.gz" -C "$system/usr/local" --strip-components=1

# Copies these files, and the libraries that they need, into the system.
add() { # file...
	local f
	for f; do
		[ ! -e "$system$f" ] || continue
		install -D "$SYSROOT$f" "$system$f" || return
		# shellcheck disable=SC2046 # words
		add $(readelf -d "$system$f" 2>/dev/null | sed -n "s|.*(NEEDED).*\[\(.*\)\]$|$libs/\1|p") || return
	done
}

# In place of the build folder's command.  The system shares $T and /dev with us.
q() {
	if [ -n "$SYSROOT" ]; then
		"qemu-$cpu" -L "$system" "$system/usr/local/bin/quorate" "$@"
		return
	fi
	# shellcheck disable=SC2016 # the inner shell's
	unshare --mount sh -ec 'mount --bind "$0" "$1$0"; mount --rbind /dev "$1/dev"; exec chroot "$@"' \
		"$T" "$system" /usr/local/bin/quorate "$@"
}

loader=$(readelf -l "$system/usr/local/bin/quorate" | sed -n 's/.*interpreter: \(.*\)\]$/\1/p')
must "a system with only the C library" add "$loader" "$libs/libc.so.6"

# ---- What comes with it ----

shared=$system/usr/local/share/doc/quorate
check "the runbooks come with it" test -s "$shared"/docs/runbooks/no-quorum.md
linked='libevent-dev libjansson-dev liblmdb-dev libnghttp2-dev libprotobuf-c-dev libsodium-dev libssl-dev libutf8proc-dev libyaml-dev'
same "its bill of materials has what is linked in" "$linked quorate" \
	"$(jq -r '.packages[].name' "$shared/sbom.spdx.json" | sort | xargs)"
same "and each of those has its license there" "$linked" \
	"$(awk '/^======== lib/ { print $2 }' "$shared/THIRD-PARTY-NOTICES" | xargs)"

# ---- An operator's commands ----

# Another distribution's settings, which ours would fail on if it read them.
mkdir -p "$system/usr/lib/ssl"
printf '%s\n' 'config_diagnostics = 1' 'openssl_conf = init' '[init]' 'alg_section = algs' \
	'[algs]' 'default_properties = fips=yes' | tee "$T/openssl.cnf" >"$system/usr/lib/ssl/openssl.cnf"
expect 1 "a foreign openssl.cnf stops this machine's openssl" 'unsupported|rror' \
	env OPENSSL_CONF="$T/openssl.cnf" openssl dgst -sha256 /dev/null
must "but not the command, which creates a trust domain" domain_new east
OPENSSL_CONF=$T/openssl.cnf expect 0 "and speaks TLS to its node" 'east' q status
rm "$system/usr/lib/ssl/openssl.cnf"
must "it signs a command" cluster_keys east
check "it gets a certificate" request "$T/cart" "$(token east shop cart)"
check "which OpenSSL accepts" chain_verify "$T/cart"
expect 0 "and finds it in the log" "$(serial_of "$T/cart/chain.pem")" q cert list -o json

# ---- Keys in an HSM ----

export SOFTHSM2_CONF=$T/softhsm.conf QUORATE_PIN_FILE=$T/pin
mkdir "$T/softhsm"
echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF"
echo 314159 >"$T/pin"
must "an HSM" softhsm2-util --init-token --free --label ops --pin 314159 --so-pin 12345678
module=$libs/softhsm/libsofthsm2.so
operator_new() { # name [query of the URI]
	q operator add "$1" --new "$T/$1" --operator-key "pkcs11:token=ops;object=$1${2:+?$2}"
}
expect 1 "without p11-kit, it says how to name the module" 'p11-kit is needed.*module-path=' operator_new bob
expect 1 "a module that is not there is named" "cannot load.*$module: " operator_new bob "module-path=$module"
expect 1 "and a library that is no module" 'libc.so.6 is not a PKCS#11 module' \
	operator_new bob "module-path=$libs/libc.so.6"

must "the vendor's module is installed" add "$module"
check "it generates an operator's key" operator_new bob "module-path=$module"
LD_DEBUG=bindings LD_DEBUG_OUTPUT=$T/bound check "which signs a command, and for TLS" \
	q policy set --ttl-default 11h --identity "$T/bob"
same "the module calls its own libcrypto, and never ours" libcrypto.so.3 \
	"$(cat "$T"/bound.* | sed -n 's|.*libsofthsm2.so \[0\] to \([^ ]*\) .*`EVP_.*|\1|p' | sed 's|.*/||' | sort -u)"
check "a root key is generated there too" \
	q root rotate --root-key "pkcs11:token=ops;object=root?module-path=$module" \
	--passphrase-file "$T/passphrase" --force

must "p11-kit is installed" add "$libs/libp11-kit.so.0" /usr/share/p11-kit/modules/softhsm2.module
check "and finds the module" operator_new carol
finish
