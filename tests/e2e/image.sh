#!/bin/bash
# The container image, without a registry or a daemon: what its digests say,
# that it is made the same twice, and a node that runs with nothing but its
# files.  Needs root for chroot; about 30 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
[ "$(id -u)" = 0 ] || { echo "skip image.sh: chroot needs root"; exit 0; }
world_new
must "make image" make -s -C "$ROOT" B="$B" image
image=$(ls "$B"/quorate-*.oci.tar)
sum=$(sha256sum <"$image")
must "and again" make -s -C "$ROOT" B="$B" image
alike "it is made the same twice" "$sum" "$(sha256sum <"$image")"

mkdir "$T/oci" "$T/root"
must "it is an archive" tar -xf "$image" -C "$T/oci"
blob() { # digest
	echo "$T/oci/blobs/sha256/${1#sha256:}"
}
digests() {
	local f
	for f in "$T"/oci/blobs/sha256/*; do
		[ "$(sha256sum <"$f" | cut -d' ' -f1)" = "${f##*/}" ] || return
	done
}
check "each blob is what its name says" digests
manifest=$(blob "$(jq -r '.manifests[0].digest' "$T/oci/index.json")")
config=$(blob "$(jq -r .config.digest "$manifest")")
layer=$(blob "$(jq -r '.layers[0].digest' "$manifest")")
same "the layer is the one that the configuration names" \
	"$(jq -r '.rootfs.diff_ids[0]' "$config")" \
	"sha256:$(gzip -dc "$layer" | sha256sum | cut -d' ' -f1)"
if command -v skopeo >/dev/null; then
	check "skopeo reads it" skopeo inspect "oci-archive:$image"
fi
same "nobody's root runs it" 65532:65532 "$(jq -r .config.User "$config")"
check "it says what is in it" file_holds "${image%.oci.tar}.spdx.json" \
	'.packages | map(.name) | contains(["quorate", "libssl3"])'

# ---- A node in it, as a runtime starts it: another user, no more files ----

must "the layer unpacks" tar -xzf "$layer" -C "$T/root"
mkdir "$T/root/dev" && mknod -m 666 "$T/root/dev/null" c 1 3 # runtimes do that
domain_init east >/dev/null || exit 1
cp -a "$T/east/." "$T/root/var/lib/quorate"
chown -R 65532:65532 "$T/root/var/lib/quorate"
mapfile -t command < <(jq -r '.config | (.Entrypoint + .Cmd)[]' "$config")
"${TIED[@]}" env -i "$(jq -r '.config.Env[0]' "$config")" \
	"$(command -v chroot)" --userspec=65532:65532 "$T/root" "${command[@]}" \
	>"$T/log/east" 2>&1 &
PID["east"]=$!
check "a node runs in it" node_wait east
must "its tokens are taken" cluster_keys east
check "and issues" request "$T/cart" "$(token east shop cart)"
expect 0 "the command is there too" 'quorate [0-9]' \
	chroot --userspec=65532:65532 "$T/root" /usr/bin/quorate --version
finish
