#!/bin/bash
# init and policy set say what follows from a number of signatures.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1

expect 0 "init warns if no administrator is spare" 'all 2 administrators must sign' domain_init east "${TWO[@]}"
rm -r east admin bob
check "but not with a third one" prints_no spare domain_init east "${TWO[@]}" --administrator carol=carol
node_start east
must "the node is ready" node_wait east
expect 1 "policy set warns too" 'all 3 administrators must sign' q policy set --admin-signatures 3
expect 1 "and announces the alarm for a lower count" 'raises an alarm' q policy set --revoke-signatures 1
check "another change has no warning" prints_no Warning asks other.pem policy set --ttl-default 12h
expect 1 "the removal of the spare administrator warns" 'all 2 administrators must sign' q operator remove carol
check "a new one does not" prints_no Warning asks other.pem operator add dave --new dave
finish
