#!/bin/bash
# The commands of docs/runbooks/primary-lost.md.  The whole primary is lost three times: it
# fails and returns, it is stolen and rebuilt, and it is destroyed and rebuilt.  Each time, a
# key that its node certified is revoked by an operator who has only the role revoker.
#
# The clients are curl with a workload's key.  There are no east-west gateways: the remote
# reaches the primary's istiod at its pod's address.  The firewall is iptables in the
# primary's pods.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # variables of jq and of the reader's shell
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/mesh/remote_lib.sh
. "$(dirname "$0")/remote_lib.sh"
network_new
peers_need
world_new
till=$NET.121

in_remote() { kubectl --cache-dir "$T/reader/.kube/cache" --context remote --namespace istio-system "$@"; }

# machine.py runs the remote's node, because a recovery needs `kubectl exec`.  It does not
# replace a pod after an upgrade, so the reader's helm does.
remote_node_runs() {
	ADDR[remote]=$NET.102 NODES+=(remote)
	image_new quorate quorated usr/local/bin/quorate="$B/bin/quorate" &&
		balancer_gives remote "$NET.102" || return
	"${TIED[@]}" "$ROOT/tests/mesh/machine.py" "$T/kube/remote" "${API[remote]}" "$NET.102" \
		"$NET.103" "$T/images" "$T/pods/remote" >>"$T/log/remote" 2>&1 &
	PID[remote]=$!
	cat >>"$T/stand-ins" <<'END'
eval "plain_$(declare -f helm)"
helm() {
	plain_helm "$@" || return
	[[ $* != "upgrade quorate "*"context remote "* ]] ||
		kubectl --context remote --namespace quorate-system delete pod quorate-0
}
END
}

served() { key_calls "$1" "$till"; } # account
denied() { fails_with 'RBAC: access denied' served "$1"; }
denied_by_till() {
	on_call denied.jq "s|^kubectl.*config_dump|ip netns exec pod-$till curl -sS http://127.0.0.1:15000/config_dump|"
}
plain_text() { curl -sS --fail --max-time 5 "http://$till:8000/"; }
configures_till() { # cluster: its istiod does
	ip netns exec "pod-${ADDR[istiod-$1]}" curl -sS --fail --max-time 5 http://127.0.0.1:8080/debug/connections |
		grep 'till\.shop'
}
injects() {
	kubectl --context remote --namespace shop run probe --image=echo --dry-run=server -o json \
		--overrides '{"spec": {"serviceAccountName": "till"}}' | grep -c istio-proxy
}

# What the primary's configuration refuses, tried until $T/stop exists.
keep_trying() {
	until [ -e "$T/stop" ]; do
		if served guest || served old || plain_text; then echo served >&3; else echo refused >&3; fi
		sleep 0.5
	done 3>"$T/tries" >/dev/null 2>&1
}

# As in a power cut, no connection is closed.
primary_fails() {
	local n
	for n in primary istiod-primary; do
		filter "$n" -A OUTPUT -j DROP && node_kill "$n" || return
	done
	node_kill api-primary && wait_for 30 is_offline remote
}

standby_refuses() { # account
	must "the root key is out of reach" mv "$T/reader/safe" "$T/locked-away"
	expect 0 "the engineer revokes $1, and is told that the remote accepts it" 'remote: not yet' \
		on_call 'quorate revoke' "s/cart/$1/"
	cp "$T/said" "$T/report"
	check "the report names the runbook" grep 'standby istiod.*primary-lost.md' "$T/report"
	check "till does accept the stolen key" served "$1"
	expect 1 "without the copy, the block stops" 'absent.json.* does not exist' on_call istiod=true s/mesh.json/absent.json/
	expect 1 "before there is an istiod" NotFound in_remote get deployment istiod
	must "the engineer starts the standby" on_call istiod=true
	must "its pod runs" istiod_runs remote "$NET.112"
	expect 0 "the report says that the remote refuses $1" 'remote: by deny rule\.' \
		on_call 'remote -n istio-system rollout'
	check "the running till refuses the stolen key" wait_for 90 denied "$1"
	expect 0 "its proxy lists the account" "/sa/$1\$" denied_by_till
	check "and serves another key from the primary" served safe
	check "the standby configures till" configures_till remote
	check "there was no quorum" is_offline remote
	mv "$T/locked-away" "$T/reader/safe"
}

primary_takes_over() { # account that is revoked
	must "the remote returns to the primary" wait_for 60 on_call 'diff <'
	expect 1 "the standby's Deployment is gone" NotFound in_remote get deployment istiod
	must "its pod stops" node_stop istiod-remote
	must "and is deleted" in_remote delete pod istiod-0 --force
	must "the copy is removed" on_call istiod=false
	check "the remote has no Istio objects left" prints_nothing in_remote get istio-io -A -o name
	check "it has its webhook again" in_remote get validatingwebhookconfiguration istiod-default-validator
	check "the primary's istiod configures till" wait_for 90 configures_till primary
	check "and injects the remote's pods" wait_for 30 injects
	check "till still refuses $1" stays 2 fails_with 'access denied|certificate revoked' served "$1"
	check "and serves safe" served safe
	must "the remote's node is back" wait_for 60 is_merged remote
}

recovered() { # [option...]
	fails_with 'approval' runbook 'recover --alone' "s|--yes|& $*|" &&
		typed 'quorate sign' '/^quorate submit/,$d' &&
		runbook 'recover --alone' "s|--yes|& $* --approval order-*.pem|" && rm "$T"/reader/order-*.pem
}

primary_node_new() { # address
	rm -rf "$T/pods/primary" "$T/kube/primary"
	KUBE_OPTIONS+=("--etcd-prefix=/rebuilt-$1")
	must "an empty cluster starts" cluster_new primary
	must "it gets the chart" typed cluster=primary \
		's/in primary remote/in primary/; s/cluster=primary/&,config.stop.wait_ms=0/; /kube-context remote/,$d'
	must "its node runs, at a new address" chart_runs primary "$1"
	must "is approved" typed_approval runbook 'approve primary'
	must "and votes" wait_for 60 node_voter primary
}

primary_istiod_new() { # address
	sed -i "s/${ADDR[istiod-primary]}/$1/" "$T/reader/istiod-remote.yaml"
	must "it gets istiod" typed externalIstiod 's|istio/istiod|& --values istiod-primary.yaml|'
	must "which runs, at a new address" istiod_runs primary "$1"
	must "it gets the mesh's configuration" runbook create-remote-secret
	must "its node restarts" chart_restarts primary
}

# ---- The tutorial's mesh ----

must "a reader has the charts and images" remote_reader_new
for c in primary remote; do must "the cluster $c starts" cluster_new $c; done
must "both get the chart" typed cluster=primary 's/cluster=[a-z]*/&,config.stop.wait_ms=0/'
must "the primary's node runs" chart_runs primary "$NET.101"
must "the remote's node runs" remote_node_runs
must "the primary's starts a trust domain" typed 'quorate init'
must "the remote's is approved" typed_approval typed 'approve remote'
must "and votes" wait_for 60 node_voter remote
for who in cart mug safe guest old; do must "the primary's node certifies $who" key_from primary $who; done
remote_istiod_new
must "the remote gets Istio's remote profile" typed remotePilotAddress "2,5c address=$NET.111"
must "the remote's Services lead to their endpoints" proxy_start remote
must "istiod serves the remote" typed create-remote-secret
must "deny rules are turned on" typed denyRules
must "the primary's node restarts" chart_restarts primary
must "the remote has a namespace with injection" shop_new remote
must "till starts there" remote_workload remote till "$till"
must "it accepts plain text" wait_for 60 eval 'pod_ready remote shop/till && plain_text'
must "mTLS is required" typed_shared PeerAuthentication
must "the primary has policies, one in a namespace of its own" kubectl --context primary apply -f - <<END
{apiVersion: v1, kind: Namespace, metadata: {name: pay}}
---
{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: nobody, namespace: pay}}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: no-guest, namespace: shop}
spec: {rules: [{from: [{source: {notPrincipals: [$TRUST_DOMAIN/ns/shop/sa/guest]}}]}]}
END
on_call_new
must "the engineer revokes old" on_call 'quorate revoke' s/cart/old/
must "till refuses it" wait_for 30 fails_with 'access denied|certificate revoked' served old
must "and guest" wait_for 30 denied guest
must "and plain text" wait_for 30 fails_with 'reset by peer|Empty reply' plain_text
keep_trying &
trying=$!

must "the engineer denies cart by hand" runbook quorate-deny-manual
check "till refuses it" wait_for 30 denied cart
check "and no other" served safe
expect 0 "its proxy lists it" '/sa/cart$' denied_by_till
must "that policy is deleted" kubectl --context primary --namespace istio-system delete authorizationpolicy quorate-deny-manual
must "till serves cart again" wait_for 30 served cart

must "istiod may have its name in the remote" typed_approval runbook 'profile set'
must "the configuration is saved" runbook 'helm get values'

# ---- The primary fails, and returns ----

must "the primary fails" primary_fails
standby_refuses cart
must "a new pod is injected" remote_workload remote box "$NET.122"
check "its sidecar is ready" wait_for 60 pod_ready remote shop/box
check "it reaches till" wait_for 30 ask remote "$NET.122"
node_kill box
check "the block can be repeated" on_call istiod=true
expect 1 "saving fails without the primary" unreachable runbook 'helm get values'
check "and keeps the earlier copy" grep caAddress "$T/reader/istiod-primary.yaml"

kube_start primary
must "the primary's API server returns" wait_for 120 k primary GET /readyz
pod_start istiod-primary primary istio-system/istiod-0 "$NET.111"
must "so does its istiod, which validates deny rules" wait_for 120 curl -sS --fail --max-time 2 "http://$NET.111:8080/ready"
expect 1 "the remote does not return while the primary lacks the rule" '^> .*sa/cart' on_call 'diff <'
pod_start primary primary quorate-system/quorate-0 "$NET.101"
primary_takes_over cart
check "a CRL now lists the stolen key" wait_for 30 fails_with 'certificate revoked' served cart
expect 0 "the audit trail names the engineer" 'carol.*shop/cart' q audit --since 24h

# ---- The primary is stolen ----

# A command in the runbook's text.
inline() { # its last option
	local command
	command=$(grep -oP "\`\Kquorate [^\`]* $1(?=\`)" "$THEFT_RUNBOOK") && reader_runs "$command"
}
token_kept() {
	kubectl --context primary --namespace istio-system get secret istio-remote-secret-remote -o json |
		holds '.data.remote | @base64d' >"$T/kept"
}
as_primary() { kubectl --cache-dir "$T/reader/.kube/cache" --kubeconfig "$T/kept" "$@"; }
reads_seal_key() { as_primary get --raw /api/v1/namespaces/quorate-system/secrets/quorate-seal; }

# Its pods keep running, and reach only their own API server.
primary_cut_off() {
	local n
	for n in primary istiod-primary; do
		filter "$n" -A OUTPUT ! -o lo ! -d "${API[primary]%:*}" -j DROP || return
	done
}

must "the remote's node certifies own" key_from remote own
must "the primary has a token for the remote" token_kept
check "which reads the remote's seal key" reads_seal_key
check "and may change its ConfigMaps" as_primary auth can-i update configmaps --all-namespaces
check "and its webhooks" as_primary auth can-i patch mutatingwebhookconfigurations
timeout 120 kubectl --kubeconfig "$T/kept" get --raw '/api/v1/secrets?watch=1' >"$T/watched" 2>&1 &
watching=$!
must "a watch with that token is open, outside the firewall" wait_for 20 grep -q quorate-seal "$T/watched"

must "the firewall cuts the primary off" primary_cut_off
must "the engineer voids the token" on_call istio-reader-service-account
check "the remote's API server refuses it" wait_for 30 fails_with 'Unauthorized|must be logged in' reads_seal_key
must "the remote gets a new Secret" in_remote create secret generic later
check "the open watch still sees it, as the runbook warns" wait_for 10 grep -q '"name":"later"' "$T/watched"
kill "$watching"
check "the remote's node goes offline" wait_for 30 is_offline remote
standby_refuses mug
check "the standby does not revive the token" fails_with 'Unauthorized|must be logged in' reads_seal_key

must "two administrators recover the remote's node" recovered --revoke-issuers --passphrase-file "$T/passphrase"
must "it has a quorum" wait_for 60 is_merged remote
check "till refuses the primary's other keys too" wait_for 60 fails_with 'certificate revoked' served safe
check "and serves one from the remote" served own
check "the cluster is blocked" inline --block
must "the seal key is replaced" eval 'TUTORIAL=$ROOT/docs/how-to/seal-key.md typed previousKey "s/east/remote/; s/ --wait//"'
check "the node uses the new one" wait_for 60 grep 'seal_key_changed.*key-[0-9]' "$T/log/remote"
must "and has a quorum" wait_for 60 is_merged remote
check "the stolen node ran throughout" node_runs primary
check "and so did its istiod" ip netns exec "pod-$NET.111" curl -sS --fail --max-time 5 http://127.0.0.1:8080/ready

for n in primary istiod-primary api-primary; do node_kill $n; done
primary_node_new "$NET.104"
check "the block holds for the new cluster" fails_with blocked key_from primary early
check "until it is lifted" typed_approval inline --lift
mv "$T/safe" "$T/stolen"
for who in bag safe guest; do must "the new primary certifies $who" key_from primary $who; done
primary_istiod_new "$NET.114"
primary_takes_over mug
check "till still refuses the stolen node's keys" fails_with 'certificate revoked' served stolen
check "and the remote its token" fails_with 'Unauthorized|must be logged in' reads_seal_key

# ---- The primary is destroyed ----

must "the primary fails" primary_fails
standby_refuses bag
must "two administrators recover the remote's node" recovered
must "it has a quorum" wait_for 60 is_merged remote
primary_node_new "$NET.105"
primary_istiod_new "$NET.115"
primary_takes_over bag
check "the new primary certifies its own workloads" key_from primary new
check "which till serves" wait_for 30 served new

touch "$T/stop"
wait "$trying"
same "guest, old and plain text were refused throughout" refused "$(sort -u "$T/tries")"
same "every block of the runbook was run" "$(grep -c '^```sh$' "$THEFT_RUNBOOK")" "$(sort -u "$T/typed" | grep -cF "$THEFT_RUNBOOK")"
finish
