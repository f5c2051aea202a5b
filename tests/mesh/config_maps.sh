#!/bin/bash
# A node beside a real API server: every namespace has the roots and CRLs that
# sidecars mount, soon, as long as the node may write them, and whoever else
# writes there.  About 60 s, once the API server is built.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
peers_need
world_new

# ---- A cluster and its node ----

must "a cluster that a node may write to" cluster_for_node east
must "a node in east" domain_new east --set publish.dir="$T/publish" "${kubernetes[@]}"
must "its tokens are taken" cluster_keys east

map_of() { # namespace name
	k east GET "/api/v1/namespaces/$1/configmaps/$2"
}
content() { # namespace: both, as a pod there mounts them
	map_of "$1" istio-ca-root-cert | jq -r '.data["root-cert.pem"]'
	map_of "$1" istio-ca-crl | jq -r '.data["ca-crl.pem"]'
}
published() { # namespace: what the node publishes as files, too?
	diff <(content "$1") <(cat "$T/publish/root-cert.pem"; echo; cat "$T/publish/ca-crl.pem"; echo)
}
alarm() { # pattern
	status_of east ".alarms[] | select(test(\"$1\"))"
}
no_alarm() {
	status_of east '.alarms | length == 0'
}

for n in default kube-system quorate-system; do
	check "$n has roots and CRLs" wait_for 10 published $n
done
same "sidecars find them by their label" true \
	"$(map_of default istio-ca-crl | jq '.metadata.labels["istio.io/config"] == "true"')"
must "a namespace is made" k east POST /api/v1/namespaces '{"metadata":{"name":"shop"}}'
check "it has them within a second" wait_for 1 published shop

# ---- What changes ----

must "a workload has a certificate" request "$T/cart" "$(token east shop cart)"
must "it is revoked, and that waits for every namespace" \
	q revoke "$(identity shop cart)" --wait all
map_of shop istio-ca-crl | jq -r '.data["ca-crl.pem"]' >"$T/crls.pem"
expect 2 "its CRLs refuse it" 'certificate revoked' chain_current "$T/cart" "$T/crls.pem"

in_config_map() { # folder of a revoked workload
	map_of shop istio-ca-crl | jq -r '.data["ca-crl.pem"]' >"$T/crls.pem"
	fails_with 'certificate revoked' chain_current "$1" "$T/crls.pem"
}
must "another has a certificate" request "$T/desk" "$(token east shop desk)"
must "publish.dir goes away" mv "$T/publish" "$T/moved"
must "that workload is revoked" q revoke "$(identity shop desk)"
must "the files are not written" wait_for 10 alarm 'publish.dir is not up to date'
check "the ConfigMaps still are" wait_for 10 in_config_map "$T/desk"
must "publish.dir is back" mv "$T/moved" "$T/publish"
must "and is written" wait_for 20 published shop

# ---- Others who write ----

must "an istiod with its own CA empties the CRL" \
	k east PUT "/api/v1/namespaces/shop/configmaps/istio-ca-crl?fieldManager=pilot-discovery" \
	'{"metadata":{"name":"istio-ca-crl"},"data":{"ca-crl.pem":""}}'
check "that is put right" wait_for 2 published shop
must "and again" \
	k east PUT "/api/v1/namespaces/shop/configmaps/istio-ca-crl?fieldManager=pilot-discovery" \
	'{"metadata":{"name":"istio-ca-crl"},"data":{"ca-crl.pem":""}}'
check "the alarm says what to do" wait_for 5 alarm 'pilot-discovery.*ENABLE_CA_SERVER=false'
check "and it is put right" wait_for 5 published shop
must "somebody deletes one" k east DELETE /api/v1/namespaces/shop/configmaps/istio-ca-root-cert
check "it comes back" wait_for 2 published shop

# ---- Without its API server, or its rights ----

kill -KILL "${PID["api-east"]}"
check "the API server dies, which an alarm says" wait_for 5 alarm 'the API server'
check "the node is ready all the same" node_ready east
check "and issues" request "$T/till" "$(token east shop till)"
must "another identity is revoked" q revoke "$(identity shop till)"
kube_start east
must "the API server comes back" wait_for 60 k east GET /readyz
check "every namespace is current soon" wait_for 20 published default
check "and the alarm over" wait_for 20 alarm_over east 'the API server'

echo 'no token' >"$T/kube/east/pod/token"
node_stop east && node_start east
check "of what is no token an alarm says so" wait_for 10 alarm 'does not contain a valid service-account token'
must "there is a new one" credentials east
check "which is taken" wait_for 20 no_alarm

# Each right in turn.
bundles=/apis/certificates.k8s.io/v1/clustertrustbundles
role=/apis/rbac.authorization.k8s.io/v1/clusterroles/quorate
rights() { # jq expression that changes them
	k east GET $role | jq "$1" >"$T/role" && k east PUT $role "$(cat "$T/role")"
}
whole=$(k east GET $role | jq .rules)
lacks() { # right, jq path of its verbs
	must "without the right to $1" \
		rights "$2 -= [\"${1%% *}\"] | .rules |= map(select(.verbs != []))"
	k east DELETE /api/v1/namespaces/shop/configmaps/istio-ca-crl >/dev/null
	k east DELETE $bundles/quorate.io:workload:roots >/dev/null
	node_stop east && node_start east
	node_wait east || not_ok "the node starts"
	check "the alarm names it" wait_for 15 alarm "cannot ${1%% *} .*${1#* }"
	must "the right comes back" rights ".rules = $whole"
	check "and the alarm goes" wait_for 70 no_alarm
}
lacks "list namespaces" '.rules[0].verbs'
lacks "watch namespaces" '.rules[0].verbs'
lacks "list configmaps" '.rules[1].verbs'
lacks "watch configmaps" '.rules[1].verbs'
lacks "patch configmaps" '.rules[1].verbs'
lacks "create configmaps" '.rules[2].verbs'
lacks "patch clustertrustbundles" '.rules[4].verbs'
lacks "create clustertrustbundles" '.rules[5].verbs'
lacks "list podcertificaterequests" '.rules[8].verbs'
lacks "watch podcertificaterequests" '.rules[8].verbs'
check "every namespace is current" wait_for 10 published shop

must "a name server that does not answer" preload_make no_names
must "the node stops" node_stop east
sed -i 's/^  server: .*/  server: api.example:6443/' "$T/east/node.yaml"
LD_PRELOAD=$B/tests/no_names.so node_start east
must "one whose API server has a name starts" node_wait east
begun=$(now_ms)
must "and stops" node_stop east
check "in its time" test $(($(now_ms) - begun)) -lt 5000
finish
