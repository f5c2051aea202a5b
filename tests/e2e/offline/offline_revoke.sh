#!/bin/bash
# With an offline window, `quorate revoke` takes one envelope to every node that
# it can reach and says what happened at each; reads show what a node journaled.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/report.sh
. "$ROOT/tests/report.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
must "a partition can be made" outages_make
cd "$T" || exit 1 # approval requests are written here

events() { # jq-expression of all of them
	q log follow --once --after 0 -o json | holds -s "$1"
}

must "a trust domain in east" domain_new east
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "a second administrator" q operator add bob --new "$T/bob"
must "a workload has a certificate" issue before east shop cart
check "with the window off, the JSON of revoke is as it was" \
	exits 4 run revoke shop/none -o json
check "without rows for the nodes" file_holds "$T/out" 'has("nodes") or has("logged") | not'
must "the window is turned on" q_all policy set --offline-window 1h
must "both nodes may issue offline" wait_for 15 status_of east \
	'all(.members[]; .may_issue_until != null)'
must "another has one" issue early east shop early
check "with a quorum, revoke --wait all succeeds" run revoke shop/early --wait all --verbose
check "and reports each node" shows 'node 2 \(west\): applied it from the log'

# ---- Two nodes, and no quorum anywhere ----

touch "$T/east.cut"
must "the link is cut at both ends" cut_off west
must "east is offline too" wait_for 15 is_offline east
must "east issues" issue cart east shop cart
must "a pod's" issue pod east shop web --pod web-1 --pod-uid uid-1
must "a machine's" issue machine east shop db --pod db-1 --pod-uid uid-2 --machine worker-7
must "west issues" issue one west shop one
must "in another namespace" issue many west pay api
must "and one that stays valid" issue kept west shop kept

check "cert list shows the journal" run cert list --server "$(at east)"
check "marked as not yet logged" shows "$(serial cart | cut -c1-12) +shop/cart .* not yet logged"
check "before what is logged" json_of '.[-1].index == null and .[0].index > 0' \
	cert list --server "$(at east)"
check "cert find filters it" json_of 'map(.index == null) == [false, true]' \
	cert find shop/cart --server "$(at east)"
check "--limit keeps the newest" json_of 'map(.pod_name) == ["web-1", "db-1"]' \
	cert list --limit 2 --server "$(at east)"
check "the search's filters apply to it" json_of 'map(.index) == [null]' \
	cert list --account db --expiring 2d --server "$(at east)"
check "--after lists only the log" json_of 'length > 0 and all(.index != null)' \
	cert list --after 0 --server "$(at east)"
expect 0 "cert show finds it by a prefix" "in this node's journal, and not yet logged" \
	q cert show "$(serial cart | cut -c1-8)" --server "$(at east)"
chain_split "$T/cart"
alike "with the certificate that was handed out" "$(cat "$T/cart/leaf.pem")" \
	"$(q cert show "$(serial cart)" -o pem --server "$(at east)" 2>/dev/null | openssl x509)"

check "a workload is revoked at both nodes" run revoke shop/cart --server "$(at east)"
check "which is not called logged" shows 'journaled, but not logged'
check "west is said to refuse it" shows 'west: by CRL\.'
check "because the command has carried east's CRL there" is_revoked west "$T/cart"
for n in east west; do
	check "$n is reported" shows "\($n\): journaled it, and has stopped issuing"
	expect 1 "and has stopped" 'blocked|revoked' issue none $n shop cart
done
expect 0 "cert show does not promise that proxies have that CRL" 'mounts the CRLs can lag' q cert show "$(serial cart)" --server "$(at east)"
check "a namespace is blocked at both nodes" run revoke --namespace lab --block --comment INC-1
for n in east west; do
	expect 1 "$n has stopped issuing for it" 'the namespace is blocked' issue none $n lab api
done
expect 0 "the journaled block is listed" 'namespace +lab .*not yet logged +INC-1' q blocked
check "with --wait all the status is 1" exits 1 run revoke --pod uid-1 --wait all -o json
check "and the JSON claims nothing" file_holds "$T/out" '.index == null and .revoked == 0 and
	.logged == false and .published_everywhere == false and all(.nodes[]; .in_force)'
expect 1 "the pod gets no more" 'blocked|revoked' issue none west shop web --pod web-1 --pod-uid uid-1
check "a machine is revoked" json_of 'all(.nodes[]; .in_force)' revoke --machine worker-7 --cluster east
check "a serial that only west knows" json_of \
	'.nodes | map(.outcome) == ["refused", "journaled"] and all(.in_force | not)' revoke "$(serial one)"
expect 1 "one that nobody knows" 'nothing is revoked or journaled' q revoke "$(printf '%032d' 7)"
expect 0 "a selection is tried on the journal" '1 certificate would be revoked' \
	q revoke --namespace pay --dry-run --server "$(at west)"
expect 0 "and is said to stop renewals" 'stopped renewing what it covers; 1 certificate is' q revoke --namespace pay

until=$(status_of east '.members[] | select(.cluster == "west").may_issue_until')
check "west cannot be reached" without west run revoke shop/late
check "which is said" shows 'node 2 \(west\): was not reached'
check "with the end of its window" shows "It may issue until ${until:0:10} ${until:11:5} UTC"
must "and it does issue" issue late west shop late

expect 0 "blocked shows the journal" 'identity +shop/late .* not yet logged' q blocked --server "$(at east)"
check "only of that node" json_of 'map(select(.logged == false).kind) | sort == ["identity", "machine", "namespace", "pod"]' \
	blocked --server "$(at west)"
check "audit too, with the signer" json_of \
	'.[-1] | .index == null and .offline != null and (.by | length) == 1 and (.what | test("not yet logged"))' \
	audit --server "$(at east)"

# This kubectl wakes west, which can accept only a delivery that is still under way.
mkdir "$T/bin" && printf '#!/bin/sh\nkill -CONT %s\nexit 1\n' "${PID[west]}" >"$T/bin/kubectl"
chmod +x "$T/bin/kubectl"
PATH=$T/bin:$PATH check "--kube-context does not wait for the delivery to a silent node" wait_for 15 \
	without west fails_with '\(west\): journaled it' q revoke shop/rule --kube-context west

must "the link heals" heal
for name in before cart pod machine one many late; do
	check "the merge revokes the certificate \"$name\"" wait_for 15 is_revoked east "$T/$name"
done
check "and no other" json_of '.revoked == null and .offline != null and .index > 0' cert show "$(serial kept)"
expect 0 "cert show marks it" 'Issued offline.*logged later' q cert show "$(serial kept)"
expect 0 "and cert list" 'shop/kept .* logged' q cert list
check "audit has the envelope of both journals once" json_of \
	'map(select(.name | test("shop/sa/cart"))) | length == 1 and .[0].offline != null' audit
check "events mark the late revocations" events \
	'any(.type == "io.quorate.revocation" and .data.offline != null)'
check "and the offline certificates" events \
	"any(.data.serial == \"$(serial kept)\" and .data.offline != null and .data.revoked_at_merge == null)"

# ---- Three nodes: a quorum on one side ----

must "south joins" node_join south
must "and may issue offline" wait_for 15 status_of south 'all(.members[]; .may_issue_until != null)'
must "a workload has a certificate" issue both east shop both
must "south is cut off" cut_off south
must "the others go on" wait_for 15 issue none east shop other
must "south issues" issue both-south south shop both
must "and knows one alone" issue alone south shop alone
check "revoke at south alone reaches the log too" run revoke shop/both --server "$(at south)"
check "which revokes what it has" shows 'shop/both: 1 certificate is revoked'
check "east applied it" shows 'node 1 \(east\): applied it from the log'
check "south journaled it" shows 'node 3 \(south\): journaled it, and has stopped'
check "east has south's CRL" is_revoked east "$T/both-south"
check "and south the one that east has logged" is_revoked south "$T/both"
expect 1 "south has stopped" 'blocked|revoked' issue none south shop both
must "the block is lifted on the side with the quorum" q revoke shop/both --lift
check "a serial that the log lacks goes to the journal" json_of \
	'.logged == false and .nodes[2].outcome == "journaled"' revoke "$(serial alone)"
check "--wait all fails while south is not reached" exits 1 without south run revoke shop/gone --wait all
check "and says until when it may issue" shows 'It may issue until 20'
must "south does issue" issue gone south shop gone
check "a revocation is saved while south is not reached" \
	exits 4 without south run revoke shop/carried --out "$T/carried.pem"
check "submitting it again takes it to south" json_of \
	'.logged and (.nodes | map(.outcome)) == ["logged", "logged", "journaled"]' submit "$T/carried.pem"
must "it is lifted too" q revoke shop/carried --lift
check "a further repeat fails" exits 1 run submit "$T/carried.pem"
check "and south, which got the lift, refuses it" shows 'node 3 \(south\): did not accept it: .*has been lifted'
check "from south's side, the others may have a quorum" without east without west json_of \
	'.nodes | map(.may_have_quorum) == [true, true, false] and all(.may_issue_until == null)' \
	revoke shop/far --server "$(at south)"

must "the link heals" heal
check "revoke on both sides, lift, heal: it stays lifted" json_of \
	'any(.what | endswith("/far")) and all(.what | test("/(both|carried)$") | not)' blocked
check "so south issues again" issue again south shop both
for name in both-south alone gone; do
	check "the merge revokes the certificate \"$name\"" wait_for 15 is_revoked east "$T/$name"
done
check "the audit trail says that the merge did" events \
	"any(.data.serial == \"$(serial gone)\" and .data.revoked_at_merge == true and
	     (.data.message | test(\"revoked at the merge\")))"
check "a report counts what the merges revoked" report_counts_revoked
check "each revoked certificate names who revoked it" holds 'all(.revoked == null or .revoked.by != null)' \
	< <(q cert list --revoked --all -o json)

# ---- Two signatures, without a quorum ----

must "revocations need two signatures" q_all policy set --admin-signatures 2
must "south is cut off" cut_off south
must "and west" cut_off west
must "and so east" wait_for 15 is_offline east
expect 1 "one signature is not enough" 'approval required' q revoke shop/two
order=$(echo order-*.pem)
expect 1 "nor do the nodes accept it" 'nothing is revoked or journaled: .*signatures' q submit "$order"
check "the second administrator signs" q sign "$order" --yes --identity "$T/bob" --server "$(at east)"
check "and it is journaled everywhere" json_of \
	'.logged == false and (.nodes | length == 3 and all(.in_force))' submit "$order"
expect 1 "so nothing is issued" 'blocked|revoked' issue none west shop two

# ---- A journal of several pages ----

must "west issues many" quorate-load --server "${ADDR[west]}:8443" --root "$T/admin/root.pem" \
	--token "$(token east bulk one)" --count 2100
q cert find bulk/one --all --server "$(at west)" -o json >"$T/all" 2>/dev/null
check "cert find --all lists each once" file_holds "$T/all" \
	'length == 2100 and (map(.serial) | unique | length) == 2100'
for limit in 100 1000; do
	alike "--limit $limit lists the newest" "$(jq -c ".[-$limit:] | map(.serial)" "$T/all")" \
		"$(q cert list --limit $limit --server "$(at west)" -o json 2>/dev/null | jq -c 'map(.serial)')"
done
finish
