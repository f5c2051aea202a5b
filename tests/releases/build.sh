#!/bin/bash
# Builds a past release from git history, once, and prints its folder: the
# source tree, with the programs in build/bin and, from 1.0.0 on, the library in
# build/lib.
#
# usage: [RELEASES=FOLDER] tests/releases/build.sh VERSION|COMMIT
set -eu -o pipefail
cd "$(dirname "$0")/../.."
RELEASES=${RELEASES:-${XDG_CACHE_HOME:-$HOME/.cache}/quorate-releases}

die() { # why
	echo "tests/releases/build.sh: $1" >&2
	exit 1
}

commit=$(awk -v name="${1-}" '!/^#/ && ($1 == name || $2 == name) { print $2 }' tests/releases/releases.txt)
targets=(all build/bin/quorate-dev-token build/lib/libquorate.a)
case ${1-} in
26d4e48 | 9f58f83) # formats 3 and 1
	commit=$1
	targets=(all)
	;;
esac
[ -n "$commit" ] || die "\"${1-}\" is not a release; name one of tests/releases/releases.txt, 26d4e48 or 9f58f83"

dir=$RELEASES/$commit
mkdir -p "$RELEASES"
# Several scripts may ask at once.
exec 9>"$dir.lock"
flock 9
if [ ! -e "$dir/built" ]; then
	git cat-file -e "$commit^{commit}" 2>/dev/null ||
		die "commit $commit is not in this checkout; use a git clone with its whole history (git fetch --unshallow)"
	rm -rf "$dir" && mkdir "$dir"
	git archive "$commit" | tar -x -C "$dir"
	# Options of the build that calls this, such as SAN, are not the release's.
	env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL -u SAN -u B -u CI -u CFLAGS -u LD_PRELOAD \
		make -C "$dir" -j"$(nproc)" "${targets[@]}" >"$dir/build.log" 2>&1 9>&- ||
		die "$commit does not build; see $dir/build.log"
	rm -rf "$dir/build/obj"
	touch "$dir/built"
fi
echo "$dir"
