#!/bin/bash
# The leader asks each node for a new CRL after whatever that node's journal could hide a certificate from.
# It finds those orders in the log, and not only among those that it has just applied.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit

has_confirmed() { # cluster
	status_of east "[.crls[] | select(.issuer | startswith(\"$1\")) | .confirmed] == [true]"
}

must "a trust domain at level 9" domain_new east --offline-window 72h --level 9
for n in west south; do must "$n joins" node_join "$n"; done
must "west is suspended" q issuer suspend west --force --yes
must "and then south, which asks for no CRL at that level" q issuer suspend south --force --yes
must "south's suspension is lifted" q issuer suspend south --lift
must "west has confirmed everything" wait_for 10 has_confirmed west
must "the upgrade is finalized" wait_for 30 q upgrade finalize
check "west confirms south's suspension too" wait_for 10 has_confirmed west
expect 0 "so its own is lifted without --force" 'lifted' q issuer suspend west --lift
finish
