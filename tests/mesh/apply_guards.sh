#!/bin/bash
# `quorate apply` beside what it must not harm: another trust domain of the same name, settings that
# an old copy of the file omits, and objects that others write to.  It reports a cluster without RBAC.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # eval expands them
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/mesh/file_lib.sh
. "$(dirname "$0")/file_lib.sh"
network_new
peers_need
world_new
NODE_ADDRESS=([east]=$NET.101)
UNPINNED='s/sha256: ".*"/sha256: ""/'

must "a reader has only the command" eval 'image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated" && reader_new && file_reader_new'
cat >"$T/reader/quorate.yaml" <<END
trust-domain: $TRUST_DOMAIN
root:
  sha256: ""
operators:
  alice: {role: admin}
  bob: {role: admin}
policy: {issuer-settle: 0s, admin-signatures: 2}
install: {values: {config: {stop: {wait_ms: 0}}}}
nodes:
  east: {istiod: yes}
mesh: {deny-rules: yes}
END
must "staging's cluster starts" cluster_new east
KUBE_OPTIONS=(--endpoint-reconciler-type=none --authorization-mode=AlwaysAllow)
must "production's starts, without RBAC" cluster_new prod
for who in alice bob; do must "$who makes a key" as $who reader_runs "quorate operator setup $who -f quorate.yaml"; done
expect 6 "staging is founded" 'must sign approval.pem' installing apply --root-key-dir "$T/safe"
cp "$T/said" "$T/founded"
check "and its RBAC is not mentioned" no_match RBAC "$T/founded"

# ---- A file without a pin ----

sign() { as bob reader_runs "quorate sign approval.pem -f quorate.yaml $*"; } # [option...]
unpinned() { with_file "$UNPINNED" "$@"; } # command...
expect 0 "bob's directory learns staging" 'matches quorate.yaml' sign
expect 1 "a file with other nodes is refused" 'none of its nodes is a member' with_file "$UNPINNED; s/east:/prod:/" apply
check "before their cluster is changed" fails_with NotFound kubectl --context prod get namespace quorate-system
expect 1 "so is a member's name in an empty cluster" 'no node is found in context prod' unpinned apply --context east=prod
must "a blank node there states the member's address" helm install quorate "$CHART" --kube-context prod --namespace quorate-system \
	--create-namespace --set "trustDomain=$TRUST_DOMAIN,cluster=east,address=$NET.101"
expect 1 "apply refuses it" 'has never run' unpinned apply --context east=prod
expect 1 "and so does the signer" 'has never run' unpinned sign --context east=prod
must "that node is uninstalled" helm uninstall quorate --kube-context prod --namespace quorate-system
expect 1 "a cluster that cannot be read shows no member" 'no root.sha256.*context nowhere' unpinned apply --context east=nowhere
expect 1 "operator setup gives staging's key to no other file" 'none of its nodes is a member' \
	with_file "$UNPINNED; s/east:/prod:/; s/alice:/erin:/; /bob:/d" reader_runs 'quorate operator setup erin -f quorate.yaml'
check "which gets no public key" test ! -e "$T/reader/keys/erin.pub"
expect 0 "staging's own file needs no pin to set up" 'knows corp.example' unpinned reader_runs 'quorate operator setup alice -f quorate.yaml'
expect 0 "or to sign" 'matches quorate.yaml' unpinned sign --yes
expect 6 "and apply pins it again" "write the root's hash" unpinned apply

# ---- An old copy of the file ----

writes_rules() { kubectl --context east --namespace quorate-system get configmap quorate -o json | holds 'tostring | test("deny_policies")'; }
rm -r "$T/reader/rendered"
expect 6 "a copy without deny-rules is told so" 'omits mesh.deny-rules, which is on for east' with_file '/^mesh:/d' apply --drop-values
check "and they stay on" writes_rules
expect 6 "an explicit no reaches the chart" 'do +east: give the chart its new values' with_file 's/deny-rules: yes/deny-rules: no/' apply --dry-run

# ---- Under GitOps, beside cert-manager's Secret ----

istio() { kubectl --context prod --namespace istio-system "$@"; }
others_objects() { istio get secret/istiod-tls namespace/istio-system -o json | holds -c '[.items[].metadata.resourceVersion]'; }
prod() { reader_runs "cd prod; quorate apply -f quorate.yaml --identity $T/prod $*"; } # [option...]
mkdir "$T/reader/prod"
echo "{trust-domain: $TRUST_DOMAIN, install: {by: gitops}, nodes: {prod: {istiod: yes}}, backup: {node: prod, size: 1Gi}}" >"$T/reader/prod/quorate.yaml"
expect 6 "with a new directory, production waits for its controller" 'let your GitOps controller sync' prod
check "apply has created what stays out of Git" istio get secret/istiod-tls
check "and the backups' claim" kubectl --context prod --namespace quorate-system get pvc/quorate-backups
must "another program replaces istiod's Secret" eval 'istio delete secret istiod-tls &&
	istio create secret tls istiod-tls --cert "$T/kube/prod/server.crt" --key "$T/kube/prod/server.key"'
must "and kubectl labels Istio's namespace" istio apply -f - <<<'{"apiVersion": "v1", "kind": "Namespace",
	"metadata": {"name": "istio-system", "labels": {"topology.istio.io/network": "one"}}}'
before=$(others_objects)
for how in --force '--server-side --force-conflicts'; do
	# shellcheck disable=SC2086 # words
	check "the base can be synced with $how" kubectl --context prod apply $how -f "$T/reader/prod/rendered/prod/base"
done
expect 6 "apply runs again" 'let your GitOps controller sync' prod
same "neither object has changed" "$before" "$(others_objects)"
annotated() { istio get "$1" -o json | holds --arg key "$2" '.metadata.annotations[$key] | test("^disabled$|Prune=false")'; } # object key
must "Flux has synced the namespace" istio label namespace/istio-system kustomize.toolkit.fluxcd.io/name=infra
must "from a manifest without our annotation" istio annotate namespace/istio-system kustomize.toolkit.fluxcd.io/prune-
must "and Argo CD the Secret" istio annotate secret/istiod-tls argocd.argoproj.io/tracking-id=infra
expect 6 "apply protects them" 'keep the GitOps controller from pruning the Namespace istio-system' prod
check "from Flux" annotated namespace/istio-system kustomize.toolkit.fluxcd.io/prune
check "and from Argo CD" annotated secret/istiod-tls argocd.argoproj.io/sync-options
before=$(others_objects)
expect 6 "apply runs once more" 'let your GitOps controller sync' prod
same "and leaves both as they are" "$before" "$(others_objects)"

values=$T/reader/prod/rendered/prod/values/quorate.yaml
printf '<<<<<<< ours\n[\n' >>"$values"
expect 6 "rendered values with a merge conflict are not taken for none" 'values/quorate.yaml cannot be read' prod
check "and stay" grep '<<<<<<<' "$values"
expect 6 "unless they are dropped" 'let your GitOps controller sync' prod --drop-values

# ---- RBAC ----

finding() { q doctor --kube-context "$1" -o json | jq -r '[.findings[] | select(.message | test("RBAC")) | "\(.check) \(.severity)"] | join(",")'; } # context
expect 6 "apply reports the cluster without RBAC" 'turn on RBAC in prod' prod --dry-run
same "so does doctor" 'rbac problem' "$(finding prod)"
same "but not the one with it" '' "$(finding east)"
viewer_new() {
	local kube=(kubectl --context east --namespace default)
	"${kube[@]}" create serviceaccount viewer && "${kube[@]}" create clusterrole viewer --verb=get,list --resource='*.*' &&
		"${kube[@]}" create clusterrolebinding viewer --clusterrole=viewer --serviceaccount=default:viewer &&
		kubectl config set-credentials viewer --token="$("${kube[@]}" create token viewer)" &&
		kubectl config set-context viewer --cluster=east --user=viewer && wait_for 10 kubectl --context viewer get namespaces
}
must "a user may only read" viewer_new
same "doctor tells them what it could not check" 'rbac-unchecked note' "$(finding viewer)"
expect 6 "and so does apply" 'Warning: whether RBAC .* could not be checked' apply --dry-run --context east=viewer
mkdir "$T/proxy"
cat >"$T/proxy/kubectl" <<END
#!/bin/bash
[[ \$* != *status.allowed* ]] || { echo 'bad gateway' >&2; exit 1; }
exec "$PEER/kubectl" "\$@"
END
chmod +x "$T/proxy/kubectl"
same "a review that fails is unknown to doctor" 'unread unknown' "$(PATH=$T/proxy:$PATH finding east)"
PATH=$T/proxy:$PATH expect 6 "and apply waits for it" 'ask +whether east enforces RBAC could not be checked: .*bad gateway' apply --dry-run
must "a binding makes the node a cluster-admin" kubectl --context east create clusterrolebinding node \
	--clusterrole=cluster-admin --serviceaccount=quorate-system:quorate
expect 6 "which --prune does not accept" 'ask +the node in east may read the Secrets of every namespace' apply --dry-run --prune
cat >"$T/proxy/kubectl" <<END
#!/bin/bash
[[ \$* == *status.allowed* ]] || exec "$PEER/kubectl" "\$@"
review=\$(cat)
[[ \$review != *quorate-system:quorate* ]] || { echo 'bad gateway' >&2; exit 1; }
exec "$PEER/kubectl" "\$@" <<<"\$review"
END
PATH=$T/proxy:$PATH expect 6 "nor if only that review fails" 'ask +whether the node in east may read .* could not be checked: .*bad gateway' apply --dry-run --prune
must "a binding gives every service account all permissions" kubectl --context east create clusterrolebinding all \
	--clusterrole=cluster-admin --group=system:serviceaccounts
check "which is as bad as no RBAC" wait_for 10 eval '[ "$(finding east)" = "rbac problem" ]'
finish
