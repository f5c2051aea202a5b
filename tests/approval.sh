# shellcheck shell=bash
# tests/approval.sh -- two administrators, admin and bob, who both sign every change.
# Scripts source it after tests/lib.sh, and work in $T.

# shellcheck disable=SC2034 # options of init, for the scripts
TWO=(--admin-signatures 2 --administrator bob=bob)

as_bob() {
	q "$@" --identity "$T/bob"
}

# Runs the command, which must ask for approval with exactly one request.  Moves that to FILE.
asks() { # file command...
	local file=$1 rc=0 written
	shift
	rm -f order-*.pem
	q "$@" >"$T/asked" 2>&1 || rc=$?
	cat "$T/asked"
	written=(order-*.pem)
	[ "$rc" -eq 1 ] && grep -q 'approval required' "$T/asked" && [ "${#written[@]}" -eq 1 ] &&
		mv "${written[0]}" "$file"
}

asks_ahead() { # file command...: on a machine whose clock is five minutes ahead; call clock_make first
	clock_step 300 ahead.clock && SKEW_FILE=$T/ahead.clock LD_PRELOAD=$B/tests/skew.so asks "$@"
}

asks_and_signs() { # file command...
	asks "$@" && as_bob sign "$1" --yes
}

# Any request in this directory is an optional one.
none_waits() {
	local file
	for file in order-*.pem; do
		[ ! -e "$file" ] || grep -q 'approving it is optional' "$file" || return
	done
}

# The command succeeds or fails as given, and writes no request that is needed.
asks_nobody() { # status command...
	rm -f order-*.pem
	exits "$1" q "${@:2}" && none_waits
}

# The three steps, and the repeat if submit prints one.  Prints the output of the last two.
approved() { # command...
	local repeat
	asks_and_signs request.pem "$@" >"$T/steps" 2>&1 || { cat "$T/steps"; return 1; }
	q submit request.pem >"$T/submitted" 2>&1 || { cat "$T/submitted"; return 1; }
	cat "$T/submitted"
	repeat=$(sed -n 's/^To finish, run: //p' "$T/submitted")
	[ -z "$repeat" ] || { eval "$repeat" 2>&1 && none_waits; }
}

approved_join() { # node [option of join...]
	local n=$1
	shift
	node_name "$n"
	approved token create --cluster "$n" --out "$T/tokens/join-$n" &&
		q join --token-file "$T/tokens/join-$n" --data "$T/$n" --listen "${ADDR[$n]}" --no-wait "$@" &&
		node_start "$n" && wait_for 15 node_pending "$n" &&
		approved issuer approve "$n" --passphrase-file "$T/passphrase" &&
		node_wait "$n" && wait_for 20 node_voter "$n"
}
