#!/bin/bash
# Years pass for three nodes, in steps of two days: issuers take turns, CRLs and
# API certificates are renewed, one node a year is replaced, the root rotates, and
# once all disks are lost.  The last year has an offline window, and two outages.
# Nobody does anything else.  All processes share one clock.
# $YEARS: how many (2); about 80 s each.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
YEARS=${YEARS:-2} STEP_S=$((2 * 86400)) PASSED_S=0 PAUSE_MS=0 LONGEST_MS=0 ISSUED=0
must "a clock that can be set" clock_make
must "a partition can be made" preload_make cut
TIED+=(env "LD_PRELOAD=$B/tests/cut.so $LD_PRELOAD" "CUT_FILE=$T/cut")
must "a trust domain in east" domain_new east
for n in west south; do must "$n joins" node_join "$n"; done
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart --ttl $(((YEARS + 1) * 366 * 86400)))

issues() { # node
	request "$T/leaf-$1" "$tok" --server "${ADDR[$1]}:8444" -o json >"$T/said-$1"
}

issuer_of() { # node: who signed its last leaf; each has a name of its own
	ISSUER=$(<"$T/said-$1") && ISSUER=${ISSUER#*\"issuer\": } && ISSUER=${ISSUER%%\",*}
}

# As Envoy in another cluster would judge it, with what that one's node publishes.
judged_by() { # node other
	curl -sS --noproxy '*' "http://${ADDR[$2]}:8080/crl.pem" -o "$T/crls" &&
		chain_current "$T/leaf-$1" "$T/crls"
}

# Two days take a fraction of a second here, and nodes are to have time for their
# work all the same: no CRL is three days old when the clock goes on.
crls_renewed() {
	[ "$(metric west crl_age_seconds_max)" -lt $((3 * 86400)) ]
}

# ---- Outages ----------------------------------------------------------------------

OUTAGE_DAYS=8 DELIVERED=()

days_pass() { # days
	PASSED_S=$((PASSED_S + $1 * 86400))
	clock_set "$PASSED_S"
}

all_nodes() { # jq-expression: it holds of each node's status
	local n
	for n in east west south; do status_of "$n" "$1" || return; done
}

# The window counts from a node's last CRL.
crls_fresh() {
	[ "$(metric west crl_age_seconds_max)" -lt 7200 ]
}

cut_apart() {
	wait_for 20 crls_fresh && wait_for 20 all_nodes '.quorum and .applied == .commit' &&
		touch "$T/cut" && wait_for 20 all_nodes '.offline.since != null'
}

heal() {
	rm "$T/cut" && wait_for 60 all_nodes '.quorum and .offline.since == null and .offline.journal_bytes == 0'
}

# Each leaf is judged with the CRLs that another cluster has had since the cut.
all_issue_offline() {
	local n
	for n in east west south; do
		wait_for 20 issues "$n" && judged_by "$n" west && judged_by "$n" south || return
		DELIVERED+=("$(jq -r .serial "$T/said-$n")")
	done
}

logs_have_them() {
	local n
	for n in east west south; do
		same "$n's log has each of the ${#DELIVERED[@]} offline certificates once, and no other" \
			"$(printf '%s\n' "${DELIVERED[@]}" | sort)" \
			"$(q cert list --all --since "${OUTAGE_DAYS}d" --server "$(at "$n")" -o json |
				jq -r '.[] | select(.offline != null and .profile == "workload") | .serial' | sort)"
	done
}

refuses() { # node
	! issues "$1" 2>"$T/refusal" && grep 'offline window has closed' "$T/refusal" "$T/said-$1"
}

outages() {
	local day n
	must "operators allow four days without a quorum" q policy set --offline-window 4d
	must "all nodes know it" wait_for 20 all_nodes '.offline.window_s == 4 * 86400'
	must "they are cut apart" cut_apart
	for day in 1 2 3; do
		days_pass 1
		must "day $day of the outage: each issues, and others take that" all_issue_offline
	done
	must "it ends, and all merge" heal
	logs_have_them

	must "they are cut apart again" cut_apart
	days_pass 3
	must "the window has begun anew: each issues after three more days" all_issue_offline
	days_pass 2
	for n in east west south; do
		check "after five days, $n says that its window has closed" wait_for 20 refuses "$n"
		check "and is not ready" wait_for 5 not node_ready "$n"
	done
	must "that outage ends too" heal
	logs_have_them
	must "CRLs are renewed" wait_for 20 crls_renewed
}

# ---- What people do ---------------------------------------------------------------

replace() { # node: its machine is gone
	node_kill "$1"
	rm -rf "${T:?}/$1"
	wait_for 20 q member remove "$1" && node_join "$1"
}

# A day for each step is enough.
ROOT_STEP=0
rotate_once() {
	q root rotate --passphrase-file "$T/passphrase" >"$T/step" 2>&1
}
rotate() {
	wait_for 20 rotate_once
	grep "Step $ROOT_STEP of 3" "$T/step" || { cat "$T/step"; return 1; }
}

lose_all() {
	rm -f "$T/saved"
	wait_for 20 q snapshot save "$T/saved" || return
	for n in east west south; do node_kill "$n" && rm -rf "${T:?}/$n"; done
	node_name east
	q snapshot restore "$T/saved" --data "$T/east" --cluster east --yes \
		--listen "${ADDR[east]}" --passphrase-file "$T/passphrase" || return
	echo "${ADDR[east]}:8444" >"$T/admin/servers"
	node_start east
	node_wait east 30 && node_join west && node_join south
}

declare -A DONE=()
once() { # year: what was not done in it yet
	[ -z "${DONE[$1]-}" ] && DONE[$1]=1
}

people() { # year day
	local turn=(west south east)
	if [ "$1" = $((YEARS - 1)) ] && [ "$2" -ge 20 ] && once outages; then
		outages
	elif [ $(($1 % 8)) = 0 ] && [ "$2" -ge 60 ] && [ "$2" -lt 180 ] && [ "$ROOT_STEP" -lt 3 ]; then
		ROOT_STEP=$((ROOT_STEP + 1))
		must "year $1, day $2: step $ROOT_STEP to the next root" rotate
	elif [ "$2" -ge 180 ] && once "replaced $1"; then
		ROOT_STEP=0
		must "year $1, day $2: ${turn[$1 % 3]} is replaced" replace "${turn[$1 % 3]}"
	elif [ "$1" = 4 ] && [ "$2" -ge 300 ] && once lost; then
		must "year $1, day $2: all is lost, and comes from a file" lose_all
	fi
}

# ---- Years -------------------------------------------------------------------------

for n in east west south; do must "$n issues" issues "$n"; done
declare -A SEEN=()
while [ "$PASSED_S" -lt $((YEARS * 365 * 86400)) ]; do
	PASSED_S=$((PASSED_S + STEP_S))
	clock_set "$PASSED_S"
	began=$(now_ms)
	for n in east west south; do
		wait_for 20 issues "$n" >"$T/said" 2>&1 || {
			not_ok "day $((PASSED_S / 86400)): $n issues" "$(cat "$T/said")"
			finish
		}
		ISSUED=$((ISSUED + 1))
		# Nobody signs with an issuer whose CRL a cluster lacks.
		issuer_of "$n"
		[ -z "${SEEN[$ISSUER]-}" ] || [ $((PASSED_S % (10 * STEP_S))) = 0 ] || continue
		SEEN[$ISSUER]=1
		judged_by "$n" west >"$T/said" 2>&1 && judged_by "$n" south >>"$T/said" 2>&1 || {
			not_ok "day $((PASSED_S / 86400)): others take $n's leaf" "$(cat "$T/said")"
			finish
		}
	done
	took=$(($(now_ms) - began))
	wait_for 20 crls_renewed || {
		not_ok "day $((PASSED_S / 86400)): CRLs are renewed"
		finish
	}
	people $((PASSED_S / 86400 / 365)) $((PASSED_S / 86400 % 365))
	PAUSE_MS=$((PAUSE_MS + took))
	[ "$took" -le "$LONGEST_MS" ] || LONGEST_MS=$took
done
same "$YEARS years pass, and each node issues on every second day" \
	$((3 * ((YEARS * 365 - OUTAGE_DAYS + 1) / 2))) "$ISSUED"
check "each node had an issuer for each year, and one more" \
	test "${#SEEN[@]}" -ge $((3 * (YEARS + 1)))
is_well() { prints_no ALARM q status; }
check "nothing is wrong with it" wait_for 20 is_well

# Nobody was there for too long: issuers, API certificates and CRLs have ended.
for n in east west south; do node_stop "$n"; done
clock_set $((PASSED_S + 7 * 365 * 86400))
for n in east west south; do node_start "$n"; done
says_rotate() {
	q status | grep -q 'issuer expires within.*quorate issuer rotate'
}
check "after seven years in the dark it says what to do" wait_for 20 says_rotate
expect 0 "the operator still gets in, by the nodes' registered keys" "3 issuers are signed" \
	q issuer rotate --passphrase-file "$T/passphrase"
expect 0 "and the root's CRL" "A new root CRL is signed" \
	q root sign-crl --passphrase-file "$T/passphrase"
tok=$(token east shop cart)
for n in east west south; do
	check "$n issues again" wait_for 20 issues "$n"
	check "and others take that" judged_by "$n" west
done
echo "# ${#SEEN[@]} issuers; after a jump of the clock three leaves took" \
	"$((PAUSE_MS / (PASSED_S / STEP_S + 1))) ms, at most $LONGEST_MS ms"
finish
