#!/bin/bash
# After a change that hurts workloads with valid certificates, `status` names them until the harm
# has ended: a cluster that gets them no new ones, and a root rotation that was forced.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # eval expands it
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
TRUST_DOMAIN=corp.example
world_new
cd "$T" || exit 1
phrase=(--passphrase-file passphrase)

pod() { # cluster namespace account pod [option of the token...]
	request "$T/$4" "$(token "$1" "$2" "$3" --pod "$4" --pod-uid "uid-$4" "${@:5}")" --server "$(at east)"
}

must "a clock" clock_make
must "a corporate CA" corp_new corp
must "a trust domain under it" corp_domain_new east corp
must "west joins" node_join west
for n in east west; do must "$n's tokens are taken" cluster_keys $n; done
must "east has a shop" wait_for 20 pod east shop cart cart-1
must "and a ledger" pod east pay ledger ledger-1
must "west has a till" pod west shop till till-1
must "and its own node has certified a scale" request "$T/scale" "$(token west shop till --pod cart-2 --pod-uid uid-west)" --server "$(at west)"
check "all is well" wait_for 20 verdict_is healthy

# ---- Clusters ----

must "east keeps one namespace" q_all cluster set east --namespaces shop
transcript_soon status-unrenewed 0 status
check "the workload is listed" grep -E '^east +namespaces .* pay/ledger$' shown
must "east restarts" eval 'node_stop east && node_start east && node_wait east'
check "a restarted node still knows of the change" wait_for 20 verdict_is degraded pay/ledger
must "certificates get a shorter life" q_all policy set --ttl-default 1m --ttl-max 1m
must "which passes" clock_set 100
check "the longer ones are still named" wait_for 20 verdict_is degraded pay/ledger
must "they get a day again" wait_for 20 q_all policy set --ttl-default 24h --ttl-max 24h
must "the advice is followed" eval "$(sed -n 's/^Next: .* run: quorate/q_all/p' shown)"
check "that ends it" wait_for 20 verdict_is healthy

must "east gets another audience" q_all cluster set east --audience other
transcript_soon status-unproven 0 status
must "a pod has such a token" pod east shop bag bag-1 --aud other
check "which ends the doubt" wait_for 20 verdict_is healthy
must "its certificate is revoked" q_all revoke shop/bag
check "the doubt does not come back" verdict_is healthy

cat >both.yaml <<END
clusters:
  east: {namespaces: [shop]}
  west: {audience: [other]}
END
q apply -f both.yaml >applied 2>&1
check "a change of two clusters has the effect of the first" grep 'could no longer be renewed: pay/ledger\.' applied
check "and that of the second" grep 'this change may refuse: shop/till\.' applied
must "the ledger is revoked" q_all revoke pay/ledger
check "nobody needs a revoked certificate renewed" json_of 'all(.unrenewed[]; .cluster == "west")' status

expect 0 "a review may refuse tokens too" 'this change may refuse: shop/till' q cluster set west --token-check review
must "that node is removed" q member remove west --force
must "and stops" node_stop west
check "its cluster's pods are named" wait_for 20 json_of '.unrenewed | map([.cause, .workloads]) == [["no-node", ["shop/till"]]]' status
must "the cluster is removed too" q cluster remove west
check "that is the cause now" json_of '.unrenewed[0].cause == "removed"' status
must "east issues on" wait_for 20 pod east shop cart cart-2 --aud other

# ---- Targets that match nothing ----

expect 4 "a pod's name leads to its UID" '^  --pod uid-cart-2 is shop/cart in cluster east' q revoke --pod cart-2
expect 4 "and to that of its namesake" '^  --pod uid-west is shop/till in cluster west' q revoke --pod cart-2
expect 0 "nobody is told to restart pods that would get no certificate" 'Their cluster gets no certificates now' q issuer revoke west --dry-run
expect 1 "a mistyped holder" 'no issuing node: did you mean east' q issuer share --holders eats "${phrase[@]}"
must "a backup" q snapshot save backup
expect 0 "a mistyped cluster in a restore" 'in the backup: there is no cluster eats: did you mean east' \
	q snapshot restore backup --data next --cluster eats --listen "${ADDR[west]}" "${phrase[@]}"
must "a workload and its cluster are blocked" eval 'q revoke shop/none; q revoke --cluster east --block-only'
expect 0 "a lift under that block says so" 'gets no certificates in cluster east, because that cluster is blocked too' q revoke shop/none --lift
must "the cluster's block is lifted" q revoke --cluster east --lift

# ---- A forced rotation to another corporate root ----

must "another corporate CA" corp_new other
must "it certifies the next root" eval 'q root rotate --subject "CN=Mesh CA G2" --csr next.csr "${phrase[@]}" && corp_answer other next'
first=(root rotate --chain next-chain.pem --crl next-crls.pem "${phrase[@]}")
must "step 1" q "${first[@]}"
q "${first[@]}" 2>repeated
check "its repeat says only when to go on" grep '^quorate: every node publishes the roots' <(head -n 1 repeated)
expect 0 "a dry run says whom --force would hurt" 'new root: shop/cart and shop/till' q root rotate --dry-run
expect 0 "a forced step 2 says whom it hurts" 'before they could get the new root: shop/cart and shop/till' \
	q root rotate --force "${phrase[@]}"
transcript_soon status-lacks-root 0 status
must "one pod renews" wait_for 20 pod east shop cart cart-2 --aud other
check "the others are still listed" json_of '[.cut_off.pods[] | select(.cluster == "east").pod] == ["cart-1"]' status
expect 0 "their certificates are valid" '^Certificate [0-9a-f]+ of shop/cart is valid until' on_terminal cert show "$(serial cart-1)"
expect 0 "a forced step 3 leaves work for the corporate CA" 'have the corporate CA revoke' q root rotate --force "${phrase[@]}"
expect 0 "status says that a restart may not end the trust in its key" 'until the corporate CA revokes it' q status
check "now they are refused" wait_for 20 verdict_is degraded 'no longer trusted'
expect 0 "and cert show says so" 'is no longer trusted, because its root was removed' on_terminal cert show "$(serial cart-1)"

# ---- More certificates than status reads ----

must "no quota stops a flood" q policy set --quota-identity 0 --quota-cluster 0
# It reads whole pages of up to 1,000, so it may go that far beyond its limit.
must "a flood" quorate-load --server "${ADDR[east]}:8443" --root admin/root.pem --count 21100 \
	--token "$(token east shop flood --aud other)"
check "a dry run does not take its list of pods for complete" json_of .partial root rotate --dry-run
expect 0 "and says what to do instead" 'Restart every pod that is older' q root rotate --dry-run
check "status has the pods from its node, which reads all" wait_for 30 json_of '[.cut_off.pods[]?.pod] == ["cart-1"]' status
must "the flood's namespace is dropped" q cluster set east --namespaces bank
check "and the workloads from before the flood that cannot renew" wait_for 30 json_of \
	'any(.unrenewed[].workloads[]; . == "shop/cart")' status
expect 0 "an issuer's cost is still counted" '^At least [0-9]+ valid certificates would stop working: shop/flood' q issuer revoke east --dry-run
expect 4 "and a typo still finds its workload" 'Did you mean shop/flood' q revoke shop/flodo
finish
