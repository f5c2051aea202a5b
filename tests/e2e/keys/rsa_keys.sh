#!/bin/bash
# RSA issuer keys across an upgrade (docs/reference/algorithms.md).  Release 1.0.0 and level 6
# derive them from the signer's seed.  From level 7 on OpenSSL generates them, and
# each is sealed in a file of the signer's folder.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
release=$("$ROOT/tests/releases/build.sh" 1.0.0)/build/bin || exit 1
signer=$T/east/signer

as_release() { # command...: with the programs of 1.0.0
	PATH=$release:$PATH "$@"
}

# $new becomes the key id of the issuer that takes over.
rotate() { # kind
	issuers >"$T/before" &&
		q issuer rotate east --passphrase-file "$T/passphrase" --key "$1" &&
		new=$(issuers | grep -m 1 -vxFf "$T/before")
}

restart() {
	node_stop east && node_start east && node_wait east
}

key_files() {
	find "$signer" -name 'issuer-*' -printf '%f\n' | sort
}

# The key ids of east's active issuers, in the order in which they sign.
issuers() {
	q issuer list -o json | holds '[.issuers[] | select(.name == "east" and .state == "active")]
		| sort_by(.not_before)[].key_id'
}

# The issuer of a new certificate, which OpenSSL verifies.
signing_key_id() {
	request "$T/c" "$workload" --server "$(at east)" >&2 && chain_verify "$T/c" >&2 &&
		openssl x509 -in "$T/c/issuer.pem" -noout -ext subjectKeyIdentifier |
		sed -n '2{s/[ :]//g;p}' | tr A-F a-f
}

signs_with() { # key id, bits
	[ "$(signing_key_id)" = "$1" ] &&
		openssl x509 -in "$T/c/issuer.pem" -noout -text | grep "Public-Key: ($2 bit)"
}

keygen() {
	pgrep -P "$(pgrep -P "${PID[east]}")"
}

has_key_files_over() { # count
	[ "$(key_files | grep -c 'sealed$')" -gt "$1" ]
}

# ---- Keys that 1.0.0 derived ----

must "1.0.0 makes a trust domain" as_release domain_new east
must "its cluster has keys" as_release cluster_keys east
workload=$(token east shop cart)
must "1.0.0 rotates to RSA" as_release rotate rsa2048
old=$new
must "and signs with it" wait_for 20 signs_with "$old" 2048
must "this build takes over" restart
check "it opens the key that 1.0.0 derived" wait_for 20 signs_with "$old" 2048

# ---- Level 6 ----

must "this build rotates at level 6" rotate rsa2048
derived=$new
check "the new key signs" wait_for 20 signs_with "$derived" 2048
same "nothing new is in the signer's folder" "head keys.sealed seal.key" "$(cd "$signer" && echo *)"
must "the node goes back to 1.0.0" as_release restart
check "which opens that key" wait_for 20 signs_with "$derived" 2048

# ---- Level 7 ----

must "this build takes over again" restart
must "the level is raised" wait_for 20 q upgrade finalize
must "the node restarts at level 7" restart
check "a derived key still opens" wait_for 20 signs_with "$derived" 2048

must "the key generator may write no more than 100 bytes" prlimit --pid "$(keygen)" --fsize=100:
expect 1 "a key that cannot be stored fails the rotation" 'cannot create a key.*File too large' rotate rsa2048
same "and leaves no file" "" "$(key_files)"
check "the issuer goes on" signs_with "$derived" 2048
must "there is room again" prlimit --pid "$(keygen)" --fsize=unlimited:

"${TIED[@]}" quorate issuer rotate east --passphrase-file "$T/passphrase" --key rsa3072 >"$T/rotation" 2>&1 &
rotation=$!
must "another rotation has stored its first key" wait_for 60 has_key_files_over 0
must "the key generator hangs" kill -STOP "$(keygen)"
check "the node issues meanwhile" signs_with "$derived" 2048
node_kill east
kill "$rotation" 2>/dev/null
wait "$rotation"
survivor=$(key_files | grep -m 1 'sealed$')
node_start east
must "the node starts after a crash in the middle of it" node_wait east
must "the rotation is repeated" rotate rsa3072
stored=$new
check "the generated key signs" wait_for 20 signs_with "$stored" 3072
same "each of the six new issuers has a file" 6 "$(key_files | grep -cFf <(issuers))"
check "the key from before the crash was kept" test -f "$signer/$survivor"
must "the node restarts" restart
check "with the same key" wait_for 20 signs_with "$stored" 3072
must "its leaf is revoked" q revoke "$(serial_of "$T/c/leaf.pem")"
check "by a CRL that OpenSSL takes" wait_for 20 is_revoked east "$T/c"

# ---- A file is lost ----

last=$(issuers | tail -n 1)
must "the node stops" node_stop east
mv "$signer/issuer-$last.sealed" "$T/kept"
node_start east
must "it starts without the key of a future issuer" node_wait east
check "and names the file at once" \
	wait_for 10 grep "signer_key_missing.*issuer-$last.sealed is missing" "$T/log/east"
check "the present issuer signs" signs_with "$stored" 3072

must "the node stops again" node_stop east
mv "$T/kept" "$signer/issuer-$last.sealed"
cp "$signer/issuer-$stored.sealed" "$T/kept"
flip "$signer/issuer-$stored.sealed" 100
: >"$T/log/east"
node_start east
check "a damaged file of the present issuer is named" \
	wait_for 20 grep "signer_key_missing.*issuer-$stored.sealed is damaged" "$T/log/east"
same "and no other" 1 "$(grep -c signer_key_missing "$T/log/east")"
expect 1 "a request fails" "is damaged: restore it" signing_key_id
cp "$T/kept" "$signer/issuer-$stored.sealed"
must "the file is restored" restart
check "its key signs again" wait_for 20 signs_with "$stored" 3072

must "the node stops once more" node_stop east
rm "$signer/issuer-$stored.sealed"
node_start east
must "without a copy the operator rotates" wait_for 20 rotate rsa2048
check "and the node issues again" wait_for 30 signs_with "$new" 2048
# --force: no other node issues.
check "the issuer without a key is revoked" \
	q issuer revoke "$stored" --force --passphrase-file "$T/passphrase"
check "the new one goes on" wait_for 20 signs_with "$new" 2048
finish
