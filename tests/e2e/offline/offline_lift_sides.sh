#!/bin/bash
# Lifts where the nodes know different things: only east writes deny rules, and each side of a
# partition has certificates and blocks of its own.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
cd "$T" || exit 1

denies() { # true|false namespace
	holds ".spec | tostring | contains(\"/ns/$2/\") == $1" <api-east/istio-system.quorate-deny.json
}

only() { # node command...: the command reaches no other
	local n others=()
	for n in "${NODES[@]}"; do [ "$n" = "$1" ] || others+=(without "$n"); done
	"${others[@]}" "${@:2}" --server "$(at "$1")"
}

# A kubectl that knows the chart's ConfigMap and east's mock API server.
kubectl_make() {
	mkdir bin && cat >bin/kubectl <<END && chmod +x bin/kubectl
#!/bin/bash
case "\$*" in
*"get configmap"*) jq -n '{data: {"node.yaml": "trust_domain: $TRUST_DOMAIN\ncluster: east\nkubernetes:\n  identity: quorate-system/quorate\n  deny_policies: [east/istio-system/quorate-deny]\n"}}' ;;
*"get authorizationpolicies"*) cat $T/api-east/istio-system.quorate-deny.json ;;
*replace*) curl -fsS --noproxy '*' --cacert $T/api-east/ca.crt -H 'authorization: Bearer token' -X PUT --data-binary @- \
	https://${ADDR[east]}:6443/apis/security.istio.io/v1/namespaces/istio-system/authorizationpolicies/quorate-deny ;;
*) exit 1 ;;
esac
END
}

must "a partition can be made" outages_make
must "east has an API server" api_start east
api=$!
must "a trust domain in east" domain_new east --offline-window 72h "${kubernetes[@]}" \
	--set kubernetes.deny_policies=east/istio-system/quorate-deny
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "both may issue offline" windows_open west
must "east certifies shop/bag" issue bag east shop bag
touch api-east/pay.refuses
must "it is revoked, and a namespace refuses the CRL" q revoke shop/bag --wait all
must "the link is cut" cut_off east west

# ---- A logged CRL that a namespace lacks ----

expect 0 "the lift keeps the rule" 'proxies still refuse it' q revoke shop/bag --lift --server "$(at east)"
check "it stays" stays 2 denies true shop
rm api-east/pay.refuses

# ---- Only west knows the certificate that needs the rule ----

must "west certifies pay/api" issue api west pay api
must "east gets its revocation" only east q revoke pay/api --out api.pem
must "west gets it apart" only west q submit api.pem
expect 0 "the lift says that the rule stays" 'proxies still refuse it' q revoke pay/api --lift --server "$(at east)"
check "and east keeps it" stays 3 denies true pay

# ---- A block that arrives after its lift ----

must "east revokes and blocks namespace web" only east q revoke --namespace web --block --out web.pem
must "both get the lift" q revoke --namespace web --lift --server "$(at east)"
must "west certifies web/app" issue app west web app
expect 1 "west refuses the old revocation" 'has been lifted' q submit web.pem --server "$(at west)"
check "and does not act on it" is_valid west app

# ---- More blocks of one name than the state keeps ----

node_stop west
for _ in {1..33}; do q revoke --namespace job --block-only >/dev/null 2>&1; done
must "one lift ends them all" q revoke --namespace job --lift
must "east certifies job/run" issue job east job run
must "a revocation has east preview its journal" q revoke other/account
check "the certificate stays valid" is_valid east job
must "west returns" node_start west
must "the link heals" heal
check "also after the merge" is_valid west job

# ---- Three nodes: a quorum lifts a block that only a journal has ----

must "south joins" node_join south
must "and may issue offline" windows_open south
must "west is cut off" cut_off west
must "the others have a quorum" wait_for 20 status_of east .quorum
must "namespace two is blocked everywhere" exits 4 q revoke --namespace two --block-only
must "and again at west" only west q revoke --namespace two --block-only
must "the others have a quorum again" wait_for 30 issue other east shop other
expect 0 "west's lift reaches the log" 'The lift is logged' q revoke --namespace two --lift --out two.pem --server "$(at west)"
must "the link heals" heal
check "the rule goes" wait_for 40 denies false two
expect 1 "the lift is not applied twice" 'already applied' q submit two.pem

# ---- A logged block whose rule the command wrote ----

must "a kubectl" kubectl_make
must "east is cut off" cut_off east
must "a typo blocks namespace both there" only east q revoke --namespace both --block-only
must "the others have a quorum" wait_for 30 issue other west shop other
PATH=$T/bin:$PATH expect 4 "they block it too" 'deny rule is written' \
	without east q revoke --namespace both --block-only --kube-context east --server "$(at west)"
expect 0 "east lifts its own block" 'still blocked at node' q revoke --namespace both --lift --server "$(at east)"
check "the rule stays" stays 3 denies true both

# ---- Another program keeps removing a rule ----

rule_is_removed() {
	jq '.spec.rules[0].from[0].source.principals |= .[:1]' api-east/istio-system.quorate-deny.json | bin/kubectl replace
}

must "namespace fight is blocked" only east q revoke --namespace fight --block-only
check "so far there is no alarm of a fight" status_of east 'all(.alarms[]; test("keeps removing") | not)'
for _ in {1..6}; do
	must "its rule is removed" wait_for 10 rule_is_removed
	must "and east writes it again" wait_for 10 denies true fight
done
check "east raises an alarm" wait_for 10 status_of east 'any(.alarms[]; test("keeps removing its rules"))'

# ---- A policy that the node cannot read ----

must "namespace late is blocked" only east q revoke --namespace late --block-only
kill "$api"
must "east notices that its API server is down" wait_for 20 status_of east '.deny_rules.state != "current"'
expect 0 "the lift does not take the rule for gone" 'cluster east may still have its deny rule' \
	q revoke --namespace late --lift --server "$(at east)"
finish
