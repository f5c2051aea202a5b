#!/bin/bash
# Runs a standby istiod in the remote of a primary-remote mesh (docs/runbooks/primary-lost.md).
# `quorate apply` writes this script, and what it needs, to rendered/REMOTE/standby.
#
#   standby.sh save     copy the primary's Istio objects and Helm values to a Secret in the remote
#   standby.sh check    print "current" if that Secret is, and "stale" if it is not
#   standby.sh fetch    copy them from there to saved/REMOTE, as save and start also do
#   standby.sh correct  copy saved/REMOTE back to the Secret, after you have edited those files
#   standby.sh start    load those objects into the remote, and start istiod there
#   standby.sh stop     store any edits as correct does, return to the primary's istiod, and remove the copy
#
# Each can be repeated after an error.  They need kubectl 1.31, helm and jq.  start and stop
# also need ISTIO_HOME, the directory of the installed Istio release.  If your kubectl contexts
# have other names, set PRIMARY_CONTEXT and REMOTE_CONTEXT.  With STANDBY_STATUS set, as by quorate apply,
# the exit status is 10 if check prints "stale", and 11 if edited files were copied and replaced.
set -eu -o pipefail
umask 077
primary_name=primary
remote_name=remote

primary_context=${PRIMARY_CONTEXT:-$primary_name}
remote_context=${REMOTE_CONTEXT:-$remote_name}
here=$(cd "$(dirname "$0")" && pwd)
saved=$(cd "$here/../../.." && pwd)/saved/$remote_name

outcome=0
fail() {
	echo "standby.sh: $*" >&2
	exit 1
}
primary() { kubectl --context "$primary_context" --namespace istio-system "$@"; }
remote() { kubectl --context "$remote_context" --namespace istio-system "$@"; }
store() { kubectl --context "$remote_context" --namespace quorate-system "$@"; }
values() { helm get values "$2" --kube-context "$1" --namespace istio-system --output json | jq -S .; } # context release
rules() { "$1" get authorizationpolicy quorate-deny --ignore-not-found --output 'jsonpath={.spec}'; }

# A canary upgrade leaves Istio's chart under another release name, and with a revision.
istiod_release() { # context cluster
	local names
	names=$(helm list --kube-context "$1" --namespace istio-system --deployed --failed --pending --output json |
		jq -r 'map(select(.name == "istiod" or (.chart | test("^istiod-[0-9]"))).name) | sort_by(. != "istiod", .) | join(" ")') || exit
	[ -n "$names" ] || fail "$2 has no Helm release of Istio's chart istiod in the namespace istio-system"
	[[ $names != *' '* ]] || echo "standby.sh: $2 has the releases $names, and the standby replaces only the first" >&2
	echo "${names%% *}"
}
# Sets `release`, its `revision` as Helm values, and the name `istiod` of its Deployment and Service.
find_istiod() {
	release=$(istiod_release "$remote_context" "$remote_name")
	revision=$(values "$remote_context" "$release" | jq '{revision: (.revision // ""), revisionTags: (.revisionTags // [])}')
	istiod=$(name_of_istiod <<<"$revision")
}
name_of_istiod() { jq -r '["istiod", (.revision // "" | tostring | select(. != ""))] | join("-")'; } # of Helm values

# Helm 4 otherwise refuses to change what Flux has installed.  Helm 3 has no such option.
upgrade() { # namespace release chart option...
	local force=() state
	[[ $(helm upgrade --help) != *--force-conflicts* ]] || force=(--force-conflicts)
	helm upgrade "$2" "$3" --kube-context "$remote_context" --namespace "$1" "${force[@]}" "${@:4}" >/dev/null && return
	state=$(helm status "$2" --kube-context "$remote_context" --namespace "$1" --output json | jq -r .info.status)
	[[ $state == pending-* ]] || exit 1
	fail "Helm is changing the release $2, or was killed while it did; in that case, run:" \
		"kubectl --context $remote_context --namespace $1 delete secret --selector owner=helm,name=$2,status=$state"
}
upgrade_istio() { upgrade istio-system "$1" "$ISTIO_HOME/manifests/charts/$2" "${@:3}"; } # release chart option...
# The saved values may be from before an upgrade, but the proxies look for the present revision.
upgrade_istiod() { # values-file option...
	upgrade_istio "$release" istio-control/istio-discovery --values "$1" --values <(echo "$revision") "${@:2}"
}
upgrade_node() { upgrade quorate-system quorate "$here/../../chart" --reuse-values --set "$1"; } # values

need_release() {
	helm status quorate --kube-context "$remote_context" --namespace quorate-system >/dev/null ||
		fail "a standby needs the Helm release quorate in $remote_name, and Argo CD creates none"
}

# Istio 1.27's remote profile has an Endpoints object, and Helm does not take over the one that
# Kubernetes keeps for the standby's Service.
free_endpoints() {
	grep -qrx 'kind: Endpoints' "$ISTIO_HOME/manifests/charts/istio-control/istio-discovery/templates" || return 0
	remote patch service "$istiod" --type merge --patch '{"spec": {"selector": null}}'
	remote delete endpoints "$istiod" --ignore-not-found
	remote delete endpointslices --selector \
		"kubernetes.io/service-name=$istiod,endpointslice.kubernetes.io/managed-by=endpointslice-controller.k8s.io"
}

# Helm would otherwise change the node's version too.
check_ready() {
	local runs
	need_release
	[ -d "${ISTIO_HOME-}/manifests/charts" ] ||
		fail "set ISTIO_HOME to the directory of the installed Istio release"
	runs=$(store get configmap quorate --output 'jsonpath={.metadata.labels.app\.kubernetes\.io/version}')
	grep -qx "appVersion: \"\?$runs\"\?" "$here/../../chart/Chart.yaml" ||
		fail "the node in $remote_name runs quorate $runs, but rendered/chart is another version"
	find_istiod
}

# Sets `all` to the files as they are now, and `had` to the saved ones.
collect() {
	local runs begun objects of_primary of_remote
	need_release
	find_istiod
	runs=$(remote get deployment "$istiod" --ignore-not-found --output name)
	[ -z "$runs" ] || fail "the standby runs, so the saved files stay as they are"
	# After a failed start, Helm has the primary's values for the remote's istiod.
	begun=$(helm get values quorate --kube-context "$remote_context" --namespace quorate-system --output json | jq .istiod)
	[ "$begun" != true ] || fail "the standby was partly started, so the saved files stay as they are; run $0 stop first"
	of_primary=$(istiod_release "$primary_context" "$primary_name")
	of_primary=$(values "$primary_context" "$of_primary")
	of_remote=$(values "$remote_context" "$release")
	# kubectl expands a category from its cache, which may be older than Istio's CRDs.
	primary api-resources --categories istio-io >/dev/null 2>&1 || true
	objects=$(primary get istio-io --all-namespaces --output json | jq -S -f "$here/standby.jq")
	all=$(printf '%s\n' "$of_primary" "$of_remote" "$objects" |
		jq -cSs '{"istiod-primary": .[:1], "istiod-remote": .[1:2], "mesh": .[2:]}')
	had=$(stored)
}
check() {
	collect
	if [ "$all" = "$had" ]; then echo current; else echo stale && outcome=10; fi
}

# The files can have secrets, such as API keys in an EnvoyFilter, so Git must not get them.
# In the remote, whoever is on call finds the newest ones.
save() {
	collect
	if [ "$all" = "$had" ]; then
		echo "The saved files are current."
	else
		put "$all"
	fi
	unpack "$all"
}
put() { # all-files
	gzip -9n <<<"$1" |
		store create secret generic quorate-standby --from-file saved.json.gz=/dev/stdin --dry-run=client --output json |
		store apply --server-side --force-conflicts --field-manager standby --filename - >/dev/null
	echo "Saved the files in the Secret quorate-standby of $remote_name."
}
stored() {
	local packed
	packed=$(store get secret quorate-standby --ignore-not-found --output 'jsonpath={.data.saved\.json\.gz}') || return
	[ -z "$packed" ] || base64 --decode <<<"$packed" | gzip -d
}
unpack() { # all-files
	local name kept names=(mesh istiod-primary istiod-remote)
	mkdir -p "$saved"
	echo '*' >"$saved/.gitignore"
	if is_edited && [ "$(local_files 2>/dev/null)" != "$1" ]; then
		kept=$(mktemp -d "$saved/edited-$(date -u +%Y%m%d)-XXXX")
		for name in "${names[@]}"; do
			[ ! -e "$saved/$name.json" ] || cp -p "$saved/$name.json" "$kept"
		done
		echo "Kept a copy of your edited files in $kept"
		outcome=11
	fi
	for name in "${names[@]}"; do
		jq --arg name "$name" '.[$name][]' <<<"$1" >"$saved/$name.new"
		mv "$saved/$name.new" "$saved/$name.json"
	done
	local_files >"$saved/.unedited.new"
	mv "$saved/.unedited.new" "$saved/.unedited"
}
local_files() {
	jq -cSn --slurpfile primary "$saved/istiod-primary.json" --slurpfile remote "$saved/istiod-remote.json" \
		--slurpfile mesh "$saved/mesh.json" '{"istiod-primary": $primary, "istiod-remote": $remote, "mesh": $mesh}'
}
is_edited() {
	[ -n "$(find "$saved" -maxdepth 1 -name '*.json' 2>/dev/null)" ] &&
		! { local_files | cmp -s - "$saved/.unedited"; } 2>/dev/null
}
fetch() {
	local all
	all=$(stored)
	[ -n "$all" ] || [ ! -f "$saved/mesh.json" ] ||
		fail "$remote_name has no saved files; to store those in $saved, run $0 correct"
	[ -n "$all" ] || fail "$remote_name has no saved files; quorate apply saves them while $primary_name is up"
	unpack "$all"
}

# After a theft, the saved files can have the thief's changes.  Corrections go into the Secret,
# so that they reach whoever starts the standby or rebuilds the primary.
correct() {
	store_edits
	echo "If the standby runs, load the files with: $0 start"
}
# A shell that writes to the file that it reads leaves it empty.
check_edits() { # all-files
	local name count
	for name in istiod-primary istiod-remote; do
		jq -es 'length == 1' "$saved/$name.json" >/dev/null ||
			fail "$saved/$name.json is empty or not JSON, so the Secret is unchanged"
	done
	count=$(jq '.mesh | length' <<<"${1:-null}")
	jq -es --argjson count "$count" '(length > 0 or $count == 0) and
		all(.apiVersion and .kind and .metadata.name and (.kind == "Namespace" or .metadata.namespace))' \
		"$saved/mesh.json" >/dev/null ||
		fail "$saved/mesh.json is empty or not JSON, or has an object without a kind, name or namespace," \
			"so the Secret is unchanged"
}
store_edits() {
	local all had
	had=$(stored | jq -cS .)
	check_edits "$had"
	# An object that was added by hand needs the label by which start and stop delete it.
	jq -s '{items: map(select(.kind != "Namespace"))}' "$saved/mesh.json" |
		jq -S --argjson all true -f "$here/standby.jq" >"$saved/mesh.new"
	mv "$saved/mesh.new" "$saved/mesh.json"
	all=$(local_files)
	if [ "$had" = "$all" ]; then
		echo "The Secret quorate-standby of $remote_name already has these files."
	else
		[ -z "$had" ] || cmp -s - "$saved/.unedited" <<<"$had" ||
			fail "the Secret has other files than those that were edited, and is unchanged;" \
				"run $0 fetch, which keeps a copy of your files, and make your changes again"
		put "$all"
	fi
	unpack "$all"
}

# Objects that an earlier start has loaded, and that the files no longer have, are deleted.
load_objects() {
	local gone
	[ ! -s "$saved/mesh.json" ] ||
		kubectl --context "$remote_context" apply --server-side --field-manager standby --filename "$saved/mesh.json" ||
		fail "not all objects were loaded; if one was changed in $remote_name and now conflicts," \
			"make the same change in $saved/mesh.json, run $0 correct, and run start again"
	remote api-resources --categories istio-io >/dev/null 2>&1 || true
	gone=$(remote get istio-io --all-namespaces --selector quorate.io/standby --output json |
		jq --slurpfile wanted "$saved/mesh.json" '
			def id: [.kind, .metadata.namespace, .metadata.name];
			.items[] | select(id | IN($wanted[] | id) | not)')
	[ -z "$gone" ] || kubectl --context "$remote_context" delete --ignore-not-found --filename - <<<"$gone"
}

# Deny rules are always turned on, because no CRL can list what the lost primary has certified.
# The deleted webhook leads to the primary, and only validates the remote's Istio objects.
start() {
	local identity
	check_ready
	! is_edited ||
		fail "the files in $saved were edited; to keep those changes, run $0 correct," \
			"or to set them aside, run $0 fetch; then run start again"
	fetch
	identity=$(jq -r --arg name "$remote_name" '
		((.istiodRemote.injectionPath // .istiodRemote.injectionURL // "") |
			capture("/cluster/(?<cluster>[^/]+)(/net/(?<network>[^/]+))?") // {}) as $path |
		"global.multiCluster.clusterName=\($path.cluster // .global.multiCluster.clusterName // $name)," +
		"global.network=\($path.network // .global.network // "")"' "$saved/istiod-remote.json")
	remote delete validatingwebhookconfiguration istiod-default-validator --ignore-not-found
	load_objects
	remote apply --filename "$here/istiod-tls.yaml" --filename "$here/gateway-api.yaml"
	upgrade_node istiod=true,denyRules.enabled=true
	remote wait --timeout=5m --for='jsonpath={.data.ca\.crt}' secret/istiod-tls
	remote wait --for=create authorizationpolicy/quorate-deny
	upgrade_istiod "$saved/istiod-primary.json" --set-string "$identity"
	remote rollout status "deployment/$istiod"
	echo "The standby istiod runs in $remote_name. Proxies there see only its services until you stop it."
}

# After a rebuild, the edited files have the new address.  They are stored first, because a colleague
# may repeat a refused stop.  A deny rule that only the remote has would be lost.
stop() {
	local ours theirs
	need_release
	if is_edited; then store_edits; else fetch; fi
	check_ready
	# The primary may have finished an upgrade that the remote has not, and Helm need not have installed it.
	theirs=$(istiod_release "$primary_context" "$primary_name" 2>/dev/null) &&
		theirs=$(values "$primary_context" "$theirs" | name_of_istiod) || theirs=$istiod
	primary rollout status "deployment/$theirs"
	ours=$(rules remote)
	theirs=$(rules primary)
	printf '%s\n' "${ours:-null}" "${theirs:-null}" | jq -es '
		def denied: [.rules[]?.from[]?.source.principals[]? | select(endswith("/ns/-/sa/-") | not)];
		(.[0] | denied) - (.[1] | denied) == []' >/dev/null ||
		fail "$primary_name lacks deny rules that $remote_name enforces, so the standby still runs;" \
			"$primary_name writes them when quorate status shows a quorum and quorate.yaml has deny-rules: yes"
	free_endpoints
	upgrade_istiod "$saved/istiod-remote.json"
	remote wait --timeout=5m --for=delete pod --selector app=istiod
	upgrade_node istiod=false,denyRules.enabled=false
	kubectl --context "$remote_context" delete istio-io --all-namespaces --selector quorate.io/standby
	remote delete authorizationpolicy quorate-deny quorate-deny-waypoints --ignore-not-found
	remote delete --filename "$here/istiod-tls.yaml" --filename "$here/gateway-api.yaml" --ignore-not-found
	upgrade_istio istio-base base --reuse-values
	echo "The standby has stopped, and the istiod in $primary_name serves $remote_name again."
}

case $#:${1-} in
1:save | 1:check | 1:fetch | 1:correct | 1:start | 1:stop) "$1" ;;
*)
	echo "usage: $0 save|check|fetch|correct|start|stop" >&2
	exit 2
	;;
esac
[ -z "${STANDBY_STATUS-}" ] || exit "$outcome"
