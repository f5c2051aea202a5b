#!/bin/bash
# With two signatures, an action by the root key alone or a lowered count raises
# an alarm on every node until another administrator acknowledges it.
# shellcheck disable=SC2016 # jq's variables, and eval
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1
must "a clock that can be set" clock_make
phrase=(--passphrase-file "$T/passphrase")
DAY=86400

as() { q "${@:2}" --identity "$T/$1"; }

# The first administrator runs the command, and that one signs it too.
with() { # administrator argument-of-quorate...
	rm -f order-*.pem
	fails_with 'approval required' q "${@:2}" &&
		as "$1" sign order-*.pem --yes && q submit order-*.pem
}

newest() { metric east unacknowledged_action_newest_index; }

reports() { # node count
	[ "$(metric "$1" unacknowledged_actions)" = "$2" ]
}

everywhere() { # count [pattern of an alarm]
	local n
	for n in "${NODES[@]}"; do
		node_gone "$n" && continue
		wait_for 10 reports "$n" "$1" || return
		if [ "$1" -eq 0 ]; then alarm_over "$n" unacknowledged; else alarms "$n" "$2"; fi || return
	done
}

restart() { # seconds-ahead-afterwards [certificates to log meanwhile]
	local n up=()
	for n in "${NODES[@]}"; do node_gone "$n" || up+=("$n"); done
	for n in "${up[@]}"; do node_stop "$n" || return; done
	[ $# -lt 2 ] || quorate-fill --count "$2" --seed "$2" "${up[@]}" || return
	clock_set "$1"
	for n in "${up[@]}"; do node_start "$n"; done
	for n in "${up[@]}"; do node_wait "$n" 60 || return; done
}

# ---- Level 7, and what was done there -------------------------------------------

must "a trust domain at level 7" domain_new east --level 7
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "bob is an administrator" q operator add bob --new bob
must "two sign, and records are kept for 30 days" q policy set --admin-signatures 2 --retention 30d
must "the root key adds an auditor" q operator add early --new early --role auditor --by-root "${phrase[@]}"
check "level 7 raises no alarm" everywhere 0
expect 1 "and has no acknowledgment" 'needs feature level 8' as bob audit acknowledge 5
must "the upgrade is finalized" with bob upgrade finalize
check "which flags nothing from before" everywhere 0

# ---- The holder of the root key takes over -----------------------------------------

expect 0 "the root key adds an administrator, and the command says what follows" \
	'quorate audit acknowledge [0-9]+' q operator add mallory --new mallory --by-root "${phrase[@]}"
check "every node raises the alarm" everywhere 1 'root key alone added.*waiting for bob '
appointed=$(newest)
check "which names its runbook" status_of west '.advice | any(.kind == "unacknowledged" and (.runbook | test("unacknowledged-action")))'
check "and has a key to merge it by" status_of west '.advice | any(.kind == "unacknowledged" and .merge_key == .message)'
expect 1 "the holder cannot clear it" 'acknowledged it already; another administrator, such as bob' \
	q audit acknowledge "$appointed"
expect 1 "nor the appointee" 'not an administrator before' as mallory audit acknowledge "$appointed"
expect 1 "nor an auditor" 'may not|role' as early audit acknowledge "$appointed"
expect 1 "another index is refused" 'is not waiting' as bob audit acknowledge 1
expect 2 "and so is a word" 'not a whole number' as bob audit acknowledge last

must "the two switch the second signature off" with mallory policy set --admin-signatures 1
check "that is a second alarm" everywhere 2 'signature count was lowered; waiting for bob '
lowered=$(newest)
expect 1 "its signer cannot clear it" 'you signed it' q audit acknowledge "$lowered"
must "the count is raised again" q policy set --admin-signatures 2
check "which clears nothing" everywhere 2 lowered

# ---- The alarm lasts ----------------------------------------------------------------

must "certificates are issued, and a month passes" restart $((32 * DAY)) 200
must "a tree head marks them for pruning" q snapshot save early.snapshot
must "later entries clear them away" restart $((32 * DAY)) 1000
must "a backup is saved" q snapshot save first.snapshot
must "and a report of it" q report --snapshot first.snapshot --root admin/root.pem --out report.html
check "it has pruned records" grep -q 'only the hashes remain' report.html
check "both alarms are still there" everywhere 2 "index $appointed"
expect 1 "time alone does not help the holder" 'such as bob' q audit acknowledge "$appointed"

node_kill east
node_kill west
node_name south
restore=(snapshot restore first.snapshot --data "$T/south" --cluster south --listen "${ADDR[south]}" "${phrase[@]}" --yes)
rm -f order-*.pem
expect 1 "a restore needs two signatures" 'approval required' q "${restore[@]}"
must "it gets them" as mallory sign order-*.pem --yes
must "the backup is restored" q "${restore[@]}" --approval order-*.pem
node_start south
must "the new node runs" node_wait south
QUORATE_SERVER=$(at south)
export QUORATE_SERVER
newest() { metric south unacknowledged_action_newest_index; }
check "and raises both alarms" everywhere 2 "index $appointed"

# ---- Another administrator acknowledges ------------------------------------------------

rm -f order-*.pem
expect 1 "a request is waiting" 'approval required' q policy set --ttl-default 12h
expect 0 "bob sees what he acknowledges" 'the root key +operator +mallory' as bob audit acknowledge "$appointed"
check "that alarm is cleared" everywhere 1 lowered
check "and so is the other" eval 'as bob audit acknowledge "$lowered" -o json |
	holds --argjson at "$lowered" ".cleared and .acknowledged == \$at and .actions[0].kind == \"policy\""'
check "on every node" everywhere 0
same "the alert's metric is 0" 0 "$(newest)"
check "the waiting request is still good" eval 'as bob sign order-*.pem --yes && q submit order-*.pem'
expect 0 "audit lists the acknowledgment" "bob +acknowledgment +$appointed " q audit
must "a report is written" q report --out later.html
check "and lists it too" grep "the action at log index $lowered was reviewed" later.html

# ---- A team that has lost keys ------------------------------------------------------------

must "the root key replaces two lost keys" q operator add carol --new carol --by-root "${phrase[@]}"
appointed=$(newest)
must "bob is removed" with carol operator remove bob
must "and mallory" with carol operator remove mallory
check "the alarm says from when it can be cleared" everywhere 1 'no independent administrator is left.* from 20'
expect 1 "not at once" 'any administrator can in 168 h' as carol audit acknowledge "$appointed"
must "a week passes" restart $((39 * DAY + 3600))
check "the alarm does not end by itself" everywhere 1 'no independent'
expect 0 "now carol clears it" 'alarm is cleared' as carol audit acknowledge "$appointed"

must "both lower a count" with carol policy set --revoke-signatures 1
lowered=$(newest)
expect 0 "one of two signers is not enough" 'alarm stays' q audit acknowledge "$lowered"
expect 0 "both are" 'alarm is cleared' as carol audit acknowledge "$lowered"
check "no alarm is left" everywhere 0

for n in 1 2 3 4 5; do
	must "the root key adds auditor $n" q operator add "a$n" --new "a$n" --role auditor --by-root "${phrase[@]}"
done
check "many actions leave room for other alarms" everywhere 5 "^2 more unacknowledged actions, .* to $(newest):"
check "they take four" status_of south '[.advice[] | select(.kind == "unacknowledged")] | length == 4'
finish
