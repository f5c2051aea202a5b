#!/bin/bash
# A file that cannot be read is not taken for one that does not exist.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "files can fail" preload_make file_fault
preload=$(realpath "$B/tests/file_fault.so")
phrase=(--passphrase-file "$T/passphrase")
cd "$T" || exit 1
declare -A CAUSE=([5]='Input/output error' [12]='Cannot allocate' [13]='Permission denied' [24]='Too many open')

failing() { # errno path command...
	LD_PRELOAD=$preload FAULT_ERRNO=$1 FAULT_PATH=$2 "${@:3}"
}

unlistable() { # command...
	LD_PRELOAD=$preload FAULT_LIST=1 "$@"
}

start() {
	timeout 10 quorated --data east
}

must "east starts" domain_new east
mkdir -p safe config/quorate/one east/node/skips
echo kept | tee safe/root.key >backup
for errno in "${!CAUSE[@]}"; do
	expect 1 "init stops at a root key with error $errno" "root.key: ${CAUSE[$errno]}" \
		failing "$errno" safe/root.key q init --trust-domain other.example --cluster west --data west \
		--admin other --listen "${ADDR[east]}" --root-key-dir safe --cheap-sealing "${phrase[@]}"
	expect 1 "snapshot save stops at a backup with error $errno" "backup: ${CAUSE[$errno]}" \
		failing "$errno" backup q snapshot save backup
done
check "neither is overwritten" cmp <(cat safe/root.key backup) <(echo kept; echo kept)
for file in root.key last-root.key; do
	expect 1 "no rotation begins without a look at $file" "$file: ${CAUSE[5]}" \
		failing 5 "/$file" q root rotate "${phrase[@]}"
done
expect 1 "tokens that cannot be listed are not none" 'cannot list .*tokens' \
	unlistable q token create --cluster east
QUORATE_IDENTITY='' XDG_CONFIG_HOME=$T/config expect 1 "nor are operator directories" \
	'cannot list .*config/quorate' unlistable q member list
mkdir -p dead/node && ln -s /unmounted/volume dead/node/journal.bin
expect 1 "a journal behind a broken link is not empty" 'broken symbolic link' q journal submit dead
must "east stops" node_stop east

echo kept >east/node/shun.bin
for file in node/shun.bin signer/seal.path; do
	expect 1 "an unreadable $file stops the start" "$file: ${CAUSE[5]}" failing 5 "$file" start
done
check "the list of shunned nodes stays" rm east/node/shun.bin
expect 1 "so does a directory that cannot be listed" 'cannot list' unlistable start
rmdir east/node/skips
for file in journal.bin offline-crls.der relog.bin skips; do
	ln -s /unmounted/volume "east/node/$file"
	expect 1 "a broken link is no absent $file" "$file.*broken symbolic link" start
	rm "east/node/$file"
done
: >east/node/id
expect 1 "an empty ID is not that of a node that still joins" "does not hold a node's id" start
echo 1 >east/node/id
node_start east
check "east has lost nothing" node_wait east
finish
