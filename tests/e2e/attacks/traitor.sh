#!/bin/bash
# A captured member lies, with its key and in its place: no honest node ends,
# stops serving or loses the others, and certificates go on.  One check for each
# lie of quorate-traitor (tests/traitor/traitor.h), the last ones at random, from
# SEED.  LIES="a b" runs only those; MINUTES=m only random ones, from one seed
# after the other.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
SEED=${SEED:-1}
MINUTES=${MINUTES:-0}
[ "$MINUTES" = 0 ] || LIES=" "
LIES=${LIES:-records snapshot unfinished commit heads learners future flood work frames random forks}
UNTIL=$(($(now_ms) + MINUTES * 60000))
world_new
honest=(east west)
domain_new east || exit 1
for n in west south; do must "$n joins" node_join "$n"; done
cluster_keys east >/dev/null
tok=$(token east shop cart)

issues() { # node
	request "$T/c-$1" "$tok" --server "$(at "$1")"
}

leads_honest() {
	[[ " ${honest[*]} " == *" $(leader east) "* ]]
}

peak_kib() { # node
	awk '/^VmHWM/ { print $2 }' "/proc/${PID[$1]}/status"
}

# More than 1,024 entries: a head is signed at 1,024 leaves.  south signs some in batches.
must "south issues" wait_for 20 issues south
quorate-load --server "${ADDR[east]}:8443,${ADDR[south]}:8443" --root "$T/admin/root.pem" \
	--token "$tok" --connections 4 --streams 16 --count 1100 --json >"$T/load.json"
must "there are more than 1,024" file_holds "$T/load.json" '.acknowledged >= 1100'
must "south is stopped, and in other hands" node_stop south
must "the others have a leader" wait_for 10 leads_honest

# What an honest node says of each lie; frames come from nobody.
declare -A SEEN=(
	[snapshot]='rows do not match the signed tree head'
	[commit]='commits entries that this log does not hold'
	[learners]='proposed a membership change'
	[future]='timestamp more than 20 s ahead'
)

seen() { # lie: by one of them at least
	grep -qE "(peer_impossible|snapshot_refused) peer=3 why=\".*${SEEN[$1]}" \
		"$T/log/east" "$T/log/west"
}

voters() { # node
	status_of "$1" '[.members[] | select(.state == "voter")] | length'
}

applied() {
	status_of east .applied
}

# Whom a node trusts, by its own state.
trusted() { # node
	curl -sS --noproxy '*' --max-time 5 --cacert "$T/admin/root.pem" \
		--cert "$T/admin/operator.pem" --key "$T/admin/operator.key" \
		"https://$(at "$1")/v1/view" |
		holds -c '[.operators, .nodes, .issuers, .clusters, .policy] | select(all)'
}
trust=$(trusted east)

# Certificates are asked for while lies are told.
ask_meanwhile() { # seconds
	"${TIED[@]}" quorate-load --server "${ADDR[east]}:8443,${ADDR[west]}:8443" \
		--root "$T/admin/root.pem" --token "$tok" --connections 2 \
		--streams 4 --retry-ms 10 --seconds "$1" --json >"$T/log/load" 2>&1 &
	PID["load"]=$!
}

tell() { # lie seconds
	quorate-traitor --data "$T/south" --seconds "$2" --seed "$SEED" "$1" >"$T/lie" 2>"$T/log/lie" &
	PID["traitor"]=$!
}

told() { # lie
	wait_for 20 node_gone traitor
	wait_for 20 node_gone load
	check "$1: it was told" file_holds "$T/lie" -s '.[0].told > 0'
	for n in "${honest[@]}"; do
		check "$1: $n is the same process" node_runs "$n"
	done
}

goes_on() { # lie
	for n in "${honest[@]}"; do
		check "$1: $n issues within five seconds" wait_for 5 issues "$n"
		check "$1: $n is ready" node_wait "$n"
		# Its random statuses name any feature level, and that alarm names it.
		# They also say that it hears nobody.
		expect 0 "$1: $n sees no alarm but about south" '^\[\]$' \
			status_of "$n" '.alarms | map(select(test("\\(south\\) (is unreachable|reaches this node)|^node 3 (runs quorate|reports feature level)") | not)) | tostring'
		same "$1: $n knows three voters" 3 "$(voters "$n")"
		alike "$1: $n trusts whom operators signed" "$trust" "$(trusted "$n")"
	done
	check "$1: a revocation goes on" q revoke \
		"$(serial_of "$T/c-east/chain.pem")" --server "$(servers east,west)"
	check "$1: both have the same tree" wait_for 5 heads_equal east,west
}

forgeries_refused() {
	for n in "${honest[@]}"; do
		check "records: $n refused them for their signatures" \
			test "$(metric "$n" record_signature_bad_total)" -gt 30
	done
	expect 0 "records: none became a certificate" 'No certificate in the log matches' \
		q cert find shop/car --server "$(at east)"
}

known() { # lie
	local before
	local -A kib=()
	before=$(applied)
	for n in "${honest[@]}"; do kib[$n]=$(peak_kib "$n"); done
	[[ $1 != random && $1 != work ]] || ask_meanwhile 4
	tell "$1" 4
	sleep 3 # of lies
	for n in "${honest[@]}"; do
		check "$1: memory of $n stays bounded" \
			test "$(peak_kib "$n")" -lt $((kib[$n] + 65536))
	done
	told "$1"
	[ "$1" != work ] || check "$1: certificates are issued meanwhile" \
		file_holds "$T/log/load" '.acknowledged > 40'
	[ -z "${SEEN[$1]-}" ] || check "$1: it was seen through" seen "$1"
	goes_on "$1"
	[ "$1" != records ] || forgeries_refused
	# Some 190,000 were forwarded; a member may owe 8,192.
	[ "$1" != flood ] || check "$1: the log is not full of it" \
		test $(($(applied) - before)) -lt 15000
	echo "# $(cat "$T/lie"), $(($(applied) - before)) entries"
}

# Where honest logs differ nothing is issued for good (TRUST.md); but no node
# ends by it, trust is what it was, and a start takes what the disk holds.
forked() { # seconds
	ask_meanwhile "$1"
	tell forks "$1"
	told forks
	for n in "${honest[@]}"; do
		alike "forks: $n trusts whom operators signed" "$trust" "$(trusted "$n")"
		check "forks: $n stops in order" node_stop "$n"
		node_start "$n"
		check "forks: $n starts again" wait_for 10 status_of "$n" .id
	done
	echo "# $(cat "$T/lie")"
}

# What one seed leaves is not the next one's.
copy_nodes() { # from-suffix to-suffix
	for n in "${honest[@]}"; do node_stop "$n"; done
	for n in "${honest[@]}"; do
		rm -rf "${T:?}/$n$2"
		cp -a --sparse=always "$T/$n$1" "$T/$n$2"
		node_start "$n"
	done
	must "both begin as they were" wait_for 20 leads_honest
}

echo "# SEED=$SEED"
for lie in $LIES; do
	if [ "$lie" = forks ]; then forked 4; else known "$lie"; fi
done
[ "$MINUTES" = 0 ] || copy_nodes "" .kept
while [ "$FAILED" -eq 0 ] && [ "$(now_ms)" -lt "$UNTIL" ]; do
	echo "# SEED=$SEED"
	forked 5
	copy_nodes .kept ""
	known random
	copy_nodes .kept ""
	[ "$FAILED" -gt 0 ] || SEED=$((SEED + 1))
done
[ "$FAILED" -eq 0 ] || echo "# again: make traitor SEED=$SEED MINUTES=1"
finish
