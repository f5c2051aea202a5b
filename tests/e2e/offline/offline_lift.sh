#!/bin/bash
# A block is lifted without a quorum: issuance, the deny rule, the other side's block, two
# signatures, and the merge.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1

denies() { # true|false namespace [account]
	holds ".spec | tostring | contains(\"/ns/$2/sa/${3:-*}\") == $1" <api-east/istio-system.quorate-deny.json
}

is_refused() { # node namespace account
	expect 1 "$1 refuses $2/$3" 'blocked|revoked' issue refused "$@"
}

blocked_are() { # JSON list of names
	json_of "map(.what) == $1" blocked "${@:2}"
}

no_alarm() { # node
	status_of "$1" '.alarms == []'
}

must "a partition can be made" outages_make
must "east has an API server" api_start east
must "a trust domain in east" domain_new east --offline-window 72h "${kubernetes[@]}" \
	--set kubernetes.deny_policies=east/istio-system/quorate-deny
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "both may issue offline" windows_open west
must "west certifies shop/cart" issue cart west shop cart
must "namespace old is blocked with a quorum" exits 4 q revoke --namespace old --block-only
must "its rule is written" wait_for 20 denies true old

# ---- West is alive, and out of reach ----

must "the link is cut" cut_off east west
must "a typo blocks namespace pay in east" without west q revoke --namespace pay --block-only
must "west, which does not know, certifies pay/during" issue during west pay during
must "the rule is written" wait_for 20 denies true pay
is_refused east pay api
expect 0 "the lift is accepted" '^Namespace pay is no longer blocked' without west run revoke --namespace pay --lift --out pay.pem
check "it says that west lacks it" shows '^Node 2 \(west\) may lack the lift'
check "the rule has gone by then" denies false pay
check "east certifies pay/api" issue api east pay api
must "west certifies pay/after" issue after west pay after
check "the saved lift is taken to west" json_of 'all(.nodes[]; .outcome == "journaled")' submit pay.pem
check "blocked lists only the other namespace" blocked_are '["old"]' --server "$(at east)"
expect 1 "a name that is not blocked is refused" 'not blocked at node' q revoke --namespace typo --lift

check "a logged block is lifted at both nodes" json_of \
	'.lifted and .logged == false and .still_blocked == false and all(.nodes[]; .in_force)' revoke --namespace old --lift
check "west certifies its namespace" issue old west old api
check "blocked lists nothing" blocked_are '[]'
must "east restarts" eval 'node_stop east && node_start east && wait_for 20 is_offline east'
check "the lifts outlast that" issue again east old api
check "and the rules stay away" stays 3 eval 'denies false old && denies false pay'

# ---- A revoked certificate that no CRL lists ----

must "shop/cart is revoked in east" without west q revoke shop/cart --out cart.pem
expect 0 "its lift says first that the rule stays" '^shop/cart gets certificates again, but proxies still refuse' \
	without west run revoke shop/cart --lift
check "and how to remove it" shows 'quorate revoke shop/cart --lift --force$'
check "the rule stays" stays 3 denies true shop cart
check "status gives the reason" status_of east '.deny_rules.policies[0].held | any(test("CRLs lack would pass"))'
expect 0 "--force removes it" 'may request certificates again' without west q revoke shop/cart --lift --force
check "the rule has gone" denies false shop cart
must "east certifies shop/cart" issue cart2 east shop cart
expect 1 "the old revocation does not pass for a new block" 'has been lifted' without west q submit cart.pem

# ---- Each side has a block of its own ----

must "east blocks namespace both" without west q revoke --namespace both --block-only
must "so does west" without east q revoke --namespace both --block-only --comment INC-2
expect 0 "a lift in east says that west still blocks it" '^Namespace both is still blocked at node 2' \
	q revoke --namespace both --lift --server "$(at east)"
is_refused west both api
must "only west blocks namespace far" without east q revoke --namespace far --block-only
expect 1 "east points there" 'node 2 \(west\) has a block; add --server' q revoke --namespace far --lift --server "$(at east)"

# ---- The merge ----

# West goes first, so that the log has its certificates when east's blocks arrive.
node_stop east
mv east.cut slow-merge
rm west.cut
QUORATE_TEST_HOLD_MERGE=$T/slow-merge "${TIED[@]}" quorated-planted --data "$T/east" >>log/east 2>&1 &
PID[east]=$!
must "west has merged" wait_for 30 is_merged west
rm slow-merge
check "no lifted rule returns during the merge" stays 6 eval 'denies false pay && denies false old && denies false shop cart'
must "both have merged" heal
check "west's blocks stand" json_of 'map([.what, .comment]) | sort == [["both", "INC-2"], ["far", null]]' blocked
check "with their rules" wait_for 20 eval 'denies true both && denies true far'
for name in during cart; do check "\"$name\", from before its lift, is revoked" wait_for 20 is_revoked east $name; done
for name in api after old again cart2; do check "\"$name\", from after its lift, is valid" is_valid east $name; done
check "the policy forgets the journals' blocks" wait_for 30 eval '! grep quorate.io/blocks api-east/istio-system.quorate-deny.json'
expect 0 "audit says of a block after its lift that it is lifted" 'namespace +pay +blocked.*already lifted' q audit
check "east has no alarm" wait_for 30 no_alarm east
must "a backup" q snapshot save backup
check "its log verifies" q log verify --all backup --root admin/root.pem
check "the report counts what the log revoked" json_of '[.. | objects | .revoked? | numbers] | max == 2' report

# ---- Two signatures ----

must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
must "bob has seen that" as_bob status
must "west certifies shop/till" issue till west shop till
node_kill west
must "east is offline" wait_for 20 is_offline east
must "shop/till is revoked" approved revoke shop/till
must "its lift needs approval" asks lift.pem revoke shop/till --lift
check "the requester learns that the rule would stay" grep 'unless you request the lift with --force' asked
expect 0 "so does the signer" 'a deny rule stays until 20' as_bob sign lift.pem
expect 1 "one signature does not lift it" '1 of the 2 signatures' q submit lift.pem
is_refused east shop till
expect 0 "two do" 'may request certificates again' approved revoke shop/till --lift --force
check "the rule has gone" denies false shop till
must "east certifies shop/till" issue till2 east shop till
must "west returns" node_start west
must "east has merged" heal
check "the old certificate is revoked" wait_for 20 is_revoked west till
check "the new one is valid" is_valid west till2
finish
