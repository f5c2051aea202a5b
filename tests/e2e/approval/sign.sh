#!/bin/bash
# Policy wants two signatures: one administrator alone changes nothing, and the
# second sees what it would be.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain" domain_new east
must "with a second administrator" q operator add bob --new "$T/bob"
must "and a third" q operator add carol --new "$T/carol"
must "of whom two must sign" q policy set --admin-signatures 2
expect 0 "policy get shows an inherited number as such" \
	'^node signatures +2, inherited from --admin-signatures$' q policy get
check "its JSON keeps the 0" eval 'q policy get -o json | holds ".node_signatures == 0"'
cd "$T" || exit 1
bob=(--identity "$T/bob") carol=(--identity "$T/carol")

expect 1 "one alone orders nothing" 'approval required.*quorate sign' \
	q policy set --ttl-max 12h --ttl-default 12h
order=$(compgen -G 'order-*.pem')
expect 1 "and cannot submit it alone" '1 of the 2 signatures' q submit "$order"
expect 1 "nor sign twice" 'already has your signature' q sign "$order" --yes
expect 0 "bob sees what it says" 'default lifetime 12h, maximum 12h' q sign "$order" "${bob[@]}"
without_room() { (trap '' XFSZ && ulimit -f 0 && exits 1 "$@"); }
check "a signature that cannot be saved is not reported" prints_no 'Signed by|2 of 2' without_room q sign "$order" --yes "${bob[@]}"
expect 0 "and signs" 'Your signature was added' q sign "$order" --yes "${bob[@]}"
expect 0 "then carol has it done" 'approval request was applied' q submit "$order" "${carol[@]}"
check "it is" eval 'q policy get -o json | holds ".ttl_max_s == 43200"'
expect 1 "once" 'already applied' q submit "$order"
expect 0 "both stand in the audit" 'admin.*bob' q audit

rm "$order"
expect 1 "a cluster's token issuer is to change" 'approval required' \
	q cluster set east --issuer https://other.example --audience a,b --api api.example:6443
for shown in 'token issuer https://other.example, audiences a,b' 'set_cluster.audiences\[1\] +"b"$' \
	'set_cluster.api_address +"api.example:6443"$' 'set_cluster.namespaces +none$' ' force +no$'; do
	expect 0 "bob sees $shown" "$shown" q sign order-*.pem "${bob[@]}"
done

# What an order speaks of is there once it is done, and says which key is meant.
both() { # command of q...: the first signs, bob looks and signs, and it is done
	rm -f order-*.pem
	q "$@" >"$T/said" 2>&1
	q sign order-*.pem --yes "${bob[@]}" && q submit order-*.pem
}
expect 0 "a fourth one is ordered" \
	'SHA-256 [0-9a-f]{64}' both operator add dave --new "$T/dave"
check "who has a folder, and a say" q status --identity "$T/dave"
expect 0 "a cluster and its token are" 'approval request was applied' both token create --cluster west --out "$T/tokens/west"
q join --token-file "$T/tokens/west" --data "$T/west" --listen "$NET.9" --no-wait >"$T/said" 2>&1
ADDR[west]=$NET.9
node_start west
check "with which a node asks" wait_for 15 node_pending west
expect 0 "nobody hides who must sign" 'administrator signatures per command 1' \
	both policy set --admin-signatures 1
must "and two again" q policy set --admin-signatures 2

# Who has no root key takes a node in; the root's signature comes later.
must "one may have nodes in" both policy set --node-signatures 1
mkdir -p "$T/carol/tokens" && cp "$T"/admin/tokens/* "$T/carol/tokens"
expect 0 "without the root key" 'once an operator with the root key' \
	q issuer approve west --sign-later "${carol[@]}"
check "it votes" wait_for 20 node_voter west
expect 1 "it does not issue, and says why" 'no issuer signed by the root key' node_ready west
expect 0 "any command with the root key sees to that" 'signed 6 issuers' \
	q root sign-crl --passphrase-file "$T/passphrase"
check "then it does" node_wait west

# Two sign for issuers: one order has all nodes, and their years to come.
issuers() { # cluster
	q issuer list -o json | jq --arg c "$1" '[.issuers[] | select(.name == $c)] | length'
}
unsigned() { # node: it is a member, without an issuer
	node_ask "$1" && wait_for 20 node_pending "$1" &&
		both issuer approve "$1" --sign-later && wait_for 20 node_voter "$1"
}
must "two have nodes in" both policy set --node-signatures 2 --cluster-signatures 1
for n in south north; do must "$n is in" unsigned "$n"; done
expect 0 "issuers rotate by an order" 'approval request was applied' \
	both issuer rotate --passphrase-file "$T/passphrase"
same "of every node" "7 7" "$(issuers east) $(issuers west)"
same "with successors for who has none" "6 6" "$(issuers south) $(issuers north)"
must "far is in" unsigned far
must "the root key signs for another order" both root sign-crl --passphrase-file "$T/passphrase"
same "which takes successors along" 6 "$(issuers far)"
must "two change clusters again" both policy set --cluster-signatures 2

# Not everything wants as many.
expect 1 "a revocation wants as many" 'approval required' q revoke shop/cart
expect 0 "two say that one may revoke" 'approval request was applied' both policy set --revoke-signatures 1
expect 0 "a number that was set is not inherited" '^revoke signatures +1$' q policy get
expect 4 "then one does, at once" 'blocked from new certificates' q revoke shop/cart
expect 1 "but lifts nothing" 'approval required' q revoke shop/cart --lift

rm -f order-*.pem
must "a clock can be set" preload_make skew
clock_step 7200
SKEW_FILE=$T/clock LD_PRELOAD=$B/tests/skew.so expect 1 "a request is written with a clock that is ahead" \
	'approval required' q operator remove carol
expect 1 "bob signs nothing that stays valid for over a day" 'valid until 20.*compare your clock' q sign order-*.pem --yes "${bob[@]}"

# Somebody changes a byte of it on the way.
rm -f order-*.pem
q operator remove carol >"$T/said" 2>&1
order=$(compgen -G 'order-*.pem')
{
	head -n 1 "$order"
	sed '/^-----/d' "$order" | base64 -d | LC_ALL=C sed s/carol/carel/ | base64 -w 64
	tail -n 1 "$order"
} >"$T/changed" && mv "$T/changed" "$order"
expect 1 "a changed order is none" 'signature 1 does not verify' q submit "$order" "${bob[@]}"
finish
