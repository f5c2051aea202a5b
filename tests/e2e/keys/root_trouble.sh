#!/bin/bash
# The root rotates on a bad day: two have to sign each step, an issuer is revoked in
# between, a folder is of before, and another one was never used.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
pass=(--passphrase-file "$T/passphrase")
must "a clock that can be set" clock_make
must "a trust domain in east" domain_new east
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart --ttl $((30 * 86400)))
must "a second administrator" q operator add bob --new "$T/bob"
must "a third, who does nothing for days" q operator add carol --new "$T/carol"
must "the log is saved" q snapshot save "$T/saved"
must "a join token" q token create --cluster far --ttl 3d --out "$T/tokens/far"
must "two have to sign" q policy set --admin-signatures 2 --node-signatures 2
cp -r "$T/admin" "$T/copy"
cp -r "$T/admin" "$T/then"
cd "$T" || exit 1

both() { # command of q...: bob signs what it left, and has it done
	rm -f order-*.pem
	q "$@"
	q sign order-*.pem --yes --identity "$T/bob" &&
		q submit order-*.pem --identity "$T/bob"
}
next_day() {
	NOW_S=$((${NOW_S:-0} + 86400 + 60))
	clock_set "$NOW_S"
	must "a day later both go on" clock_confirmed "$tok"
}
next_root() {
	openssl x509 -in "$T/admin/next-root.pem" -noout -pubkey
}

# Keys that the folder knows excuse a root that it does not know yet, and nothing
# else.  The same address, written as one number behind the first:
IFS=. read -r a b c d <<<"${ADDR[east]}"
expect 1 "a known node is not taken for another" 'mismatch' \
	q issuer list --server "$a.$((b * 65536 + c * 256 + d)):8444"

clock_step 1800 "$T/fast"
SKEW_FILE=$T/fast expect 1 "a fast clock dates no root CRL" "clock is .* ahead of the nodes'" q root sign-crl "${pass[@]}"

# ---- Two sign each step ---------------------------------------------------------

cp -r admin rival
expect 1 "another directory asks for a next root" 'approval required' q root rotate "${pass[@]}" --identity rival
expect 0 "the next root is known" 'next root registered' both root rotate "${pass[@]}"
expect 1 "the other is not told that it is its own" 'who started the rotation' q root rotate "${pass[@]}" --identity rival
next_day
expect 0 "it takes over, by bob's hand" 'the next root becomes the current root' both root rotate "${pass[@]}"
expect 0 "the first one's folder has its key then" 'approval request was applied' both root sign-crl "${pass[@]}"
expect 1 "a folder with the old key says so" 'is the key of a previous root' \
	q root sign-crl "${pass[@]}" --identity "$T/copy"
while both root rotate "${pass[@]}" >"$T/last" 2>&1; do :; done
expect 0 "issuers are certified, some at a time" 'Step 2 of 3' cat "$T/last"
expect 1 "and the last step waits" 'the last one will have renewed in' q root rotate "${pass[@]}"

node_name far
expect 0 "a join token of before counts, and what it pins" 'quorated --data' \
	q join --token-file "$T/tokens/far" --data "$T/far" --listen "${ADDR[far]}" --no-wait

gone=$(q issuer list -o json | jq -r '[.issuers[] | select(.name == "west")] | max_by(.not_after).key_id')
cp -p admin/last-root.key last.key && truncate -s -1 admin/last-root.key
expect 1 "a previous key that does not open leaves a way out" 'move that file away' q issuer revoke "$gone" "${pass[@]}"
mv last.key admin/last-root.key
expect 0 "one order revokes an issuer below both roots" 'approval request was applied' both issuer revoke "$gone" "${pass[@]}"
state() {
	q issuer list -o json | jq -r --arg i "$gone" '.issuers[] | select(.key_id == $i).state'
}
same "it is revoked" revoked "$(state)"

next_day
expect 0 "the last step" 'approval request was applied' both root rotate "${pass[@]}"
expect 0 "who asks whether it was done begins no other rotation" 'Step 3 of 3' \
	q root rotate "${pass[@]}"

# ---- Folders of before ----------------------------------------------------------

expect 0 "who was given a folder before gets in" east q issuer list --identity "$T/carol"
node_name next
expect 1 "a log of before wants the folder of then" 'operator directory from that time' \
	q snapshot restore "$T/saved" --data "$T/next" --cluster east --listen "${ADDR[next]}" "${pass[@]}"
expect 0 "which does" 'Dry run. Add --yes to create' q snapshot restore "$T/saved" --identity "$T/then" \
	--data "$T/next" --cluster east --listen "${ADDR[next]}" "${pass[@]}"

# ---- In a hurry -----------------------------------------------------------------

# As after an unknown outcome, the command never hears that its step was done.
forced() {
	while both root rotate --force "${pass[@]}" >"$T/last" 2>&1; do :; done
	cat "$T/last"
}
for step in 1 2 3; do
	expect 0 "who repeats step $step by force takes no other" "Step $step of 3" forced
done

# ---- Taken back -----------------------------------------------------------------

expect 1 "a next root is ordered" 'approval required' q root rotate "${pass[@]}"
was=$(next_root)
must "and once more, and done" both root rotate "${pass[@]}"
alike "it is the same one" "$was" "$(next_root)"
must "an order takes it back" both root withdraw "${pass[@]}"
must "the rotation begins anew" both root rotate "${pass[@]}"
unlike "not with the key that was withdrawn" "$was" "$(next_root)"
must "that is taken back, too" both root withdraw "${pass[@]}"

must "one signs again" both policy set --admin-signatures 1 --node-signatures 1
expect 0 "a next root is known" 'Step 1 of 3' q root rotate "${pass[@]}"
was=$(next_root)
expect 0 "and taken back, for its key leaked" '' q root withdraw "${pass[@]}"
expect 0 "then there is another" 'Step 1 of 3' q root rotate "${pass[@]}"
unlike "with another key" "$was" "$(next_root)"
finish
