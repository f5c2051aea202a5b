#!/bin/bash
# An offline CRL that the log refuses, as release 1.2.0 can leave one behind, does not end its
# issuer's CRLs.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
cd "$T" || exit 1

number_at() { # node: of west's CRL
	local hex
	hex=$(q crl --issuer west --server "$(at "$1")" 2>/dev/null | openssl crl -noout -crlnumber) &&
		echo $((${hex#*=}))
}

must "a partition can be made" outages_make
must "a trust domain in east" domain_new east --offline-window 1h
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east
must "all may issue offline" windows_open west
for name in a b c d; do must "west issues \"$name\"" issue $name west shop $name; done
must "west is cut off" cut_off west
node_stop east
node_stop south
for name in a b c; do must "west alone revokes \"$name\"" q revoke shop/$name --server "$(at west)"; done
offline_number=$(number_at west)

# The file is away while west merges and states that it knows of the window's end.
node_stop west
mv west/node/offline-crls.der held
node_start east
node_start south
must "the others turn the window off" wait_for 30 q policy set --offline-window 0 --server "$(at east)"
rm west.cut
node_start west
must "west merges" wait_for 30 is_merged west
must "and has no window any more" wait_for 30 status_of west 'all(.members[]; .may_issue_until == null)'
node_stop west
mv held west/node/offline-crls.der
node_start west
must "west is back" node_wait west 60
must "the log's CRL has a lower number than the held one" test "$(number_at east)" -lt "$offline_number"
must "the log refuses the held one" wait_for 20 grep 'offline_crl_failed.*no offline window' log/west

must "another of its certificates is revoked" q revoke shop/d
check "it signs a CRL again" wait_for 120 is_revoked east d
check "with a higher number than it signed offline" test "$(number_at east)" -gt "$offline_number"
for name in a b c d; do check "west refuses \"$name\"" wait_for 10 is_revoked west $name; done
check "no alarm stays" wait_for 20 status_of west '.alarms == []'
finish
