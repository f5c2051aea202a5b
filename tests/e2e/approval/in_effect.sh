#!/bin/bash
# A deployment repeats its changes, also those that are already in effect.  One kind of script
# always runs sign and submit, and another skips them after exit status 0.  Both work.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1

signs_and_submits() {
	as_bob sign order-*.pem --yes && q submit order-*.pem && rm order-*.pem
}
always() { # command...
	q "$@"
	signs_and_submits
}
unless_done() { # command...
	q "$@" || signs_and_submits
}
repeats() { # command...
	check "${*:1:2}: the first run is approved" always "$@"
	expect 0 "${*:1:2}: so is the second" 'already in effect' always "$@"
	check "${*:1:2}: which needs no approval" q "$@"
}
requests() {
	find . -maxdepth 1 -name 'order-*.pem' | wc -l
}

must "a trust domain with two signatures" domain_new east "${TWO[@]}"
quorate-dev-token --key tokens/east.key --new-key --alg RS256 --jwks east.jwks
openssl pkey -in bob/operator.key -pubout -out bob.pub
foreign_cert other

repeats policy set --ttl-default 12h
repeats cluster set-jwks east --jwks east.jwks
repeats profile set web --account shop/web --dns web.shop.example
repeats federate add other.example --bundle other/cert.pem
repeats member set-address east --api-address "${ADDR[east]}" --api-address ca.shop.example
must "a workload has a certificate" wait_for 20 request cart "$(token east shop cart)"
must "and a second one" request cart2 "$(token east shop cart)"
repeats revoke shop/cart
check "a repeat counts the certificates that were revoked before" file_holds <(q revoke shop/cart -o json) \
	'.revoked == 0 and .revoked_before == 2'
must "a name without certificates is blocked" eval 'rm order-*.pem; always revoke shop/nobody'
expect 0 "its repeat still doubts the spelling" 'No unexpired certificate matched shop/nobody' q revoke shop/nobody
check "its repeat counts none" file_holds <(q revoke shop/nobody -o json) '.blocked and .revoked_before == 0'
rm order-*.pem
expect 0 "member unshun, where no node is isolated" 'already in effect' always member unshun
check "set-address gives its usual JSON" file_holds <(q member set-address east "${ADDR[east]}" -o json) \
	'.logged and .serving and .api_addresses[1] == "ca.shop.example"'

check "a join token is approved" always token create --cluster west --out first.token
expect 0 "the second run, which prints that token, is too" 'already in effect' \
	always token create --cluster west --out tokens/west
node_name west
check "a node asks with it" q join --token-file tokens/west --data west --listen "${ADDR[west]}" --no-wait
node_start west
check "and is heard" wait_for 15 node_pending west

# ---- Leftovers ----

for _ in 1 2 3; do must "a script skips the approval" unless_done policy set --ttl-default 12h; done
same "one optional request is left, however often it does" 1 "$(requests)"
check "its next real change finds only its own request" unless_done policy set --ttl-default 6h
same "and leaves none" 0 "$(requests)"

must "a real change waits" asks_and_signs real.pem policy set --ttl-default 3h
must "in this directory" cp real.pem order-0000aaaa.pem
must "the policy is repeated meanwhile" q policy set --ttl-default 6h
same "which has a request of its own" 2 "$(requests)"
rm order-0000aaaa.pem
expect 1 "it needs its signatures" 'signatures' q submit order-*.pem
expect 0 "the signer is told that it is optional" '^This is already in effect' as_bob sign order-*.pem --yes
expect 0 "submitting it logs nothing" 'nothing was logged' q submit order-*.pem
expect 0 "so the real change is not void" 'request was applied' q submit real.pem

rm order-*.pem
must "an optional request" q policy set --ttl-default 3h
must "gets its second signature" as_bob sign order-*.pem --yes
must "another request is written" exits 1 q cluster add mars
same "a request that somebody has signed is never deleted" 2 "$(requests)"

rm order-*.pem
must "an optional request is put aside" eval 'q policy set --ttl-default 3h && mv order-*.pem stale.pem'
must "and the policy changes" always policy set --ttl-default 2h
expect 1 "it cannot undo that change" 'run the original command again' as_bob sign stale.pem --yes

check "with --out, the optional request is that file" eval 'q revoke shop/cart --out named.pem && test -s named.pem'
expect 1 "which a request that is needed replaces" 'approval required' q revoke shop/till --out named.pem
expect 0 "the file has the new request" shop/till as_bob sign named.pem
must "an optional request repeats a block" q revoke shop/cart --out lifted.pem
must "which is then lifted" always revoke shop/cart --lift
expect 1 "nobody signs that request any more" 'has been lifted since' as_bob sign lifted.pem --yes
mkdir gone
check "a directory that cannot be written fails no repeat" \
	eval '(cd gone && rmdir ../gone && q policy set --ttl-default 2h)'
finish
