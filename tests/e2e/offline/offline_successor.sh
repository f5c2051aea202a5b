#!/bin/bash
# With key copies, an issuer's numbers for offline CRLs depend on its age.  One that has just
# succeeded another still has enough.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
world_new
cd "$T" || exit 1

successor_has_crl() { status_of east '[.crls[] | select(.issuer == "east" and .number > 0)] | length == 2'; }
successor_signs() { issue new east shop new && [ "$(issuer_of new)" != "$(issuer_of old)" ]; }
moves_to() { clock_set "$1" && clock_confirmed "$(token east shop x)"; } # seconds ahead
is_listed() { q revoke "$(serial "$1")" --server "$(at east)" && wait_for 5 is_revoked east "$T/$1"; } # folder

must "a clock" clock_make
must "a trust domain" domain_new east --offline-window 72h "$(sealed east)"
must "a second node" node_join west "$(sealed west)"
must "its tokens are taken" cluster_keys east
must "the copies are on" q_all policy set --key-copies yes
begins=$(q issuer list -o json | holds '[.issuers[] | select(.name == "east") | .not_before | fromdate] | sort | .[1]')
ahead=$((begins - EPOCHSECONDS - 15))
must "the successor is about to begin" moves_to $ahead
must "the first issuer still signs" issue old east shop old
must "the successor gets its first CRL" wait_for 40 successor_has_crl
must "twenty minutes pass" moves_to $((ahead + 1200))
must "the successor signs" wait_for 20 successor_signs
must "east may issue offline" windows_open east
for i in {1..20}; do issue "c$i" east shop "c$i" || break; done
must "west is down" eval 'node_kill west && wait_for 15 is_offline east'
for i in {1..20}; do must "revocation $i gets an offline CRL" is_listed "c$i"; done
finish
