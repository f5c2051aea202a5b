#!/bin/bash
# What can go wrong between an approval request and its submission: with the file, the
# signers, the nodes and the time.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")
APPLIED='approval request was applied'
UNKNOWN=$(printf '4%.0s' {1..32})

shows() { # jq-expression command...
	q "${@:2}" -o json >shown && file_holds shown "$1"
}
pastes() { # the words before a command in the last output
	sh -c "$(sed -n "s/.*$1: //p" printed)" >pasted && mv pasted printed
}
sign_at_once() { # file operator...
	local who pids=()
	for who in "${@:2}"; do
		q sign "$1" --yes --identity "$who" &
		pids+=($!)
	done
	wait "${pids[@]}"
}

must "a clock" clock_make
must "a trust domain" domain_new east --offline-window 72h --administrator bob=bob \
	--administrator carol=carol --administrator dave=dave
must "with a second node" node_join west
must "and a witness node" node_join south --witness
must "and an auditor" q operator add audrey --new audrey --role auditor
must "and a profile" q profile set web --door vault --dns web.example.com
must "requires two signatures" q policy set --admin-signatures 2

# ---- Signers ----

must "a request" asks mars.pem cluster add mars
expect 0 "an auditor may read it" '1 of 2 signatures' q sign mars.pem --identity audrey
cp mars.pem copy.pem
expect 1 "but not sign it" 'audrey does not have the role admin' q sign copy.pem --yes --identity audrey
cp mars.pem copy.pem
must "three sign a file at once" sign_at_once copy.pem bob carol dave
check "it has all signatures" shows '.signatures == 4' sign copy.pem
ln -s mars.pem link.pem
must "carol signs through a symbolic link" q sign link.pem --yes --identity carol
check "its target has her signature" shows '.signatures == 2' sign mars.pem
must "she signs a revocation too" eval 'asks till.pem revoke shop/till && sign_at_once till.pem bob carol && q submit till.pem'
check "her removal is shown without an index of 0" prints_no '^INDEX' approved operator remove carol
expect 0 "sign no longer counts her" 'added: 2 of 2' as_bob sign link.pem --yes
expect 0 "submit does without her" 'does not count: operator carol was removed' q submit link.pem
expect 0 "the revocation can be delivered again" 'west.: applied it from the log' q submit till.pem --verbose

# ---- The file ----

must "a request of two parts" asks 'order (1).pem' token create --cluster venus --out $'jürgen\t.token'
sed '/END QUORATE NEXT/,$d' 'order (1).pem' >bad.pem
expect 1 "a truncated block is refused" 'line [0-9]+: .*truncated' as_bob sign bad.pem
for block in NEXT AFTERWARDS; do
	sed "/$block/,/$block/d" 'order (1).pem' >bad.pem
	expect 1 "so is a file without $block" 'a block is missing' as_bob sign bad.pem
done
cat 'order (1).pem' mars.pem >bad.pem
expect 1 "and one with two requests" 'a file of its own' as_bob sign bad.pem
sed 's/^/    /;G' 'order (1).pem' >mail.pem
expect 0 "an indented request is read" 'join token' as_bob sign mail.pem
rm ./*.token
as_bob sign 'order (1).pem' --yes >printed
check "the command that sign prints works in sh" pastes 'Now run'
check "so does that of submit" pastes 'To finish, run'
check "it writes the file that step 1 named" test -s $'jürgen\t.token'
expect 1 "revoke --out names the request" "quorate sign 'a b.pem'" q revoke shop/a --out 'a b.pem'
check "which can be signed" as_bob sign 'a b.pem' --yes

# ---- A client's secret ----

must "a client waits" asks_and_signs admit.pem profile admit web one --new-secret one.secret
sum=$(sha256sum <one.secret)
must "another is admitted" approved profile admit web two --new-secret two.secret
expect 1 "that voids the request" 'run the original command again' q submit admit.pem
expect 1 "its secret serves no other client" 'a new file' q profile admit web three --new-secret one.secret
expect 0 "the original command works again" "$APPLIED" approved profile admit web one --new-secret one.secret
check "with the same secret" grep -q "${sum%% *}" steps
must "the client is dismissed" approved profile dismiss web two
expect 1 "a secret that was in use is not new" 'a new file' q profile admit web two --new-secret two.secret

# ---- Nothing to approve, and nothing matched ----

expect 0 "no request shuns an unknown node" 'no node 9' asks_nobody 1 member shun 9
expect 0 "or a majority" 'no majority of the 3' asks_nobody 1 member shun 2 3
expect 0 "or ends no isolation" 'already in effect' asks_nobody 0 member unshun
expect 0 "or revokes a serial that no node has" 'no certificate in the log' asks_nobody 1 revoke "$UNKNOWN"
for typo in shop/crat '--namespace shpo --cluster east --block-only'; do
	# shellcheck disable=SC2086 # several words
	must "revoke $typo is signed" asks_and_signs typo.pem revoke $typo
	expect 4 "submit --wait all exits as it would" '^No unexpired certificate matched' q submit typo.pem --wait all
done
expect 0 "a repeat only waits" 'already applied' q submit typo.pem --wait all

# ---- A node fails after the signatures ----

must "a removal is signed" asks_and_signs remove.pem member remove south
must "and the end of east's issuers" asks_and_signs retire.pem issuer retire east
must "and their revocation" asks_and_signs revoke.pem issuer revoke east "${phrase[@]}"
must "and an issuer that Istio cannot use" asks_and_signs rotate.pem issuer rotate east --key ed25519 --not-for-istio "${phrase[@]}"
must "and a change of address" asks_and_signs address.pem member set-address south --api-address "${ADDR[south]},south.example"
must "and a revocation that waits" asks_and_signs cart.pem revoke shop/cart --wait all
must "west stops" node_stop west
must "which the others notice" wait_for 20 fails_with 'leave no quorum' q member remove south
expect 1 "submit keeps the quorum" 'without --force.*leave no quorum' q submit remove.pem
expect 1 "it does not retire the last issuer" 'last one that issues' q submit retire.pem
expect 1 "or revoke it" 'last one that issues' q submit revoke.pem
expect 1 "or take it from the mesh" 'left to issue Istio' q submit rotate.pem
expect 0 "without its own --wait, submit warns and prints JSON" "warning: .*${ADDR[west]}" \
	shows '.index > 0 and .published_everywhere == false' submit cart.pem
expect 1 "--wait all holds for a change of address" "is logged, but .*${ADDR[west]}" q submit address.pem --wait all
check "west's journal may have an unknown serial" asks serial.pem revoke "$UNKNOWN"
must "and west may shun a node" asks_and_signs unshun.pem member unshun
expect 1 "--wait all holds for that too" 'node 2 has not confirmed' q submit unshun.pem --wait all
expect 0 "--force waives submit's check" "$APPLIED" approved issuer rotate east --key ed25519 --not-for-istio --force "${phrase[@]}"
node_start west
must "west is back" node_wait west

# ---- A PIN ----

export SOFTHSM2_CONF=$T/softhsm.conf
mkdir softhsm && echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF"
must "an HSM" softhsm2-util --init-token --free --label ca --pin pin-161803 --so-pin 12345678
expect 0 "submit only names a command that has a PIN" 'run .quorate root rotate. again' approved root rotate --self-signed "${phrase[@]}" \
	--root-key 'pkcs11:token=ca;object=next?module-path=/usr/lib/softhsm/libsofthsm2.so&pin-value=pin-161803'
check "no note has the PIN" no_match -r pin-161803 admin/requests submitted

# ---- Time ----

must "a short-lived join token is signed" asks_and_signs token.pem token create --cluster pluto --ttl 5m
clock_set 400
expect 1 "submit refuses it" 'longer --ttl' q submit token.pem
check "before it registers the cluster" shows 'all(.name != "pluto")' cluster list
clock_set $((23 * 3600 + 600))
for file in cart.pem address.pem 'order (1).pem'; do
	check "after 23 hours, $file can still be waited for" wait_for 30 q submit "$file" --wait all
done
expect 1 "one that was never applied has expired" 'has expired: run' q submit serial.pem
finish
