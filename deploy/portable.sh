#!/bin/bash
# `make portable`: for each architecture, an archive of the quorate command with its
# libraries linked in, the manual and the licenses.  It refuses a program that would
# need more of a machine than the manual says (ADR 84).
# usage: portable.sh BUILD-FOLDER VERSION ARCHITECTURE...
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "$0")/.."
B=$1 VERSION=$2
shift 2
# shellcheck source=deploy/arch.sh
. deploy/arch.sh
GLIBC_FLOOR=2.34
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

check_portable() { # program
	local found
	found=$(needed_by "$1" | sed '/^libc\.so\.6$/d; /^ld-linux/d' | xargs)
	[ -z "$found" ] || die "$1 needs $found; link that statically"

	found=$(readelf -W -V "$1" | grep -oE '\bGLIBC_[A-Z0-9_.]+' | sed 's/GLIBC_//' |
		cat - <(echo "$GLIBC_FLOOR") | sort -V | tail -n 1)
	[ "$found" = "$GLIBC_FLOOR" ] ||
		die "$1 needs glibc $found, not $GLIBC_FLOOR; build it on Debian 12, and avoid: $(
			nm -D -j "$1" | grep -F "@GLIBC_$found" | xargs)"

	# A module that loads its own libcrypto would be bound to any of ours that it saw.
	found=$(nm -D -j --defined-only "$1" | sed '/@GLIBC_/d' | sed -n 1,5p | xargs)
	[ -z "$found" ] || die "$1 exports symbols to the modules that it loads: $found"
}

# The packages of the libraries that the linker took code from.  The compiler's and
# the C library's start-up code may be linked without a notice.
linked_packages() { # link map
	local archive
	grep -oE '^[^ (]*/lib[^/ (]*\.a\(' "$1" | tr -d '(' | sort -u | sed '/\/lib\(gcc\|c_nonshared\)\.a$/d' |
		while read -r archive; do package_of "$archive"; done | sort -u
}

MAKEFLAGS="" make -s --no-print-directory B="$B" DESTDIR="$work/shared" PREFIX= install-manual
for arch; do
	arch_use "$arch"
	name=quorate-$VERSION-linux-$arch
	root=$work/$name docs=$work/$name/share/doc/quorate
	check_portable "$BUILT/portable/quorate"
	cp -r "$work/shared" "$root"
	install -D -s --strip-program="$TRIPLET-strip" "$BUILT/portable/quorate" "$root/bin/quorate"
	install deploy/quorate-transit "$root/bin"
	packages=$(linked_packages "$BUILT/portable/quorate.map")
	[ -n "$packages" ] || die "$BUILT/portable/quorate.map names no library"
	# shellcheck disable=SC2086 # words
	notices $packages >"$docs/THIRD-PARTY-NOTICES"
	# shellcheck disable=SC2086 # words
	sbom "$name" STATIC_LINK $packages >"$docs/sbom.spdx.json"
	chmod -R u=rwX,go=rX "$root"
	pack "$work" "$name" | gzip -n >"$B/$name.tar.gz"
	echo "$B/$name.tar.gz: for Linux with glibc $GLIBC_FLOOR or later"
done
