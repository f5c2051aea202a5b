#!/bin/bash
# Once every CRL has expired, a node still exports the values for which
# QuorateCrlEnds fires in tests/data/quorate.rules.test.yml.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
DAY=86400

has_crls() {
	[ "$(metric east crl_ends_seconds_min)" -gt $((6 * DAY)) ]
}

crls_expired() {
	[ "$(metric east crl_ends_seconds_min)" = 0 ]
}

must "a clock that can be set" clock_make
must "east starts" domain_new east
must "west joins" node_join west
must "east has CRLs" wait_for 20 has_crls
node_kill west
must "east loses its quorum" wait_for 20 status_of east '.quorum == false'
must "eight days pass" clock_set $((8 * DAY))
must "the CRLs have expired" wait_for 20 crls_expired
check "their age tells that from a node without any CRL" \
	test "$(metric east crl_age_seconds_max)" -gt $((7 * DAY))
finish
