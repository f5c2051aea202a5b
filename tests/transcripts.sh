# shellcheck shell=bash
# Compares what a command shows on a terminal with a file in tests/transcripts.  A file has the
# answer: the lines before the first blank one.  UPDATE=yes writes the files, and FULL=FOLDER
# keeps the whole outputs.  Source it after lib.sh.

on_terminal() { # argument of quorate...
	COLUMNS=${COLUMNS:-400} python3 "$ROOT/tests/e2e/terminal.py" quorate "$@"
}

verdict_is() { # state [pattern of the summary]
	q status -o json | holds --arg like "${2-}" ".health | ., (.state == \"$1\" and (.summary | test(\$like)))"
}

masked() {
	sed -E -e 's/[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2}/TIME/g' \
		-e "s/${NET//./\\.}\\./192.0.2./g; s|$T/||g; s/order-[0-9a-f]{8}/order-ID/g" \
		-e 's/\b[0-9a-f]{12,}\b/ID/g; s/log index [0-9]+/log index N/; s/due in [0-9]+ [a-z]+/due in DURATION/' \
		-e 's|tokens/[A-Za-z0-9]{6}\b|token|; s/(acknowledge|log entry|log skip) [0-9]+/\1 N/g' \
		-e 's/issuer of [a-z]+ \(node [0-9]+\) expires/issuer of CLUSTER (node N) expires/' \
		-e 's/expires in [0-9]+ [a-z]+/expires in DURATION/; s/clock is [0-9]+ ms/clock is N ms/' \
		-e 's/\([0-9]+[a-z] ago\)/(DURATION ago)/'
}

matches_file() { # file name
	[ -z "${UPDATE-}" ] || cp "$1" "$ROOT/tests/transcripts/$2.txt"
	diff "$ROOT/tests/transcripts/$2.txt" "$1"
}

shows_transcript() { # name status argument of quorate...
	local rc=0
	on_terminal "${@:3}" >"$T/shown" || rc=$?
	[ -z "${FULL-}" ] || cp "$T/shown" "$FULL/$1.txt"
	{ echo "\$ quorate ${*:3}" && sed '/^$/,$d' "$T/shown"; } | masked >"$T/answer"
	matches_file "$T/answer" "$1" && same_status "$2" "$rc"
}

same_status() { # wanted got
	[ "$1" = "$2" ] || { echo "exit status $2, expected $1" && return 1; }
}

transcript() { # name status argument of quorate...
	check "the transcript $1 is unchanged" shows_transcript "$@"
}

# For a command that changes nothing, while nodes may still be noticing a change.
transcript_soon() { # name status argument of quorate...
	check "the transcript $1 is unchanged" wait_for 20 shows_transcript "$@"
}
