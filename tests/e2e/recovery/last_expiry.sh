#!/bin/bash
# The after-effects of a lost node end with the last certificate that it can have signed.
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

denies() { grep -F "/sa/$1\"" api-east/*quorate-deny.json; } # account
has_notice() { q status | grep 'Node 2 (west) was removed, so no CRL'; }
held_for_hours() { # least most
	json_of ".deny_rules.held[0].until | (.[:19] + \"Z\" | fromdate) - $(date +%s) | . > $1 * 3600 and . < $2 * 3600" status
}

must "a clock" clock_make
must "an API server" api_start east
must "a trust domain" domain_new east --offline-window 2h "${kubernetes[@]}" \
	--set kubernetes.deny_policies=east/istio-system/quorate-deny
must "a second node" node_join west
must "its tokens are taken" cluster_keys west
must "both may issue offline" windows_open west
must "it certifies a pod" request "$T/till" "$(token west shop till --pod till-1 --pod-uid uid-1)" --server "$(at west)"
must "it is lost" node_kill west
must "the other recovers alone" eval 'node_stop east && q recover --alone --data east --yes && node_start east && node_wait east'

check "status says when the last certificate expires" has_notice
check "and lists the pod that has one" json_of '.unrevocable | map(.pod) == ["till-1"]' status
must "a workload is blocked" exits 4 q revoke shop/cart
must "and denied" wait_for 20 denies cart
must "and its block is lifted" q revoke shop/cart --lift
check "its rule stays for the window and one lifetime" wait_for 20 held_for_hours 25 27

clock_set $((25 * 3600))
must "25 hours pass" wait_for 30 node_ready east
check "the rule is still there" stays 1 denies cart
check "and so is the notice" has_notice
clock_set $((27 * 3600))
check "two hours later the rule has gone" wait_for 30 not denies cart
check "and so has the notice" wait_for 10 not has_notice
must "a longer lifetime is allowed" wait_for 20 q policy set --ttl-max 5d
check "which does not bring it back" not has_notice
finish
