#!/bin/bash
# The files of tests/vectors/ still hold, for quorate and for a second reader.  No
# node runs, and the date does not matter.  If quorate refuses them, a format changed.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
vectors=$ROOT/tests/vectors/level-6 vectors_7=$ROOT/tests/vectors/level-7 vectors_8=$ROOT/tests/vectors/level-8
vectors_9=$ROOT/tests/vectors/level-9

whole_log() { # folder
	q log verify --all "$1/snapshot.bin" "$1/checkpoint.txt" --root "$1/root.pem"
}
trust() { # folder
	rm -f "$T/keys"
	q trust verify "$1/trust.json" --root "$1/root.pem" --keys "$T/keys" && cmp "$T/keys" "$1/voters.txt"
}
proof() { # folder
	q log verify "$1/door.tlog-proof" --keys "$1/voters.txt" --cert "$1/cert-door.pem"
}

expect 0 "quorate takes snapshot and checkpoint" 'log is complete' whole_log "$vectors"
check "finds the same voters" trust "$vectors"
check "and takes the proof" proof "$vectors"

# For each file a copy of them all, in which that one has another byte: a letter, so
# that base64 stays base64.
mkdir "$T/changed"
for file in "$vectors"/*; do
	f=${file##*/} offset=$(($(stat -c %s "$file") / 8)) letter=A
	[ "$(od -An -tu1 -j $offset -N 1 "$file")" -ne 65 ] || letter=B
	cp -r --no-preserve=mode "$vectors" "$T/changed/$f"
	printf %s $letter | dd of="$T/changed/$f/$f" bs=1 seek=$offset conv=notrunc status=none
done
while read -r how file why; do
	expect 1 "but no changed $file" "$why" "$how" "$T/changed/$file"
done <<'ROWS'
whole_log snapshot.bin signature 1 does not verify
whole_log checkpoint.txt not a tree head of a quorate log
whole_log root.pem belong to a different root
trust trust.json not signed with the root key
trust voters.txt voters.txt differ
proof door.tlog-proof does not cover the record
proof cert-door.pem proof is for a different certificate
ROWS

expect 0 "quorate takes a log that was raised to level 7" 'log is complete' whole_log "$vectors_7"
check "and its proof" proof "$vectors_7"
expect 0 "quorate takes a log of level 8" 'log is complete' whole_log "$vectors_8"
check "and its proof" proof "$vectors_8"
expect 0 "quorate takes a log of level 9" 'log is complete' whole_log "$vectors_9"
cp -r --no-preserve=mode "$vectors_8" "$T/changed/offline-crls.der"
flip "$T/changed/offline-crls.der/offline-crls.der" 100

# As quorate 0.1 left it, in all that is looked at.
mkdir -p "$T/old/signer" && printf 'QSIGNER2%233s' '' >"$T/old/signer/keys.sealed" && echo old >"$T/old/node.yaml"
printf 'trust_domain: %s\ncluster: east\n' "$TRUST_DOMAIN" >"$T/node.yaml"
cp -a "$T/old" "$T/was"
expect 1 "a data directory of 0.1 is refused" 'quorate 0.x made .*From 0.x' \
	timeout 20 quorated --data "$T/old" --config "$T/node.yaml"
check "and stays as it was" diff -r "$T/was" "$T/old"

command -v python3 >/dev/null || { echo "skip vectors: the second reader needs python3"; finish; }
# One call, so that it checks no signature twice.
python3 "$ROOT/tests/vectors/read.py" "$vectors" "$vectors_7" "$vectors_8" "$vectors_9" "$T"/changed/* >"$T/read" 2>&1
expect 0 "the second reader takes them all" 'level-6: good: .* [1-9] refused' cat "$T/read"
expect 0 "and those of level 7" 'level-7: good: level 7.* 2 blocks, 1 logouts, 1 imported' cat "$T/read"
expect 0 "and those of level 8, with all that it adds" \
	'level-8: good: .* acknowledge administrators block_index more offline_crl rebase recovery_cluster sighting;' cat "$T/read"
expect 0 "and those of level 9" 'level-9: good: level 9.* 1 blocks.* 1 lifted without a quorum' cat "$T/read"
for d in "$T"/changed/*; do
	expect 0 "and notices a changed ${d##*/}" "/${d##*/}: bad" cat "$T/read"
done
finish
