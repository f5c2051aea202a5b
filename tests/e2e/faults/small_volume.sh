#!/bin/bash
# A node on a volume with no room for two states, and then with no room at all.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
if [ -z "${OWN_MOUNTS-}" ]; then
	apart=(unshare --mount)
	[ "$EUID" = 0 ] || apart+=(--map-root-user)
	"${apart[@]}" true || { echo "skip small_volume: there are no mount namespaces"; exit 0; }
	OWN_MOUNTS=1 exec "${apart[@]}" "$0"
fi
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
trap 'umount -lq "$T/south"; world_end' EXIT

pod_start() {
	"${TIED[@]}" quorated --data "$T/south" --config "$T/south.yaml" >>"$T/log/south" 2>&1 &
	PID[south]=$!
}
leave_free() { # KiB
	mount -o "remount,size=$(($(df -k --output=used "$T/south" | tail -1) + $1))k" "$T/south"
}
not_ready() { # reason
	node_ready south | grep -q "$1"
}

mkdir "$T/south"
must "south has a volume" mount -t tmpfs volume "$T/south"
must "a trust domain in east" domain_new east
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "south joins" node_join south
settled() {
	local before
	before=$(status_of east .applied)
	sleep 1
	status_of south ".applied == $before" && status_of west ".applied == $before"
}
must "all have the same log" wait_for 20 settled
for n in south west east; do node_stop $n; done
must "all get certificates" quorate-fill --count 10000 "$T"/{east,west,south}
sed '/^store:/,$d' "$T/south/node.yaml" >"$T/south.yaml"
echo 'store: {reserve: 32MiB}' >>"$T/south.yaml"

dd if=/dev/zero of="$T/south/node/state/data.mdb" bs=4096 seek=1000 count=50 conv=notrunc status=none
must "a second state does not fit" leave_free $(((32 + 5) * 1024))
node_start east
node_start west
pod_start
check "south repairs its damaged state" node_wait south 30
check "and logs that it deleted the copy" wait_for 5 grep -q damaged_state_deleted "$T/log/south"
check "the old log is kept" test -s "$T/south/node/raft.damaged/data.mdb"

must "there is room" leave_free 65536
mkdir -p "$T/south/node/state.damaged"
for n in east west; do node_kill $n; done
must "south has no leader" wait_for 10 not_ready 'no leader'
must "the disk fills up after the repair" leave_free 16384
check "south then deletes the copy too" wait_for 5 test ! -e "$T/south/node/state.damaged"
for n in east west; do node_start $n; done

node_stop south
must "no byte is free" leave_free 0
pod_start
check "south starts, and says that its disk is full" wait_for 10 not_ready 'free disk space is below'
must "the volume is enlarged" leave_free 65536
node_runs south || pod_start # It exits if a database had to grow meanwhile.
check "south is ready again" node_wait south

node_stop south
rm "$T"/south/node/{raft,state}/lock.mdb
must "no new lock file fits" leave_free 0
expect 1 "south does not start, and points to the space" 'free some disk space' \
	timeout 20 quorated --data "$T/south" --config "$T/south.yaml"
must "there is room for them" leave_free 65536
pod_start
check "south then starts" node_wait south

restore() {
	q snapshot restore "$T/saved" --data "$T/south/next" --cluster east --listen "${ADDR[east]}" \
		--passphrase-file "$T/passphrase" --yes
}
must "there is a backup" q snapshot save "$T/saved"
for n in south west east; do node_kill $n; done
# The space ends at another file each time, also at the databases' lock files.
for kib in $(seq 32 4 128) 1000; do
	must "only $kib KiB are free" leave_free "$kib"
	expect 1 "a restore points to the space" 'free (some disk )?space|No space left' restore
	check "and leaves nothing behind" prints_nothing find "$T/south" -name 'next*'
done
must "it fits" leave_free 65536
expect 0 "the restore can be repeated" 'The backup is restored' restore
finish
