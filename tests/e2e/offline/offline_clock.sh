#!/bin/bash
# A clock that steps while its node is offline does no lasting harm.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
cd "$T" || exit 1
must "a partition can be made" outages_make

west_at() { # hours
	clock_step $(($1 * 3600)) west.clock
}

west_says() { # pattern
	curl -sS --noproxy '*' "http://${ADDR[west]}:9090/readyz" | grep -E "$1"
}

all_at() { # hours
	local file
	for file in clock east.clock west.clock; do clock_set $(($1 * 3600)) $file || return; done
}

serves() { # name account: west issues a certificate that is valid now
	issue "$1" west shop "$2" && is_valid west "$1"
}

must "a clock that the test sets" clock_make
all_at 0
must "a trust domain in east" domain_new east --offline-window 5d
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "the API certificates near their renewal" all_at 70
must "west issues" wait_for 30 serves cart cart
must "and has renewed its window" wait_for 30 status_of west \
	'all(.members[]; .complete_until[:19] + "Z" | fromdate > now - 3600)'
node_kill east
must "west goes offline" wait_for 15 is_offline west

# At a start there is no earlier time to compare with.
node_kill west
west_at 78
node_start west
must "west starts with a wrong clock, and dates its API certificate by it" \
	wait_for 20 fails_with 'not yet valid' issue none west shop web
west_at 70
check "it replaces it when the clock is corrected" wait_for 10 serves web web
node_kill west
node_start west
check "and serves after another restart" wait_for 20 serves web web

west_at 100
check "west notices a step forwards" wait_for 5 west_says 'clock jumped without a quorum'
expect 1 "and issues nothing" 'clock is wrong' issue none west shop web
check "it accepts a revocation" json_of '.nodes[1].outcome == "journaled"' revoke shop/cart
check "and lists a certificate that has expired by the wrong clock" is_revoked west cart
west_at 70
check "it issues as soon as the clock is right" wait_for 5 serves web web

clock_step $((70 * 3600 + 40)) west.clock
must "west issues through a small step" issue early west pay api
west_at 70
must "and takes a selection that is dated earlier" q revoke --namespace pay
must "and issues again" issue later west pay api
check "it lists what it issued first" is_revoked west early

node_start east
must "east returns" heal
check "the log has the revocation" wait_for 15 is_revoked east cart
check "and revokes nothing else" is_valid east web
check "the certificate from the small step stays listed" wait_for 15 is_revoked east early
check "and the one after the selection stays valid" is_valid east later
finish
