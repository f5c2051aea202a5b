# shellcheck shell=bash
# shellcheck disable=SC2016 # variables of jq
# shellcheck disable=SC2119,SC2120 # the scripts pass options to doctor
# tests/mesh/doctor_lib.sh -- a cluster for `quorate doctor`, and a user who runs the
# commands that it prints.  Scripts source it after tests/mesh/page.sh.
#
# The node and istiod run, and istiod injects pods and deploys gateways.  No other pod
# runs: doctor reads only objects.  `rollout` stands in for Kubernetes' controllers.

CA=quorate.quorate-system.svc:8443
ISTIOD=(--set global.hub=none --set global.tag=1.31.0 --set "global.caAddress=$CA"
	--set env.ENABLE_CA_SERVER=false --set global.multiCluster.clusterName=east
	--set "meshConfig.trustDomain=$TRUST_DOMAIN")

kube() { # namespace argument...
	kubectl --context east --namespace "$@"
}

chart() { # install|upgrade release chart namespace [option of helm...]
	env -C "$T/reader" helm "$1" "$2" "$3" --kube-context east --namespace "${@:4}"
}

istiod_set() { # option of helm...
	chart upgrade istiod istio/istiod istio-system --reuse-values "$@"
}

# Replaces the pod of a workload with one from its template.
rollout() { # namespace kind/name
	local name=${2#*/}
	kubectl --context east --namespace "$1" delete pod "$name-0" --force --ignore-not-found &&
		kubectl --context east --namespace "$1" get "$2" -o json | jq '
		(.kind == "Deployment") as $set
		| {apiVersion: "v1", kind: "Pod", spec: .spec.template.spec,
		   metadata: (.spec.template.metadata * {name: (.metadata.name + "-0"),
			labels: {"pod-template-hash": "h"}, ownerReferences: [{
				apiVersion: "apps/v1", uid: .metadata.uid, controller: true,
				kind: (if $set then "ReplicaSet" else .kind end),
				name: (.metadata.name + if $set then "-h" else "" end)}]})}' |
		kubectl --context east --namespace "$1" create -f -
}

mesh_new() { # [option of helm for istiod...]
	istio_images && reader_new && cp -r "$PEER/istio/manifests/charts/ztunnel" "$T/reader/istio" &&
		cluster_new east &&
		chart install quorate deploy/helm/quorate quorate-system --create-namespace \
			--set "trustDomain=$TRUST_DOMAIN,cluster=east" &&
		chart_runs east "$NET.101" && typed 'quorate init' /approve/d && typed 'profile set' &&
		chart install istio-base istio/base istio-system --create-namespace &&
		kube istio-system create secret generic istiod-tls &&
		kube istio-system wait --timeout=1m --for='jsonpath={.data.ca\.crt}' secret/istiod-tls &&
		chart install istiod istio/istiod istio-system "${ISTIOD[@]}" "$@"
}

istiod_serves() {
	istiod_runs east "$NET.111" && wait_for 60 pod_ready east istio-system/istiod-0
}

app_new() { # namespace name
	kube "$1" create serviceaccount default --dry-run=client -o yaml | kube "$1" apply -f - &&
		kube "$1" create deployment "$2" --image=echo && wait_for 30 rollout "$1" "deployment/$2"
}

# The report is kept in $T/report.
doctor() { # [option...]
	q doctor --kube-context east -o json "$@" >"$T/report"
}

is_clean() {
	doctor || { cat "$T/report"; return 1; }
	holds '[.findings[].check] - ["deny-rules", "plain-text", "seal-key", "restore"] == [] and all(.components[]; .revocation == "yes")' <"$T/report"
}

found() { # check pattern-of-its-message
	holds --arg check "$1" --arg text "$2" \
		'any(.findings[]; .check == $check and (.message | test($text)))' <"$T/report" ||
		{ cat "$T/report"; return 1; }
}

finds() { # check pattern-of-its-message
	exits 5 doctor && found "$@"
}

row_is() { # kind namespace name "certificates revocation"
	holds --arg row "$*" 'any(.components[];
		"\(.kind) \(.namespace) \(.name) \(.certificates) \(.revocation)" == $row)' \
		<"$T/report" || { jq -c '.components[]' "$T/report"; return 1; }
}

# Runs the commands of the last report, as they are printed, in the user's clone.
fix() { # [check]
	jq -r --arg check "${1-}" '.findings[] | select($check == "" or .check == $check)
		| .commands[]' "$T/report" | grep . >"$T/fix" || return
	cat "$T/fix"
	(
		cd "$T/reader" || exit
		# shellcheck disable=SC2317 # called by the fix
		kubectl() {
			[ "${5-} ${6-}" = "rollout status" ] || { command kubectl "$@"; return; }
			sleep 1 # istiod applies a change
			rollout "$4" "$7"
		}
		export -f kubectl rollout
		bash -e -o pipefail "$T/fix" </dev/null
	)
}

fixed() { # [check]
	fix "$@" && wait_for 20 is_clean
}
