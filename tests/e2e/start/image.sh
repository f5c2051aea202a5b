#!/bin/bash
# The container image, without a registry or a daemon: what its digests say,
# that it is made the same twice, and a node that runs with nothing but its
# files, and the command in it.  Only this machine's architecture:
# tests/cross has the other.  Needs root for chroot; about 30 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/image.sh
. "$ROOT/tests/image.sh"
[ "$(id -u)" = 0 ] || { echo "skip image.sh: chroot needs root"; exit 0; }
world_new
if [ -z "${FROM-}" ]; then
	must "make image" make -s -C "$ROOT" B="$B" ARCHES="$NATIVE" image
	sum=$(sha256sum <"$IMAGE")
	must "and again" make -s -C "$ROOT" B="$B" ARCHES="$NATIVE" image
	alike "it is made the same twice" "$sum" "$(sha256sum <"$IMAGE")"
fi

must "it is an archive" image_open
digests() {
	local f
	for f in "$T"/oci/blobs/sha256/*; do
		[ "$(sha256sum <"$f" | cut -d' ' -f1)" = "${f##*/}" ] || return
	done
}
check "each blob is what its name says" digests
check "its name is that of an index" file_holds "$T/oci/index.json" \
	'.manifests | map(.mediaType) == ["application/vnd.oci.image.index.v1+json"]'
must "which has an image for this machine" image_unpack "$NATIVE" "$T/root"
same "the layer is the one that the configuration names" \
	"$(jq -r '.rootfs.diff_ids[0]' "$CONFIG")" \
	"sha256:$(gzip -dc "$LAYER" | sha256sum | cut -d' ' -f1)"
if command -v skopeo >/dev/null; then
	check "skopeo reads it" skopeo inspect "oci-archive:$IMAGE"
fi
single=$FILES-$NATIVE.oci.tar
same "the architecture's own archive names its image directly, as in 1.0" \
	"$(jq -r --arg arch "$NATIVE" '.manifests[] | select(.platform.architecture == $arch) | .digest' "$INDEX") $VERSION" \
	"$(tar -xOf "$single" --wildcards '*index.json' | jq -r '.manifests[] | "\(.digest) \(.annotations[])"')"
same "that archive holds one manifest, configuration and layer" 3 \
	"$(tar -tf "$single" | grep -c 'blobs/sha256/.')"
same "nobody's root runs it" 65532:65532 "$(jq -r .config.User "$CONFIG")"
check "it says what is in it" file_holds "$FILES-$NATIVE.spdx.json" \
	'.packages | map(.name) | contains(["quorate", "libssl3t64", "libp11-kit0"])'
check "and under which licenses" grep -q '^======== libssl3' "$T/root/usr/share/doc/quorate/THIRD-PARTY-NOTICES"

# ---- A node in it, as a runtime starts it: another user, no more files ----

mkdir "$T/root/dev" && mknod -m 666 "$T/root/dev/null" c 1 3 # runtimes do that
domain_init east >/dev/null || exit 1
cp -a "$T/east/." "$T/root/var/lib/quorate"
chown -R 65532:65532 "$T/root/var/lib/quorate"
mapfile -t command < <(jq -r '.config | (.Entrypoint + .Cmd)[]' "$CONFIG")
"${TIED[@]}" env -i "$(jq -r '.config.Env[0]' "$CONFIG")" \
	"$(command -v chroot)" --userspec=65532:65532 "$T/root" "${command[@]}" \
	>"$T/log/east" 2>&1 &
PID["east"]=$!
check "a node runs in it" node_wait east
must "its tokens are taken" cluster_keys east
check "and issues" request "$T/cart" "$(token east shop cart)"
# Prints the type of the first record that answers a ClientHello with only this group.
hello_with() { # group, in hexadecimal
	python3 - "${ADDR[east]}" "$1" <<'END'
import os, socket, sys
def vector(size, data): return len(data).to_bytes(size, "big") + data
def extension(kind, data): return kind.to_bytes(2, "big") + vector(2, data)
extensions = (extension(43, vector(1, b"\3\4")) + extension(10, vector(2, bytes.fromhex(sys.argv[2])))
              + extension(51, vector(2, b"")) + extension(13, vector(2, bytes.fromhex("040305030804"))))
hello = b"\3\3" + os.urandom(32) + b"\0" + vector(2, b"\x13\1") + b"\1\0" + vector(2, extensions)
with socket.create_connection((sys.argv[1], 8443), 30) as s:
    s.sendall(b"\x16\3\1" + vector(2, b"\1" + vector(3, hello)))
    print({b"\x16": "handshake"}.get(s.recv(1), "alert"))
END
}
same "it takes X25519MLKEM768, which Istio's COMPLIANCE_POLICY=pqc offers, and no unknown group" \
	"handshake alert" "$(hello_with 11ec) $(hello_with 7a7a)"
expect 0 "the command is there too" 'quorate [0-9]' \
	chroot --userspec=65532:65532 "$T/root" /usr/bin/quorate --version

# ---- The command on a Mac, as deploy/README.md has it ----

# There is no Docker engine here.  This does what the page's options ask of one.
cat >"$T/docker" <<'END'
root=$(dirname "$0")/root environment=()
[ "$1" = run ] && shift
while [[ $1 = --* ]]; do
	case $1 in
	--rm | --interactive) shift && continue ;;
	--user) user=$2 ;;
	--env) environment+=("$2") ;;
	--workdir) workdir=$2 ;;
	--entrypoint) program=$2 ;;
	--volume) mkdir -p "$root${2#*:}" && mount --bind "${2%%:*}" "$root${2#*:}" ;;
	*) echo "docker: unknown option $1" >&2 && exit 125 ;;
	esac
	shift 2
done
exec env -i "${environment[@]}" "$(command -v unshare)" --root "$root" --wd "$workdir" \
	--setuid "${user%:*}" --setgid "${user#*:}" "$program" "${@:2}"
END
# The image has no account for this user, as for the first one of a Mac.
on_mac() { # commands
	unshare --mount env -C "$T/mac/repository" HOME="$T/mac" bash -ec "
		id() { [ \$1 = -u ] && echo 501 || echo 20; }
		docker() { bash -eu '$T/docker' \"\$@\"; }
		$(block_of "$ROOT/deploy/README.md" 'docker run')
		chown -R 501:20 ~
		$1"
}
typed_on_mac() { # text
	local commands
	commands=$(block_of "$ROOT/deploy/README.md" "$1") && on_mac "${commands/192.0.2.1/${ADDR[east]}}"
}
mkdir -p "$T/mac/repository" && cd "$T/mac/repository" || exit
cat >quorate.yaml <<END
trust-domain: $TRUST_DOMAIN
root: {sha256: "$(openssl x509 -in "$T/admin/root.pem" -outform DER | sha256sum | cut -d' ' -f1)"}
operators: {admin: {role: admin}, bob: {role: admin}}
nodes: {east: {istiod: yes}}
END
expect 0 "bob creates his key, and is told to repeat the command" 'does not know all nodes yet' typed_on_mac 'quorate.yaml --server'
must "an administrator adds him" q operator add bob --pubkey keys/bob.pub
must "and requires two signatures" q policy set --admin-signatures 2
expect 0 "his directory learns the root and the node" "knows $TRUST_DOMAIN" typed_on_mac 'quorate.yaml --server'
expect 0 "he sees the status" "$TRUST_DOMAIN is healthy" on_mac 'quorate status'
expect 1 "a revocation needs his signature" 'approval required' q revoke shop/cart --out request.pem
check "he signs it" on_mac 'quorate sign request.pem --yes'
check "and submits it" on_mac 'quorate submit request.pem'
expect 0 "the workload is blocked" shop/cart q blocked
finish
