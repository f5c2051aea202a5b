#!/bin/bash
# The commands of docs/runbooks/compromised-node.md for two voters, with two signatures and a
# corporate root.  The compromised node is the recovery cluster's, and nobody can stop it.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit 1

runbook() { # text of one line
	local line
	line=$(block_of "$ROOT/docs/runbooks/compromised-node.md" --revoke-issuers | grep -e "$1") &&
		line=${line/--kube-context primary/--data primary --force --passphrase-file passphrase} &&
		bash -c "${line/order-1a2b3c4d/order-*}"
}
certifies() { # node folder cluster
	request "$T/$2" "$(token "$3" shop "$2")" --server "$(at "$1")"
}
is_refused() { # folder
	fails_with 'certificate revoked' corporate_verify "$1" primary
}

must "a corporate root" corp_new root
must "a trust domain" corp_domain_new primary root --offline-window 72h --recovery-cluster remote
must "a second node" node_join remote
for c in primary remote; do must "the $c's tokens are taken" cluster_keys $c; done
must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
must "both nodes may issue offline" windows_open remote
must "the primary's node certifies its own workload" certifies primary safe primary
must "and one of the remote" certifies primary guest remote

must "the remote's node certifies one too" certifies remote till remote
must "and the primary has logged that" wait_for 20 q cert show "$(serial till)" --server "$(at primary)"

must "the trusted node stops" node_stop primary
expect 1 "the recovery writes a request" 'approval required' runbook 'issuers --yes$'
transcript sign-recover-compromised 0 sign order-*.pem --identity bob
QUORATE_IDENTITY=$T/bob must "the second administrator signs" runbook 'quorate sign'
expect 0 "the recovery is applied, and leads to a root rotation" 'end with a rotation of the root' runbook --approval
cp said steps
check "it does not advise using the stolen node's data" no_match 'rejoin --data|journal submit' steps
node_start primary
must "the trusted node has a quorum" wait_for 30 is_merged primary
must "the compromised one still signs" wait_for 20 certifies remote forged primary
check "proxies refuse what it signs" is_refused forged
check "and accept the primary's workloads" corporate_verify safe primary
must "the trusted node notices the other" wait_for 20 alarms primary 'removed'
transcript_soon status-compromised-cut-off 0 status
must "the pod that was cut off renews" wait_for 20 certifies primary till remote
transcript_soon status-compromised-removed 0 status

must "the cluster is blocked" approved revoke --cluster remote --block
check "that revokes what its tokens got elsewhere" wait_for 15 is_refused guest
expect 1 "and they get nothing new" blocked certifies primary late remote
check "a new node joins" approved_join spare
finish
