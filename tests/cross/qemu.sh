#!/bin/bash
# The image and the portable command of the architecture that this machine is not, under
# qemu-user: a node issues certificates, also as the peer of a native one.  Part of
# `make check-release`, which builds them.
#
# qemu-user has neither seccomp nor Landlock.  So the signer's filters are recorded and
# not loaded, and the names of its system calls are compared with them.  That does not
# show the rules on arguments, the node's own confinement, or a real processor's
# ordering of memory.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
export FROM=${FROM:-$B}
# shellcheck source=tests/image.sh
. "$ROOT/tests/image.sh"
if [ "$NATIVE" = amd64 ]; then arch=arm64 cpu=aarch64; else arch=amd64 cpu=x86_64; fi
world_new

must "the image is an archive" image_open
same "for both architectures" "amd64 arm64" "$(jq -r '.manifests[].platform.architecture' "$INDEX" | sort | xargs)"
same "a registry's client finds the one for $arch" "$arch" \
	"$(skopeo --override-arch "$arch" inspect "oci-archive:$IMAGE" | jq -r .Architecture)"
must "it unpacks" image_unpack "$arch" "$T/root"

sysroot=$B/$arch/test-sysroot
must "Debian's packages for $arch" "$ROOT/deploy/sysroot.sh" "$sysroot" "$arch" \
	libseccomp-dev libsofthsm2 libp11-kit0 softhsm2
must "a stand-in for seccomp" "$cpu-linux-gnu-gcc" --sysroot="$sysroot" -shared -fPIC \
	-o "$T/no_seccomp.so" "$ROOT/tests/cross/no_seccomp.c" -lseccomp

# ---- A node of the image, and its command ----

mkdir "$T/seccomp"
q() {
	"qemu-$cpu" -L "$T/root" "$T/root/usr/bin/quorate" "$@"
}
cat >"$T/quorated" <<END
#!/bin/sh
exec qemu-$cpu -L "$T/root" -strace -E SECCOMP_DIR="$T/seccomp" -E LD_PRELOAD="$T/no_seccomp.so" \\
	"$T/root/usr/bin/quorated" "\$@"
END
chmod +x "$T/quorated"
QUORATED[east]=$T/quorated

must "an $arch node starts" domain_new east
must "its tokens are taken" cluster_keys east
check "it issues a certificate" request "$T/cart" "$(token east shop cart)"
check "which OpenSSL accepts" chain_verify "$T/cart"
check "and revokes it" q revoke "$(serial_of "$T/cart/chain.pem")"

# ---- With this machine's architecture ----

must "an $NATIVE node joins it" node_join west
check "and issues" request "$T/pay" "$(token east shop pay)" --server "$(at west)"
check "the $arch node stops" node_stop east
unset 'QUORATED[east]'
check "its data directory starts on $NATIVE" eval 'node_start east && node_wait east'
expect 0 "with the other's certificate in it" "$(serial_of "$T/pay/chain.pem")" \
	quorate cert list --server "$(at east)" -o json

# ---- The signer's system calls ----

# Those that a process made and its filter does not name.
forbidden() { # its files, without the ending
	comm -23 <(sed -En 's/^[0-9]+ (Unknown syscall [0-9]+|[a-z_0-9]+).*/\1/p' "$1.calls" | sort -u) \
		<(sed -n 's/.*filter for syscall "\([a-z_0-9]*\)".*/\1/p' "$1.filter" | sort -u)
}
filters=("$T"/seccomp/*.filter)
same "the signer and its key generator each wrote a filter for $cpu" 2 \
	"$(grep -l "filter for arch $cpu" "${filters[@]}" | wc -l)"
check "the signer's answers were recorded" grep -q ' sendmmsg(' "$T"/seccomp/*.calls
for f in "${filters[@]}"; do
	check "a process made only calls that its filter allows" prints_nothing forbidden "${f%.filter}"
done

# ---- The portable command ----

ARCH=$arch SYSROOT=$sysroot "$ROOT/tests/e2e/start/portable.sh" | sed -E "s/^(ok|not ok) /&portable for $arch: /"
[ "${PIPESTATUS[0]}" = 0 ] || FAILED=$((FAILED + 1))
finish
