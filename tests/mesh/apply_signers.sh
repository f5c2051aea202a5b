#!/bin/bash
# With two signatures, `quorate apply` refuses what would lose a key or a journal, and `sign -f` compares the keys of new issuers.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # what eval and sed expand
set -u
# shellcheck source=tests/mesh/signers_lib.sh
. "$(dirname "$0")/signers_lib.sh"
signers_new

# ---- Versions ----

mkdir "$T/old"
cat >"$T/old/kubectl" <<END
#!/bin/bash
[[ " \$* " = *" version "* ]] || exec "$PEER/kubectl" "\$@"
echo '{"clientVersion": {"major": "1", "minor": "29"}, "serverVersion": {"major": "1", "minor": "29+"}}'
END
chmod +x "$T/old/kubectl"
PATH=$T/old:$PATH expect 1 "a cluster that is too old for the file is named" 'east runs Kubernetes 1.29, but mesh.deny-rules needs 1.30' \
	with_file '$a mesh: {deny-rules: yes}' run --root-key-dir "$T/vault"
check "before it is changed" fails_with NotFound kubectl --context east get namespace quorate-system
rm -r rendered

expect 6 "the nodes are installed" 'must sign approval.pem' run
must "bob signs" bob_signs
expect 6 "and admitted" 'install Istio in east' run

# ---- What a plan says first ----

expect 1 "a dry run refuses to remove one's own key" 'another administrator must run' with_file '/^  alice:/d' run --prune --dry-run
expect 1 "bob does not know where the root key is, so he removes no administrator" 'alice may have the only copy of the root key' \
	with_file '/^  alice:/d' bob run --prune --dry-run
expect 1 "a directory without the key does not help" 'alice may have the only copy' \
	with_file '/^  alice:/d' bob run --prune --dry-run --root-key-dir "$T/log"
expect 6 "unless he names its place" 'sign: Operator alice is removed' \
	with_file '/^  alice:/d' bob run --prune --dry-run --root-key-dir "$T/vault"
expect 6 "and only a new request needs that" 'must sign approval.pem' \
	with_file '/^  alice:/d' eval 'bob run --prune --root-key-dir "$T/vault" >/dev/null 2>&1; bob run --prune'
rm approval.pem
expect 6 "a file without its pin gets the costs first too" '^Pruning has these costs' \
	with_file '/^  carol:/d; s/sha256: ".*"/sha256: ""/' run --prune
rm approval.pem

# ---- Issuers for members ----

must "alice asks for a new issuer" fails_with approval q issuer rotate west --passphrase-file "$T/passphrase"
expect 0 "whose key the node offers to the signer too" 'matches quorate.yaml' bob q sign order-*.pem -f quorate.yaml
must "the signer cannot reach that node" iptables -A OUTPUT -d "$NET.102" -p tcp --dport 8444 -j REJECT
expect 0 "so he does not vouch for the key" '^Not compared: the key of a new issuer: node 2' bob q sign order-*.pem -f quorate.yaml --yes
check "a script learns that too" eval 'bob q sign order-*.pem -f quorate.yaml -o json | holds ".not_compared | any(test(\"new issuer\"))"'
must "he reaches it again" iptables -F OUTPUT
rm order-*.pem

# ---- An edited configuration ----

pod_uid() { west get pod quorate-0 -o 'jsonpath={.metadata.uid}'; }
was=$(pod_uid)
must "node.yaml is edited by hand" eval 'west get configmap quorate -o json | jq ".data[\"node.yaml\"] += \"# edited\n\"" | west replace -f -'
cat >"$T/old/kubectl" <<END
#!/bin/bash
[[ " \$* " = *" delete pod "* ]] || exec "$PEER/kubectl" "\$@"
echo interrupted >&2 && exit 1
END
PATH=$T/old:$PATH expect 1 "--prune undoes that, but fails to restart the node" 'cluster west: kubectl: interrupted' run --prune
expect 6 "the next run has not forgotten that" '==> west: restart the node' run
check "in a new pod" test "$(pod_uid)" != "$was"
check "which it has waited for" west wait --for=condition=Ready pod/quorate-0 --timeout=0

# ---- A suspended node ----

must "west's node is suspended" approved issuer suspend west --force --yes
expect 6 "its cluster does not get the backup job's key" "west does not get the backup job's key, because its node is suspended" \
	with_file '$a backup: {node: west, size: 1Gi}' run
check "so there is no such Secret" fails_with NotFound west get secret quorate-backup
must "the suspension is lifted" approved issuer suspend west --lift --yes

# ---- A node that leaves while it is cut off ----

must "a witness node's cluster starts" cluster_new south
cluster_runs south "$NET.103"
edit '$a\  south: {witness: yes}'
expect 6 "a request admits it" 'must sign approval.pem' run --prune
must "bob signs" bob_signs
expect 6 "and it votes" 'install Istio in east' run --prune
must "west is cut off" ip netns exec "pod-$NET.102" iptables -A INPUT -p tcp --dport 7700:7701 -j DROP
must "in both directions" ip netns exec "pod-$NET.102" iptables -A OUTPUT -p tcp --dport 7700:7701 -j DROP
must "and east leads without it" wait_for 30 eval 'q member list -o json --server "$(at east)" | holds "any(.id == 2 and .reachable == false)"'
must "its node is removed by hand" approved member remove west
expect 6 "its volume may have a journal, so it is not to be deleted yet" 'no blank node answers in west.* certificates that the log lacks' run --prune
keep
check "and no command does" not said 'delete .*pvc'
edit '/^  west:/d; s/^install: {/&by: gitops, /'
expect 6 "once it has left the file, its cluster is removed" 'sign: Cluster west' run --prune
must "bob signs" bob_signs
expect 6 "a GitOps controller is not asked to delete its chart yet" 'west has left the file, but its node .* submit its journal' run --prune
expect 6 "an old copy with that cluster gets an answer" 'Node west was removed' \
	with_file 's/by: gitops, //; s/^  south:.*/&\n  west: {istiod: standby}/' run --dry-run
finish
