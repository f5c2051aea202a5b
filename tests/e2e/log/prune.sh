#!/bin/bash
# Policy keeps certificates for 30 days.  What is older leaves every node's log but
# for its leaves; a snapshot, the audit and a new trust domain from a file go on
# without it.  About 40 s.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/report.sh
. "$ROOT/tests/report.sh"
world_new
OLD=20000
nodes=(east west south)
must "a clock that can be set" preload_make skew
head -c 8 /dev/zero >"$T/clock"
export SKEW_FILE=$T/clock LD_PRELOAD=$B/tests/skew.so

all_stop() {
	local n
	for n in "${nodes[@]}"; do node_stop "$n" || return; done
}
all_start() {
	local n
	for n in "${nodes[@]}"; do node_start "$n"; done
	for n in "${nodes[@]}"; do node_wait "$n" 60 || return; done
}
fill() { # count seed
	quorate-fill --count "$1" --seed "$2" "$T"/{east,west,south}
}
a_month_passes() { # 31 days, in microseconds, little-endian
	printf '\x00\xa0\x14\x9d\x6f\x02\x00\x00' | dd of="$T/clock" conv=notrunc status=none
}
is_gone() { # serial: from every node
	local n
	for n in "${nodes[@]}"; do
		q cert show "$1" --server "$(at "$n")" 2>&1 | grep -q 'no certificate' || return
	done
}

# ---- A month of certificates ----

must "a trust domain in east" domain_new east
for n in west south; do must "$n joins" node_join "$n"; done
must "east's tokens are taken" cluster_keys east
expect 1 "a week is too short" 'at least 30 days' q policy set --retention 7d
expect 0 "an operator keeps certificates for 30 days" 'retention +30d' \
	q policy set --retention 30d
must "all stop" all_stop
must "$OLD certificates are in the books" fill $OLD 1
must "all start" all_start
old=$(q cert list -o json 2>/dev/null | jq -r '.[0].serial')
expect 0 "one of them is found" "$old" q cert show "$old"
full=$(q snapshot save "$T/full" >/dev/null && stat -c %s "$T/full")
must "all stop again" all_stop
a_month_passes
must "all start, a month later" all_start
check "it is gone from every node" wait_for 20 is_gone "$old"
check "they have the same tree" wait_for 10 heads_equal east,west,south

# ---- Their disks follow, at each few entries ----

must "all stop once more" all_stop
must "there are new ones" fill 8000 2
must "all start on what is left" all_start
expect 0 "the log is saved" ', verified' q snapshot save "$T/saved"
check "a report says that its counts are too low" report_says 'Retention has pruned.*too low' \
	--snapshot "$T/saved" --root "$T/admin/root.pem"
size=$(stat -c %s "$T/saved")
check "which takes less ($full bytes, now $size)" test $((size * 4)) -lt $((full * 3))
expect 0 "who did what is still known" 'retention|are kept for 30 days' q audit
followed() { q log follow --after 0 --once -o json >"$T/events" && events_whole "$T/events" once; }
check "who follows the log is told of every leaf" wait_for 20 followed
check "and which were pruned" grep -q io.quorate.pruned "$T/events"
expect 0 "and whom to trust" 'Signed by' \
	q trust verify "$T/admin/trust.json" --root "$T/admin/root.pem"
tok=$(token east shop cart --ttl $((90 * 86400)))
must "a client has a certificate" request "$T/bad" "$tok"
chain_split "$T/bad"
must "which is revoked" q revoke "$(serial_of "$T/bad/leaf.pem")" --wait all
must "north joins by a snapshot" node_join north
check "all four have the same tree" wait_for 10 heads_equal east,west,south,north

# ---- All is lost but the file ----

must "the log is saved once more" q snapshot save "$T/last"
for n in east west south north; do node_kill "$n" && rm -rf "${T:?}/$n"; done
node_name next
expect 0 "a new node has the log" 'The backup is restored' \
	q snapshot restore "$T/last" --data "$T/next" --cluster east \
	--listen "${ADDR[next]}" --passphrase-file "$T/passphrase" --yes
node_start next
must "it is ready" node_wait next 30
export QUORATE_SERVER=${ADDR[next]}:8444
check "it issues" request "$T/after" "$tok"
curl -sS --noproxy '*' "http://${ADDR[next]}:8080/crl.pem" -o "$T/crls"
expect 2 "what was revoked stays revoked" revoked chain_current "$T/bad" "$T/crls"
finish
