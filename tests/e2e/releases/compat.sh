#!/bin/bash
# A program written against a past release keeps working: this build has every fact
# of tests/releases/pins, and serves the first release's own command and library.
#
# usage: compat.sh [VERSION]: only the command and library, of that release
# shellcheck disable=SC2317 # functions that check calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
world_new
cd "$T" || exit 1
pins=$T/pins

pins_read() { # version
	sed -f "$ROOT/tests/releases/pins/corrected.sed" "$ROOT/tests/releases/pins/$1.txt" >"$pins" || return
	# With ML-DSA, a node lacks no kind of key, so that list has no element to compare.
	if openssl list -signature-algorithms | grep -q ML-DSA; then sed -i '/ \.lacks\.\[\] /d' "$pins"; fi
}

# Fails with the pins of one kind that are not among the facts.  A JSON field that
# was null in the release may have any type.
keeps() { # facts kind
	awk -v kind="$2" '
		FILENAME == ARGV[1] { has[$0]; if ($1 == "json") { $NF = "null"; has[$0] } next }
		$1 == kind { pins++; if (!($0 in has)) { print "gone: " $0; gone++ } }
		END { exit gone > 0 || pins == 0 }' "$1" "$pins"
}

keeps_all() { # who facts kind...
	local kind before=$FAILED
	for kind in "${@:3}"; do check "$1 keeps $version's pins: $kind" keeps "$2" "$kind"; done
	[ "$FAILED" -eq "$before" ] || sed 's/^/# /' "$2.err"
}

survey() { # facts [program in place of quorate]
	B=$B QUORATE=${2-} "$ROOT/tests/releases/surface.sh" >"$1" 2>"$1.err"
}

# The release's example, header and archive, linked as its pkg-config file says.
link_old_program() {
	# shellcheck disable=SC2046,SC2086 # words
	${CC:-cc} -std=c11 -I"$release/include" "$release/docs/examples/request.c" \
		"$release/build/lib/libquorate.a" -o old-program \
		$(sed -n '/^LIBQUORATE_NEEDS/,/[^\\]$/p' "$release/Makefile" | grep -o -- '-l[a-z0-9_-]*')
}

old_program_asks() { # [option of quorate-dev-token...]
	csr got / '' && ./old-program "${ADDR[east]}:8443" admin/root.pem got/csr.pem \
		"$(token east shop cart "$@")" >got/chain.pem && chain_verify got
}

old_library_works() { # level
	check "the trust domain is at level $1" \
		holds ".level == $1" <<<"$(q upgrade status -o json)"
	check "level $1: $version's libquorate gets a certificate" old_program_asks
	expect 1 "level $1: and the reason for a refusal" 'token has expired' old_program_asks --expired
}

# ---- This build ----

if [ $# -eq 0 ]; then
	must "this build is surveyed" survey new
	for version in $(releases); do
		must "$version has pins" pins_read "$version"
		# shellcheck disable=SC2046 # words
		keeps_all "this build" new $(cut -d' ' -f1 "$pins" | uniq)
	done
	grep -vxF 'json blocked .[].reason string' new >without
	expect 1 "a field that is removed fails the comparison" '^gone: json blocked .*reason string$' \
		keeps without json
fi

# ---- A release's programs against this build's nodes ----

version=${1:-$(releases | head -n 1)}
level=$(release_level "$version") && pins_read "$version" || exit 1
must "release $version is built" "$ROOT/tests/releases/build.sh" "$version"
release=$("$ROOT/tests/releases/build.sh" "$version")

must "its command is surveyed, at level $level" survey old-command "$release/build/bin/quorate"
keeps_all "$version's command with new nodes" old-command exit json event route

must "a program links with its libquorate" link_old_program
must "a trust domain at level $level" domain_new east --level "$level"
must "with token keys" cluster_keys east
old_library_works "$level"
must "the upgrade is finalized" wait_for 20 q upgrade finalize
old_library_works "$NEWEST_LEVEL"
finish
