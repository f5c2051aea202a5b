#!/bin/bash
# quorate member restore with other keys, more voters, and interruptions.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # eval expands it
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")

restored() { # node witness [option...]
	restore_words "$1"
	loses_volume "$1" "$2" && q "${restore[@]}" "${@:3}" && node_start "$1" && is_back "$1"
}

# The node has the issuer that it had, and can revoke what it signed before.
keeps_issuer() { # node name
	wait_for 20 issue "$2-after" "$1" shop "$2" && [ "$(issuer_of "$2")" = "$(issuer_of "$2-after")" ] &&
		q revoke "$(serial "$2")" && wait_for 20 is_revoked east "$T/$2"
}

copies_taken() {
	grep -c 'key_copy id=2' log/east
}

# East takes another copy of west's keys after that.
sends_copy() { # command...
	local before
	before=$(copies_taken) && "$@" && wait_for 20 eval '[ "$(copies_taken)" -gt "$before" ]'
}

must "an HSM" hsm_make
must "a trust domain" domain_new east "$(sealed east)"
must "with key copies" q policy set --key-copies yes
must "its tokens are taken" cluster_keys east
check "the only voter cannot be restored" restorable_is east east only-voter
must "a second node, whose seal key is on its volume" node_join west
check "cannot be restored" wait_for 10 restorable_is east west seal-key-on-volume
expect 0 "and status says why" 'Node 2 \(west\) cannot be restored, because its seal key is on its volume' q status
sealed west >/dev/null
must "its seal key moves" eval 'node_stop west && printf "seal_key:\n  file: %s\n" "$T/west.seal" >>west/node.yaml && node_start west'
check "now it can" is_back west

# ---- RSA keys, and a new seal key ----

must "a snapshot of west's volume" eval 'node_stop west && cp -a --sparse=always west/signer early-signer && node_start west && is_back west'
must "the copies are off for a while" q_all policy set --key-copies no
must "west gets RSA issuers" q issuer rotate west --key rsa2048 "${phrase[@]}"
must "and signs with one" wait_for 30 eval 'issue rsa west shop rsa && chain_split rsa && openssl x509 -in rsa/issuer.pem -noout -text | grep rsaEncryption'
must "and on again" eval 'q_all policy set --key-copies yes && wait_for 10 all_restorable east'
check "the copy has the RSA keys" test "$(stat -c %s east/node/key-copy-2.bin)" -gt 4000
whole=$(stat -c %s east/node/key-copy-2.bin)
check "a damaged copy is sent again" sends_copy flip east/node/key-copy-2.bin 150
check "and the damage is logged" grep 'key_copy_failed.*damaged' log/east
must "west goes back to the keys of that snapshot" eval 'node_stop west && rm -r west/signer && mv early-signer west/signer'
check "and sends those" sends_copy node_start west
same "but the copy keeps its RSA keys" "$whole" "$(stat -c %s east/node/key-copy-2.bin)"
mv west.seal former.seal && sealed west >/dev/null
must "its seal key rotates" eval 'node_stop west && echo "  previous_file: $T/former.seal" >>west/node.yaml && sends_copy node_start west'
expect 1 "the former key no longer opens the copy" 'does not open' q member restore west --seal-key former.seal --dry-run
must "its volume is lost" loses_volume west east
restore_words west
behind() { preload_make skew && clock_step -600 && SKEW_FILE=$T/clock LD_PRELOAD=$B/tests/skew.so "$@"; }
expect 1 "a survivor whose clock is ahead does not go on alone" 'clock of node 1 is [0-9]+ s ahead' behind q "${restore[@]}"
transcript restore 0 "${restore[@]}"
check "until the new node runs, the trust domain is degraded" wait_for 10 verdict_is degraded
expect 0 "status says why" 'node 3 \(west\) is restored, but does not run yet' q status
expect 0 "a repeat changes nothing" 'has already taken the place of node 2' q "${restore[@]}"

# ---- The heir's volume is lost before it has started ----

rm -rf west
check "it is restored in turn" q "${restore[@]}"
node_start west
check "and comes back" is_back west
check "with the RSA issuer" keeps_issuer west rsa
must "and starts again" eval 'node_stop west && node_start west && is_back west'

# ---- The survivor fails halfway ----

must "east certifies" wait_for 20 issue first east shop first
must "east's volume is lost" loses_volume east west
restore_words east
q "${restore[@]}" >interrupted 2>&1 &
command=$!
until [ -e west/node/restore.bin ] || ! kill -0 $command 2>/dev/null; do :; done
node_kill west
must "the survivor dies with the order on its disk" test -e west/node/restore.bin
node_start west
check "the command succeeds all the same" wait $command
node_start east
check "the first node is back" is_back east
check "with its issuer" keeps_issuer east first
check "the order's file is gone" wait_for 10 not test -e west/node/restore.bin

# ---- More voters, an HSM and a witness node ----

must "a third node, with an HSM" node_join south "$(sealed south)" --set "issuer_key=$HSM_URI"
must "all can be restored" wait_for 10 all_restorable east
must "south certifies" wait_for 20 issue hsm south shop hsm
must "its volume is lost" loses_volume south east
must "a witness node joins meanwhile" node_join third --witness
expect 0 "which has no copy, but the others do" 'can be restored' q member restore south --dry-run --server "$(at third),$(at east)"
restore_words south
expect 1 "it needs its HSM" 'are in an HSM' q "${restore[@]}"
expect 1 "and its own keys there" 'cannot find the lost node.s keys' q "${restore[@]}" --set "issuer_key=${HSM_URI/=issuer/=other}"
must "with them it is restored" q "${restore[@]}" --set "issuer_key=$HSM_URI"
node_start south
check "and comes back" is_back south
check "with its issuer" keeps_issuer south hsm
must "the witness node's volume is lost" loses_volume third east
expect 1 "new RSA keys get no issuer while a member lacks their copy" 'must hold a copy of the new RSA keys' \
	q issuer rotate east --key rsa2048 "${phrase[@]}"
check "it needs no seal key" q member restore third --data third
must "the root changes before it starts" eval 'q root rotate "${phrase[@]}" && q root rotate --force "${phrase[@]}"'
expect 1 "a repeat says how to go on" 'made before the root changed.*delete the directory' q member restore third --data third
must "which works" eval 'rm -r third && q member restore third --data third'
node_start third
check "and votes again" is_back third

# ---- What is not restored, and the end of the copies ----

must "south is stolen" eval 'node_kill south && wait_for 15 is_silent east south && q issuer suspend south --yes'
check "the alarm does not advise a removal, which would rule out a restore" \
	wait_for 15 status_of east 'any(.alarms[]; contains("restore it (quorate member restore"))'
expect 1 "a suspended node is not restored" 'its issuers are suspended' q member restore south --data thief --seal-key south.seal
copies() { find east west third -name 'key-copy-*' | wc -l; }
same "three nodes hold the copies of three issuing nodes" 7 "$(copies)"
must "south is removed" q member remove south
check "its copies are deleted" wait_for 10 eval '[ "$(copies)" = 4 ]'
must "the policy ends them all" q policy set --key-copies no
check "and none is left" wait_for 10 eval '[ "$(copies)" = 0 ]'
check "the nodes agree" wait_for 10 heads_equal east,west,third
finish
