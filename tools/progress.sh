#!/bin/bash
# Runs a make command, and shows its build as one line.  What it printed is in LOG, and is shown
# only if it fails.  It prints nothing if nothing is to be built.
#
# usage: progress.sh LOG MAKE [ARGUMENT...]
set -u -o pipefail
log=$1
shift
TITLE='Building quorate... '
STEP='^  (CC|LD|AR|GEN) '

# Only a terminal gets the counter.
count() { # total
	local line steps=0
	while IFS= read -r line; do
		[[ $line =~ $STEP && -t 1 ]] || continue
		steps=$((steps < $1 ? steps + 1 : steps))
		printf '\r%s%d%%' "$TITLE" $((100 * steps / $1))
	done
	[ ! -t 1 ] || printf '\r\e[K%s' "$TITLE"
}

total=$("$@" --dry-run 2>/dev/null | grep -cE "^echo \"${STEP#^}")
[ "$total" -gt 0 ] || exec "$@"
mkdir -p "$(dirname "$log")" || exit
printf %s "$TITLE"
if "$@" 2>&1 | tee "$log" | count "$total"; then
	echo "done in $SECONDS s (V=1 shows each file)."
else
	echo "failed:"
	cat "$log"
	exit 2
fi
