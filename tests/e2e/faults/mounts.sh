#!/bin/bash
# Every directory that quorate creates can be a mount point, also across a crash.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
if [ -z "${OWN_MOUNTS-}" ]; then
	apart=(unshare --mount)
	[ "$EUID" = 0 ] || apart+=(--map-root-user)
	"${apart[@]}" true || { echo "skip mounts: there are no mount namespaces"; exit 0; }
	OWN_MOUNTS=1 exec "${apart[@]}" "$0"
fi
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "files can fail" preload_make file_fault
preload=$(realpath "$B/tests/file_fault.so")
phrase=(--passphrase-file "$T/passphrase")
cd "$T" || exit 1
mounted=()
trap 'umount -lq "${mounted[@]}"; world_end' EXIT

volume() { # directory
	mounted=("$T/$1" "${mounted[@]}")
	mkdir -p "$1" && mount -t tmpfs volume "$1"
}

bound() { # directory: a mount of the same file system
	mounted=("$T/$1" "${mounted[@]}")
	mkdir "$1" && mount --bind "$1" "$1"
}

mount_all() {
	volume east && bound west && bound south && volume admin && volume locked && volume locked/bob &&
		volume far && mkdir {east,admin,far}/lost+found && mount -o remount,bind,ro locked
}

crashing() { # path count command...
	LD_PRELOAD=$preload FAULT_MOVED=$1 FAULT_CRASH=$2 exits 99 "${@:3}"
}

names() { # directory
	find "$1" -mindepth 1 -maxdepth 1 -printf '%f\n' | LC_ALL=C sort | xargs
}

must "volumes are mounted" mount_all
expect 1 "init fails at its last step" 'not empty' q init --trust-domain other.example --cluster east \
	--data east --admin east/ --listen 127.0.0.1 --cheap-sealing "${phrase[@]}"
same "and leaves the volume as it was" lost+found "$(names east)"
mkdir east/{.other,.snapshot}
expect 1 "a hidden entry is named" 'it has \.other.*one below it' domain_init east
rmdir east/.other
check "init crashes before it commits" crashing east/.quorate.new 2 domain_init east
must "the next one works, also below a read-only parent" domain_new east --administrator bob=locked/bob
same "nothing else is left" ".snapshot lost+found node node.yaml signer" "$(names east)"
rmdir east/.snapshot
same "the volumes are private" "700 700" "$(stat -c %a east admin | xargs)"
check "the second administrator can work" q member list --identity locked/bob
expect 1 "a volume in use is refused" 'not empty.*or empty it' domain_init east

node_name west
must "there is a join token" q token create --cluster west --out token
join=(join --token-file token --data west/ --listen "${ADDR[west]}" --no-wait)
for step in 4 3 2 1; do
	find west -mindepth 1 -delete
	check "join crashes after move $step" crashing .quorate.arriving $step q "${join[@]}"
	[ $step != 1 ] || break
	expect 1 "no other command takes the volume" 'west already exists' domain_init west
	same "and the move is finished" "node node.yaml signer" "$(names west)"
done
expect 0 "join goes on after its crash" 'resuming' q "${join[@]}"
node_start west
must "west is approved" node_approve west
must "and votes" wait_for 30 node_voter west
must "south joins" node_join south

node_stop south
must "south is removed" wait_for 20 q member remove 3
rejoin=(recover --rejoin --data south --yes "${phrase[@]}")
check "a rejoin crashes while it moves the old node" crashing .quorate.leaving 1 q "${rejoin[@]}"
expect 0 "the next run admits a new one" 'Node 4 .* is approved' q "${rejoin[@]}"
same "the old one is kept whole" "node node.yaml signer" "$(names south/.quorate.removed)"
node_start south
check "the new one votes" wait_for 40 node_voter south

must "a backup is saved" q snapshot save backup
for n in east west south; do node_kill $n; done
node_name far
restore=(snapshot restore backup --data far --cluster far --listen "${ADDR[far]}" "${phrase[@]}")
echo mistyped >wrong
expect 1 "a wrong passphrase is found before the backup is read" passphrase \
	q snapshot restore token --data far --cluster far --listen "${ADDR[far]}" --passphrase-file wrong --yes
check "the JSON says which trust changes are undone" holds '.undone == []' < <(q "${restore[@]}" -o json)
expect 0 "a restore is tried" 'Dry run' q "${restore[@]}"
same "which leaves nothing" lost+found "$(names far)"
check "the restore crashes after its first move" crashing .quorate.arriving 2 q "${restore[@]}" --yes
node_start far
check "the node finishes it" node_wait far
finish
