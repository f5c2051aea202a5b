#!/bin/bash
# Checks the format of each log_event call, from which the members of a JSON line
# are made (src/base/log_json.h):
#   - it is key=value pairs, each key once, and no key is one that every line has
#   - a key is a number in all events or in none, or a log store would drop lines
set -eu -o pipefail
cd "$(dirname "$0")/../.."

# shellcheck disable=SC2016 # a program of awk
find src -name '*.c' ! -name log_event.c -print0 | LC_ALL=C xargs -0 awk '
	function fail(text) { print FILENAME ": " text; bad = 1 }

	function check(call,    format, field, key, type, seen) {
		if (by_cause) sub(/^[A-Za-z_]+, *"[^"]*",/, "", call) # a cause that is a literal
		sub(/^[^"]*/, "", call)
		gsub(/" *PRI[du][0-9]+/, "u\"", call)
		gsub(/" *PRIx[0-9]+/, "x\"", call)
		gsub(/\\"/, "@", call)
		while (match(call, /^ *("[^"]*"|[A-Z_]+)/)) {
			format = format substr(call, 1, RLENGTH)
			call = substr(call, RLENGTH + 1)
		}
		gsub(/" *[A-Z_]* *"/, "", format)
		gsub(/"/, "", format)
		while (match(format, /^[a-z_0-9]+=(@[^@]*@|[^ @]*)( |$)/)) {
			field = substr(format, 1, RLENGTH)
			format = substr(format, RLENGTH + 1)
			key = substr(field, 1, index(field, "=") - 1)
			type = field ~ /=%[hlzj]*[diu] ?$/ ? "a number" : "a string"
			if (key ~ /^(time|level|process|event|muted|truncated)$/ || key in seen)
				fail("a line would have the key " key " twice")
			if (key in types && types[key] != type)
				fail(key " is " type ", but " types[key] " in " files[key])
			seen[key]
			types[key] = type
			files[key] = FILENAME
		}
		if (format != "") fail("not key=value: " format)
	}

	/log_event(_by_cause)?\(/ { by_cause = /_by_cause\(/; open = 1; call = ""; sub(/.*log_event(_by_cause)?\(/, "") }
	open { sub(/^[ \t]+/, ""); call = call $0 }
	open && /\);$/ { open = 0; check(call) }
	END { exit bad }'
