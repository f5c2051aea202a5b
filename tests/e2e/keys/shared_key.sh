#!/bin/bash
# Where a shared issuer's key lives: docs/how-to/long-lived-certificates.md.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
# shellcheck source=tests/long_lived.sh
. "$ROOT/tests/long_lived.sh"
cd "$T" || exit 1
root=$T/roots.pem phrase=(--passphrase-file passphrase)

share() { # option...
	q issuer share "${phrase[@]}" "$@"
}
opened_by() { # data-directory folder: does it, with the whole log, give the key of that issuer?
	rm -f all && q snapshot save all >/dev/null &&
		"$ROOT/tests/e2e/keys/open_shares.py" "$1" all "$2/issuer.pem"
}
restore() { # lost-node new-node [option...]
	node_name "$2"
	rm -f backup && q snapshot save backup && node_kill "$1" &&
		q snapshot restore backup --data "$2" --cluster "$2" --listen "${ADDR[$2]}" --yes "${phrase[@]}" "${@:3}" &&
		node_start "$2" && node_wait "$2"
}
revokes() { # node folder
	cat admin/root.pem >>"$root" # the chains lead to earlier roots
	wait_for 15 is_good "$@" && revoke "$2" && wait_for 15 is_listed "$@"
}

# ---- An issuer of level 7 ----

must "a trust domain at level 7" domain_new east --level 7
must "west joins" node_join west
must "a witness joins" node_join south --witness
expect 1 "holders need level 8" 'upgrade finalize' share --holders east
must "a shared issuer" share
url=http://${ADDR[east]}:8080
must "a profile" q profile set web --door vault --dns '*.shop.example' --ttl-max 398d --ocsp "$url" --crl "$url"
must "with a client" q_all profile admit web robot --new-secret secret
for c in old older oldest spare; do must "certificate $c" gets $c east; done
check "level 7 has no alarm about recovery" alarm_over east 'recovery copy'
must "level 8" wait_for 20 q_all upgrade finalize
check "has one" wait_for 5 alarms east 'has no recovery copy'
expect 0 "without the root key, the command warns" 'warning: .* still lacks' setsid -w quorate issuer share
expect 0 "with it, it adds the copy" 'recovery copy of 1 shared issuer' share
check "and the alarm ends" wait_for 5 alarm_over east 'shared issuer'

# ---- A leaked disk image ----

must "a key of level 8" share --rotate
must "signs" gets leaked east
must "an offer that is never used" https east '/v1/issuer-keys?shared=yes' --cert admin/operator.pem --key admin/operator.key
for n in east west; do cp -a --sparse=always $n $n.image; done
must "west stops" node_stop west
check "a rotation names the absent holder" fails_with 'when it is back: node 2' share --rotate
node_start west
must "west is back" node_wait west
check "an alarm names it" alarms east 'node 2 was absent'
expect 0 "and gets the key with the next command" 'its key is on 2 nodes' share
must "which signs" gets fresh east
for n in east west; do
	for c in old leaked; do same "$n's image opens the $c key" yes "$(opened_by $n.image $c)"; done
	same "but not the rotated one" no "$(opened_by $n.image fresh)"
	same "which its present disk opens" yes "$(opened_by $n fresh)"
done

# ---- Chosen holders ----

expect 1 "a witness cannot be chosen" 'south has no issuing node' share --holders south
expect 0 "one cluster is chosen" 'is signed, and its key is on 1 node' share --holders west
expect 0 "only once" 'Nothing was changed' share --holders west
must "a successor" share --rotate
check "has the same holder" holders_are east '[2]'
must "which issues" wait_for 5 gets chosen west
expect 22 "the other node does not go on with an older key" 'try another node' gets never east
same "and its disk does not open it" no "$(opened_by east chosen)"
must "a node joins in another cluster" node_join late
must "and has an issuer" node_wait late
check "east still revokes with an earlier key" revokes east spare
for c in old fresh; do same "the new node does not get the $c key" no "$(opened_by late $c)"; done
must "it is removed" q member remove late --force
node_kill late
node_kill west
cp admin/root.pem "$root"
must "a root rotation begins while the holder is down" wait_for 20 q root rotate "${phrase[@]}"
expect 0 "step 2 warns of the previous key" 'still opens the shared' q root rotate --force "${phrase[@]}"
expect 1 "step 3 does not delete it" 'only for the previous root key' q root rotate --force "${phrase[@]}"
must "the only holder is lost" wait_for 20 q member remove west --force
check "an alarm names the way out" wait_for 5 alarms east 'opens its recovery copy'
expect 0 "its keys go to another cluster" 'recovery copy of 2 shared' share --holders east
check "which revokes" revokes east chosen
expect 0 "then the rotation ends" 'Step 3 of 3' q root rotate --force "${phrase[@]}"

# ---- Restores, also after the root has moved into an HSM ----

export SOFTHSM2_CONF=$T/softhsm.conf
mkdir softhsm
echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF"
echo 271828 >pin
must "an HSM" softhsm2-util --init-token --free --label hsm --pin 271828 --so-pin 12345678
uri() { # label
	echo "pkcs11:token=hsm;object=$1?pin-source=$T/pin"
}
expect 1 "a node without an HSM makes no key there" 'this node has none' share --hsm yes
for step in 1 2 3; do must "step $step of a root rotation" q root rotate --force "${phrase[@]}"; done
expect 0 "a restore with the new root key" 'far joins the holders' restore east far
node_kill south
check "brings back the issuer of level 7" revokes far old
check "and a later one" revokes far fresh
must "a root in the HSM" q root rotate --root-key "$(uri root)" "${phrase[@]}"
expect 0 "comes with a recovery key" 'Created .*/recovery-[0-9a-f]{12}.key' q root rotate --force "${phrase[@]}"
mv admin/recovery-*.key .
mv admin/last-root.key .
expect 0 "a restore without it says so" 'is not recovered.*recovery-[0-9a-f]{12}.key' \
	restore far north --set "issuer_key=$(uri north)"
expect 1 "and so does a revocation" 'no CRL will list it' revoke leaked
mv recovery-*.key admin
expect 0 "it can be brought later" 'recovery copy of 5 shared' share --holders all
check "and the issuer is back" revokes north older

# ---- The key in an HSM ----

expect 1 "only P-256" 'must be p256' share --hsm yes --key p384
recovery=$(echo admin/recovery-*.key)
printf altered | dd of="$recovery" bs=1 seek=100 conv=notrunc status=none
expect 0 "a key in the HSM finds the recovery key altered" "${recovery#*/}: .*altered" share --hsm yes
: >"$recovery"
expect 0 "its successor replaces an empty one" "${recovery#*/}: it has 0 bytes" share --rotate
must "signs" gets hard north
same "no disk has it" no "$(opened_by north hard)"
must "a restore with the recovery key" restore north last --set "issuer_key=$(uri last)"
for c in hard oldest; do check "keeps $c revocable" revokes last $c; done
expect 0 "a restore without the HSM warns" 'is in an HSM' restore last bare
check "and so does an alarm" alarms bare 'no member reaches the HSM'
expect 1 "the command names the way out" 'issuer share --hsm no' share
check "which works" share --hsm no
finish
