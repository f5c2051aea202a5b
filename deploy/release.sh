#!/bin/bash
# `make release`: all that is handed out of the tagged commit, with signed checksums,
# in the build folder's release/.  Packages are for this machine's Debian, and for
# those in SUITES.
# usage: KEY=SSH-KEY [SUITES=trixie] release.sh BUILD-FOLDER VERSION
set -euo pipefail
cd "$(dirname "$0")/.."
B=$1 VERSION=$2

die() { # why
	echo "make release: $1" >&2
	exit 1
}

[ -r "${KEY-}" ] || die "KEY=FILE names the SSH key that signs, or the public half of one in an agent"
[ -z "$(git status --porcelain)" ] || die "not all is committed (git status)"
grep -qE "^## $VERSION \([0-9-]{10}\)$" CHANGELOG.md ||
	die "CHANGELOG.md has no heading \"## $VERSION ($(date +%F))\""
[ -n "$(git tag --points-at HEAD "v$VERSION")" ] || die "this commit is not tagged: git tag -a v$VERSION"

new=$B/release.new
rm -rf "$B/deb" "$B/release" "$new"
for suite in '' ${SUITES-}; do make --no-print-directory B="$B" SUITE="$suite" deb; done
make --no-print-directory B="$B" image
mkdir "$new"
cp "$B"/deb/*.deb "$B/quorate-$VERSION-$(dpkg --print-architecture)".{oci.tar,spdx.json} "$new"
git archive --prefix="quorate-$VERSION/" -o "$new/quorate-$VERSION.tar.gz" HEAD
git -C deploy/helm archive --format=tgz HEAD quorate >"$new/quorate-chart-$VERSION.tgz"
sums=$(cd "$new" && sha256sum -- *)
echo "$sums" >"$new/SHA256SUMS"
ssh-keygen -q -Y sign -f "$KEY" -n quorate-release "$new/SHA256SUMS"
mv "$new" "$B/release"
ls -d "$B"/release/*
