#!/bin/bash
# An entry that ends every node that applies it, and the way back: nodes that
# hold still and say why, and the root key's word that it is skipped.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new

# The fault is planted: whatever names sa/poison ends the process.
export QUORATE_TEST_POISON=/sa/poison
node_start() { # node
	"${TIED[@]}" quorated-planted --data "$T/$1" >>"$T/log/$1" 2>&1 &
	PID[$1]=$!
}

must "a trust domain in east" domain_new east --key rsa4096
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)
must "certificates are issued" request "$T/before" "$tok"
must "bob is an administrator" q operator add bob --new "$T/bob"
must "two must sign" q policy set --admin-signatures 2

held() { # node
	status_of "$1" '.alarms[]' | grep 'stopped applying the log'
}

# As a supervisor would: what ended is started again.
all_held() {
	local n rc=0
	for n in east west south; do
		node_runs "$n" || node_start "$n"
		held "$n" || rc=1
	done
	return $rc
}

any_gone() {
	node_gone east || node_gone west || node_gone south
}

request "$T/poison" "$(token east shop poison)" --server "$(at east)" \
	>/dev/null 2>&1
must "one certificate ends nodes" wait_for 10 any_gone
must "each applies nothing after its third end" wait_for 60 all_held
transcript_soon status-poison-entry 0 status
expect 1 "/readyz says so" 'crashed 3 times at log entry [0-9]+ and has stopped applying' \
	node_ready east
check "CRLs are served all the same" curl -sSf --noproxy '*' -o "$T/crl" \
	"http://${ADDR[east]}:8080/crl.pem"
index=$(sed -n 's/.*apply_held.*index=\([0-9]*\).*/\1/p' "$T/log/east" | tail -n 1)
alike "and each names the same entry" "$index" \
	"$(sed -n 's/.*apply_held.*index=\([0-9]*\).*/\1/p' "$T/log/west" | tail -n 1)"

skip() { # node index
	q log skip "$2" --data "$T/$1" --passphrase-file "$T/passphrase"
}

expect 1 "a running node's log is not read" 'in use by another process' \
	skip east "$index"
for n in east west south; do node_stop "$n"; done
expect 1 "what is not in the log cannot be skipped" 'the log holds entries' \
	skip east 1000000
expect 1 "nor what a majority has signed for" 'entry 1 can no longer be skipped: a majority has applied it' \
	skip east 1
expect 0 "the root key has the entry skipped" "Log entry $index .* will be skipped" \
	skip east "$index"
file=$(sed -n 's/^Copy \(.*\) to the same place.*/\1/p' "$T/said")
for n in west south; do
	mkdir -p "$(dirname "${file/east/$n}")"
	cp "$file" "${file/east/$n}"
done

# ---- Nobody else's word ----

cp "$file" "$T/good"
flip "$file" 50
expect 1 "a file that the root key did not sign is not taken" \
	'not signed with the root key' timeout 20 quorated-planted --data "$T/east"
cp "$T/good" "$file"

for n in east west south; do node_start "$n"; done
for n in east west south; do
	check "$n goes on" node_wait "$n" 30
	expect 0 "and says what it skipped" . grep "entry_skipped.*index=$index" "$T/log/$n"
	check "with an alarm" wait_for 10 alarms "$n" "index $index: the root key alone skipped"
done
check "certificates are issued again" request "$T/after" "$tok"
check "all have the same tree" wait_for 10 heads_equal east,west,south

cd "$T" || exit 1
expect 1 "one signature is to be enough for nodes" 'approval required' \
	q policy set --node-signatures 1 --cluster-signatures 1
must "bob agrees" q sign order-*.pem --yes --identity "$T/bob"
must "and it is" q submit order-*.pem

# What is new gets the record, not the entry.
must "a node joins that was given no file" node_join north
check "with the same tree" wait_for 10 heads_equal east,north
check "and the alarm, from the snapshot" alarms north "index $index: the root key alone skipped"
same "which its metric counts with the lowering" 2 "$(metric north unacknowledged_actions)"
expect 0 "one administrator does not clear it" 'alarm stays' q audit acknowledge "$index"
expect 0 "two do" 'alarm is cleared' q audit acknowledge "$index" --identity "$T/bob"

# ---- After a root rotation ----

rm -f order-*.pem
expect 1 "one signature is to be enough again" 'approval required' q policy set --admin-signatures 1
must "bob agrees to that" q sign order-*.pem --yes --identity "$T/bob"
must "and then it is" q submit order-*.pem
cp -a "$T/admin" "$T/retired"
for step in 1 2 3; do
	must "step $step of a rotation" q_all root rotate --force --passphrase-file "$T/passphrase"
	must "west has applied it" wait_for 10 heads_equal east,west
	node_stop west
	node_start west
	must "and starts with the file of the first root" node_wait west 30
done

request "$T/poison" "$(token east shop poison)" --server "$(at east)" >/dev/null 2>&1
must "another entry ends nodes" wait_for 10 any_gone
must "until they hold still" wait_for 60 all_held
index=$(sed -n 's/.*apply_held.*index=\([0-9]*\).*/\1/p' "$T/log/west" | tail -n 1)
node_stop west
must "the retired key signs a skip" q log skip "$index" --data "$T/west" --identity "$T/retired" \
	--passphrase-file "$T/passphrase"
expect 1 "which is not taken" "skips/$index is not signed with the root key" \
	timeout 20 quorated-planted --data "$T/west"
finish
