#!/bin/bash
# Feature levels on real nodes: who blocks the next one, and what older builds
# do once it is active.  1.0.0 is the real release.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
release_need
later=$((NEWEST_LEVEL + 1))
world_new
cd "$T" || exit 1

only_south_blocks() {
	upgrade_status '[.members[] | select(.blocks) | [.id, .version]] == [[3, "1.0"]]'
}

# Leaves the order, signed by both administrators, in $T/finalize.pem.
order_finalize() { # the quorate command
	rm -f order-*.pem
	fails_with 'approval required' "$1" upgrade finalize &&
		mv order-*.pem finalize.pem && "$1" sign finalize.pem --yes --identity "$T/bob"
}

# West is put back to before it got the entry that raised the level, so it forgets
# votes and entries.  That is safe only if the others need neither: they agree on
# the log without it, and elect a new leader before it returns.
rewind_west() { # saved-folder its-build
	local n
	node_stop west && wait_for 20 q policy get --server "$(servers east,south)" &&
		wait_for 20 heads_equal east,south || return
	for n in east south; do node_kill "$n"; done
	for n in east south; do node_start "$n"; done
	node_wait east && node_wait south && rm -rf "$T/west" && mv "$1" "$T/west" && node_start_as west "$2"
}

save() { # node folder build
	node_stop "$1" && cp -a --sparse=always "$T/$1" "$2" && node_start_as "$1" "$3" && node_wait "$1"
}

# ---- New trust domains ----

init_at() { # name [option...]
	q init --trust-domain "$TRUST_DOMAIN" --cluster east --data "$T/$1" --admin "$T/$1.admin" \
		--listen "$NET.200" --passphrase-file "$T/passphrase" --cheap-sealing "${@:2}"
}
must "a trust domain is made" init_at newest
expect 1 "it is at level $NEWEST_LEVEL before it ever ran" "has format $NEWEST_LEVEL" timeout 20 "$OLD/quorated" --data "$T/newest"
expect 2 "an unknown level is a usage error" "write a number from 6 to $NEWEST_LEVEL" init_at unknown --level $later
must "one is made at level 6" init_at six --level 6
ADDR[six]=$NET.200
node_start_as six old
check "1.0 runs that one" node_wait six
must "and stops" node_stop six

# ---- Before finalization ----

must "1.0 makes a trust domain of two nodes" domain_of_old east,west
QUORATED[south]=$OLD/quorated
must "and a witness" with_old node_join south --witness
tok=$(token east shop cart)
QUORATED[north]=$OLD/quorated
must "a 1.0 node asks to join" with_old node_ask north
must "and waits for approval" wait_for 10 node_pending north
must "two administrators must sign" q operator add bob --new "$T/bob"
must "by policy" q policy set --admin-signatures 2
check "with only 1.0 nodes, status says level 6 and that all block" upgrade_status \
	'.level == 6 and .next_level == '$NEWEST_LEVEL' and (.can_finalize | not) and
	 (.members | length == 3 and all(.version == "1.0" and .level_max == 6 and .blocks))'
expect 1 "finalize names them" 'node 1 \(east\) runs an older version.*node 3 \(south\)' q upgrade finalize

must "west is upgraded" node_switch west new
check "status finds the upgraded node, whichever is asked first" wait_for 10 upgrade_status \
	"[.members[].version] == [\"1.0\", \"$NEW_VERSION\", \"1.0\"]"
expect 0 "member list shows the versions" "1 +east .* 1\.0$" q member list --server "$(at west)"
expect 0 "the metrics have the version as a label" "^quorate_build_info\{version=\"$NEW_VERSION\"\} 1$" \
	curl -sS --noproxy '*' "http://${ADDR[west]}:9090/metrics"
same "and the level" 6 "$(metric west feature_level)"
must "east is upgraded" node_switch east new
check "the witness blocks like any member" wait_for 10 only_south_blocks
expect 0 "status says so in words" 'node 3 \(south\) runs an older version; upgrade it' q upgrade status
must "south is upgraded" node_switch south new
check "nobody blocks" wait_for 10 upgrade_status .can_finalize

# The command's own check is passed now; from here on the log must refuse.
must "both administrators sign the order" order_finalize quorate
must "south is rolled back after that" node_switch south old
must "which the others hear" wait_for 10 only_south_blocks
expect 1 "the signed order is refused, and names south" "node 3 \(south\) has not confirmed feature level $NEWEST_LEVEL" \
	q submit finalize.pem
must "south stops" node_stop south
must "which the others notice" wait_for 10 upgrade_status '.members[2].reachable | not'
expect 1 "a member that is down blocks too" 'node 3 \(south\) is not reachable' q upgrade finalize
node_start_as south new
must "south is upgraded again" node_wait south
must "west's data is copied" save west "$T/west.6" new
must "all support level $NEWEST_LEVEL" wait_for 10 upgrade_status .can_finalize --server "$(at east)"
check "the level is still 6" level_is east 6
must "the same order is accepted now" q submit finalize.pem --server "$(at east)"
for n in east west south; do check "$n is at level $NEWEST_LEVEL" wait_for 10 level_is "$n" $NEWEST_LEVEL; done
same "its metric follows" $NEWEST_LEVEL "$(metric west feature_level)"
expect 0 "the audit trail has it, with both names" "admin.*bob.*feature level +$NEWEST_LEVEL" q audit
expect 0 "finalize again changes nothing" 'already active' q upgrade finalize

# ---- 1.0 after finalization ----

refused_to_join() {
	curl -sS --noproxy '*' "http://${ADDR[north]}:9090/readyz" | grep "feature level $NEWEST_LEVEL.*install quorate ${NEW_VERSION%-dev} or later"
}
check "the 1.0 node cannot join, and says why" wait_for 10 refused_to_join
expect 1 "nor can it be approved" 'no node of cluster north is waiting' q issuer approve north --passphrase-file "$T/passphrase"
must "it stops" node_stop north
node_start_as north new
check "upgraded, it waits for approval again" wait_for 10 node_pending north
must "it stops again" node_stop north

must "west stops" node_stop west
before=$(files_of west)
expect 1 "1.0 refuses its data directory" "has format $NEWEST_LEVEL.*install a newer quorated" \
	timeout 20 "$OLD/quorated" --data "$T/west"
alike "and leaves every file as it was" "$before" "$(files_of west)"
node_start west
must "this build starts on it" node_wait west

must "west runs 1.0 on its data of before" rewind_west "$T/west.6" old
check "east's alarm names west and the release it needs" wait_for 10 \
	alarms east "node 2 runs quorate 1.0, .* upgrade it to ${NEW_VERSION%-dev}"
check "east issues" request "$T/a" "$tok" --server "$(at east)"
expect 22 "west is not ready, for it hears no leader" 'no leader' \
	curl -sS --noproxy '*' --fail-with-body "http://${ADDR[west]}:9090/readyz"
must "upgraded, it is ready" node_switch west new
check "and has the same log as the others" wait_for 10 heads_equal east,west,south


# ---- This build, and a level after it ----

for n in east west south; do must "$n runs a later release" node_switch "$n" next; done
must "west's data is copied" save west "$T/west.newest" next
expect 0 "this command says that it is the old one" 'Upgrade the quorate command' q upgrade status
next_ready() { quorate-next upgrade status -o json | holds .can_finalize; }
must "all support level $later" wait_for 10 next_ready
must "both administrators sign" order_finalize quorate-next
must "level $later is activated" quorate-next submit finalize.pem
expect 1 "this command names the release that it needs" '^quorate: trust entry.*install quorate 9.0.0 or later' q policy set --ttl-max 12h
q() { quorate-next "$@"; }
must "south is at level $later" wait_for 10 level_is south $later
must "south stops" node_stop south
expect 1 "this build refuses its data, and names the release" "feature level $later.*install quorate 9.0.0 or later" \
	timeout 20 quorated --data "$T/south"
node_start south
must "south serves again" node_wait south

must "west runs this build on its data of before" rewind_west "$T/west.newest" new
check "it stops at the entry, and says which release it needs" wait_for 20 \
	alarms west "stopped applying the log.*level $later.*install quorate 9.0.0 or later"
check "its log says so" grep 'level_unsupported.*9.0.0' "$T/log/west"
stopped_at=$(status_of west .applied)
check "east issues" request "$T/b" "$tok" --server "$(at east)"
expect 1 "west issues nothing" 'install quorate 9.0.0' request "$T/c" "$tok" --server "$(at west)"
alike "and has applied nothing more" "$stopped_at" "$(status_of west .applied)"
check "it still serves its CRLs" curl -fsS --noproxy '*' "http://${ADDR[west]}:8080/crl.pem"
must "with the later release it is ready" node_switch west next
check "and has the same log as the others" wait_for 10 heads_equal east,west,south
rm -f order-*.pem
must "the later command requests a change" fails_with signatures q policy set --ttl-default 12h
must "bob signs it" q sign order-*.pem --yes --identity "$T/bob"
must "it is logged" q submit order-*.pem
must "the operator directory has it" q audit
expect 1 "this command does not call that operator directory corrupt" \
	'^quorate: trust entry.*install quorate 9.0.0 or later' quorate audit
check "no node ever diverged" no_match -E ' (diverged|apply_held) ' "$T"/log/{east,west,south}
finish
