# shellcheck shell=bash
# The checks of tests/e2e/releases/fixtures.sh for what history_9.sh left in a fixture.
# shellcheck disable=SC2154 # restore is tests/restoring.sh's

# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"

# ---- The main trust domain, and the origin with ten earlier chains ----

cluster_holds_9() { # when
	check "$1: the other nodes hold west's key copy" wait_for 30 all_know_restorable west east south north
	check "$1: west's seal key opens it" q member restore west --seal-key seal/west.key --dry-run
}

is_signed_and_submitted() { # request
	as_bob sign "$1" --yes && q_all submit "$1"
}

before_finalization_9() {
	check "the release's request outlasts the change of a cluster that it names" \
		is_signed_and_submitted requests/relying.pem
	expect 0 "its profile exists" waiting-d q profile list
	expect 0 "the release's optional request is signed and submitted" 'already in effect' \
		is_signed_and_submitted requests/optional.pem
}

origin_holds_9() { # name level
	[ "$1" = renewed ] || return 0
	check "$1, level $2: the CRLs of all eleven chains are published" wait_for 20 all_partitions_published
}

# ---- What both incidents check ----

incident_history_holds() { # when node
	check "$1: the history is as reported" as_reported domain report_domain "$(jq .index reported/head.json)"
	check "$1: the log continues the reported head" had_head "$2"
}

incident_finalized() { # name node...
	local n
	must "$1: the upgrade is finalized" wait_for 30 approved upgrade finalize
	must "$1: all nodes stop" all_stop
	for n in "${@:2}"; do node_start "$n"; done
	for n in "${@:2}"; do
		must "$1: $n starts again" node_wait "$n" 60
		check "$1: $n is at the newest level" wait_for 10 level_is "$n" "$NEWEST_LEVEL"
	done
}

incident_log_verifies() { # when node,node...
	check "$1: the nodes have one log" wait_for 20 heads_equal "$2"
	check "$1: it continues the reported head" had_head "${2%%,*}"
	must "$1: a snapshot is saved" q snapshot save new.snapshot
	check "$1: it verifies" q log verify --all new.snapshot --root admin/root.pem
}

keeps_issuer() { # node folder: the node signs with the issuer of that certificate
	certifies "$1" new east && chain_split new && chain_split "$2" && cmp new/issuer.pem "$2/issuer.pem"
}

# ---- The incident "stolen" ----

suspended_are() { # JSON list of clusters: all are logged
	status_of east ".suspended | ., all(.index > 0) and (map(.cluster) | sort) == $1"
}

namespace_is_served() { # node namespace
	request new "$(token east "$2" fresh)" --server "$(at "$1")"
}

has_two_blocks() { # namespace
	as_operator east /v1/blocks | holds ".blocks[] | select(.what == \"$1\") | .ids | length == 2"
}

stolen_journal_holds() { # when
	node_start east
	check "$1: east alone has the reported head, state, records and journal" \
		wait_for 20 as_reported east report_node east
	check "$1: its journaled suspension has proxies refuse south" wait_for 20 refuses east inherited
	check "$1: its journaled lift is in force" wait_for 30 namespace_is_served east waiting-logged
	must "$1: east stops" node_stop east
	must "$1: all nodes start" all_start
	check "$1: east merges its journal" wait_for 30 is_merged east
	check "$1: south merges its journal" wait_for 30 is_merged south
	check "$1: both suspensions are logged" suspended_are '["south", "west"]'
	check "$1: south's suspension is lifted" wait_for 30 approved issuer suspend south --lift
}

stolen_state_holds() { # when
	local c
	check "$1: only west is suspended" wait_for 20 suspended_are '["west"]'
	check "$1: proxies refuse west's certificate" wait_for 20 refuses east stolen
	for c in safe inherited of-witness; do check "$1: they accept \"$c\"" wait_for 20 accepts east "$c"; done
	for c in ended revoked-{by-lost,by-heir,offline}; do
		check "$1: they find \"$c\" revoked" proxies_find_revoked east "$c"
	done
	expect 1 "$1: east does not renew west's certificate" 'suspended' renew new stolen east
	check "$1: south's heir signs with the lost node's key in the HSM" wait_for 20 keeps_issuer south inherited
	check "$1: the witness node's cluster keeps its identities" certifies east new north
	check "$1: the lift without a quorum holds" request new "$(token east shop revoked-offline)"
	check "$1: a lift that was logged before its block holds" namespace_is_served south waiting-early
	check "$1: the lift from east's journal holds" namespace_is_served south waiting-logged
	expect 1 "$1: a namespace with two blocks gets nothing" 'namespace.*(blocked|revoked)' namespace_is_served east twice
	check "$1: both of its blocks are kept" has_two_blocks twice
}

# The rules of a later level may end these, so they are checked only at the release's level.
stolen_level_9_holds() { # when
	local c
	for c in renewed-once renewed-twice ended-renewed; do check "$1: proxies accept \"$c\"" accepts east "$c"; done
	check "$1: west still holds both shared keys" holds_shared_keys west
}

stolen_holds() {
	local when="stolen, level $LEVEL"
	stolen_journal_holds "$when"
	incident_history_holds "$when" east
	stolen_state_holds "$when"
	stolen_level_9_holds "$when"
	incident_finalized stolen "${FIXTURE_NODES[@]}"
	when="stolen, level $NEWEST_LEVEL"
	stolen_state_holds "$when"
	check "$when: the release's request lifts west's suspension" is_signed_and_submitted lift.pem
	check "$when: proxies accept west's certificate again" wait_for 20 accepts east stolen
	incident_log_verifies "$when" east,west,south,north
}

# ---- The incident "lost" ----

lost_halfway_holds() { # when
	local -x QUORATE_IDENTITY=$T/admin.halfway
	local n
	cp -a --sparse=always east east.halfway
	for n in west east; do
		ADDR[$n.halfway]=${ADDR[$n]}
		node_start "$n.halfway"
	done
	check "$1: a survivor that died during a restore finishes it" is_back east.halfway
	check "$1: that heir signs with the lost node's RSA key" wait_for 20 keeps_issuer east.halfway of-east
	for n in west east; do must "$1: the copy of $n stops" node_stop "$n.halfway"; done
}

lost_state_holds() { # when
	local n
	for n in east west; do
		check "$1: $n's heir signs with the lost node's key" wait_for 20 keeps_issuer "$n" "of-$n"
		check "$1: proxies accept what the lost $n signed" wait_for 20 accepts west "of-$n"
	done
	check "$1: they find the heir's revocation" proxies_find_revoked west revoked-by-heir
}

# The command succeeds without approval if the certificate is revoked already.
revoked_again() { # folder
	q revoke "$(serial "$1")" || approved revoke "$(serial "$1")"
}

lost_holds() {
	local when="lost, level $LEVEL"
	lost_halfway_holds "$when"
	node_start west
	check "$when: west alone has the reported head, state, records and CRLs" \
		wait_for 20 as_reported west report_node west
	must "$when: west is offline" wait_for 30 is_offline west
	must "$when: the release's request restores east" q submit restore.pem
	node_start east
	must "$when: the release's heir gets its keys, and votes" is_back east
	incident_history_holds "$when" west
	lost_state_holds "$when"
	incident_finalized lost east west
	when="lost, level $NEWEST_LEVEL"
	lost_state_holds "$when"
	check "$when: the journal of west's lost volume is submitted" q journal submit lost-journal.bin
	check "$when: its certificate can be revoked" revoked_again unlogged
	check "$when: it is then on the heir's CRL" wait_for 20 proxies_find_revoked east unlogged
	must "$when: both can be restored" wait_for 30 all_restorable east
	must "$when: west's heir loses its volume too" loses_volume west east
	restore_words west
	must "$when: it is restored" approved "${restore[@]}" "$(publishes west)"
	node_start west
	check "$when: the second heir votes" is_back west
	check "$when: it signs with the first node's key" wait_for 20 keeps_issuer west of-west
	incident_log_verifies "$when" east,west
}

incident_holds() { # name
	clock_rewind
	# These files name others by their absolute paths.
	find . \( -name node.yaml -o -name seal.path -o -name softhsm.conf \) \
		-exec sed -i "s|$(<../../made_in)/origins/$1/|$T/|" {} +
	check "$1: the snapshot verifies as reported" as_reported snapshot \
		q log verify --all snapshot --root admin/root.pem -o json
	"$1_holds"
	must "$1: all nodes stop at last" all_stop
}

incidents_hold() {
	local name
	for name in "${INCIDENTS[@]}"; do in_incident "$name" incident_holds "$name" || FAILED=$((FAILED + 1)); done
}
