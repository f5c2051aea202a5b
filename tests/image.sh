# shellcheck shell=bash disable=SC2034,SC2016 # variables for other scripts, and jq's
# tests/image.sh -- reads the archive of `make image`, for scripts that source it after
# tests/lib.sh.  FROM names the folder of that archive and of `make portable`'s, if they
# are already built: build/release, for example.

VERSION=$(sed -n 's/^VERSION := //p' "$ROOT/Makefile")
NATIVE=$(dpkg --print-architecture)
FILES=$(cd "$ROOT" && realpath -m "${FROM:-$B}")/quorate-$VERSION
IMAGE=$FILES.oci.tar

blob() { # digest: its file
	echo "$T/oci/blobs/sha256/${1#sha256:}"
}

# Sets INDEX to the file of the index that a registry gets.
image_open() {
	mkdir "$T/oci" && tar -xf "$IMAGE" -C "$T/oci" &&
		INDEX=$(blob "$(jq -r '.manifests[0].digest' "$T/oci/index.json")")
}

# Sets CONFIG and LAYER to the files of that architecture's image, and unpacks it.
image_unpack() { # architecture folder
	local digest
	digest=$(file_holds "$INDEX" --arg arch "$1" \
		'.manifests[] | select(.platform == {architecture: $arch, os: "linux"}) | .digest') || return
	CONFIG=$(blob "$(jq -r .config.digest "$(blob "$digest")")")
	LAYER=$(blob "$(jq -r '.layers[0].digest' "$(blob "$digest")")")
	mkdir "$2" && tar -xzf "$LAYER" -C "$2"
}
