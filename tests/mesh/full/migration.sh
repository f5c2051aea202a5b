#!/bin/bash
# A primary-remote mesh of real pods moves from istiod's CA to quorate by `quorate migrate
# plan`, and back by docs/how-to/uninstall.md.  Both CAs are under the corporate root.
# Meanwhile a workload in each cluster keeps calling the other.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/full/istio_lib.sh
. "$(dirname "$0")/istio_lib.sh"
# shellcheck source=tests/mesh/migrate_steps_lib.sh
. "$ROOT/tests/mesh/migrate_steps_lib.sh"
full_world_new
must "Istio's images are built" istio_images_build
two_clusters_new
cd "$T/reader" && mkdir "$T/calls" || exit
PLAN=(--kube-context primary --remote-context remote)
declare -A APP=([primary]=cart [remote]=till)

restarts() { # cluster namespace deployment
	kubectl --context "$1" --namespace "$2" rollout restart "deployment/$3" &&
		kubectl --context "$1" --namespace "$2" rollout status --timeout=120s "deployment/$3"
}
workloads_restart() {
	local c
	for c in primary remote; do must "the $c's workload restarts" restarts $c shop "${APP[$c]}"; done
}

# istiod knows every proxy, as `istioctl proxy-status` would show.  One that dials the old
# istiod as it stops gets no answer, and waits 20 s before it backs off and dials again.
proxies_connected() {
	local c
	istios primary exec deployment/istiod -- pilot-discovery request GET /debug/syncz |
		holds '.[].proxy' >"$T/connected" || return
	for c in primary remote; do
		k "$c" GET /api/v1/pods | holds '.items[] | select(.metadata.deletionTimestamp == null)
			| select(any(.spec | .containers[], .initContainers[]?; .name == "istio-proxy"))
			| .metadata | .name + "." + .namespace' || return
	done >"$T/proxies"
	no_match -vxFf "$T/connected" "$T/proxies"
}

quorate() {
	[ "$1" != root ] || set -- "$@" --passphrase-file "$T/passphrase"
	command quorate "$@"
}
approved_step() { # number what-it-does
	must "step $1 is next" wait_for 120 next_is "$1"
	must "$2" typed_approval follow "$1"
}
notes() { file_holds "$T/plan" '.notes | join("\n")'; }
doctor() { quorate doctor --kube-context "$1" --assume-version "$(<"$PEER/istio/VERSION")"; }
cart_proxy() { kubectl --context primary --namespace shop "$1" deployment/cart -c istio-proxy "${@:2}"; }
crl_refuses_bag() { fails_with 503 pod_calls remote bag cart && cart_proxy logs | grep 'certificate revoked'; }

uninstall() { # text [what sed changes in it]
	manual how-to/uninstall "$1" "${2-}; 1i $(block_of "$ROOT/docs/how-to/uninstall.md" clusters= | paste -sd ' ')"
}

# ---- A mesh without quorate ----

must "the company signs a CA for istiod" corporate_ca old
two_istios_install '/caAddress\|ENABLE_CA_SERVER/d; s/--values .*//; /istiod-tls \\/,/secret.istiod-tls/c \
	kubectl -n istio-system create secret generic cacerts --from-file={ca-cert,ca-key,root-cert,cert-chain}.pem'
must "mTLS is required" typed_shared PeerAuthentication
for c in primary remote; do must "the $c has a namespace with injection" shop_with_cart $c; done
must "every call needs a handshake" handshakes_force
must "the primary has a workload" caller_new primary cart till
must "the remote has a workload" caller_new remote till cart
must "they reach each other" wait_for 120 no_call_failed

# ---- The migration ----

must "step 1 is next" next_is 1
for text in sealKey.secretName 'corporate root, two signatures' 'set an offline window' 'under the same root'; do
	expect 0 "a note says \"$text\"" "$text" notes
done
two_nodes_new
approved_step 3 "istiod's CA is imported without a corporate key"
same "the tutorial's step 1 has settled every note but the one for step 7" "step 7 brings CRLs" "$(notes | cut -d, -f1)"
step 4 "new pods ask quorate"
must "istiod rolls out with quorate's address" istios primary rollout status --timeout=120s deployment/istiod
must "the proxies reconnect to it" wait_for 120 proxies_connected
step 5 "the workloads and gateways restart"
approved_step 6 "istiod may have its name"
step 6 "istiod's CA is turned off"
# Running pods have the corporate root already, so step 7 need not wait for the kubelets.
approved_step 7 "the old CA is withdrawn"
for c in primary remote; do check "the $c has the corporate root, and five CRLs" wait_for 60 published $c 1 5; done
check "nothing is left to do" plan '.steps | all(.state == "done")'
check "no call failed in the migration" no_call_failed

# ---- Revocation ----

expect 5 "quorate doctor finds a gateway without CRLs" crl-mount doctor remote
for c in primary remote; do
	must "the $c's gateway mounts them" manual how-to/migrate-from-istiod gateway.yaml "s/primary/$c/"
done
revocation_enforce
must "the old key is deleted" istios primary delete secret cacerts
must "another workload starts in the remote" server_new remote bag
must "it reaches the primary" wait_for 30 pod_calls remote bag cart
must "the primary's proxy logs its handshakes" cart_proxy exec -- pilot-agent request POST 'logging?connection=debug'
expect 0 "both administrators revoke the workload" 'primary(, remote)?: by deny rule' approved revoke shop/bag
check "it is refused" wait_for 20 fails_with '403|503' pod_calls remote bag cart
check "the CRL reaches a proxy that started during the migration" wait_for 120 crl_refuses_bag
must "the revoked workload is removed" kubectl --context remote --namespace shop delete pod bag --now
for c in primary remote; do check "quorate doctor finds no problem in the $c" wait_for 60 doctor $c; done
check "no other call failed" no_call_failed

# ---- The way back ----

must "the company signs another CA for istiod" corporate_ca new
must "both administrators import it" typed_approval uninstall 'root import' "s#root import#& --passphrase-file $T/passphrase#"
workloads_restart
must "the additions to Istio are removed" uninstall revocation.yaml
for c in primary remote; do must "the $c's gateway drops the CRLs" uninstall istio-eastwestgateway "s/primary/$c/"; done
must "istiod's CA is turned on" uninstall ENABLE_CA_SERVER=true
must "istiod rolls out" istios primary rollout status --timeout=120s deployment/istiod
must "the proxies reconnect" wait_for 120 proxies_connected
expect 0 "the page's query lists pods that use quorate" '^shop/till-' uninstall 'get pods'
workloads_restart
for c in primary remote; do must "the $c's gateway restarts" restarts $c istio-system istio-eastwestgateway; done
must "the query lists no pod" wait_for 60 prints_nothing uninstall 'get pods'
must "the chart is uninstalled" uninstall 'helm uninstall'
must "istiod gets its own certificate" uninstall 'delete secret istiod-tls'
must "quorate's roots are deleted" uninstall clustertrustbundle
for c in primary remote; do check "the $c has istiod's root, and no CRL" wait_for 60 roots_are_istiods $c; done
workloads_restart
check "no call failed on the way back" no_call_failed
finish
