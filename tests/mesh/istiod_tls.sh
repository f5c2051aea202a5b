#!/bin/bash
# The Secret istiod-tls, on a real API server and with the chart's permissions:
# its names, its lifetime, and the alarms when it is not renewed.  Under GitOps, a
# sync leaves the manifest of deploy/istio alone, and the node refills a Secret
# that a sync has emptied.  kubectl stands in for the controller.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # peers_need gets no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
peers_need
world_new

kube() { # argument of kubectl...
	kubectl --context east --namespace istio-system "$@"
}
part() { # key of the Secret
	kube get secret istiod-tls -o json | holds ".data[\"$1\"]" | base64 -d
}
is_filled() {
	part tls.crt >"$T/istiod.pem" &&
		openssl verify -CAfile <(part ca.crt) -untrusted "$T/istiod.pem" \
			-verify_hostname istiod.istio-system.svc "$T/istiod.pem" &&
		[ "$(part tls.key | openssl pkey -pubout)" = "$(openssl x509 -in "$T/istiod.pem" -noout -pubkey)" ]
}
names_are() { # the first label of each DNS name...
	local names
	names=$(part tls.crt | openssl x509 -noout -ext subjectAltName |
		grep -oP 'DNS:\K[^.]+(?=\.istio-system\.svc)' | sort | xargs)
	echo "$names"
	[ "$names" = "$*" ]
}
lasts() { # hours
	part tls.crt | openssl x509 -noout -checkend $(($1 * 3600))
}
serial() {
	part tls.crt | openssl x509 -noout -serial
}
serial_is() { # serial
	[ "$(serial)" = "$1" ]
}
is_newer_than() { # serial
	is_filled && [ "$(serial)" != "$1" ]
}
runbook_fills() {
	awk '/^```sh/ { on = 1; next } /^```/ { on = 0 } on' "$ROOT/docs/runbooks/cluster-outage.md" >"$T/runbook" &&
		(cd "$T" && QUORATE_SERVER=$(at west) bash -e -o pipefail runbook)
}
# The response shows the Secret before the node can repair it.
sync_gives() { # file jq-expression argument of kubectl...
	kube "${@:3}" -f "$1" -o json | holds "$2"
}

must "there is a cluster" cluster_for_node east
must "with Istio's namespace" kube create namespace istio-system
must "a clock that can be set" clock_make
# shellcheck disable=SC2154 # cluster_for_node sets it
must "and a node" domain_new east "${kubernetes[@]}"
must "its service-account tokens are accepted" cluster_keys east --namespaces istio-system
must "istiod may have its name" q profile set istiod --account istio-system/istiod --dns istiod.istio-system.svc

# ---- With empty tls.crt and tls.key, which each sync restores ----

kube create secret generic istiod-tls --type=kubernetes.io/tls --from-literal=tls.crt= \
	--from-literal=tls.key= --dry-run=client -o yaml >"$T/empty.yaml"
must "a Secret of type TLS is synced" kube apply -f "$T/empty.yaml"
must "the node fills it" wait_for 20 is_filled
must "another sync empties it" sync_gives "$T/empty.yaml" '.data["tls.crt"] == ""' apply
check "the node refills it without waiting for its next periodic write" wait_for 10 is_filled

# ---- Without data, which a sync leaves alone ----

manifest=$ROOT/deploy/istio/istiod-tls.yaml
check "the manifest can be synced over a Secret of another type" kube apply --server-side --force-conflicts --dry-run=server -f "$manifest"
must "that Secret is deleted" kube delete secret istiod-tls
check "an alarm says so" wait_for 20 alarms east 'istiod-tls.*was deleted'
must "the node restarts without the Secret" eval 'node_stop east && node_start east'
check "the node still misses it" wait_for 20 alarms east 'istiod-tls.*was deleted'
must "the manifest without data is synced" kube apply -f "$manifest"
must "the node fills it" wait_for 10 is_filled
check "a client-side sync keeps the certificate" sync_gives "$manifest" '.data["tls.crt"] | length > 0' apply
check "so does a server-side sync" sync_gives "$manifest" '.data["tls.crt"] | length > 0' \
	apply --server-side --force-conflicts --field-manager gitops
check "and there is no drift to correct" kube diff -f "$manifest"
check "the node has no alarm about it" alarm_over east 'istiod-tls|[sS]ecret'

account=system:serviceaccount:quorate-system:quorate
expect 1 "the node may list no other Secrets" '^no$' kube auth can-i list secrets --as $account
expect 1 "and create none" '^no$' kube auth can-i create secrets --as $account

# ---- Its roots ----

has_roots() { # number
	[ "$(part ca.crt | grep -c BEGIN)" = "$1" ]
}

must "a root rotation begins" q root rotate --passphrase-file "$T/passphrase"
must "ca.crt gets the next root" wait_for 15 has_roots 2
must "the rotation is canceled" q root withdraw --passphrase-file "$T/passphrase"
check "ca.crt loses that root" wait_for 15 has_roots 1

# ---- Its names ----

must "the profile has only a wildcard" q profile set istiod --dns '*.istio-system.svc'
check "the Secret gets the names that istiod gives itself" wait_for 15 names_are istio-pilot istiod istiod-remote
must "a revision's account is added" q profile set istiod --account istio-system/istiod,istio-system/istiod-canary
check "the Secret gets the revision's name" wait_for 15 names_are istio-pilot istiod istiod-canary istiod-remote

must "the wildcard covers none of istiod's names" q profile set istiod --dns '*.example.com'
check "an alarm says so" wait_for 15 alarms east 'istiod-tls.*expires in.*none of istiod.s names'
must "the profile is repaired" q profile set istiod --dns istiod.istio-system.svc
check "the Secret gets only what the profile allows" wait_for 15 names_are istiod
check "and the alarm ends" wait_for 5 alarm_over east istiod-tls

check "by default it outlasts its node by days" lasts 143

# ---- Other reasons why it is not renewed ----

lasts_a_day() {
	lasts 23 && ! lasts 25
}

must "the cluster loses istio-system" q cluster set-jwks east --jwks "$T/tokens/east.jwks" --namespaces shop
must "and a new certificate is due" q policy set --istiod-ttl 0
check "an alarm gives the refusal" wait_for 30 alarms east 'istiod-tls.*may not request certificates for namespace'
must "the cluster gets istio-system back" q cluster set-jwks east --jwks "$T/tokens/east.jwks" --namespaces istio-system
check "the certificate has the lifetime of other certificates" wait_for 15 lasts_a_day
must "operators allow six days again" q policy set --istiod-ttl 6d
check "then it has those" wait_for 15 lasts 143
check "and the alarm ends" wait_for 5 alarm_over east istiod-tls
must "the profile is removed" q profile remove istiod
check "an alarm says so" wait_for 15 alarms east 'istiod-tls.*expires in.*profile istiod was removed'
must "the profile is back" q profile set istiod --account istio-system/istiod --dns istiod.istio-system.svc
check "and the alarm ends" wait_for 15 alarm_over east istiod-tls

pages() {
	[ "$(metric east 'alarms{alarm="istiod_certificate"}')" = 1 ]
}

must "the Secret is made immutable" kube patch secret istiod-tls --patch '{"immutable": true}'
must "and a new certificate is due" q policy set --istiod-ttl 143h30m
check "an alarm gives the API server's refusal" wait_for 30 alarms east 'istiod-tls.*immutable'
check "it is of the kind that pages" wait_for 5 pages
must "the Secret is replaced" kube replace --force -f "$manifest"
check "and the alarm ends" wait_for 15 alarm_over east istiod-tls

# ---- ConfigMaps from a backup ----

must "the node stops" node_stop east
kubectl --context east get configmaps --all-namespaces --selector istio.io/config -o yaml >"$T/export.yaml"
must "its ConfigMaps are restored from an export" kubectl --context east replace --force -f "$T/export.yaml"
must "with an empty Secret" kube replace --force -f "$manifest"
must "the node starts" node_start east
check "the node adopts them, and fills the Secret" wait_for 20 is_filled

must "the node stops again" node_stop east
kubectl --context east get configmaps --all-namespaces --selector istio.io/config -o json |
	jq 'del(.items[].metadata.annotations["quorate.io/roots-sum"])' >"$T/export.yaml"
must "ConfigMaps that release 1.3 wrote are restored" kubectl --context east replace --force -f "$T/export.yaml"
must "with an empty Secret again" kube replace --force -f "$manifest"
must "the node starts once more" node_start east
check "an alarm says why the Secret stays empty" wait_for 20 alarms east 'istiod-tls.*another program.*delete'
check "it pages too" wait_for 5 pages
must "the node restarts" eval 'node_stop east && node_start east'
check "the alarm is back" wait_for 20 alarms east 'istiod-tls.*another program.*delete'
must "the ConfigMaps are deleted" kubectl --context east delete -f "$T/export.yaml"
check "the node fills the Secret" wait_for 20 is_filled

# ---- While the cluster's node is down ----

must "a node outside the cluster joins" node_join west
must "and another, for a quorum" node_join south
kube get --raw /openid/v1/jwks >"$T/east.jwks"
must "the API server's tokens are accepted" q cluster set-jwks east --jwks "$T/east.jwks" --namespaces istio-system
must "istiod has a pod" pod_new east istio-system istiod
must "with the label of Istio's chart" kube label pod istiod-pod app=istiod
check "west has no alarm while east's node runs" alarm_over west istiod-tls
must "east's node stops" node_stop east
check "west tells how much time is left" wait_for 15 alarms west 'istiod-tls of cluster east expires in [56] days'
before=$(serial)
check "the runbook's commands work" runbook_fills
check "the Secret has another certificate that istiod can serve" is_newer_than "$before"
check "for as long as the policy allows workloads" lasts_a_day
before=$(serial)
must "east's node starts again" node_start east
check "and the alarm ends" wait_for 20 alarm_over west istiod-tls
must "the node fills the Secret again" wait_for 20 is_newer_than "$before"

before=$(serial)
must "six hours pass" clock_set $((6 * 3600 + 10))
check "the node renews the certificate, so that an outage finds it nearly new" wait_for 30 is_newer_than "$before"

# ---- Without a quorum ----

must "there is an offline window" q policy set --offline-window 72h
must "east knows it" wait_for 10 status_of east '.offline.window_s > 0'
for n in west south; do must "$n stops" node_stop $n; done
must "east goes offline" wait_for 10 status_of east '.offline.since != null'
before=$(serial)
must "two days have passed" clock_set $((48 * 3600))
check "the node renews the certificate offline" wait_for 30 is_newer_than "$before"
check "it ends with the CRL, before its six days are over" fails_with 'will expire' lasts 143
before=$(serial)
must "half a day passes" clock_set $((60 * 3600))
check "it is not renewed, since the next would last no longer" stays 7 serial_is "$before"
node_start west
check "with a quorum, it is" wait_for 40 is_newer_than "$before"

is_by_hand() {
	[ "$(part tls.crt)" = by-hand ]
}

must "the quorum is lost again" node_stop west
must "until the certificate has expired" clock_set $((10 * 86400))
must "which an alarm says" wait_for 40 alarms east 'istiod-tls is not being renewed and expired'
must "an operator fills the Secret" kube patch secret istiod-tls --patch '{"stringData": {"tls.crt": "by-hand"}}'
check "the node does not put its expired certificate back" stays 5 is_by_hand
finish
