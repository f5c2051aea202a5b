#!/bin/bash
# How a command waits: for a slow node, for its turn, and until Ctrl-C.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit
must "a trust domain of one node" domain_new east

while_frozen() { # seconds node command...
	local rc=0
	kill -STOP "${PID[$2]}"
	(sleep "$1" && kill -CONT "${PID[$2]}") &
	"${@:3}" || rc=$?
	wait $!
	return "$rc"
}
check "the only node may take more than a second for a handshake" \
	while_frozen 2.5 east q cluster list

kill -STOP "${PID[east]}"
expect 1 "--timeout shortens that" 'no answer in 1000 ms' q revoke shop/cart --wait all --timeout 1s
expect 1 "and a node that hangs gets that time only once" 'no answer in 1000 ms' q revoke shop/cart
kill -CONT "${PID[east]}"

expect 1 "with standard output closed, a list fails instead of going to the socket" 'cannot write' \
	eval 'q cert list -o json >&-'

echoes_after_ctrl_c() { # argument of quorate...
	python3 - "$@" <<-'END'
		import os, pty, signal, sys, termios, time
		pid, terminal = pty.fork()
		if pid == 0:
		    signal.signal(signal.SIGINT, signal.SIG_DFL)
		    os.execvp("quorate", ["quorate", *sys.argv[1:]])
		kept = os.dup(terminal)
		echoes = lambda: termios.tcgetattr(kept)[3] & termios.ECHO
		signal.alarm(20)
		while echoes():
		    time.sleep(0.05)
		os.write(terminal, b"\3")
		status = os.waitpid(pid, 0)[1]
		sys.exit(not (echoes() and os.WTERMSIG(status) == signal.SIGINT))
	END
}
check "Ctrl-C at a passphrase prompt leaves the terminal's echo on" echoes_after_ctrl_c issuer rotate

mark() { # number
	https east /v1/mark --cert "$T/admin/operator.pem" --key "$T/admin/operator.key" \
		-H 'Content-Type: application/json' -d "{\"number\":\"$1\"}"
}
use_up_marks() {
	local i
	for i in {1..40}; do mark "$i" >/dev/null || break; done
	mark 99
}
expect 22 "a node rations tree heads, and says so" '"kind": *"rationed"' use_up_marks
check "a command that needs one waits for its turn" q snapshot save backup

must "a second node" node_join west
must "and a third" node_join south
must "which stops" node_stop south

# A shell starts a background job with SIGINT ignored, so env restores it.
interrupted() { # argument of quorate...
	local rc=0
	env --default-signal=INT quorate "$@" >interrupted 2>&1 &
	wait_for 20 stays 3 catches_interrupt $! && kill -INT $!
	wait $! || rc=$?
	cat interrupted
	return "$rc"
}
# From when the change is sent.  The wait for the nodes begins within three seconds.
catches_interrupt() { # process
	((0x$(awk '$1 == "SigCgt:" { print $2 }' "/proc/$1/status") & 2))
}
expect 130 "Ctrl-C ends a wait, and says that the change stands" \
	'interrupted while waiting for .* Nothing was undone' \
	interrupted revoke shop/cart --wait all --timeout 5m
check "the block is in effect" eval 'q blocked | grep cart'
finish
