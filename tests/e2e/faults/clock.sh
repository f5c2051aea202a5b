#!/bin/bash
# A node whose clock is wrong stamps nothing, says so and hands over; the others
# go on; set right, it is well again by itself.  About a minute.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
must "a clock that can be set wrong" preload_make skew
nodes=(east west south)
domain_init east --set "publish.dir=$T/pub" >/dev/null || exit 1

# Every node runs under its own clock; the first is the one that goes wrong.
node_start() { # node
	[ -e "$T/skew-$1" ] || skew "$1" 0
	SKEW_FILE=$T/skew-$1 LD_PRELOAD=$B/tests/skew.so \
		"${TIED[@]}" quorated --data "$T/$1" >>"$T/log/$1" 2>&1 &
	PID[$1]=$!
}

skew() { # node seconds: little-endian microseconds
	local hex i bytes=
	printf -v hex %016x $(($2 * 1000000))
	for i in 14 12 10 8 6 4 2 0; do bytes+="\\x${hex:i:2}"; done
	printf '%b' "$bytes" | dd of="$T/skew-$1" conv=notrunc 2>/dev/null
}

node_start east
must "a trust domain in east" node_wait east
for n in west south; do must "$n joins" node_join "$n"; done
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)
for n in "${nodes[@]}"; do
	check "with right clocks $n issues" \
		request "$T/$n" "$tok" --server "$(at "$n")"
done

skew command 7200
SKEW_FILE=$T/skew-command LD_PRELOAD=$B/tests/skew.so expect 0 "status compares the nodes' time with its own" \
	'clock of node [123] is 7[12].. s behind this machine' q status

# A second off is nothing to speak of.
skew east 1
check "a second ahead, it issues" request "$T/c" "$tok" --server "$(at east)"
skew east 0

leads() { # node
	[ "$(leader west)" = "$1" ]
}
leads_not() { # node
	local now
	now=$(leader west) && [ "$now" != "$1" ]
}
alarmed() { # node: beyond the doubt that each jump and each start begins with
	q status --server "$(at "$1")" | grep -E 'ALARM .*clock is [0-9]'
}
not_alarmed() {
	alarm_over "$1" 'clock is|clock jumped|no voting peer has answered'
}
term() {
	status_of west .term
}

east_leads() {
	leads east || q member transfer 1 >/dev/null
	must "east leads" wait_for 10 leads east
}

# The leader's clock goes wrong by so many seconds.
wrong() { # seconds word
	local term
	east_leads
	term=$(term)
	skew east "$1"
	check "$1 s: the leader sees it" wait_for 10 alarmed east
	expect 0 "$1 s: and says what is wrong" "clock is [0-9]+ m?s $2" alarmed east
	check "$1 s: it hands over" wait_for 10 leads_not east
	expect 1 "$1 s: it issues nothing, with the reason" \
		"clock is (.* $2 .*NTP|wrong.* try another)" request "$T/no" "$tok" --server "$(at east)"
	expect 1 "$1 s: readyz says so" 'clock is' node_ready east
	check "$1 s: an event in the log" grep -q ' clock_off ' "$T/log/east"
	for n in west south; do
		check "$1 s: $n goes on issuing" \
			request "$T/go-$n" "$tok" --server "$(at "$n")"
		check "$1 s: the clock of $n is not doubted" not_alarmed "$n"
	done
	check "$1 s: a client goes on to the next node" \
		request "$T/next" "$tok" --server "$(servers east,west)"
	check "$1 s: a revocation goes on" \
		q revoke "$(serial_of "$T/next/chain.pem")" --wait=all \
		--server "$(servers west,south)"
	same "$1 s: one hand-over was enough" 1 $(($(term) - term))
	skew east 0
	check "$1 s: set right, the alarm ends" wait_for 10 not_alarmed east
	check "$1 s: and it issues" wait_for 5 \
		request "$T/right" "$tok" --server "$(at east)"
	check "$1 s: it is the same process" node_runs east
}
skew east -20
must "east is behind" wait_for 10 alarmed east
must "west sees that it does not issue" wait_for 10 status_of west '.quorum and (.members[0].issuing | not)'
transcript_soon status-clock-skew 0 status
check "east's own alarm says why it does not issue" status_of east \
	'.issuing_alarm and any(.advice[]; .kind == "clock" and has("merge_key") and .merge_key == null)'
skew east 0
must "east is set right" wait_for 10 not_alarmed east
must "and issues" wait_for 5 request "$T/right" "$tok" --server "$(at east)"
wrong -20 behind
wrong 20 ahead
wrong 86400 ahead

all_issue() { # when
	for n in "${nodes[@]}"; do
		check "$1, $n issues" wait_for 20 request "$T/again" "$tok" --server "$(at "$n")"
	done
}

# A clock that was wrong a moment ago vouches for none that is wrong now.
east_leads
skew south 3600
must "south is an hour ahead" wait_for 10 alarmed south
skew south 0
must "and right again" wait_for 10 not_alarmed south
skew east 3600
check "then east is as far ahead, and sees it" wait_for 10 alarmed east
skew east 0
all_issue "set right"

# Two are wrong together, and the leader logs what only the other would take, if
# it had room.
east_leads
node_stop south
cp "$T/south/node.yaml" "$T/south.yaml"
printf 'store:\n  reserve: 1024GiB\n' >>"$T/south/node.yaml"
skew south 3600
node_start south
must "south is an hour ahead, and has no room" wait_for 10 alarms south 'accepts no writes'
: >"$T/log/west"
skew east 3600
must "west refuses the mark that is due by east's clock" \
	wait_for 20 grep -q 'peer_impossible peer=1 .*20 s ahead' "$T/log/west"
node_kill south
mv "$T/south.yaml" "$T/south/node.yaml"
skew east 0
skew south 0
node_start south
all_issue "an entry of the next hour in the leader's log"

# With one away two are left, and neither can say who is wrong.  In steps that are
# no jumps.
drift() { # node seconds...
	local s
	for s in "${@:2}"; do skew "$1" "$s" && sleep 0.3; done
}
east_leads
drift west 2 4 6 8
must "west drifts, and sees it" wait_for 10 alarmed west
node_kill south
must "south is away" wait_for 10 alarms west 'south'
drift west 6 4 2 0
check "one peer is enough to say that it is right again" wait_for 10 not_alarmed west
east_leads
drift east $(seq 3 3 60)
expect 1 "who is far ahead of the only other stamps nothing" 'ahead of node 2|clock is wrong' \
	request "$T/no" "$tok" --server "$(at east)"
skew east 0
node_start south
all_issue "after that drift"

# Nor while that other is silent: what waited for it would be logged when it is back.
east_leads
node_kill south
must "south is away again" wait_for 10 alarms east 'south'
drift east $(seq 4 4 60)
must "east is far ahead of west" wait_for 10 alarms east 'ahead of node 2'
node_kill west
check "with west away too it still stamps nothing" stays 5 alarms east 'ahead of node 2'
skew east 0
for n in west south; do node_start "$n"; done
all_issue "after that silence"

# A signer dates a head by its own clock at most.  The others' signatures come
# while that is two hours behind.
east_leads
signers=("$(pgrep -P "${PID[west]}")" "$(pgrep -P "${PID[south]}")")
kill -STOP "${signers[@]}"
timeout 2 quorate policy set --ttl-max 30h --server "$(at east)" >/dev/null 2>&1
skew east -7200
kill -CONT "${signers[@]}"
must "east is behind" wait_for 10 alarmed east
skew east 0
all_issue "after a head that was dated too early"

# The clock is set back while a request waits for the signer.
kill -STOP "${signers[0]}"
request "$T/no" "$tok" --server "$(at west)" >"$T/met" 2>&1 &
sleep 0.5
skew west -7200
kill -CONT "${signers[0]}"
wait $!
check "who meets a clock as it goes wrong is sent on" grep 'no server could answer' "$T/met"
skew west 0
all_issue "after that"

# A clock that is right after a boot: the time since then is another one, too.
if unshare --time --monotonic 86400 true 2>/dev/null; then
	node_kill south
	skew south 3600
	TIED+=(unshare --time --monotonic 86400) && node_start south && TIED=("${TIED[@]:0:3}")
	must "south has been up for a day, and is an hour ahead" wait_for 10 alarmed south
	node_kill south
	skew south 0
	node_start south
	must "it boots with a right clock" node_wait south
	skew east 3600
	check "and does not vouch for east's wrong one" wait_for 10 alarmed east
	skew east 0
	all_issue "after that boot"
else
	echo "skip clock: a boot is shown by a time namespace, and there is none"
fi

# All start anew, and the first with a clock that is a day ahead.
for n in "${nodes[@]}"; do node_kill "$n"; done
skew east 86400
for n in "${nodes[@]}"; do node_start "$n"; done
for n in west south; do
	check "started beside a wrong clock, $n is ready" node_wait "$n"
	check "and issues" request "$T/go-$n" "$tok" --server "$(at "$n")"
done
check "started with a wrong clock, east says so" wait_for 10 alarmed east
expect 1 "and issues nothing" "clock is (.*NTP|wrong)" \
	request "$T/no" "$tok" --server "$(at east)"
skew east 0
check "set right, it issues" wait_for 10 \
	request "$T/right" "$tok" --server "$(at east)"

# Time in the log has not gone back, and nothing of tomorrow is in it.
q cert list --all -o json >"$T/certs"
check "time in the log only goes forward" \
	file_holds "$T/certs" '[.[].time] | length > 0 and . == sort'
check "and stays with the clocks that are right" test \
	"$(date -d "$(jq -r '.[-1].time' "$T/certs")" +%s)" -le $(($(date +%s) + 5))
heads_equal() {
	q head --all --server "$(servers east,west,south)" -o json | holds \
		'length == 3 and (map([.tree_size, .root]) | unique | length) == 1'
}
check "the three have the same tree" wait_for 10 heads_equal

# One that comes gets no vote while it would refuse what the others log.
skew north -25
must "north joins, 25 s behind" eval 'node_ask north && node_approve north'
apart() {
	q status --server "$(at east)" | grep 'clocks of node 4 .* apart'
}
check "the others are told" wait_for 10 apart
check "and it gets no vote" stays 8 status_of east '.members[] | select(.id == 4) | .state == "learner"'
kill -STOP "${PID[west]}" "${PID[south]}"
skew north 3600
skew east 3600
doubts() { node_ready east 2>&1 | grep 'no voting peer has confirmed'; }
check "nor does it vouch for a voter's clock" eval 'wait_for 5 doubts && stays 2 doubts'
skew east 0
kill -CONT "${PID[west]}" "${PID[south]}"
skew north 0
check "set right, it gets its vote" wait_for 20 node_voter north
check "and nothing is told any more" wait_for 10 alarm_over east 'clocks of node 4 .* apart'
check "it leaves" q member remove 4
node_kill north

# Machines that slept for two hours: the newest head that a majority signed is
# too old for the signers, and they sign the next one.
tok=$(token east shop cart --ttl 20000)
for n in "${nodes[@]}"; do skew "$n" 7200; done
for n in "${nodes[@]}"; do
	check "after two hours asleep, $n issues" \
		wait_for 5 request "$T/slept" "$tok" --server "$(at "$n")"
done

# Years later all is renewed that renews itself, and who must act is told: the
# last issuers that the root has signed end in 55 days.
later() { # command...: under east's clock
	SKEW_FILE=$T/skew-east LD_PRELOAD=$B/tests/skew.so "$@"
}
left_s=$(later quorate status --server "$(at east)" -o json |
	jq '[.ends[] | select(.what == "issuer").ends_in_s] | min')
for n in "${nodes[@]}"; do skew "$n" $((7200 + left_s - 55 * 86400)); done
told() {
	later quorate status --server "$(at east)" >"$T/status" &&
		[ "$(grep -c 'ALARM .*issuer of .* expires in 5[45] days' "$T/status")" -eq 3 ]
}
check "an operator is told that three issuers end" wait_for 20 told
renewed() {
	told && [ "$(grep -c ALARM "$T/status")" -eq 3 ]
}
check "and nothing else" wait_for 20 renewed
later transcript_soon status-issuers-expire 0 status --server "$(at east)"
monitored() { [ "$(metric east ends_soon)" = 3 ]; }
check "so is monitoring" wait_for 5 monitored
finish
