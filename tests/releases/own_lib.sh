# shellcheck shell=bash
# What own_scripts.sh appends to a past release's tests/lib.sh.  A check that fails is accepted
# if differences.txt lists it, or if only one of the command's sentences has changed.

DIFFERENCES=$(dirname "${BASH_SOURCE[0]}")/differences.sh

eval "strict_$(declare -f not_ok)"

not_ok() { # claim [why]
	local reason
	reason=$("$DIFFERENCES" "$PAST_RELEASE" "$PAST_SCRIPT" "$1")
	if [ -n "$reason" ]; then ok "$1 (differs: $reason)"; else strict_not_ok "$@"; fi
}

# Notes whether the command's own sentences are what `expect` reads.
q() {
	[[ ! /dev/stdout -ef $T/said || " $* " == *' '@(-o|--output)[\ =]* ]] || : >"$T/sentences"
	quorate "$@"
}

# Exit statuses, HTTP statuses, JSON, CSV and tables are promised.  Sentences are not, also where
# they give the reason in a node's log or in the answer to a refused request.
said_sentences() { # status pattern
	if [ "$1" = 0 ] || [ "$1" = 4 ]; then # both are a success
		[ -e "$T/sentences" ] && ! head -n 1 "$T/said" | grep -qE '^[A-Z]{2,}  +[A-Z]{2}|^-----BEGIN'
	else
		[[ ! " $2 " =~ [^0-9][45][0-9]{2}[^0-9] ]] &&
			grep -qE '^quorate: | quorated ended |^curl: \(22\)|^message: ' "$T/said"
	fi
}

expect() { # status claim pattern command...
	local want=$1 claim=$2 pattern=$3 rc=0
	shift 3
	rm -f "$T/sentences"
	"$@" >"$T/said" 2>&1 || rc=$?
	if [ $rc -eq "$want" ] && grep -qE -- "$pattern" "$T/said"; then
		ok "$claim"
	elif [ $rc -eq "$want" ] && said_sentences "$rc" "$pattern"; then
		ok "$claim (in other words)"
	else
		not_ok "$claim" "$* -> $rc, expected $want and /$pattern/
$(cat "$T/said")"
	fi
}
