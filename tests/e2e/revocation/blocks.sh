#!/bin/bash
# Blocks of namespaces and clusters, comments, and what a revocation cannot do (docs/how-to/revoke.md).
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain" domain_new east
must "east's tokens are taken" cluster_keys east
must "a second cluster" q apply -f - <<<'clusters: {west: {}}'
must "and west's" cluster_keys west
pay=$(token east pay web) west_pay=$(token west pay web) shop=$(token east shop cart)
must "pay has a certificate" request "$T/pay" "$pay"
must "so has shop" request "$T/shop" "$shop"

expect 0 "without --block, the command says that it blocks nothing" 'does not block new certificates; --block does' \
	q revoke --namespace pay
check "and it does" request "$T/pay" "$pay"
expect 0 "a dry run blocks nothing" '1 certificate would be revoked.*1 already' q revoke --namespace pay --block --dry-run
check "so issuance goes on" request "$T/pay" "$pay"
expect 0 "and says what it would block" 'Namespace pay would be blocked' q revoke --namespace pay --block --dry-run
expect 0 "also where it would revoke nothing" 'Namespace idle of cluster west would be blocked' \
	q revoke --namespace idle --cluster west --block --dry-run
check "and in JSON" holds '.dry_run and .blocked' < <(q revoke --namespace pay --block --dry-run -o json)

expect 0 "--block revokes and blocks" 'Namespace pay is blocked' \
	q revoke --namespace pay --block --reason keyCompromise --comment 'INC-4711 "für" <b>' --wait all
check "the certificate is revoked" holds .revoked < <(q cert show "$(serial_of "$T/pay/chain.pem")" -o json)
expect 1 "a new one is refused" 'the namespace is blocked \(keyCompromise\)' request "$T/no" "$pay"
expect 1 "also in another cluster" 'the namespace is blocked' request "$T/no" "$west_pay" --cluster west
check "another namespace is served" request "$T/shop" "$shop"
check "the block is listed with its comment" holds \
	'map([.kind, .what, .comment]) == [["namespace", "pay", "INC-4711 \"für\" <b>"]]' < <(q blocked -o json)
expect 0 "the audit trail has the revocation, its count and the comment" 'namespace pay, comment "INC-4711.*: 2 cert' q audit
expect 0 "and the block" 'blocked from new certificates \(keyCompromise\), comment "INC-4711' q audit
check "the node restarts" eval 'node_stop east && node_start east && node_wait east'
expect 1 "the block stays" 'the namespace is blocked' request "$T/no" "$pay"

must "an operator with the revoker role" q operator add oncall --new "$T/oncall" --role revoker
expect 1 "who cannot lift it" 'admin' q revoke --namespace pay --lift --identity "$T/oncall"
expect 0 "an administrator can" 'Namespace pay is no longer blocked' q revoke --namespace pay --lift --comment 'INC-4711 closed'
expect 0 "with a comment too" 'again, comment "INC-4711 closed"' q audit
check "pay is served again" request "$T/pay" "$pay"

must "also in west" request "$T/west-pay" "$west_pay" --cluster west
expect 0 "a namespace is blocked in one cluster" 'Namespace pay of cluster west is blocked' \
	q revoke --namespace pay --cluster west --block-only --identity "$T/oncall"
expect 1 "there it is refused" 'the namespace is blocked' request "$T/no" "$west_pay" --cluster west
check "and elsewhere it is served" request "$T/pay" "$pay"

expect 0 "a cluster is blocked" 'Cluster east is blocked' q revoke --cluster east --block-only
check "its certificates stay valid" holds '.revoked == null' < <(q cert show "$(serial_of "$T/shop/chain.pem")" -o json)
expect 1 "it gets no new one" 'the cluster is blocked' request "$T/no" "$shop"
check "and renews none" grep 'the cluster is blocked' <(renew "$T/no" "$T/shop" east 2>&1)
check "its node still gets its own certificate" eval 'node_stop east && node_start east && node_wait east'
expect 0 "so the block can be lifted" 'Cluster east is no longer blocked' q revoke --cluster east --lift

expect 4 "a namespace without certificates is blocked anyway" 'Check the spelling' q revoke --namespace later --block
expect 1 "which stops its first" 'the namespace is blocked' request "$T/no" "$(token east later web)"
expect 4 "--block-only says so too" 'Did you mean shop\?' q revoke --namespace shopp --block-only
check "JSON says that a block was lifted" holds '.lifted and .blocked == false' < <(q revoke --namespace shopp --lift -o json)
check "that a selection set none" holds '.blocked == false' < <(q revoke --namespace idle -o json)
check "that --block set one" holds '.blocked' < <(q revoke --namespace idle --block -o json)
check "and that a workload's revocation did" holds '.blocked' < <(q revoke idle/web -o json)
expect 2 "--block needs a namespace or cluster" 'always blocks it' q revoke shop/cart --block
expect 2 "and no issuer" 'no --profile or --issuer' q revoke --cluster east --issuer east --block
expect 2 "a block is lifted whole" 'since does not apply to --lift' q revoke --namespace later --since 1h --lift
expect 2 "a comment is short" 'longer than 200' q revoke shop/cart --comment "$(printf 'x%.0s' {1..201})"
expect 1 "and one line" 'one line' q revoke shop/cart --comment $'a\nb'

# ---- A revocation that no CRL will list ----

cd "$T" || exit 1
must "south joins" node_join south
must "and issues" request "$T/last" "$shop" --server "$(at south)"
must "it is removed" q member remove 2
must "a second administrator" q operator add bob --new "$T/bob"
must "who has to sign" q policy set --admin-signatures 2 --server "$(at east)"
q revoke "$(serial_of "$T/last/chain.pem")" --server "$(at east)" 2>"$T/said"
expect 0 "his signature completes the request" '2 of 2 signatures. Now run: quorate submit' \
	q sign order-*.pem --yes --identity "$T/bob" --server "$(at east)"
expect 1 "submit says what revoke would" 'issuer south was removed and signs no more CRLs' \
	q submit order-*.pem --server "$(at east)"
finish
