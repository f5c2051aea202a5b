#!/bin/bash
# `revoke` and `submit` claim no more than is true during a merge and after a lift, and need no
# room in the operator directory.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1

must "a partition can be made" outages_make
must "a trust domain in east" domain_new east --offline-window 72h
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "both may issue offline" windows_open west

# ---- A certificate that the merge has not reached ----

hold_merge() { # account...: of the certificates in west's journal; until slow-merge is removed
	must "the link is cut" cut_off west
	for name; do must "west issues \"$name\" offline" issue "$name" west shop "$name"; done
	node_stop west
	mv west.cut slow-merge
	QUORATE_TEST_HOLD_MERGE=$T/slow-merge "${TIED[@]}" quorated-planted --data "$T/west" >>log/west 2>&1 &
	PID[west]=$!
	must "it has a quorum and a journal" wait_for 30 status_of west \
		'.quorum and .offline.since == null and .offline.journaled > 0'
	must "east is online" wait_for 30 is_merged east
}

release_merge() { # account seconds: that long after its block is logged
	(wait_for 20 eval "q blocked | grep shop/$1" && sleep "$2" && rm slow-merge) >/dev/null 2>&1 &
}

hold_merge cart jar
expect 4 "revoke says why it counts nothing" 'merging its journal' run revoke shop/cart -o json
check "and not that a cluster refuses it" file_holds out '.enforcement | map(.refuses) == [false, false]'
expect 1 "--wait all names the merge" 'still merging its journal' q revoke shop/cart --wait all
must "the certificate is indeed valid" is_valid east cart
release_merge jar 3
expect 4 "--wait all outlasts a short merge, and says the same" 'was merging its journal' q revoke shop/jar --wait all
for name in cart jar; do check "the certificate \"$name\" is refused" is_revoked east $name; done
must "the merge has ended" heal

hold_merge box
release_merge box 1
expect 4 "a merge ends while revoke asks the nodes" 'merging its journal' run revoke shop/box -o json
# The command may go on asking until east has the CRL.
check "east is said to have the new CRL only if it does" eval \
	'file_holds out ".enforcement[0].crl.state != \"published\"" || is_revoked east box'
must "that merge has ended too" heal

# ---- An operator directory without room ----

without_room() ( # argument of quorate...: a request fits, and trust.json does not
	set -o pipefail
	trap '' XFSZ
	prlimit --fsize=2048 quorate "$@" 2>&1 | cat
)

must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
must "a workload has a certificate" issue till east shop till
must "its revocation is requested" asks till.pem revoke shop/till
rm -f {admin,bob}/trust.json
expect 0 "sign only warns" 'warning: .*trust.json' without_room sign till.pem --yes --identity bob
expect 0 "so does submit" 'warning: .*trust.json' without_room submit till.pem --wait all
check "the certificate is refused" is_revoked west till
expect 1 "other changes still need the room" 'trust.json' without_room policy set --issuer-settle 1m

# ---- A request that is submitted again ----

must "another has one" issue bag east shop bag
must "it is revoked" approved revoke shop/bag
mv request.pem bag.pem
expect 0 "a repeat says that it is one" 'was already applied' q submit bag.pem
must "the block is lifted" approved revoke shop/bag --lift
expect 1 "the old request does not pass for a new block" 'has been lifted' q submit bag.pem
expect 1 "nor with --wait all" 'has been lifted' q submit bag.pem --wait all
finish
