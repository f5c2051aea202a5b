#!/bin/bash
# A node waits ten seconds for its signer.  The time in which their whole machine
# stood still does not count.  About 25 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain in east" domain_new east 2>/dev/null
signer=$(pgrep -P "${PID[east]}")

# A mark has the node ask for a signature under its head, and wait for it.
# 28 is curl's timeout.
stands_in_a_call() {
	kill -STOP "$signer"
	exits 28 curl -s --noproxy '*' -k --max-time 1 --cert "$T/admin/operator.pem" --key "$T/admin/operator.key" \
		-H 'Content-Type: application/json' -d "{\"number\":\"1$RANDOM\"}" "https://$(at east)/v1/mark"
}

must "the signer stands still in a call" stands_in_a_call
kill -STOP "${PID[east]}"
sleep 10
kill -CONT "${PID[east]}"
sleep 0.2 # the node is the first to wake
kill -CONT "$signer"
check "after ten seconds of sleep both go on" q policy set --ttl-max 30h

must "the signer alone stands still" stands_in_a_call
check "that ends the node" wait_for 30 node_gone east
check "which says why" grep -q 'signer process does not answer' "$T/log/east"
finish
