#!/bin/bash
# One of two nodes uses up its issuer keys: the status warns first, and a new node helps.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new

# Each use of the root key requests a tree head. After 30, a node grants one in 10 s.
rotate() { # times
	local i
	for ((i = 0; i < $1; i++)); do
		wait_for 30 q issuer rotate west --passphrase-file "$T/passphrase" || return
	done
}
warns() { # pattern
	status_of east ".warnings | length == 1 and (.[0] | test(\"$1\"))"
}

must "a trust domain in east" domain_new east
must "west joins, with six issuers" node_join west
must "west gets 45 more" rotate 45
check "13 unused keys are no reason to warn" status_of east '.warnings == []'
must "west gets another" rotate 1
check "the other node warns of the last 12" wait_for 10 warns 'node 2 .west. has 12 of its 64 issuer keys left'
must "all 12 can be used" rotate 12
check "the warning stays" wait_for 10 warns 'has 0 of its 64'
check "a further rotation names the way out" wait_for 30 fails_with 'used up its issuer keys.*replace-node.md' \
	q issuer rotate west --passphrase-file "$T/passphrase"

must "west is removed" q member remove 2
node_kill west
rm -r "$T/west" "$T/tokens/join-west"
must "a new node asks to join in its place" node_ask west
must "it is approved" wait_for 30 node_approve west
must "and is ready" node_wait west
check "the warning ends" status_of east '.warnings == []'
check "west's issuer can be rotated again" rotate 1
finish
