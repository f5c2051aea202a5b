#!/bin/bash
# What `status` advises while a stolen cluster is taken out of the trust domain.  No step leads
# with letting that cluster in again, and the last one ends with a healthy verdict.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit 1

pod() { # node cluster account
	request "$T/$3" "$(token "$2" shop "$3" --pod "$3-1" --pod-uid "uid-$3")" --server "$(at "$1")"
}

follow_advice() {
	eval "$(sed -n 's/^Next: .* for good, run: quorate \([^.]*\)\..*/q_all \1/p' shown | grep .)"
}

must "a trust domain" domain_new east
must "west joins" node_join west
for n in east west; do must "$n's tokens are taken" cluster_keys $n; done
must "west's node certifies a till" wait_for 20 pod west west till
must "and east's node another pod of west" pod east west scale
must "west's node reviews its tokens" q_all cluster set west --token-check review
must "that node is removed" q member remove west --force
must "and stops" node_stop west
must "its issuer is revoked" q issuer revoke west --passphrase-file passphrase
transcript_soon status-stolen-registered 0 status
must "the advice is followed" follow_advice
check "the pod that proxies refuse needs nothing more" json_of \
	'.cut_off.pods == [] and .unrenewed[0].workloads == ["shop/scale"]' status
transcript_soon status-stolen-removed 0 status
must "the advice is followed again" follow_advice
check "which revokes the other pod" wait_for 20 is_revoked east "$T/scale"
check "nothing is left to do" wait_for 20 verdict_is healthy
finish
