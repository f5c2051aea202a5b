#!/bin/bash
# `quorate apply --prune` against values and fields that were set by hand, and a colleague who acts during a run.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # what eval and sed expand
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
NODE_ADDRESS=([east]=$NET.101 [west]=$NET.102 [south]=$NET.103)
mkdir "$T/reader" && cd "$T/reader" || exit

run() { q apply -f quorate.yaml --passphrase-file "$T/passphrase" "$@" </dev/null; }
ours() { kubectl --context "$1" --namespace quorate-system "${@:2}"; } # cluster argument...

cat >quorate.yaml <<END
trust-domain: $TRUST_DOMAIN
root: {sha256: ""}
policy: {issuer-settle: 0s}
install: {values: {config: {stop: {wait_ms: 0}}}}
nodes:
  east: {istiod: yes}
  west: {istiod: no}
END
must "the image is there" image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated"
for c in east west; do must "the cluster $c starts" cluster_new $c; done
cluster_runs east "$NET.101"
cluster_runs west "$NET.102"
expect 6 "the nodes are installed" 'install Istio in east' run
expect 6 "a file without operators does not vouch for them" 'lists no operators, so they are not compared' run --dry-run

# ---- Values that were set with Helm ----

set_by_hand() { # value
	helm upgrade quorate rendered/chart --kube-context west --namespace quorate-system --reuse-values --force-conflicts --set "$1"
}
must "a value is set with Helm" set_by_hand maxUnavailable=0
same "a run keeps it, and lists both values" 'in west, the file alone would give: Values: maxUnavailable from 0 to 1' \
	"$(run -o json 2>/dev/null | jq -r '.kept[].text')"
expect 6 "--prune resets it" '==> west: give the chart its new values, without maxUnavailable' run --prune
same "in the cluster too" 1 "$(ours west get poddisruptionbudget quorate -o 'jsonpath={.spec.maxUnavailable}')"

must "a value that places the load balancer is set with Helm" set_by_hand service.annotations.pool=a
expect 6 "--prune alone leaves it" "the node's address, volume or keys may depend: service" run --prune
same "in the cluster too" a "$(ours west get service quorate-clusters -o 'jsonpath={.metadata.annotations.pool}')"
expect 6 "with --drop-values it goes" '==> west: give the chart its new values' run --prune --drop-values

must "an upgrade by hand fails" not set_by_hand storage.size=20Gi
expect 6 "its values are not taken for the node's" '==> west: give the chart its new values' run --prune

# Someone else acts just before a run's first call of `helm upgrade`.
mkdir "$T/late"
cat >"$T/late/helm" <<END
#!/bin/bash
if [ "\$1" = upgrade ] && [ -e "$T/meanwhile" ]; then mv "$T/meanwhile" "$T/now" && bash "$T/now" >"$T/log/meanwhile" 2>&1; fi
exec "$PEER/helm" "\$@"
END
chmod +x "$T/late/helm"
echo "quorate profile set late --protocol vault --dns late.example" >"$T/meanwhile"
PATH=$T/late:$PATH expect 6 "what is added during a run is not pruned unannounced" 'other removals than this run has announced' \
	with_file 's/^  west: {/&values: {maxUnavailable: 0}, /' run --prune
expect 0 "so it is still there" late q profile list
expect 6 "the next run announces its removal" 'The clients of profile late get no more' run --prune
check "and removes it" prints_no late q profile list

balancer() { ours west get service quorate-clusters -o json | jq -c '.metadata | [.finalizers, .annotations["lb.example/id"]]'; }
must "a load balancer's controller marks the Service" ours west patch service quorate-clusters --field-manager balancer --type merge \
	--patch '{"metadata": {"finalizers": ["lb.example/cleanup"], "annotations": {"lb.example/id": "7"}}}'
must "a client-side apply has left its note" ours west annotate service quorate-clusters 'kubectl.kubernetes.io/last-applied-configuration={"kind":"Service"}'
must "and someone adds a field" ours west patch service quorate-clusters --type merge --patch '{"spec": {"loadBalancerSourceRanges": ["192.0.2.0/24"]}}'
expect 6 "--prune undoes that edit" '==> west: undo an edit by hand: Service quorate-clusters' run --prune
same "and leaves the note as it was" '{"kind":"Service"}' \
	"$(ours west get service quorate-clusters -o json | jq -r '.metadata.annotations["kubectl.kubernetes.io/last-applied-configuration"]')"
must "the installer syncs again" helm upgrade quorate rendered/chart --kube-context west --namespace quorate-system --reuse-values
same "which leaves the controller's marks" '[["lb.example/cleanup"],"7"]' "$(balancer)"

# ---- The seal key's rotation, under GitOps ----

edit 's/^install: {/&by: gitops, /; s/^  west: {/&values: {sealKey: {key: second, previousKey: key}}, /'
syncs() { helm upgrade quorate rendered/chart --kube-context "$1" --namespace quorate-system --force-conflicts --values "rendered/$1/values/quorate.yaml"; }
expect 6 "a seal key that the Secret lacks is not to be committed" 'in west has no entry second, .* before you commit rendered/' run
cp "$T/said" "$T/kept"
check "so no sync is asked for" no_match 'controller sync .* to cluster west' "$T/kept"
expect 6 "and Helm does not get it either" 'in west has no entry second' with_file 's/by: gitops, //' run
must "the key is added" ours west patch secret quorate-seal --patch "stringData: {second: '$(openssl rand -hex 32)'}"
expect 6 "then the controller may sync it" 'controller sync .* to cluster west' run
for c in west east; do must "it syncs $c" syncs $c; done
check "the node changes to that key" wait_for 60 grep 'seal_key_changed.*second' "$T/log/west"
must "the former key is deleted" ours west patch secret quorate-seal --patch 'data: {key: null}'
must "the node restarts" ours west delete pod quorate-0
check "and works without it" wait_for 90 eval 'run | grep "install Istio in east"'

# ---- An outage ----

edit 's/by: gitops, //'
expect 6 "Helm takes over again" 'install Istio in east' run --prune --drop-values
must "an object is edited in east" ours east patch networkpolicy quorate --type json --patch '[{"op": "add", "path": "/spec/ingress/-", "value": {}}]'
must "and west's node is stopped" eval 'ours west scale statefulset quorate --replicas=0 && ours west delete pod quorate-0 --ignore-not-found'
must "so there is no quorum" wait_for 60 eval 'q status -o json --server "$NET.101" | holds ".quorum == false"'
expect 1 "a run names the stopped node" 'west has been scaled to zero' run --prune
cp "$T/said" "$T/kept"
check "but prints no command that would start a stolen one" not grep -e --replicas "$T/kept"
check "and leaves the edit, which may be a repair" grep 'an edit by hand in east stays' "$T/kept"
finish
