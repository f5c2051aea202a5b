#!/bin/bash
# Checks that the quorate command leaves what only Linux has to src/base/platform.c.
# It looks at each object that the linker takes into the command: its calls of the C
# library and its system headers must be in portable.txt, and its text must not have
# the Linux-only constants and paths that no symbol reveals.
#
# usage: tests/lint/platform.sh BUILD-FOLDER
set -eu -o pipefail
cd "$(dirname "$0")/../.."
B=${1:?usage: tests/lint/platform.sh BUILD-FOLDER}
linux_only='"/(proc|sys)/|(SOCK_(CLOEXEC|NONBLOCK|SEQPACKET)|O_(PATH|TMPFILE|DIRECT|NOATIME)'
linux_only+='|CLOCK_(BOOTTIME|[A-Z]+_COARSE)|SO_PEERCRED|TCP_(KEEPIDLE|USER_TIMEOUT|CORK|QUICKACK)'
linux_only+='|MAP_POPULATE|MADV_(DONTDUMP|DONTFORK|HUGEPAGE)|POLLRDHUP|F_OFD_[A-Z]+|st_[amc]tim)|"xdg-open"'

words() {
	sed 's/#.*//' tests/lint/portable.txt | xargs -n 1 echo portable
}

# The sources of main.o and of all that it needs, each with the functions that it
# takes from the C library: "FILE" and "FILE FUNCTION".
linked() {
	local libc objects
	libc=$("${CC:-cc}" -print-file-name=libc.so.6)
	mapfile -t objects < <(find src raft -name '*.c' | sed 's/c$/o/')
	{
		nm -D -P --defined-only "$libc" | sed 's/[@ ].*//; s/^/libc /'
		(cd "$B/obj" && nm -A -P -g "${objects[@]}")
	} | awk '
		function visit(file,    i, symbol) {
			if (file in seen) return
			seen[file]
			print file
			for (i = split(needs[file], symbol, " "); i > 0; i--)
				if (symbol[i] in home) visit(home[symbol[i]])
				else if (symbol[i] in libc) print file, symbol[i]
		}
		$1 == "libc" { libc[$2]; next }
		{ sub(/o:$/, "c", $1) }
		$3 == "U" { needs[$1] = needs[$1] " " $2; next }
		{ home[$2] = $1 }
		END { visit("src/cli/main.c") }'
}

{ words && linked; } | awk -v linux_only="$linux_only" '
	function fail(text) { print text "; see src/base/platform.h"; bad = 1 }

	# The name in the source, of a symbol that glibc has renamed or fortified.
	function plain(symbol) {
		sub(/^__(isoc[0-9]+_|xpg_)?/, "", symbol)
		sub(/_chk$|_2$/, "", symbol)
		return symbol
	}

	function read(file,    line, n, part) {
		if (file in done || file ~ /^src\/base\/platform\.[ch]$|\.def$/) return
		done[file]
		while ((getline line <file) > 0) {
			n++
			sub(/\/\*.*|^[ \t]*\* .*/, "", line)
			if (match(line, linux_only) && substr(line, RSTART - 1, 1) !~ /[A-Za-z_]/ &&
			    (substr(line, RSTART, 1) == "\"" || substr(line, RSTART + RLENGTH, 1) !~ /[A-Za-z_]/))
				fail(file ":" n ": " substr(line, RSTART, RLENGTH) " is only on Linux")
			if (line !~ /^#[ \t]*include/) continue
			split(line, part, /[<>"]/)
			if (line ~ /"/) read("src/" part[2])
			else if (!(part[2] in portable) && part[2] !~ /^(openssl|event2|nghttp2|p11-kit|protobuf-c)\//)
				fail(file ":" n ": <" part[2] "> is not in tests/lint/portable.txt")
		}
		close(file)
	}

	$1 == "portable" { portable[$2]; next }
	NF == 1 { files++; read($1); next }
	$1 != "src/base/platform.c" && !(plain($2) in portable) {
		fail($1 ": " plain($2) " is not in tests/lint/portable.txt")
	}
	END {
		if (files < 2) fail("the objects of the command were not found")
		exit bad
	}' | sort
