#!/bin/bash
# Keys of the root and of operators that stay in tokens (PKCS#11; SoftHSM's):
# from two empty ones to a trust domain, and what is said when one is missing.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
export SOFTHSM2_CONF=$T/softhsm.conf
mkdir "$T/softhsm"
echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF"
token_new() { # label pin
	softhsm2-util --init-token --free --label "$1" --pin "$2" --so-pin 12345678
}
must "a token for the root" token_new vault 271828
must "one for operators" token_new ops 314159
echo 271828 >"$T/vault.pin"
echo 314159 >"$T/ops.pin"
echo 000000 >"$T/wrong.pin"
root="pkcs11:token=vault;object=root?pin-source=file:$T/vault.pin"
export QUORATE_PIN_FILE=$T/ops.pin

rm "$T/passphrase" # nobody needs one
must "a trust domain whose keys are in tokens" domain_new east \
	--root-key "$root" --operator-key 'pkcs11:token=ops;object=admin'
check "no key is in the operator's folder" no_match -rl 'PRIVATE KEY\|quorseal' "$T/admin"
check "the operator's key is the certificate's, in TLS" q status
check "it signs commands" q policy set --ttl-default 12h
check "the root's key approves a node" node_join west
check "and signs the root's CRL" q root sign-crl

# A node's issuers sign in a token too; only a process of its own speaks to it.
module=$(sed -n 's/^module: //p' /usr/share/p11-kit/modules/softhsm2.module)
must "a token for a node" token_new south 161803
echo 161803 >"$T/south.pin"
check "makes the keys of its issuers" node_join south \
	--set "issuer_key=pkcs11:token=south;object=issuer?pin-source=$T/south.pin&module-path=$module"
check "which issue" eval 'cluster_keys south --namespaces shop &&
	request "$T/cart" "$(token south shop cart)" --server "$(at south)" && chain_verify "$T/cart"'
speaker=$(pgrep -P "$(pgrep -P "${PID[south]}")")
check "the helper's worker alone has a module for tokens" \
	eval "grep -q softhsm /proc/$(pgrep -n -P "$speaker")/maps && no_match -E 'p11-kit|softhsm' /proc/${PID[south]}/maps"
kill -KILL "$speaker"
request "$T/cart" "$(token south shop cart)" --server "$(at south)" >/dev/null 2>&1
check "without the helper the node ends" wait_for 10 node_gone south
check "and starts anew with the same issuers" eval 'node_start south && node_wait south'

bob=(--identity "$T/bob")
check "a second operator has a key there too" q operator add bob --new "$T/bob" \
	--operator-key 'pkcs11:token=ops;object=bob'
check "which signs as well" q policy set --ttl-default 11h "${bob[@]}"
expect 1 "a key that is there is taken, and is one operator's" "is the directory of operator bob" \
	q operator add carol --new "$T/carol" --operator-key 'pkcs11:token=ops;object=bob'
check "the command can be given again" q operator add bob --new "$T/bob" \
	--operator-key 'pkcs11:token=ops;object=bob'
must "an operator whose key is a file" q operator add dave --new "$T/dave"
expect 1 "which is not taken in place of a token's" 'not the one given with --operator-key' \
	q operator add dave --new "$T/dave" --operator-key 'pkcs11:token=ops;object=dave'

for step in 1 2 3; do
	q root rotate --root-key 'pkcs11:token=ops;object=next' --force >"$T/step" 2>&1
	same "step $step to the next root, which is there, too" "0 1" "$? $(grep -c "Step $step of 3" "$T/step")"
done
check "the previous key is left to be deleted there" grep 'still in its HSM' "$T/step"

again=(root rotate --force --step)
must "a rotation begins with the key in use" q "${again[@]}" 1 --root-key 'pkcs11:object=next;token=ops' --subject CN=Same
must "the new root takes over" q "${again[@]}" 2
check "step 3 does not advise deleting the key in use" prints_no 'still in its HSM' q "${again[@]}" 3

export QUORATE_PIN_FILE=$T/wrong.pin
expect 1 "a wrong PIN opens nothing" 'HSM "ops": cannot log in with the PIN: .*incorrect' q status
unset QUORATE_PIN_FILE
expect 1 "without a PIN it says how to give one" 'PIN for HSM ops.*QUORATE_PIN_FILE' \
	setsid quorate status
export QUORATE_PIN_FILE=$T/ops.pin
mv "$T/softhsm" "$T/away" && mkdir "$T/softhsm"
expect 1 "a token that is not there is missed" 'no HSM matches the URI.*connected' q status
finish
