#!/bin/bash
# After a stop or a crash a node is ready before it has checked its data, and still serves
# nothing that is damaged.  An auditor saves backups, and every node knows the newest.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "the preloaded library builds" preload_make held_check
HELD=$(realpath "$B/tests/held_check.so")
nodes=(east west south)

start() { # node
	MARK=$(wc -l <"$T/log/$1")
	HOLD_CHECK=$T/hold LD_PRELOAD=$HELD node_start "$1"
}
started() { # node
	start "$1" && node_wait "$1"
}
said() { # node pattern: since the last start
	tail -n "+$((MARK + 1))" "$T/log/$1" | grep -E -- "$2"
}
metric_is() { # node name value
	[ "$(metric "$1" "$2")" = "$3" ]
}
# The record leaves its page, which stays well formed: no CRC can show that.
lose_record() { # node index
	python3 - "$T/$1/node/state/data.mdb" "$2" <<'PY'
import struct, sys
key, lost = b"\xff" + int(sys.argv[2]).to_bytes(8, "big"), 0
with open(sys.argv[1], "r+b") as f:
    data = bytearray(f.read())
    for page in range(8192, len(data), 4096):
        flags, lower = struct.unpack_from("=HH", data, page + 10)
        if flags != 2 or key not in data[page:page + 4096]:
            continue
        slots = struct.unpack_from(f"={(lower - 16) // 2}H", data, page + 16)
        kept = [s for s in slots if data[page + s + 8:page + s + 17] != key]
        struct.pack_into("=H", data, page + 12, 16 + 2 * len(kept))
        struct.pack_into(f"={len(kept)}H", data, page + 16, *kept)
        lost += len(slots) - len(kept)
    f.seek(0)
    f.write(data)
sys.exit(lost == 0)
PY
}
cert_at() { # node index
	https "$1" "/v1/certs?limit=1&after=$(($2 - 1))" \
		--cert "$T/admin/operator.pem" --key "$T/admin/operator.key"
}

must "a trust domain in east" domain_new east --set store.full_check_max=0
for n in west south; do must "$n joins" node_join "$n" --set store.full_check_max=0; done
must "its tokens are taken" cluster_keys east
for n in "${nodes[@]}"; do must "$n stops" node_stop "$n"; done
must "all three get certificates" quorate-fill --count 3000 "${nodes[@]/#/$T/}"
for n in "${nodes[@]}"; do start "$n"; done
for n in "${nodes[@]}"; do must "$n starts" node_wait "$n" 60; done
check "a state that another program wrote is checked first" not said south data_check_started
tok=$(token east shop cart)

# ---- After a clean stop ----

touch "$T/hold"
must "east stops" node_stop east
must "it is ready while its check is held" started east
check "its status shows the check" status_of east \
	'.data_check | .state == "running" and .unverified_bytes > 500000'
expect 0 "so does the command" 'data check +running' q status --server "$(at east)"
same "and a metric" 1 "$(metric east data_check_running)"
check "it issues meanwhile" request "$T/cert" "$tok" --server "$(at east)"
expect 0 "and finds an old certificate" '"index": ?1500,' cert_at east 1500
rm "$T/hold"
check "the check finishes" wait_for 20 status_of east '.data_check == {state: "done", unverified_bytes: 0}'
same "the metrics agree" "0 0" "$(metric east data_check_running) $(metric east data_check_unverified_bytes)"

# ---- After a crash ----

touch "$T/hold"
for i in 1 2 3; do
	must "east issues" request "$T/cert" "$tok" --server "$(at east)"
	node_kill east
	must "east starts after kill $i" started east
	check "it is ready before its check" status_of east '.data_check.state == "running"'
	check "it has the last certificate" q cert show "$(serial_of "$T/cert/chain.pem")" --server "$(at east)"
done
node_kill east
must "east starts after three unfinished checks" started east
check "it has checked everything first" status_of east '.data_check.state == "done"'

# ---- Damage while it is stopped ----

healed() { # claim index
	check "$1: the node exits" wait_for 20 node_gone east
	check "$1: and leaves no summary" not test -e "$T/east/node/state.summary"
	rm -f "$T/hold"
	must "$1: the next start is ready" started east
	expect 0 "$1: it found the damage first" state_damaged said east damaged
	expect 0 "$1: the record is back" "\"index\": ?$2," cert_at east "$2"
}
for end in stop kill; do
	touch "$T/hold"
	"node_$end" east
	must "it loses a record after a $end" lose_record east 1500
	must "and is ready" started east
	# The node may exit before its answer is sent.
	check "a search that meets the gap fails" not cert_at east 1500
	check "for that reason" wait_for 20 said east 'ended.*corrupt'
	healed "damage that a request meets after a $end" 1500

	"node_$end" east
	must "it loses another" lose_record east 2000
	start east
	healed "damage that nobody asks for after a $end" 2000
done

# ---- Backups ----

TIME=backup_last_success_timestamp_seconds
as_job() { # option...
	q snapshot save "$T/backups" --identity "$T/secret" --read-only-identity \
		--server "$(at east)" "$@"
}
backups() {
	(cd "$T/backups" && echo *)
}
must "there is an auditor" q operator add backup --new "$T/auditor" --role auditor
for door in est acme; do must "a profile for $door" q profile set $door --door $door --dns '*.example'; done
must "a client with a secret" q_all profile admit est script --new-secret "$T/client-secret"
must "one with a binding" q_all profile admit acme all --new-binding "$T/binding"
same "no backup is known yet" 0 "$(metric west $TIME)"
mkdir "$T/secret" "$T/backups"
install -m 440 "$T"/auditor/{operator.key,operator.pem,root.pem,trust-domain} "$T/secret"
old=$TRUST_DOMAIN-2020010
others="$TRUST_DOMAIN-by-hand.snapshot zz.example-20200101T000000Z.snapshot"
# shellcheck disable=SC2086 # two names
(cd "$T/backups" && touch "$old"{1,2,3}T000000Z.snapshot "${old}4T000000Z.snapshot.new-a1B2c3" $others)

expect 1 "a key that its group can read needs the flag" 'accessible to other users' \
	q snapshot save "$T/file" --identity "$T/secret" --server "$(at east)"
expect 2 "--keep 0 is refused" 'from 1 to' as_job --keep 0
expect 1 "two runs do not share a directory" 'another backup is being saved' \
	flock "$T/backups" quorate snapshot save "$T/backups" --keep 2 --identity "$T/auditor"
expect 1 "a backup fails" 'connection was refused' q snapshot save "$T/backups" --keep 1 \
	--identity "$T/auditor" --server "${ADDR[east]}:1"
same "and deletes only the partial file" "$(echo "$old"{1,2,3}T000000Z.snapshot) $others" "$(backups)"

as_job --keep 2 -o json >"$T/saved"
check "an auditor saves one, as the chart's CronJob does" file_holds "$T/saved" '.recorded and .deleted == 2'
file=$(jq -r .file "$T/saved")
same "the newest two remain, and files of other names" "${old}3T000000Z.snapshot ${file##*/} $others" "$(backups)"
same "the Secret's directory is as it was" "operator.key operator.pem root.pem trust-domain" \
	"$(cd "$T/secret" && echo *)"
check "the file verifies offline" q log verify --all "$file" --root "$T/secret/root.pem"
cut -d= -f2 "$T/client-secret" "$T/binding" >"$T/secrets"
check "it has no client's secret" no_match -aFf "$T/secrets" "$file"
saved=$(date -d "$(jq -r .time "$T/saved")" +%s)
for n in "${nodes[@]}"; do check "$n has its time" wait_for 10 metric_is "$n" $TIME "$saved"; done
check "so has the status" status_of south ".last_backup | sub(\"[.][0-9]+\"; \"\") | fromdate == $saved"

post() { # body
	https west /v1/backup --cert "$T/auditor/operator.pem" --key "$T/auditor/operator.key" \
		-H 'content-type: application/json' -d "$1"
}
expect 22 "a backup of entries to come is refused" 'no entry 99999999' post '{"index": 99999999}'
expect 22 "so is one without an index" 'the body must be' post '{"index": "1"}'
expect 0 "an older one is accepted" '^\{\}' post '{"index": 1500}'
same "but the newest counts" "$saved" "$(metric west $TIME)"

states() { # operator-directory count: the status codes
	for ((i = 1; i <= $2; i++)); do
		https west "/v1/state?number=$RANDOM$i" --cert "$1/operator.pem" --key "$1/operator.key" \
			-o /dev/null -w '%{http_code}\n' 2>/dev/null
	done | uniq | xargs
}
same "an auditor's requests for the state are rationed" "200 429" "$(states "$T/auditor" 17)"
same "which leaves an administrator enough" 200 "$(states "$T/admin" 3)"

# ---- The console's chart ----

charted() { # filter on the number of certificates in the last hour
	https west /v1/history --cert "$T/auditor/operator.pem" --key "$T/auditor/operator.key" |
		holds "[.steps[].issued // 0] | add | $1"
}
must "west issues" request "$T/charted" "$tok" --server "$(at west)"
must "its chart has that" wait_for 10 charted '. > 0'
must "west stops" node_stop west
must "and starts" started west
check "the chart still has it" charted '. > 0'
must "west stops again" node_stop west
printf x | dd of="$T/west/node/history.bin" bs=1 seek=100 conv=notrunc status=none
check "a damaged history does not keep it from starting" started west
check "and is not shown" charted '. == 0'

for n in "${nodes[@]}"; do node_kill "$n"; done
start south
check "a node that did not serve the backup knows it alone, after a crash" \
	wait_for 10 metric_is south $TIME "$saved"
finish
