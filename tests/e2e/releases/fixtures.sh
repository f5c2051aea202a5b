#!/bin/bash
# What each release wrote opens whole in this build: node directories, operator
# folders, a snapshot file and a proof (tests/releases/README.md).  The clock is
# set back to the moment at which the fixture was packed, so nothing in it expires.
#
# usage: fixtures.sh [VERSION]
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/acme.sh
. "$ROOT/tests/releases/acme.sh"
# shellcheck source=tests/releases/fixture.sh
. "$ROOT/tests/releases/fixture.sh"
# shellcheck source=tests/releases/holds_7.sh
. "$ROOT/tests/releases/holds_7.sh"
# shellcheck source=tests/releases/holds_8.sh
. "$ROOT/tests/releases/holds_8.sh"
# shellcheck source=tests/releases/holds_9.sh
. "$ROOT/tests/releases/holds_9.sh"
if [ $# -eq 0 ]; then
	set -o pipefail
	runs=()
	for version in $(releases); do
		(B=$B "$0" "$version" | stdbuf -oL sed -E "s/^(not )?ok /&$version: /") &
		runs+=($!)
	done
	for run in "${runs[@]}"; do wait "$run" || FAILED=1; done
	finish
fi
version=$1
fixture_world "$version"
cd "$T" || exit 1

# Only the node directories depend on the architecture.
native=$ROOT/tests/releases/fixtures/$version-$(uname -m).tar.xz
archive=$native
[ -e "$archive" ] || archive=$ROOT/tests/releases/fixtures/$version-x86_64.tar.xz

# A node that is alone for a few seconds goes offline, and journals a certificate for itself.
without_new_journal() {
	jq --argjson from "$(($(<"$T/clock_s") + 60))" 'if type == "object" and (.journal | type) == "array"
		then .journal |= map(select((.offline[:19] + "Z" | fromdate) < $from)) else . end'
}

as_reported() { # name command...: it prints all that the release printed
	local lost wording=(.)
	[ "$version" != 1.0.0 ] || wording=(-f "$ROOT/tests/releases/reworded.jq")
	# 1.1.0 called a certificate valid although its node had journaled its revocation.
	[ "$version $1" != "1.1.0 west" ] ||
		wording=('(.journal[] | select(.uri | endswith("/till"))) |= (del(.revoked) | .state = "revoked")')
	"${@:2}" >"$T/all.json" && without_new_journal <"$T/all.json" >"$T/now.json" && [ -s "$T/now.json" ] &&
		jq -f "$ROOT/tests/releases/corrected.jq" "reported/$1.json" >"$T/corrected.json" &&
		jq "${wording[@]}" "$T/corrected.json" >"$T/then.json" &&
		lost=$(jq -r --slurpfile old "$T/then.json" \
			-f "$ROOT/tests/releases/missing.jq" "$T/now.json") || return
	[ -z "$lost" ] || { head -n 20 <<<"$lost" && return 1; }
}

clock_rewind() {
	clock_set $(($(<"$T/clock_s") + 60 - EPOCHSECONDS))
}

had_head() { # node
	as_operator "$1" "/v1/past?size=$(jq .tree_size reported/head.json)" |
		holds ".root == $(jq .root reported/head.json)"
}

issues() { # node
	request new "$(token east shop cart)" --server "$(at "$1")" && chain_verify new
}

# By OpenSSL, with the CRLs that the node serves.
verdicts_hold() { # node
	local c
	curl -sSf --noproxy '*' -o crls.pem "http://${ADDR[$1]}:8080/crl.pem" &&
		from_level 7 add_shared_crl "$1" || return
	for c in certs/good-* certs/before-rotation; do chain_current "$c" crls.pem || return; done
	for c in certs/revoked-*; do fails_with 'certificate revoked' chain_current "$c" crls.pem || return; done
}

account_is_valid() { # node
	acme_account "$1" acme/valid | holds '.status == "valid"'
}

order_is_pending() { # node
	acme_post "$1" acme/valid "$(<acme/valid/order)" '' |
		holds '.status == "pending" and .identifiers[0].value == "www.shop.example"'
}

vault_issues() { # node
	csr new / DNS:new.shop.example && vault_sign "$1" new "$(<secret)" sign/web
}

proves() { # certificate name
	local serial
	serial=$(serial_of "certs/$1/leaf.pem") && rm -f new.proof new.keys &&
		q log prove "$serial" --out new.proof &&
		q trust verify "$QUORATE_IDENTITY/trust.json" --root admin/root.pem --keys new.keys &&
		q log verify new.proof --keys new.keys --cert "certs/$1/leaf.pem"
}

history_holds() { # when node
	local -x QUORATE_SERVER
	QUORATE_SERVER=$(at "$2")
	check "$1: the node issues" wait_for 20 issues "$2"
	check "$1: records, audit, blocks, profiles, operators and policy are as reported" \
		as_reported domain report_domain "$(jq .index reported/head.json)"
	check "$1: the log continues the reported head" had_head "$2"
	check "$1: OpenSSL accepts the good certificates and no revoked one" verdicts_hold "$2"
	expect 1 "$1: a blocked identity gets nothing" 'revoked' \
		request new "$(token east shop stolen)"
	expect 1 "$1: nor does a blocked pod" 'revoked' request new "$(token east pay api)"
	check "$1: a lifted block stays lifted" request new "$(token east pay batch)"
	expect 1 "$1: a pruned certificate stays pruned" 'no certificate' \
		q cert show "$(serial_of certs/old-east/leaf.pem)"
	check "$1: the ACME account is valid" account_is_valid "$2"
	check "$1: its order is pending" order_is_pending "$2"
	expect 22 "$1: the other account stays deactivated" 'account is deactivated' \
		acme_account "$2" acme/deactivated
	check "$1: the Vault secret is accepted" vault_issues "$2"
	check "$1: an old certificate gets a new proof" wait_for 20 proves good-west
	from_level 7 history_holds_7 "$@"
	from_level 8 history_holds_8 "$@"
}

cluster_holds() { # when
	local n
	from_level 7 cluster_holds_7 "$1"
	from_level 8 cluster_holds_8 "$1"
	from_level 9 cluster_holds_9 "$1"
	for n in east west south; do history_holds "$1, $n" "$n"; done
	check "$1: the four nodes have one log" wait_for 20 heads_equal east,west,south,north
	check "$1: the old checkpoint is of that log" q log compare checkpoint
	check "$1: the second administrator gets in" q status --identity bob
	rm -f new.snapshot
	check "$1: a snapshot is saved" q snapshot save new.snapshot
	check "$1: it verifies, with the old checkpoint" \
		q log verify --all new.snapshot checkpoint --root admin/root.pem
}

# The restored log is a fork, so its operator has a copy of the folder.
restore_holds() { # when snapshot [command with more checks...]
	local -x QUORATE_IDENTITY=$T/admin-restored
	rm -rf restored admin-restored && cp -a admin admin-restored
	expect 0 "$1: the snapshot is taken" 'The backup is restored' q snapshot restore "$2" --yes \
		--data restored --cluster east --listen "${ADDR[restored]}" --passphrase-file passphrase
	node_start restored
	must "$1: the node is ready" node_wait restored 30
	history_holds "$1" restored
	from_level 8 restored_holds_8 "$1"
	"${@:3}"
	must "$1: it stops" node_stop restored
}

must "the fixture is unpacked" tar -xpf "$archive" --no-same-owner
from_level 8 must "its paths lead to this folder" paths_relocate
must "a clock that can be set" clock_make
clock_rewind

# ---- Files, offline ----

check "the proof verifies as reported" as_reported proof \
	q log verify proof --keys keys --cert certs/good-south/leaf.pem -o json
check "the operator's trust.json replays" \
	q trust verify admin/trust.json --root admin/root.pem --keys new.keys
check "and gives the same keys" cmp keys new.keys
check "the snapshot verifies as reported" as_reported snapshot \
	q log verify --all snapshot --root admin/root.pem -o json

# ---- A new node from the snapshot ----

restore_holds restored snapshot from_level 7 journal_is_submitted restored

# ---- The node directories ----

if [ "$archive" != "$native" ]; then
	echo "skip $version's node directories: LMDB files are per architecture, and none is" \
		"committed for $(uname -m); tests/releases/make_fixture.sh $version makes one"
	finish
fi
clock_rewind # the revoked Vault token expires within ten minutes
for n in "${FIXTURE_NODES[@]}"; do
	node_start "$n"
	check "$n alone has the reported head, state, records and CRLs" \
		wait_for 20 as_reported "$n" report_node "$n"
	from_level 8 alone_holds_8 "$n"
	must "$n stops" node_stop "$n"
done
from_level 8 stopped_holds_8 "level $LEVEL" 9 c d
must "all nodes start" all_start
check "the level is still the release's" level_is east "$LEVEL"
cluster_holds "level $LEVEL"
from_level 7 requests_before_finalization
from_level 8 before_finalization_8
from_level 9 before_finalization_9

# ---- After the upgrade ----

must "both administrators finalize the upgrade" wait_for 20 both_sign upgrade finalize
check "the level is the newest" wait_for 10 level_is east "$NEWEST_LEVEL"
from_level 7 requests_after_finalization
from_level 8 after_finalization_8
must "all nodes stop" all_stop
from_level 8 stopped_holds_8 "level $NEWEST_LEVEL" 10 d
must "and start again" all_start
cluster_holds "level $NEWEST_LEVEL"
from_level 8 check "bob acknowledges the root key's action" acknowledges bob
must "all nodes are lost" all_stop
restore_holds "restored at level $NEWEST_LEVEL" new.snapshot
from_level 7 origins_hold
from_level 9 incidents_hold
finish
