#!/bin/bash
# The commands with which docs/runbooks/no-quorum.md and cluster-outage.md recover the survivor of
# two voters, with two signatures.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1

commands_of() { block_of "$ROOT/docs/runbooks/$1.md" 'recover --alone'; }
runbook() { # text of one line
	local line
	line=$(commands_of no-quorum | grep -e "$1") && line=${line/--kube-context primary/--data primary} &&
		bash -c "${line/order-1a2b3c4d/order-*}"
}

alike "both runbooks have the same commands" "$(commands_of no-quorum)" "$(commands_of cluster-outage)"
must "a trust domain" domain_new primary --offline-window 72h --recovery-cluster primary
must "a second node" node_join remote
for c in primary remote; do must "the $c's tokens are taken" cluster_keys $c; done
must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
must "both nodes may issue offline" windows_open primary
node_kill remote
must "the survivor issues offline" wait_for 20 request "$T/cart" "$(token primary shop cart)" --server "$(at primary)"

must "it stops" node_stop primary
expect 1 "the recovery writes a request" 'approval required' runbook 'yes$'
QUORATE_IDENTITY=$T/bob must "the second administrator signs" runbook 'quorate sign'
expect 0 "the recovery is applied" 'Recovery is complete' runbook --approval
rm order-*.pem
node_start primary
must "the survivor has a quorum" wait_for 30 is_merged primary
check "the log has what it issued offline" q cert show "$(serial cart)" --require-quorum
check "the lost cluster can be removed" approved cluster remove remote
finish
