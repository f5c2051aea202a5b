#!/bin/bash
# `sign` and `submit` run the checks of the command that wrote a request on the present state.
# At level 9 a request survives every change that it does not overwrite and that they accept.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # eval expands it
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

# The command, the signer and the submitter all give that reason.
all_refuse() { # claim pattern file command...
	expect 0 "$1: sign warns" "submit would refuse this now: .*$2" as_bob sign "$3" --yes
	expect 1 "$1: submit refuses" "not submitted.*$2" q submit "$3"
	[ $# -eq 3 ] || expect 0 "$1: so does the command" "$2" asks_nobody 1 "${@:4}"
}

renewal() { # excluded DNS name: writes NAME.pem
	corp_sign corp mesh.csr "$1.pem" days=$((++days)) "ext=nameConstraints = critical,excluded;DNS:$1" &&
		corp_chain corp >>"$1.pem"
}
days=800

must "a corporate CA" corp_new corp
must "a trust domain with two signatures" corp_domain_new east corp "${TWO[@]}"
must "a second node" approved_join west
must "and a witness node" approved_join south --witness
rm mesh.csr
must "the root asks for a renewal" q root renew --csr mesh.csr "${phrase[@]}"

# ---- Names and the corporate chain ----

outside=(profile set mail --protocol vault --dns mail.example.org)
moved=(member set-address west --api-address "${ADDR[west]}" --api-address west.example.org)
must "a profile waits" asks_and_signs web.pem profile set web --protocol vault --dns web.example.com
must "so does one for example.org" asks mail.pem "${outside[@]}"
must "and an address there" asks address.pem "${moved[@]}"
must "the corporate CA excludes example.org" renewal example.org
must "that chain is installed" approved root renew --chain example.org.pem "${phrase[@]}"
expect 0 "a profile that fits survives the new chain" "$APPLIED" q submit web.pem
all_refuse "a profile outside it" 'example\.org' mail.pem "${outside[@]}"
all_refuse "an address outside it" 'west\.example\.org' address.pem "${moved[@]}"

must "the next chain excludes example.net" renewal example.net
renew=(root renew --chain example.net.pem "${phrase[@]}")
must "it waits" asks chain.pem "${renew[@]}"
must "a profile for example.net comes first" approved profile set news --protocol vault --dns news.example.net
all_refuse "a chain that a profile does not fit" 'news\.example\.net' chain.pem "${renew[@]}"
must "that profile goes" approved profile remove news
expect 0 "then the same request is applied" "$APPLIED" q submit chain.pem

# ---- Issuers ----

must "an issuer waits" asks_and_signs issuer.pem issuer rotate west "${phrase[@]}"
must "a lifetime changes" approved policy set --ttl-default 12h
expect 0 "the issuer survives that" "$APPLIED" q submit issuer.pem
must "another waits" asks issuer.pem issuer rotate west "${phrase[@]}"
must "issuers get an extension" approved policy set --issuer-aia-url http://pki.example.com/ca.der
all_refuse "an issuer without it" 'would now get other extensions' issuer.pem

must "a shared issuer" approved issuer share "${phrase[@]}"
narrow=(issuer share --permit example.com "${phrase[@]}")
must "a narrower one waits" asks shared.pem "${narrow[@]}"
must "a long-lived profile for another domain comes first" \
	approved profile set long --protocol vault --dns db.example.edu --ttl-max 90d
all_refuse "a shared issuer that it does not fit" 'db\.example\.edu' shared.pem "${narrow[@]}"

must "a profile for istio-system" approved profile set long --dns db.istio-system.svc
expect 0 "--rotate only warns of a profile that it cuts off" 'warning: profile long' \
	asks urgent.pem issuer share --rotate --exclude-nodes yes "${phrase[@]}"
expect 0 "so does sign" 'warning: profile long' as_bob sign urgent.pem
must "another waits" asks shared.pem issuer share --rotate "${phrase[@]}"
must "a node gets a new name" approved member set-address west --api-address "${ADDR[west]}" --api-address west.example.com
all_refuse "a shared issuer that could sign for that name" 'other extensions or name constraints' shared.pem

must "another CA, which may not sign for example.info" corp_new foreign 'ext=nameConstraints=critical,excluded;DNS:example.info'
{ corp_chain foreign && corp_crls foreign; } >foreign.pem
must "its import, with a cross-certificate, waits" asks import.pem root import foreign.pem --ca-key corp/foreign/key.pem "${phrase[@]}"
must "a profile for that domain comes first" approved profile set info --account shop/info --dns shop.example.info
all_refuse "a cross-certificate that the profile does not fit" 'shop\.example\.info' import.pem

# ---- Operators and clusters ----

must "an operator comes" approved operator add carol --new carol --role revoker
must "and goes" approved operator remove carol
must "her key is offered again" asks carol.pem operator add dana --new carol
expect 0 "the signer is warned" 'has the key of the removed operator carol' as_bob sign carol.pem

quorate-dev-token --key tokens/east.key --new-key --alg RS256 --jwks tokens/east.jwks
must "a cluster has signing keys" approved cluster set-jwks east --jwks tokens/east.jwks
must "it is to keep one namespace" asks_and_signs narrow.pem cluster set east --namespaces shop
must "a workload of another starts" wait_for 20 request ledger "$(token east pay ledger)"
UNRENEWED='^1 valid certificate could no longer be renewed: pay/ledger'
expect 0 "a requester is told" "$UNRENEWED" asks other.pem cluster set east --namespaces shop
expect 0 "a signer is told" "$UNRENEWED" as_bob sign other.pem
expect 0 "and so is the submitter" "$UNRENEWED" q submit narrow.pem
expect 0 "another audience may refuse the tokens in use" 'came from tokens that this change may refuse' \
	eval 'request cart "$(token east shop cart)" && asks other.pem cluster set east --audience other'
must "a change of the anchor waits" asks anchor.pem root renew --anchor own "${phrase[@]}"
expect 0 "its signer sees the former one" '^Root: trust anchor from corporate .* to own' as_bob sign anchor.pem
must "a change of a CRL's URL waits" asks url.pem root renew --crl-url "http://$NET.99:9/new.crl" "${phrase[@]}"
expect 0 "its signer sees whose CRL that is" "^Root: URL of the CRL of Example .* from its distribution point to http://$NET.99:9/new.crl" \
	as_bob sign url.pem

must "a trust domain that is only polled waits" \
	asks polled.pem federate add far.test --url https://127.0.0.1:1/far --profile https_web
expect 0 "its signer is asked to trust it" 'trust the trust domain far\.test' as_bob sign polled.pem

# ---- Nodes ----

must "the removal of east waits" asks east.pem member remove east
must "west's issuers are retired first" approved issuer retire west
must "and west has noticed" wait_for 20 status_of east 'any(.members[]; .cluster == "west" and (.issuing | not))'
all_refuse "the removal of the last issuing node" 'last one that issues' east.pem

# ---- What the requester sees ----

must "a change of the policy waits" asks policy.pem policy set --ttl-default 6h
check "the requester gets the next step first" grep '^quorate: approval required' <(head -n 1 asked)
check "and the former value" grep 'ttl default from 12h to 6h' asked
must "a profile with a warning waits" asks java.pem profile set long --ttl-max 91d
same "which is printed once" 1 "$(grep -c 'names no CRL of its own' asked)"

# ---- Without a quorum ----

must "a gateway's block is signed" asks_and_signs gateway.pem revoke mesh/ingress
expect 1 "submit does not write its deny rule" 'written without --force.*looks like a gateway' \
	q submit gateway.pem --kube-context nowhere
check "and blocks nothing" file_holds <(q blocked -o json) 'all(.what | test("ingress") | not)'
must "it is signed with --force" asks_and_signs forced.pem revoke mesh/ingress --force
KUBECONFIG=/dev/null q submit forced.pem --kube-context nowhere >forced 2>&1
check "then submit applies it" file_holds <(q blocked -o json) 'any(.what | test("ingress"))'

must "two of three voters stop" eval 'node_stop west && node_stop south'
must "east has noticed" wait_for 20 status_of east '.quorum | not'
q cluster set wset --alias w 2>typo
check "a mistyped name comes before the missing quorum" grep 'no cluster wset: did you mean west' <(head -n 1 typo)
must "an isolation can be requested and signed" asks_and_signs isolate.pem member isolate 3
expect 0 "and submitted" 'Node 3 is isolated' q submit isolate.pem
finish
