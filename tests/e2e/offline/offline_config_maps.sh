#!/bin/bash
# A CRL counts as published only once the cluster's ConfigMaps have it, and a
# deny rule stays until then.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
cd "$T" || exit 1
must "a partition can be made" outages_make

mounted_refuses() { # cluster folder: by the ConfigMap of the namespace pay
	holds '.data["ca-crl.pem"]' <"api-$1/pay.istio-ca-crl.json" >mounted.pem &&
		fails_with 'certificate revoked' chain_current "$2" mounted.pem
}

shown_as() { # folder state [position of the cluster]
	json_of ".enforcement[${3:-0}].crl.state == \"$2\"" cert show "$(serial "$1")" --server "$(at east)"
}

has_rule() { # true|false account
	holds ".spec | tostring | contains(\"/sa/$2\") == $1" <api-east/istio-system.quorate-deny.json
}

second_node() { # node cluster: with the options of the last api_start
	node_name "$1"
	q token create --cluster "$2" --out "tokens/$1" &&
		q join --token-file "tokens/$1" --data "$T/$1" --listen "${ADDR[$1]}" --no-wait "${kubernetes[@]}" &&
		node_start "$1" && node_approve "$2" && node_wait "$1" && wait_for 20 node_voter "$1"
}

must "east has an API server" api_start east
must "a trust domain in east" domain_new east --offline-window 1h "${kubernetes[@]}" \
	--set kubernetes.deny_policies=east/istio-system/quorate-deny
must "west has an API server" api_start west
must "west joins" node_join west "${kubernetes[@]}"
must "east's tokens are taken" cluster_keys east
must "both may issue offline" windows_open east
for name in prompt slow carried restarted standby; do
	must "east logs a certificate for shop/$name" issue $name east shop $name
done

# ---- Without a quorum ----

must "the link breaks" cut_off east west
check "a revocation waits for both clusters' ConfigMaps" json_of \
	'.enforcement | map(.crl.state) == ["published", "published"]' revoke shop/prompt
for cluster in east west; do check "$cluster has the CRL by then" mounted_refuses $cluster prompt; done

touch api-east/pay.slow
must "a revocation while a write in east hangs" run revoke shop/slow
check "east is not said to refuse it by CRL" shows 'east: by deny rule\.'
check "with the reason" shows 'CRL: its node has not written the newest CRLs'
check "west is" shows 'west: by CRL\.'
check "cert show agrees" shown_as slow missing
rm api-east/pay.slow
check "until the write is done" wait_for 10 shown_as slow published
check "and the ConfigMap refuses it" mounted_refuses east slow

touch api-west/pay.slow
check "a CRL that the command carries to west must be written there too" json_of \
	'.enforcement | map(.crl.state) == ["published", "missing"]' revoke shop/carried
rm api-west/pay.slow

node_kill east
node_start east
must "east restarts offline" wait_for 20 is_offline east
check "what it wrote before counts" wait_for 10 shown_as slow published
check "and so does a new CRL" json_of '.enforcement[0].crl.state == "published"' revoke shop/restarted
must "the link heals" heal

# ---- A lift while a namespace refuses the CRLs ----

for cluster in east west; do
	must "east logs a certificate for shop/in-$cluster" issue in-$cluster east shop in-$cluster
	touch api-$cluster/pay.refuses
	must "which is revoked" q revoke shop/in-$cluster
	must "and gets a rule" wait_for 10 has_rule true in-$cluster
	must "the block is lifted" q revoke shop/in-$cluster --lift
	expect 0 "a namespace in $cluster lacks the CRLs" "did not reach 1 namespace: $cluster/pay" \
		q revoke "$(serial in-$cluster)" --wait all
	check "so the rule stays" stays 4 has_rule true in-$cluster
	check "and east says why" status_of east \
		"any(.deny_rules.policies[0].held[]; test(\"a namespace in cluster $cluster lacks\"))"
	rm api-$cluster/pay.refuses
	check "the rule goes once the namespace accepts them" wait_for 40 has_rule false in-$cluster
	check "and its ConfigMap refuses the certificate" mounted_refuses $cluster in-$cluster
done

# ---- Two nodes in one cluster ----

must "west gets a second node" second_node spare west
touch api-west/pay.slow
must "a certificate is revoked while a write in west hangs" q revoke shop/standby
must "the second node has the CRL" wait_for 10 is_revoked spare standby
check "which does not make it published" stays 1 shown_as standby pending 1
rm api-west/pay.slow
check "the first node's write does" wait_for 10 shown_as standby published 1

must "all three may issue offline" windows_open east
must "west logs a certificate" issue first west shop first
must "and so does its second node" issue second spare shop second
must "all links break" cut_off east west spare
kill -STOP "${PID[east]}"
must "the first node revokes its own" without spare run revoke shop/first --server "$(at west)"
must "and writes that" wait_for 10 mounted_refuses west first
must "the second revokes its own, in as many CRLs" without west run revoke shop/second --server "$(at spare)"
check "it does not take the first node's CRLs for its own" without west json_of \
	'.enforcement[] | select(.cluster == "west") | .crl.state != "published"' \
	cert show "$(serial second)" --server "$(at spare)"
check "and names the namespace that has those" wait_for 10 without west json_of \
	'any(.enforcement[]; .crl.why | tostring | contains("west/pay other_node"))' \
	cert show "$(serial second)" --server "$(at spare)"
kill -CONT "${PID[east]}"
finish
