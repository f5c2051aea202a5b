#!/bin/bash
# Nobody registers a cluster's token keys: its own node does, and again when the
# API server signs with others.  The tokens are the API server's.  About 35 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
peers_need
world_new

must "a cluster that a node may write to" cluster_for_node east --set tokenReview=true
must "a node in east" domain_new east "${kubernetes[@]}"
must "there is a pod" pod_new east shop cart

keys() { # jq expression about the keys of east
	q cluster list -o json | holds ".[] | select(.name == \"east\") | $1"
}
check "its keys are registered, by itself" wait_for 10 keys '.keys | length == 1'
must "the pod has a token" pod_token east shop cart "$T/tokens/kube"
check "which is taken" request "$T/cart" "$T/tokens/kube"
expect 0 "the audit says whose order it was" 'node 1' q audit

# ---- Other keys ----

key_changes() { # name for the old one
	disown "${PID["api-east"]}" # the shell need not tell of its death
	kill -KILL "${PID["api-east"]}"
	mv "$T/kube/east/sa.key" "$T/kube/east/sa-$1.key"
	must "the API server has another key" openssl genrsa -out "$T/kube/east/sa.key" 2048
	kube_start east
	must "and comes back" wait_for 60 k east GET /readyz
}
key_changes old
must "the pod has a new token" pod_token east shop cart "$T/tokens/kube"
check "which is taken soon" wait_for 20 request "$T/cart" "$T/tokens/kube"

# ---- Operators decide ----

must "an operator gives the keys" cluster_keys east
check "the node leaves them alone" stays 3 keys '.keys_node == 0'
must "and has it again" q cluster set-jwks east --from-node
check "which it does" wait_for 5 keys '.keys_node == 1 and (.keys | length == 2)'

# ---- A machine, which is no pod ----

must "a machine has a token" eval "k east POST /api/v1/namespaces/shop/serviceaccounts/cart/token \
	'{\"spec\":{\"audiences\":[\"istio-ca\"],\"expirationSeconds\":3600}}' |
	holds .status.token >'$T/tokens/machine'"
expect 1 "it is told what it lacks" 'vm-namespaces' request "$T/machine" "$T/tokens/machine"
must "its namespace is for machines, too" \
	q cluster set-jwks east --from-node --vm-namespaces shop
check "then it has a certificate" request "$T/machine" "$T/tokens/machine"

# ---- Tokens that the API server takes back ----

must "its API server is asked about each" \
	q cluster set-jwks east --from-node --token-check review
check "a token of a pod that runs is taken" request "$T/cart" "$T/tokens/kube"
must "the pod goes" k east DELETE '/api/v1/namespaces/shop/pods/cart-pod?gracePeriodSeconds=0'
refused() {
	! request "$T/cart" "$T/tokens/kube" >"$T/refusal" 2>&1 && grep 'its pod or service account was deleted' "$T/refusal"
}
check "then its token counts no more" wait_for 20 refused

# ---- Another key, without a quorum ----

must "tokens are checked by their signature again" q cluster set-jwks east --from-node --token-check keys
must "west joins" node_join west
must "there is an offline window" q policy set --offline-window 72h
must "west stops" node_stop west
must "east goes offline" wait_for 10 status_of east '.offline.since != null'
key_changes older
must "there is another pod" pod_new east shop till
must "with a token by the new key" pod_token east shop till "$T/tokens/kube"
check "east accepts it" wait_for 20 request "$T/till" "$T/tokens/kube" --server "$(at east)"
node_start west
check "with a quorum, the key is logged" wait_for 30 keys '.keys | length == 3'
check "and so is the certificate" wait_for 10 q cert show "$(serial_of "$T/till/chain.pem")"
finish
