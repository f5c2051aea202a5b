#!/bin/bash
# How a command waits: for a slow node, within --timeout, and until Ctrl-C.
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
	return $rc
}
check "the only node may take more than a second for a handshake" \
	while_frozen 2.5 east q cluster list

must "a second node" node_join west
must "and a third" node_join south
must "which stops" node_stop south

# A shell starts a background job with SIGINT ignored, so env restores it.
interrupted() { # argument of quorate...
	local rc=0
	env --default-signal=INT quorate "$@" >interrupted 2>&1 &
	wait_for 20 catches_interrupt $! && kill -INT $!
	wait $! || rc=$?
	cat interrupted
	return $rc
}
catches_interrupt() { # process
	((0x$(awk '$1 == "SigCgt:" { print $2 }' "/proc/$1/status") & 2))
}
expect 130 "Ctrl-C ends a wait, and says that the change stands" \
	'interrupted while waiting for .* Nothing was undone' \
	interrupted revoke shop/cart --wait all --timeout 5m
check "the block is in effect" eval 'q blocked | grep cart'
finish
