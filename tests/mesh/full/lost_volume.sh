#!/bin/bash
# docs/runbooks/lost-volume.md with Istio as real pods: the remote's volume is deleted while a
# workload in each cluster keeps calling the other.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/full/istio_lib.sh
. "$(dirname "$0")/istio_lib.sh"
full_world_new
must "Istio's images are built" istio_images_build
two_clusters_new
two_nodes_new
two_istios_new
mkdir "$T/calls" || exit

lost_volume() { manual runbooks/lost-volume "$@"; } # text
waits_for_restore() { ours remote logs quorate-0 | grep 'operator: if this node has lost its volume, run quorate member restore remote'; }
issuer_in() { openssl x509 -in "$T/$1/chain.pem" -noout -ext authorityKeyIdentifier; } # account
served() { key_calls "$1" "$(pod_address remote desk)"; }                              # account

for c in primary remote; do must "the $c has a namespace with injection" shop_with_cart $c; done
must "every call needs a handshake" handshakes_force
must "the primary has a workload" caller_new primary cart till
must "the remote has a workload" caller_new remote till cart
must "and a server" server_new remote desk
must "they reach each other" wait_for 120 no_call_failed
for who in pen ink; do must "the remote's node certifies $who" key_from remote $who; done
check "the server accepts pen" wait_for 20 served pen

expect 0 "the tutorial has prepared both nodes" 'Every node can be restored' as_reader status
expect 0 "the dry run finds the key in the Secret" 'This seal key opens the copy' lost_volume --dry-run

volume=$(volume_of remote data-quorate-0)
must "the remote's claim and pod are deleted" lost_volume 'delete pvc'
must "and its data with them" find "$volume" -mindepth 1 -delete
check "the new pod names the command" wait_for 120 waits_for_restore
must "the primary's node goes offline" wait_for 30 is_offline primary
check "no call has failed" no_call_failed

must "the root key is out of reach" mv "$T/reader/safe" "$T/locked-away"
must "both administrators restore the node" typed_approval lost_volume $'--kube-context remote\n'
two_nodes_ready
same "it has a new ID" '[1,3]' "$(voters)"
check "the primary's node was not restarted" never_restarted primary
must "the remote's node certifies again" key_from remote jar
same "with the issuer that it had" "$(issuer_in pen)" "$(issuer_in jar)"
check "no call failed in the restore" no_call_failed

must "both revoke a certificate from before the loss" approved revoke "$(serial_of "$T/pen/chain.pem")"
check "the server refuses it by the CRL" wait_for 120 fails_with 'certificate revoked' served pen
check "and accepts another from that time" served ink
check "no call has failed since" no_call_failed
finish
