#!/bin/bash
# Every recovery, as the runbooks spell it, on nodes that the Helm chart installed:
# two clusters under a corporate root.  The API servers and kubectl are real, and
# machine.py stands in for the controllers.  About 90 s.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # network_new and peers_need get no option
# shellcheck disable=SC2016 # for eval
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
network_new
peers_need
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")

# The one block of that runbook that has the text.  Its user has no terminal.
runbook() { # name text [what sed changes in it]
	local commands
	commands=$(TUTORIAL=$ROOT/docs/runbooks/$1.md DELEGATION=/dev/null block "$2") || return
	commands=$(sed -E "s|(quorate log skip\|quorate snapshot restore) |&${phrase[*]} |
		s/order-1a2b3c4d.pem/order-*.pem/; ${3-}" <<<"$commands")
	bash -eu -c "$commands" </dev/null
}
kube() { # cluster argument of kubectl...
	kubectl --context "$1" -n quorate-system "${@:2}"
}
pods() { # cluster
	k "$1" GET /api/v1/namespaces/quorate-system/pods | holds '[.items[].metadata.name] | join(" ")'
}
has_pods() { # cluster names
	[ "$(pods "$1")" = "$2" ]
}
scale() { # replicas cluster...
	local c
	for c in "${@:2}"; do kube "$c" scale statefulset quorate --replicas="$1" || return; done
	for c in "${@:2}"; do [ "$1" = 1 ] || wait_for 30 has_pods "$c" '' || return; done
}
ready() { # cluster...
	local c
	for c; do wait_for 30 node_ready "$c" || return; done
}
data() { # cluster: its node's data directory
	echo "$T/pods/$1/data/node"
}
installed() { # cluster last-number-of-its-address
	ADDR[$1]=$NET.$2 NODES+=("$1")
	cluster_new "$1" && helm install quorate "$CHART" --kube-context "$1" -n quorate-system \
		--create-namespace --set "trustDomain=$TRUST_DOMAIN,cluster=$1,config.stop.wait_ms=0" &&
		kubectl --context "$1" label namespace quorate-system pod-security.kubernetes.io/enforce=restricted &&
		kube "$1" set env statefulset/quorate QUORATE_TEST_POISON=/sa/poison &&
		balancer_gives "$1" "${ADDR[$1]}" || return
	"${TIED[@]}" "$ROOT/tests/mesh/machine.py" "$T/kube/$1" "${API[$1]}" "${ADDR[$1]}" \
		"$NET.$(($2 + 10))" "$T/images" "$T/pods/$1" >>"$T/log/$1" 2>&1 &
	PID[$1]=$!
}
issues() { # cluster account
	request "$T/$2" "$T/tokens/$2" --server "$(at "$1")"
}
logged() { # account: its number of certificates
	q cert find "$(identity shop "$1")" --server "$(at primary)" -o json | holds length
}

must "an image" image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated-planted" \
	usr/local/bin/quorate="$B/bin/quorate"
must "the primary has the chart" installed primary 101
must "so has the remote" installed remote 102
# The test knows the root key in the clear, to look for it in the end.
must "a corporate root" corp_new root
must "and the mesh's CA below it" corp_new mesh by=root pathlen=1
corp_chain mesh >chain.pem
must "a trust domain" q init --kube-context primary --admin admin --settle 0 --cheap-sealing "${phrase[@]}" \
	--ca-key corp/mesh/key.pem --chain chain.pem --crl corp/root/crl.pem
must "the remote joins" q issuer approve remote --kube-context remote "${phrase[@]}"
must "it votes" wait_for 20 node_voter remote
for a in poison cart till; do
	must "a workload $a" eval "pod_new primary shop $a && pod_token primary shop $a tokens/$a"
done
must "a shared issuer" q issuer share "${phrase[@]}"
must "a second administrator" q operator add bob --new bob

# ---- log skip ----

held() { # cluster
	grep apply_held "log/$1"
}
issues primary poison >/dev/null 2>&1
for c in primary remote; do must "an entry crashes the $c's node until it holds still" wait_for 40 held $c; done
index=$(held primary | sed -n 's/.*index=\([0-9]*\).*/\1/p' | tail -n 1)
expect 0 "the runbook skips it" "Log entry $index .* will be skipped" \
	runbook poison-entry 'log skip' "s/ N / $index /"
same "nodes that the operator stopped stay stopped, and no pod is left" "" "$(pods primary)$(pods remote)"
for c in primary remote; do cp -a --sparse=always "$(data $c)" "before-$c"; done
must "it starts the nodes" runbook poison-entry replicas=1
must "which go on" ready primary remote
check "the remote's has skipped the entry" grep "entry_skipped.*index=$index" log/remote

# ---- recover --from ----

put_back() { # cluster copy
	rm -r "$(data "$1")" && cp -a --sparse=always "$2" "$(data "$1")"
}
must "one log gets a certificate for cart" wait_for 10 issues remote cart
must "the nodes stop" scale 0 primary remote
cp -a --sparse=always "$(data remote)" forked
for c in primary remote; do put_back $c "before-$c"; done
rm -f admin/trust.json
must "and start from old disks" eval 'scale 1 primary remote && ready primary remote'
must "the other log gets one for till" wait_for 10 issues primary till
must "the runbook stops the nodes" runbook divergence-and-split-brain replicas=0
must "they stop" scale 0 remote
put_back remote forked
expect 0 "its dry run finds the fork" 'own issuer: 1 ' runbook divergence-and-split-brain 'primary # dry run'
check "and replaces nothing" not test -e "$(data remote)/node.replaced"
expect 0 "the remote adopts the primary's log" "now has the other node's log" \
	runbook divergence-and-split-brain 'primary --yes'
must "both nodes are ready" ready primary remote
check "with one log" wait_for 10 heads_equal primary,remote
check "which has the remote's certificate again" wait_for 10 eval '[ "$(logged cart)" = 1 ]'

# ---- recover --alone, with two signatures ----

must "two must sign" q policy set --admin-signatures 2 --revoke-signatures 1 --offline-window 1h \
	--recovery-cluster primary
must "a backup" q snapshot save backup.snapshot
expect 1 "a restore does not stop a healthy node" 'is ready, so its volume is not empty' \
	runbook disaster-recovery 'backup.snapshot --kube-context primary # dry run'
must "the remote is cut off" ip netns exec "pod-${ADDR[remote]}" iptables -A INPUT -p tcp --dport 7700:7701 -j DROP
ip netns exec "pod-${ADDR[remote]}" iptables -A OUTPUT -p tcp --dport 7700:7701 -j DROP
must "it issues offline" wait_for 20 eval "status_of remote '.offline.since != null' && issues remote cart"
must "and revokes" q revoke shop/cart --server "$(at remote)"
must "on a CRL of its own" wait_for 10 test -s "$(data remote)/node/offline-crls.der"
echo damaged >"$(data remote)/node/mesh.key"
pod_kill remote quorated KILL
must "and then crash-loops" wait_for 20 grep 'ended.*mesh.key' log/remote

expect 1 "the policy does not let it recover" 'recovery cluster is primary.*--force' \
	runbook disaster-recovery 'alone --kube-context primary # dry run' s/primary/remote/
expect 1 "its dry run with --force says that one signature is too few" 'approval required.*dry run' \
	runbook disaster-recovery 'alone --kube-context primary # dry run' 's/primary/remote --force/'
expect 1 "the primary's real run writes a request" 'add --approval order-' \
	runbook disaster-recovery $'alone --kube-context primary --yes\n'
cp said asked
check "it says what the remote's pods lose" grep 'remote loses its service-account signing keys' asked
check "and starts the node again" wait_for 10 has_pods primary quorate-0
bob_signs() {
	QUORATE_IDENTITY=$T/bob KUBECONFIG=/dev/null runbook disaster-recovery 'quorate sign'
}
expect 0 "bob sees who is removed" "^  node 2 of cluster remote at ${ADDR[remote]}:7700" bob_signs
quorate recover --alone --kube-context primary --yes --approval order-*.pem >log/killed 2>&1 &
must "the recovery begins" wait_for 20 eval \
	'k primary GET /apis/apps/v1/namespaces/quorate-system/statefulsets/quorate | holds ".spec.replicas == 0"'
{ kill -KILL $! && wait $!; } 2>/dev/null
expect 0 "it is killed, and repeated" 'Recovery is complete' \
	runbook disaster-recovery 'alone --kube-context primary --yes --approval'
must "the node is started, and has a quorum" wait_for 30 status_of primary '.quorum'
check "Helm can still upgrade the release" helm upgrade quorate "$CHART" --kube-context primary \
	-n quorate-system --reuse-values

# ---- journal submit ----

expect 0 "the runbook submits the remote's journal" 'Certificates logged: [1-9]' \
	runbook disaster-recovery 'journal submit'
same "the log has what the remote issued offline" 2 "$(logged cart)"

# ---- recover --rejoin, with two signatures ----

rejoins() {
	runbook disaster-recovery 'recover --rejoin' "s|--yes|& ${phrase[*]}|"
}
rm order-*.pem
ip netns exec "pod-${ADDR[remote]}" iptables -F 2>/dev/null
echo removed-set-aside >pods/remote/cut
expect 1 "a connection breaks as the remote rejoins" 'set-aside was interrupted.*safe to run' rejoins
rm pods/remote/cut
expect 1 "the next run writes a request" 'approval required' rejoins
cp said asked
for line in 'Already in the log: [1-9]' 'Offline CRLs submitted: [1-9]' '^  .*shop.*cart'; do
	check "after it has said: $line" grep -E "$line" asked
done
must "bob signs it" eval 'q sign order-*.pem --yes --identity bob && mv order-*.pem rejoin.pem'
expect 1 "a repeat before the submission asks again" 'approval required' rejoins
must "the first request is submitted" q submit rejoin.pem
must "the remote votes" wait_for 30 node_voter remote
check "and issues" wait_for 20 issues remote till
check "its volume still has the old journal" test -s "$(data remote).removed/node/journal.bin"
check "a repeat does not stop the member" prints_no Stopping rejoins
must "a release of that name has another address" balancer_gives remote "$NET.199"
expect 1 "it does not pass for the member" 'another address.*journal submit' rejoins
must "the address is restored" balancer_gives remote "${ADDR[remote]}"
must "the remote is lost again" scale 0 remote

# ---- snapshot restore, with two signatures ----

rm order-*.pem
must "the primary loses its volume" runbook disaster-recovery 'delete pvc'
must "and gets an empty one" wait_for 20 has_pods primary quorate-0
expect 1 "the restore writes a request" 'add --approval order-' \
	runbook disaster-recovery $'backup.snapshot --kube-context primary --yes\n'
expect 0 "bob sees the new node" "restored to the new node 3 of cluster primary at ${ADDR[primary]}:7700" bob_signs
echo restore-resume >pods/primary/cut
restores() {
	runbook disaster-recovery 'backup.snapshot --kube-context primary --yes --approval'
}
expect 1 "a connection breaks" 'restore-resume was interrupted.*safe to run' restores
rm pods/primary/cut
expect 0 "the restore is repeated" 'The backup is restored' restores
cp said restored
for step in 'quorate crl upload' 'quorate issuer approve remote --kube-context'; do
	check "it names the step $step" grep -E "$step" restored
done
must "the new node is ready" ready primary
check "the operator finds it" eval 'q member list -o json | holds "map(select(.state == \"voter\").id) == [3]"'
check "it issues" wait_for 20 issues primary till
check "under the corporate root" openssl verify -CAfile corp/root/cert.pem -untrusted till/chain.pem till/chain.pem
rm order-*.pem bob/trust.json
check "the node has the shared issuer's key" wait_for 20 eval 'q issuer share | grep "already active"'

# ---- What has entered the clusters ----

clusters=(pods/{primary,remote}/{exec,data} kube/etcd)
search() { # secret...
	"$ROOT/tests/mesh/sent_keys.py" "$@" -- "${clusters[@]}"
}
expect 1 "a search of all that was sent or stored finds a node's own key" 'primary/data' \
	search "$(data primary)/node/api.key"
sed -n 2p admin/root.pem | base64 -d >root-start
expect 1 "and a piece of the root certificate" 'primary/exec' search root-start
check "but no root key, operator key or passphrase" \
	search corp/mesh/key.pem admin/root.key {admin,bob}/operator.key passphrase
finish
