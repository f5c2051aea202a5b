#!/bin/bash
# quorate issuer suspend without a quorum, with two clusters, two signatures and a corporate root.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # eval expands it
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
TRUST_DOMAIN=corp.example
world_new
cd "$T" || exit 1

must "partitions" outages_make
must "a corporate root" corp_new root
must "a trust domain" corp_domain_new primary root --offline-window 72h "$(publishes primary)"
must "a second node" node_join remote "$(publishes remote)"
for c in primary remote; do must "the $c's tokens are taken" cluster_keys $c; done
must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2
must "both nodes may issue offline" windows_open remote
must "the primary's node certifies a safe" wait_for 20 certifies primary safe primary
must "and a pod of the remote" certifies primary guest remote
must "the remote's node certifies a till" wait_for 20 certifies remote till remote
must "the second administrator knows the nodes" as_bob audit
check "the remote accepts the safe" wait_for 20 accepts remote safe

# ---- The primary is out of reach ----

must "the link is cut" cut_off primary remote
must "the primary's node signs on" certifies primary forged primary
must "and is then out of reach" node_kill primary
must "a stolen key is revoked" asks_and_signs revoke.pem revoke shop/safe
expect 0 "which points to the suspension" 'If it is stolen.*quorate issuer suspend primary' q submit revoke.pem
transcript outage-suspend-request 1 issuer suspend primary --yes --out suspend.pem
check "one signature changes nothing" accepts remote forged
transcript sign-suspend 0 sign suspend.pem --identity bob
must "the second administrator signs" as_bob sign suspend.pem --yes
transcript outage-suspend 0 submit suspend.pem
check "the remote refuses what was signed behind the cut" refuses remote forged
check "and the guest" refuses remote guest
expect 0 "cert show says why" 'Its issuer is suspended' q cert show "$(serial_of guest/chain.pem)"
check "its own workloads go on" accepts remote till
expect 1 "it renews no certificate of the primary's" 'issuer of the presented certificate is suspended' renew renewed guest remote
transcript_soon status-outage-suspended 0 status
must "the guest restarts" certifies remote guest remote
check "and is accepted" accepts remote guest
transcript_soon status-outage-suspended-settled 0 status
expect 0 "revoke no longer says that the key passes as a server" 'CRL' \
	eval 'q submit revoke.pem | tee again && no_match "remote still accept" again'
check "and no alarm asks to bring that node back" wait_for 10 alarms remote 'issuer primary: it is suspended'
expect 0 "a repeat succeeds" 'is in force' q submit suspend.pem
expect 1 "a lift needs a quorum" 'nothing is lifted.*quorum' q issuer suspend primary --lift
must "the remote's node restarts" eval 'node_stop remote && rm remote-mesh/ca-crl.pem && node_start remote'
must "and publishes" wait_for 20 test -s remote-mesh/ca-crl.pem
check "its very first CRLs refuse the primary's" refuses remote forged

# ---- The suspended node asks for an API certificate ----

# With that reserve its disk counts as full, so it cannot sign one itself.
cp primary/node.yaml node.yaml && mv primary/node/api.pem api.pem
printf 'store:\n  reserve: 1000GiB\n' >>primary/node.yaml
node_start primary
check "the remote certifies no node that only its journal suspends" \
	wait_for 30 grep 'node 1 is suspended, so it gets no certificate' log/remote
check "so the primary's node has no API certificate" test ! -e primary/node/api.pem
node_kill primary
mv node.yaml primary/node.yaml && mv api.pem primary/node/api.pem

# ---- Each side suspends the other ----

node_start primary
must "the primary's node is back behind the cut" wait_for 30 is_offline primary
must "its side asks to suspend the remote" without remote asks_and_signs other.pem issuer suspend remote --yes
check "and does" without remote q submit other.pem
rm -f ./*.cut
check "no moment of the merge lets the primary's in" stays 5 refuses remote forged
must "the link heals" heal
check "both suspensions are logged" json_of '.suspended | map([.cluster, .index > 0]) | sort == [["primary", true], ["remote", true]]' status
check "the primary keeps its inner traffic" wait_for 20 accepts primary forged
check "and the remote its own" accepts remote till
check "the primary refuses the remote's" refuses primary till
must "the remote's is lifted" approved issuer suspend remote --lift
check "the primary accepts the till again" accepts primary till

# ---- A lift that has waited ----

must "a lift of the primary's is signed" asks_and_signs lift.pem issuer suspend primary --lift
must "the primary is suspended anew meanwhile" approved issuer suspend primary --yes
expect 1 "which voids that lift" 'suspended again after this lift was requested' q submit lift.pem
check "a new one lifts it" approved issuer suspend primary --lift
check "the remote accepts the primary's again" accepts remote forged
expect 1 "the first request does not bring it back" 'already applied|applied before|without --force' q submit suspend.pem
check "so it still does" stays 1 accepts remote forged

# ---- A recovery keeps a journaled one ----

must "the primary's node is lost" node_kill primary
must "the remote's goes offline" wait_for 20 is_offline remote
must "the primary is suspended" approved issuer suspend primary --yes
must "the block of its cluster is signed" asks_and_signs block.pem revoke --cluster primary --block
expect 0 "which only that cluster does not enforce" 'blocked, and every other cluster refuses.*mounts the CRLs can lag' q submit block.pem
must "the remote's node stops" node_stop remote
recovery=(recover --alone --data remote --yes)
must "two administrators approve its recovery" asks_and_signs recovery.pem "${recovery[@]}"
must "it is recovered" q "${recovery[@]}" --approval recovery.pem
node_start remote
check "it refuses the primary's throughout" stays 3 refuses remote forged
must "it has a quorum" wait_for 30 is_merged remote
check "and has logged the suspension" json_of '.suspended | map([.cluster, .index > 0]) == [["primary", true]]' status
finish
