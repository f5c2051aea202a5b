#!/bin/bash
# `make check-bare`: the README's two commands on a fresh Debian that has git,
# make and nothing else.  The machines we work on hide what `make deps` forgets.
#
# usage: [STAGES='unit demo'] [MIRROR=URL] tests/bare.sh [SUITE]
#
# Tried is what is committed.  It takes 1 GB under ${TMPDIR:-/var/tmp}.
set -eu -o pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tests/debian.sh
. tests/debian.sh

die() { # why
	echo "check-bare: $1" >&2
	exit 1
}

why=$(debian_lacks)
[ -z "$why" ] || die "$why"
debian_apart "$@"
debian_new "${1:-bookworm}" git,make
git clone -q . "$DEBIAN/root/quorate"

for target in demo test; do
	echo "make $target"
	inside make -C /root/quorate "$target" STAGES="${STAGES-}"
	rc=0
	inside pgrep -a quorate || rc=$?
	[ "$rc" != 0 ] || die "make $target leaves these running"
	[ "$rc" = 1 ] || die "pgrep exited with $rc, so leftover processes were not checked"
done
