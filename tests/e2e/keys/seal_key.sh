#!/bin/bash
# An external seal key (docs/how-to/seal-key.md): a node of 1.1.0 moves to one,
# rotates it and goes back, and a new node never has another.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
old=$("$ROOT/tests/releases/build.sh" 1.1.0)/build/bin || exit 1
unset KUBERNETES_SERVICE_HOST
world_new
cd "$T" || exit 1
umask 077
phrase=(--passphrase-file "$T/passphrase")
for key in one two; do openssl rand -hex 32 >$key; done

configure() { # file [previous-file]
	cp plain.yaml east/node.yaml
	printf 'seal_key: {file: "%s", previous_file: "%s"}\n' "${1:+$T/$1}" "${2:+$T/$2}" >>east/node.yaml
}
runs_with() { # volume|external
	node_start east && node_wait east && status_of east ".seal_key == \"$1\"" && issues
}
issues() {
	wait_for 20 request "$T/cart" "$(token east shop cart)"
}
exposed() { # directory seal-key-in-hex
	"$ROOT/tests/e2e/keys/open_volume.py" "$1" "$1" "$2"
}
key_files() {
	sha256sum east/signer/* east/node/*.key
}
refused() { # claim pattern file [previous-file]
	configure "${@:3}"
	expect 1 "$1" "$2" timeout 20 quorated --data east
}
without_room() {
	(set -o pipefail && prlimit --fsize=100 timeout 20 quorated --data east 2>&1 | cat)
}

PATH=$old:$PATH must "1.1.0 starts a trust domain" domain_new east
must "it accepts tokens" cluster_keys east
must "it has generated RSA keys" q issuer rotate east --key rsa2048 "${phrase[@]}"
node_stop east
cp east/node.yaml plain.yaml
same "its volume gives away the keys" $'node/api.key\nnode/mesh.key\nsigner/seal.key' \
	"$(exposed east "$(od -An -v -tx1 east/signer/seal.key)")"

# ---- Moving out ----

# What `recover --from` and `recover --rejoin` leave.
mkdir east/node.replaced && ln east/node/*.key east/node.replaced
cp -a --sparse=always east east.removed
cp -a --sparse=always east east.removed.1 && : >east.removed.1/signer/keys.sealed
cp east/node/api.key east/node/api.key.unfinished-crash
before=$(key_files)
echo 'correct horse battery staple 123' >password
ln -s east/signer/seal.key link
install -m 644 one open
refused "a missing key is named" 'seal key .*/none is missing' none
refused "a password is no key" 'password has 33 bytes: expected 32 random' password
refused "nor is a directory" 'not a regular file' log
refused "nor a link to the key on the volume" 'is in the data directory' link
refused "others may not read the key" 'accessible to other users' open
same "none of that changed a key file" "$before" "$(key_files)"
configure one
expect 1 "a write that fails stops the move" 'cannot write .*keys.sealed' without_room
must "the next start finishes it" runs_with external
check "the log says so" grep "seal_key_changed file=\"$T/one\"" log/east
expect 0 "and so does status" '^seal key +external' q status
for dir in east east.removed; do
	check "$dir gives away no key" prints_nothing exposed $dir "$(<one)"
done
check "a former node that cannot follow is reported" grep 'keys_exposed.*east.removed.1' log/east
node_stop east

# ---- Rotating ----

before=$(key_files)
refused "a wrong key is named" "two is not this node's.*previous_file" two
refused "a missing former key is named after the new one" 'two does not open.*none is missing' two none
refused "a dropped setting is noticed" 'encrypted with the seal key .*/one' ''
cp plain.yaml east/node.yaml
expect 1 "1.1.0 does not start" 'seal.key: No such file' "$old/quorated" --data east
same "nothing was lost" "$before" "$(key_files)"
configure open
KUBERNETES_SERVICE_HOST=127.0.0.1 must "in a pod, any mode will do" runs_with external
node_stop east
configure two one
must "the key is rotated" runs_with external
node_stop east
refused "the former key opens nothing" "one is not this node's" one
mkdir east/node/keys && cp two east/node/keys
refused "the key may not lie beside the data" 'is in the data directory' east/node/keys/two
rm -r east/node/keys
configure two
echo "publish: {dir: $T/pub}" >>east/node.yaml
mkdir pub && mv two pub && ln -s pub/two two
expect 1 "nor where the node process reads" 'overlaps .*/pub/two' timeout 20 quorated --data east

# ---- Going back ----

configure '' two
must "the node returns to a key on its volume" runs_with volume
node_stop east
cp plain.yaml east/node.yaml
PATH=$old:$PATH node_start east
check "and 1.1.0 issues again" issues
node_stop east

# ---- From systemd's credential ----

mkdir credentials && mv east/signer/seal.key credentials/quorate.seal
before=$(sha256sum east/node/*.key)
CREDENTIALS_DIRECTORY=$T/credentials must "a credential is external" runs_with external
same "and leaves the files that 1.1.0 reads" "$before" "$(sha256sum east/node/*.key)"
node_stop east
configure two
CREDENTIALS_DIRECTORY=$T/credentials must "the node changes from it" runs_with external

# ---- A new node ----

init_refused() { # claim pattern option...
	check "$1" fails_with "$2" q init --trust-domain other.example --cluster south --data south \
		--admin other --listen 127.0.0.1 --cheap-sealing "${phrase[@]}" "${@:3}"
}
init_refused "no node is made without its key" 'none is missing' --set "seal_key.file=$T/none"
init_refused "or with a relative path" 'absolute' --set seal_key.file=one
init_refused "or with a key in /etc" 'is in /etc' --set seal_key.file=/etc/quorate.seal
init_refused "or with a PIN on its volume" 'pin-source' --set "seal_key.file=$T/one" \
	--set 'issuer_key=pkcs11:token=south?pin-value=1234'
same "nothing is left of them" 'south*' "$(echo south*)"
must "the level is raised" wait_for 20 q upgrade finalize
must "west joins with a given key" node_join west --set "seal_key.file=$T/one"
check "it never had another" no_match seal_key_changed log/west
must "both hold a shared issuer" wait_for 20 q issuer share "${phrase[@]}"
check "west's volume gives away no key" prints_nothing exposed west "$(<one)"
check "nor does east's" prints_nothing exposed east "$(<two)"
expect 0 "commands open its directory" 'is a member' q recover --rejoin --data west "${phrase[@]}"
mv one away
expect 1 "or say that they cannot" 'seal key .*/one is missing' q recover --rejoin --data west "${phrase[@]}"
finish
