#!/bin/bash
# The Helm commands of docs/how-to/upgrade.md, from 1.0.0's chart and programs: upgrade,
# rollback, upgrade and finalization in two clusters.  Helm and the API servers
# are real.  kubelet.py runs the pods, and this script stands in for the
# StatefulSet controller and the registry.  About 60 s.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
network_new
peers_need
release_need
world_new
cd "$ROOT" || exit 1 # the manual names the chart by a relative path

# ---- The registry and the StatefulSet controller ----

kube() { # cluster argument of kubectl...
	kubectl --context "$1" --namespace quorate-system "${@:2}"
}

set_holds() { # cluster jq-expression
	kube "$1" get statefulset quorate -o json | holds "$2"
}

# kubelet.py ignores tags, so each cluster has a repository of its own, which
# holds the program of the tag that its StatefulSet names.
image_pull() { # cluster
	local image build
	image=$(set_holds "$1" '.spec.template.spec.containers[0].image') || return
	case $image in
	"registry.example/$1:1.0.0") build=old ;;
	"registry.example/$1:$NEW_VERSION") build=new ;;
	*) echo "the registry has no image $image" && return 1 ;;
	esac
	image_new "$1" quorated usr/local/bin/quorated="$(program_of "$build")"
}

pod_make() { # cluster address
	image_pull "$1" && pod_of_set "$1" quorate-system/quorate &&
		pod_start "$1" "$1" quorate-system/quorate-0 "$2"
}

# This status is what `helm --wait` waits for.
set_report_ready() { # cluster
	local status
	status=$(set_holds "$1" '{status: {observedGeneration: .metadata.generation, replicas: 1,
		readyReplicas: 1, availableReplicas: 1, currentReplicas: 1, updatedReplicas: 1}}') &&
		kube "$1" patch statefulset quorate --subresource=status --type=merge -p "$status"
}

# The volume outlives the pod.
pod_replace() { # cluster
	wait_for 30 set_holds "$1" '.metadata.generation > .status.observedGeneration' &&
		node_stop "$1" && kube "$1" delete pod quorate-0 --force --grace-period=0 &&
		kube "$1" patch statefulset quorate --subresource=status --type=merge \
			-p '{"status": {"readyReplicas": 0, "availableReplicas": 0}}' &&
		pod_make "$1" "${ADDR[$1]}" && node_wait "$1"
}

# ---- The operator ----

install_1_0() { # cluster address
	cluster_new "$1" &&
		helm install quorate "$OLD/../../deploy/helm/quorate" --kube-context "$1" \
			--namespace quorate-system --create-namespace \
			--set "trustDomain=$TRUST_DOMAIN,cluster=$1,image.repository=registry.example/$1" &&
		balancer_gives "$1" "$2" && pod_make "$1" "$2" &&
		wait_for 20 eval "curl -s http://$2:9090/readyz | grep 'quorate init'"
}

# Runs the manual's own line, while the controller replaces the pod.
helm_as_documented() { # upgrade|rollback cluster
	local words helm
	read -ra words < <(grep "^helm $1 " docs/how-to/upgrade.md) || return
	"${TIED[@]}" "${words[@]/#east/$2}" &
	helm=$!
	pod_replace "$2" || return
	kill -0 "$helm" || { echo "helm did not wait for the new pod" && return 1; }
	set_report_ready "$2" && wait "$helm"
}

runs() { # cluster version
	status_of "$1" ".version == \"$2\""
}

issues() { # cluster
	wait_for 20 request "$T/fresh" "$T/tokens/cart" --server "$(at "$1")" && chain_verify "$T/fresh"
}

# ---- 1.0.0 ----

must "east has 1.0.0's chart" install_1_0 east "$NET.101"
must "so has west" install_1_0 west "$NET.102"
must "1.0.0's command creates the trust domain" with_old q init --kube-context east \
	--admin "$T/admin" --settle 0 --passphrase-file "$T/passphrase" --cheap-sealing
must "and approves west" with_old q issuer approve west --kube-context west --passphrase-file "$T/passphrase"
must "west votes" wait_for 20 node_voter west
for c in east west; do
	must "$c is ready" node_wait $c
	must "and its StatefulSet says so" set_report_ready $c
	check "it runs 1.0.0" runs $c 1.0.0
done
for account in cart till; do
	must "there is a pod $account" pod_new east shop $account
	must "with its token" pod_token east shop $account "$T/tokens/$account"
	must "and a certificate" wait_for 20 request "$T/$account" "$T/tokens/$account"
done
must "1.0.0 revokes till" with_old q revoke "$(identity shop till)" --wait all

# ---- Upgrade and rollback ----

must "helm upgrades east" helm_as_documented upgrade east
check "it runs this build" runs east "$NEW_VERSION"
check "and issues" issues east
expect 1 "west blocks finalization" 'node 2 \(west\) runs an older version' q upgrade finalize

must "helm rolls east back" helm_as_documented rollback east
check "it runs 1.0.0 again" runs east 1.0.0
check "and issues" issues east

for c in east west; do
	must "helm upgrades $c" helm_as_documented upgrade $c
	check "it runs this build" runs $c "$NEW_VERSION"
done

# ---- Finalization ----

must "no member blocks level $NEWEST_LEVEL" wait_for 10 upgrade_status '.can_finalize'
expect 0 "level 6 is still active" 'Feature level 6 is active' q upgrade status
expect 0 "the level is finalized" "Feature level $NEWEST_LEVEL is active" q upgrade finalize
for c in east west; do
	check "$c is at level $NEWEST_LEVEL" wait_for 10 level_is $c "$NEWEST_LEVEL"
	check "it issues" issues $c
	check "its CRLs list what 1.0.0 revoked" is_revoked $c "$T/till"
	check "and accept 1.0.0's other certificate" chain_current "$T/cart" "$T/till/crl.pem"
done
finish
