#!/bin/sh
# Checks the code paths of a certificate and of a revocation in the architecture
# page: both tables exist, every row is well formed, and each function is
# defined in the file beside it.  usage: way.sh [PAGE]
set -eu
cd "$(dirname "$0")/../.."
page=${1:-docs/internals/code-paths.md}
bad=0

fail() {
	echo "$page: $*"
	bad=1
}

# Every line with a "|" in the section, except the table's two header lines.
rows() { # heading
	awk -v heading="## $1" '
		/^#/ { inside = $0 == heading }
		inside && /\|/ && !/^\| step \| runs in \| function \| file \|$/ &&
			!/^(\|---)+\|$/' "$page"
}

# A definition reaches "{" before any ";", which a prototype does not.
defines() { # file function
	[ -f "$1" ] && awk -v start="^([a-z][^(]*[ *])?$2[(]" '
		$0 ~ start { open = 1 }
		open && /;/ { open = 0 }
		open && /^[{]/ { found = 1 }
		END { exit !found }' "$1"
}

check_row() { # row
	# shellcheck disable=SC2016 # the backticks are Markdown
	cells=$(printf '%s\n' "$1" | sed -nE \
		's/^\| [^|]+ \| [^|]+ \| `([a-z0-9_]+)` \| `([a-z0-9/_]+\.c)` \|$/\1 \2/p')
	if [ -z "$cells" ]; then
		fail "malformed row: $1"
	elif ! defines "${cells#* }" "${cells% *}"; then
		fail "${cells% *} is not defined in ${cells#* }"
	fi
}

for heading in "Code path of a certificate" "Code path of a revocation"; do
	table=$(rows "$heading")
	if [ -z "$table" ]; then
		fail "no table under the heading \"$heading\""
		continue
	fi
	while IFS= read -r row; do
		check_row "$row"
	done <<END
$table
END
done
exit $bad
