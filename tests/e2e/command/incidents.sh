#!/bin/bash
# What on-call and the second signer read in an outage, after the loss of a node, and when its
# issuer is revoked: two clusters, two signatures, an offline window and deny rules.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
TRUST_DOMAIN=corp.example
world_new
cd "$T" || exit 1
phrase=(--passphrase-file passphrase)

pod() { # node account pod
	request "$T/$3" "$(token "$1" shop "$2" --pod "$3" --pod-uid "uid-$3")" --server "$(at "$1")"
}

denies() { # account
	q status -o json | holds '.deny_rules.state == "current"' && grep -F "/sa/$1\"" api-primary/*quorate-deny.json
}

lines_at_most() { # count command...
	"${@:2}" | tee /dev/stderr | awk -v most="$1" 'length > 80 { wide = 1 } END { exit wide || NR > most }'
}

must "the primary has an API server" api_start primary
must "a trust domain" domain_new primary --offline-window 72h "${kubernetes[@]}" \
	--set kubernetes.deny_policies=primary/istio-system/quorate-deny
must "so has the remote" api_start remote
must "the remote joins" node_join remote "${kubernetes[@]}" --set kubernetes.istiod=false
for n in primary remote; do must "$n's tokens are taken" cluster_keys $n; done
must "both may issue offline" windows_open remote
for account in cart safe; do must "the primary certifies shop/$account" pod primary $account $account-1; done
for account in web till api; do must "the remote certifies shop/$account" pod remote $account $account-1; done
must "shop/api has a second pod there" pod remote api api-9
must "a second administrator" q operator add bob --new "$T/bob"
must "an on-call revoker" q operator add carol --new "$T/carol" --role revoker
must "both administrators sign changes" q_all policy set --admin-signatures 2 --revoke-signatures 1
must "bob has seen that" as_bob audit
must "all is well" wait_for 20 verdict_is healthy

# ---- A healthy trust domain ----

transcript_soon status-healthy 0 status
COLUMNS=80 check "that fits one screen" lines_at_most 24 on_terminal status
expect 0 "--all has plain headings" 'unauthenticated +[0-9]' on_terminal status --all
check "and none of the released ones" prints_no 'WHAT ENDS|ROOM|strangers' on_terminal status --all
expect 0 "which a script still gets" '^CLIENTS +CONNECTIONS +ROOM +HELD' q status
transcript revoke-typo 4 revoke shop/saef
transcript lift-needs-approval 1 revoke shop/saef --lift --identity carol
expect 0 "its signer is told who asks" '^carol asks to lift' q sign order-*.pem --identity bob
check "and is not warned of her signature" prints_no 'does not count' q sign order-*.pem --identity bob
rm -f order-*.pem
transcript policy-needs-approval 1 policy set --admin-signatures 1 --offline-window 96h
mv order-*.pem lower.pem
transcript sign-policy 0 sign lower.pem --identity bob
expect 0 "the signed fields are there on request" 'set_policy.admin_signatures +1' on_terminal sign lower.pem --identity bob --verbose

# ---- The primary's node is down ----

node_kill primary
must "the remote is offline" wait_for 20 is_offline remote
must "and has stopped hearing the primary" wait_for 20 verdict_is degraded unreachable
transcript_soon status-outage 0 status
transcript outage-revoke-typo 0 revoke shop/crat
transcript outage-revoke 0 revoke shop/cart
expect 0 "the rows of nodes and clusters come with --verbose" 'remote: not yet' on_terminal revoke shop/cart --verbose
expect 0 "and in a pipe" 'node 1 .primary.: was not reached' q revoke shop/cart
expect 0 "a repeat is not taken for a typo" '^shop/cart is revoked' q revoke shop/cart
must "the primary returns" node_start primary
must "both have merged" heal

# ---- The remote's node is lost ----

node_kill remote
must "the primary stops" node_stop primary
recover=(recover --alone --data "$T/primary" --yes --force)
must "both sign the recovery" asks_and_signs recovery.pem "${recover[@]}"
must "the primary recovers alone" q "${recover[@]}" --approval recovery.pem
node_start primary
must "and issues" node_wait primary
must "shop/safe is revoked" q revoke shop/safe
must "and denied" wait_for 20 denies safe
OUTLASTS='^Proxies would still refuse it by its deny rule until .* the removed node 2'
lift_warns() { asks lift.pem revoke shop/safe --lift && grep "$OUTLASTS" asked; }
check "whoever asks for its lift learns that the rule stays" wait_for 20 lift_warns
expect 0 "and so does the signer" "$OUTLASTS" as_bob sign lift.pem --yes
transcript lift-held 0 submit lift.pem
check "the verdict names it" wait_for 20 verdict_is degraded 'still refuse shop/safe'
transcript_soon status-held 0 status
expect 0 "blocked shows the rule" '^The block of shop/safe is lifted, but proxies refuse it' on_terminal blocked
must "a workload of the removed node is revoked" exits 1 q revoke shop/web
must "and denied" wait_for 20 denies web
transcript revoke-of-removed-node 1 revoke shop/web

# ---- Its issuer is revoked ----

transcript issuer-revoke-dry-run 0 issuer revoke remote --dry-run
check "which changes nothing" json_of 'all(.issuers[]; .state != "revoked")' issuer list
must "the issuer's revocation is requested" asks issuer.pem issuer revoke remote "${phrase[@]}"
check "the requester is told whom it cuts off" grep '3 valid certificates would stop working: shop/api and shop/till' asked
transcript sign-issuer-revoke 0 sign issuer.pem --identity bob --yes
expect 0 "the submitter is told too" '^3 valid certificates would stop working' q submit issuer.pem
must "the held rule goes" wait_for 20 json_of '.deny_rules.held == []' status
transcript_soon status-cut-off 0 status
check "it lists the pods to restart" grep -E '^remote +shop/till +till-1' shown
must "one pod renews" request "$T/till-1" "$(token remote shop till --pod till-1 --pod-uid uid-till-1)" --server "$(at primary)"
check "then it is not listed" json_of '[.cut_off.pods[].pod] | sort == ["api-1", "api-9"]' status
must "one of two replicas restarts" request "$T/api-2" "$(token remote shop api --pod api-2)" --server "$(at primary)"
check "the other is still listed" json_of 'any(.cut_off.pods[]; .pod == "api-9") and .health.state == "degraded"' status
must "that one restarts too" request "$T/api-3" "$(token remote shop api --pod api-3)" --server "$(at primary)"
check "then none is" json_of '.cut_off.pods == []' status

# ---- What else a signer is told ----

reviews() { # pattern command...
	asks other.pem "${@:2}" && on_terminal sign other.pem --identity bob | tee /dev/stderr | grep -E -- "$1"
}

must "revocations need two signatures too" approved policy set --revoke-signatures 0
check "a typo, before it is signed" reviews 'Did you mean shop/till' revoke shop/tlil
check "that a serial's renewals go with it" reviews 'all its renewals would stop working: shop/api' revoke "$(serial api-3)"
check "that a namespace is not blocked" reviews 'This does not block new certificates' revoke --namespace shop
check "whom a block's deny rule stops" reviews 'Where deny rules are on, 3 valid' revoke --namespace shop --block-only
check "what --force overrides" reviews 'it is forced, which overrides this: .*administrators' operator remove bob --force
check "the requester's warning" reviews 'takes "all" as a name' cluster set remote --namespaces all
expect 0 "the requester is not asked to sign again" 'would add nothing' q sign other.pem
must "a namespace is blocked" approved revoke --namespace shop --block-only
expect 0 "a lift inside it says so" '^The block of shop/saef is lifted, but .* its namespace is blocked' approved revoke shop/saef --lift
finish
