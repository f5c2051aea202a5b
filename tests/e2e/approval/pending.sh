#!/bin/bash
# An approval request survives changes that do not concern it, and no others.  None is
# written for a command that would change nothing, or that the nodes would refuse.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")
APPLIED='approval request was applied'
IN_EFFECT='already in effect'

must "a corporate CA" corp_new corp
must "a trust domain with two signatures" corp_domain_new east corp "${TWO[@]}" --administrator carol=carol
must "and a second node" approved_join west
quorate-dev-token --key tokens/east.key --new-key --alg RS256 --jwks tokens/east.jwks
must "which issue for a cluster" approved cluster set-jwks east --jwks tokens/east.jwks

# ---- Unrelated changes ----

must "a profile waits for its second signature" asks web.pem profile set web --door vault --dns web.example.com
must "a policy has both" asks_and_signs policy.pem policy set --ttl-max 12h --ttl-default 12h
must "so has a change of address" asks_and_signs address.pem member set-address west --api-address "${ADDR[west]}" --api-address west.example
must "meanwhile another profile is approved" approved profile set mail --door vault --dns mail.example.com
must "and a cluster" approved cluster add mars
expect 0 "the profile can still be signed" 'signature was added' as_bob sign web.pem --yes
expect 0 "and submitted" "$APPLIED" q submit web.pem
expect 0 "the policy too, by an operator who did not sign it" "$APPLIED" q submit policy.pem --identity carol
expect 0 "and the address" 'The change is logged' q submit address.pem
check "both profiles exist" eval 'q profile list -o json | holds "map(.name) | contains([\"mail\", \"web\"])"'
expect 1 "a request is applied once" 'already applied \(log index' q submit web.pem
expect 1 "and needs no more signatures" 'already applied' q sign web.pem --yes --identity carol

rm mesh.csr
# shellcheck disable=SC2016 # eval expands it
must "the corporate CA renews the root" eval 'q root renew --csr mesh.csr "${phrase[@]}" && corp_answer corp mesh'
must "the root key signs that" asks_and_signs renew.pem root renew --chain mesh-chain.pem "${phrase[@]}"
must "a cluster changes" approved cluster remove mars
expect 0 "the root key's signature still counts" "$APPLIED" q submit renew.pem
rm bob/trust.json
check "a new replay of the trust entries accepts all this" as_bob audit
must "west restarts" eval 'node_stop west && node_start west && node_wait west'
check "and a node that joins replays them" approved_join south --witness

# ---- Related changes ----

must "a change of a profile waits" asks_and_signs one.pem profile set web --ttl-max 1h
must "the same profile changes" approved profile set web --dns www.example.com
expect 1 "the request would undo that" 'log index [0-9]+ changed a profile on which it depends; run the original' q submit one.pem
expect 1 "nobody signs it either" 'changed a profile' q sign one.pem --yes --identity carol
must "a forced request waits" asks_and_signs forced.pem member remove south --force
must "anything changes" approved cluster add venus
expect 1 "the checks that it waives may have another result" 'trust configuration changed' q submit forced.pem
must "carol signs a request" eval 'asks gone.pem cluster add pluto && q sign gone.pem --yes --identity carol'
must "and is removed" approved operator remove carol
expect 1 "her signature no longer counts" 'has 1 of the 2 signatures' q submit gone.pem

# ---- Nothing to approve ----

expect 0 "the same policy" "$IN_EFFECT" asks_nobody 0 policy set --ttl-max 12h
expect 0 "the same profile" "$IN_EFFECT" asks_nobody 0 profile set mail --dns mail.example.com
expect 0 "the same keys" "$IN_EFFECT" asks_nobody 0 cluster set-jwks east --jwks tokens/east.jwks
expect 0 "the same operator" "$IN_EFFECT" asks_nobody 0 operator add bob --new bob
expect 0 "the same address" "$IN_EFFECT" \
	asks_nobody 0 member set-address west --api-address "${ADDR[west]}" --api-address west.example
corp_chain corp >corp.pem
must "a federated trust domain" approved federate add other.example --bundle corp.pem
expect 0 "the same bundle" "$IN_EFFECT" asks_nobody 0 federate add other.example --bundle corp.pem
expect 0 "a policy that the nodes would refuse" 'number of administrators' asks_nobody 1 policy set --admin-signatures 3
expect 0 "the removal of an administrator who is needed" 'too few administrators' asks_nobody 1 operator remove bob
expect 0 "a join token that they would refuse" 'at most seven days' asks_nobody 1 token create --cluster west --ttl 8d
expect 0 "a lift without a block" 'identity is not blocked' asks_nobody 1 revoke shop/cart --lift
expect 0 "nor of a namespace" 'namespace is not blocked' asks_nobody 1 revoke --namespace shop --lift
expect 0 "a serial that nobody has" 'no certificate in the log' asks_nobody 1 revoke "$(printf '4%.0s' {1..32})"

# ---- Revocations, and --wait all ----

must "a workload has a certificate" request cart "$(token east shop cart)" --server "$(at east)"
must "its revocation is signed" asks_and_signs cart.pem revoke shop/cart
must "the witness node is down" node_stop south
expect 1 "submit --wait all names it" "${ADDR[south]}" q submit cart.pem --wait all
check "though the revocation is in force" is_revoked west cart
check "that node's silence does not spare a new request" asks again.pem revoke shop/cart
node_start south
must "it is back" node_wait south
expect 0 "submit --wait all now only waits" 'Every node publishes the revocation' q submit cart.pem --wait all
check "its JSON says so" eval 'q submit cart.pem --wait all -o json | holds ".published_everywhere and .lacking == []"'
expect 1 "without --wait, it reports a repeat as before" 'already applied' q submit cart.pem
expect 0 "a workload that is blocked" "$IN_EFFECT" asks_nobody 0 revoke shop/cart --wait all
expect 0 "a certificate that is revoked" "$IN_EFFECT" asks_nobody 0 revoke "$(serial_of cart/chain.pem)"
must "a misspelled workload is signed" asks_and_signs typo.pem revoke shop/crat
expect 0 "submit warns of it" '^No unexpired certificate matched' q submit typo.pem
must "a change of trust is signed" asks_and_signs crl.pem root sign-crl "${phrase[@]}"
expect 0 "submit waits for that too" 'Every node has applied and published' q submit crl.pem --wait all
expect 2 "--wait takes only all" 'expected all' q submit crl.pem --wait some

# ---- The command to repeat ----

must "a join token is signed" asks_and_signs token.pem token create --cluster west --out "it's a token"
same "the request names the command, and not its options" 'repeat token create' \
	"$(sed -n '/AFTERWARDS/,/AFTERWARDS/p' token.pem | grep -v -- ----- | base64 -d)"
expect 0 "another submitter learns who repeats what" 'To finish, run .quorate token create. again .*\(admin\)' as_bob submit token.pem
must "another is signed" asks_and_signs token.pem token create --cluster east --out "it's a token"
expect 0 "the requester gets a line for the shell" "run: quorate token create --cluster east --out 'it'\\\\''s a token'\$" q submit token.pem
finish
