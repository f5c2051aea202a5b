#!/bin/bash
# A node was away while another joined, and that one leads now: it knows neither
# its keys nor its address.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain in east" domain_new east
for n in west south; do must "$n joins" node_join "$n"; done
must "south stops" node_stop south
must "north joins meanwhile" node_join north

# Whoever else leads stops, until north does.
north_leads() {
	local led
	led=$(leader north | tr -d '"') && [ -n "$led" ] || return
	[ "$led" != north ] || return 0
	node_stop "$led" && node_start "$led" && node_wait "$led"
	return 1
}
must "north leads" wait_for 60 north_leads
node_start south
check "south comes back all the same" node_wait south 20
check "and catches up" wait_for 20 heads_equal east,west,south,north
finish
