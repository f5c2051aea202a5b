#!/bin/bash
# docs/tutorials/istio.md: one administrator installs a multi-primary mesh from one file,
# and adds a witness node with one more line.
# shellcheck disable=SC2317 # functions that check and wait_for call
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
TUTORIAL=$ROOT/docs/tutorials/istio.md
NODE_ADDRESS=([east]=$NET.101 [west]=$NET.102 [south]=$NET.103)
cart=$NET.121

must "a reader has Istio's charts" eval 'istio_images && reader_new && file_reader_new'
for c in east west; do must "the cluster $c starts" cluster_new $c; done
must "the file is written" typed 'trust-domain:' "$HURRIED; s/^    image:/    config: {stop: {wait_ms: 0}}\n&/"
expect 6 "one run installs both nodes, and waits for Istio" 'install Istio in west' installing typed 'installs the nodes'
check "no approval request was written" test ! -e "$T/reader/approval.pem"
must "both get Istio" typed values/istiod.yaml
must "east sees west" remote_secret east west
must "istiod runs in east" istiod_runs east "$NET.111"
must "and in west" istiod_runs west "$NET.112"
must "revocation is enforced" wait_for 60 typed /enforce
for c in east west; do
	must "the istiod in $c serves" wait_for 60 pod_ready $c istio-system/istiod-0
	must "$c has a namespace with injection" shop_new $c
done
must "a server starts in west" workload west till till sidecar "$NET.122" \
	"quorate.quorate-system.svc=$NET.102" "istiod.istio-system.svc=$NET.112"
must "east's Services lead to their endpoints" proxy_start east
must "a client starts in east" workload east cart cart sidecar "$cart" "istiod.istio-system.svc=$NET.111"
must "it reaches the server" wait_for 90 ask east "$cart"
expect 0 "doctor finds nothing" 'matches quorate.yaml, so nothing was changed' typed 'checks the mesh'
must "the client is revoked" typed 'quorate revoke'
check "the server refuses it" wait_for 30 fails_with 'error: (403|503)' ask east "$cart"
must "a third cluster starts" cluster_new south
expect 0 "one more line adds a witness node" 'matches quorate.yaml now' installing typed 'witness: yes'
check "whose cluster is not registered" prints_no south q cluster list
check "which votes" node_voter south
must "west is blocked" q revoke --cluster west --block-only
expect 0 "a run says so, and keeps its status" '^Kept: cluster west is blocked' apply
must "the block is lifted" q revoke --cluster west --lift
must "a value is set with Helm" helm upgrade quorate "$T/reader/rendered/chart" --kube-context west --namespace quorate-system \
	--reuse-values --set maxUnavailable=0
expect 0 "a run keeps its status, but does not say that all matches" '^corp.example has what quorate.yaml states, and keeps' apply
edit '/witness: yes/d'
expect 0 "without that line, --prune removes the witness node and the value" 'matches quorate.yaml now' apply --prune
expect 6 "while its process runs, nothing matches" 'south .* its removed node still runs' apply --prune
must "no kubelet here stops it" node_stop south
edit 's/connection-limit: yes/connection-limit: no/'
must "a team has changed one of that setting's objects" kubectl --context east --namespace istio-system patch destinationrule istiod \
	--type merge --patch '{"spec": {"exportTo": ["*"]}}'
expect 0 "with a setting off, a run lists its objects and keeps its status" 'Kept: west has the objects of mesh.connection-limit' apply
expect 6 "--prune waits for their deletion" '^ +kubectl --context west .* delete .*/quorate-connection-limit$' apply --prune
must "the printed commands work" reader_runs "$(grep '^ *kubectl .* delete ' "$T/said")"
check "and leave the team's limit, with its exemptions" kubectl --context east --namespace istio-system get destinationrule istiod api-server
expect 0 "and nothing is left to do" 'matches quorate.yaml, so nothing was changed' apply
check "every block of the page was run, in its order" all_typed "$TUTORIAL" 1.
finish
