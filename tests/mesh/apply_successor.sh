#!/bin/bash
# With two signatures, `quorate apply --prune` gives a removed node a successor, also after a block or a theft.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # what eval and sed expand
set -u
# shellcheck source=tests/mesh/signers_lib.sh
. "$(dirname "$0")/signers_lib.sh"
signers_new
expect 6 "the nodes are installed" 'must sign approval.pem' run --root-key-dir "$T/vault"
must "bob signs" bob_signs
expect 6 "and admitted" 'install Istio in east' run

# ---- A node that was removed ----

must "west shows that a node has run there" wait_for 30 west get endpointslice quorate-others-ipv4
must "the log has west's signing keys" wait_for 30 west_keys_logged
must "west's node is removed by hand" approved member remove west
expect 6 "a run without --prune reports that" 'Node west was removed' run
keep
check "and names the option" said 'quorate apply -f quorate.yaml --prune --dry-run$'
check "but gives no join token" fails_with NotFound west get secret quorate-identity

expect 6 "an administrator without the root key is told so first" 'west gets no new node, because .*root.key does not exist' bob run --prune
keep
check "before any volume is to go" not said 'Delete its volume'
expect 6 "a node that neither the file nor rendered/ has is found while it runs" 'a removed node that the file lacks still runs: west' \
	with_file '/^  west:/d' eval 'mv rendered/west "$T/rendered-west" && run --dry-run'
mv "$T/rendered-west" rendered/west

edit '/^  carol:/d'
expect 6 "the former node's volume is in the way" 'Delete its volume and its seal key' run --prune
keep
check "the cost came first" said 'Whoever controls cluster west gets a vote and issuers again'
check "no request goes out without the node" test ! -e approval.pem
must "the printed command works" bash -c "$(grep '^ *kubectl .* delete ' "$T/kept")"
expect 6 "one request has the successor" 'sign: Node west is new, in place of one that was removed' run --prune
keep
check "and the operator" said 'sign: Operator carol is removed'
check "the node has a new seal key" said '==> west: create the seal key'
expect 0 "the signer's file vouches for both" 'runs: quorate apply -f quorate.yaml --prune$' bob_signs
must "west is blocked before the request is submitted" on_west --block
expect 1 "nobody signs it then" 'admits a node in cluster west, which was blocked after' q sign approval.pem --yes
expect 1 "or submits it" 'admits a node in cluster west, which was blocked after' q submit approval.pem
cp approval.pem "$T/early.pem"
expect 6 "and a run deletes it" 'delete approval.pem, which has expired or is void' run --prune
same "so the node gets no vote" '1 east' "$(voters)"

# ---- A blocked cluster comes back ----

expect 2 "--readmit takes a node of the file" 'has no such node' run --prune --readmit south
expect 6 "without it, the cluster gets nothing" '^ +quorate apply -f quorate.yaml --prune --readmit west$' run --prune
check "and its block stays" eval 'q blocked | grep -w west'
rm -f approval.pem
expect 6 "a seal key from before the block must go, although it is newer than the removal" 'west has a seal key that a thief may know' \
	run --prune --readmit west
keep
must "the printed command works" bash -c "$(grep '^ *kubectl .* delete ' "$T/kept")"
for options in '' --prune; do
	# shellcheck disable=SC2086 # there may be none
	expect 6 "a blocked cluster gets no other (options: $options)" 'west does not get a seal key, because that cluster is blocked' run $options
	check "so it has none" fails_with NotFound west get secret quorate-seal
done
rm -f approval.pem
must "the thief creates one" west create secret generic quorate-seal --from-literal="key=$(openssl rand -hex 32)"
must "an unrelated request waits" eval 'fails_with approval q policy set --ttl-default 12h && mv order-*.pem approval.pem'
expect 6 "that key must go too" 'west has a seal key that a thief may know' run --prune --readmit west
keep
must "the printed command works" bash -c "$(grep '^ *kubectl .* delete ' "$T/kept")"
expect 6 "one request has the node" 'sign: Node west is new' run --prune --readmit west
keep
check "and the lift" said 'sign: Cluster west: its block is lifted'
check "the cluster has its former signing key" said 'Warning: cluster west still has a service-account signing key from before its block'
check "so the signer is to read first" said 'quorate sign approval.pem -f quorate.yaml$'
expect 0 "the signer is warned too" 'Warning: cluster west still has a service-account signing key' bob_signs
keep
check "and told what the file cannot show" said 'Not compared: whether cluster west, whose block it lifts, is yours again'
check "and what submits it" said 'runs: quorate apply -f quorate.yaml --prune --readmit west$'
expect 6 "no other run submits or deletes that request" 'approval.pem lifts the block of cluster west' run --prune
same "so the node has no vote yet" '1 east' "$(voters)"
expect 6 "a run with it admits the node" 'install Istio in east' run --prune --readmit west
same "which votes" '1 east, 3 west' "$(voters)"
check "and the block is lifted" prints_no west q blocked
expect 1 "which does not bring the early request back" 'which was blocked after|changed after' q submit "$T/early.pem"

# ---- After a theft ----

owed() { q status -o json --server "$(at east)" | jq -r '[.owed[].kind] | join(" ")'; }
job_key() { west get secret quorate-backup -o json | jq -r '.data["operator.pem"]'; }
edit 's/^install:.*/&\nbackup: {node: west, size: 1Gi}/'
expect 6 "west gets a backup job" 'must sign approval.pem' run --prune
must "bob signs" bob_signs
expect 6 "its key is registered" 'install Istio in east' run --prune
must "west's node is suspended" approved issuer suspend west --force --yes
must "a reader's context for east has another name" eval 'cp -a "$T/bob" "$T/renamed" && echo east=prod-east >"$T/renamed/contexts" &&
	kubectl config view --raw >"$T/renamed.yaml" && kubectl --kubeconfig "$T/renamed.yaml" config rename-context east prod-east'
check "which status puts into the command" eval 'KUBECONFIG=$T/renamed.yaml q status --identity "$T/renamed" | grep -e "recover --alone --kube-context prod-east --"'
must "its cluster is blocked" on_west --block
expect 6 "a suspended node's cluster is not readmitted" 'west does not get its block lifted, because its node is suspended' run --prune --readmit west
rm -f approval.pem
must "the thief deletes the seal key" eval 'west get secret quorate-seal -o json | jq "del(.metadata.resourceVersion)" >"$T/seal.json" && west delete secret quorate-seal'
expect 6 "nobody is told to restore it there" 'west does not get a seal key, because its node is suspended' run --dry-run
keep
check "and the run goes on" not said '^ *later +admit'
must "the thief puts it back" west create -f "$T/seal.json"
must "the node is removed" approved member remove west
must "and its issuers are revoked" approved issuer revoke west --node 3 --passphrase-file "$T/passphrase"
must "the thief stops it" west scale statefulset quorate --replicas=0
must "and gives the job a key of their own" eval 'mkdir "$T/thief" && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
	-subj /CN=backup -keyout "$T/thief/operator.key" -out "$T/thief/operator.pem" &&
	west create secret generic quorate-backup --from-file="$T"/thief/operator.{key,pem} --dry-run=client -o json | west replace -f -'
planted=$(job_key)
expect 6 "while the issuers of west's first node are only suspended, no key is registered" 'backup job gets no key until' \
	run --prune --readmit west --dry-run
must "those are revoked too" approved issuer revoke west --node 2 --passphrase-file "$T/passphrase"
same "three steps are left" 'blocked-cluster backup-key root' "$(owed)"
must "its block is lifted by hand" on_west --lift
expect 6 "it still needs the option" 'west does not get a join token, because its last node was suspended' run --prune
rm -f approval.pem
must "it is blocked again" on_west --block
must "one signature may lift a block" approved policy set --cluster-signatures 1
expect 6 "then the thief's signing key keeps every secret from it" 'west does not get a join token' run --prune --readmit west --dry-run
must "two are needed again" approved policy set --cluster-signatures 0
expect 6 "the former seal key must go" 'west has a seal key that a thief may know' run --prune --readmit west
keep
check "before any request" test ! -e approval.pem
must "the printed command works" bash -c "$(grep '^ *kubectl .* delete ' "$T/kept")"
must "an unrelated request waits" eval 'fails_with approval q policy set --ttl-default 12h && mv order-*.pem approval.pem'
expect 6 "one request replaces that, the node and the job's key" 'sign: Operator backup is removed' run --prune --readmit west
check "which is not the thief's" test "$(job_key)" != "$planted"
expect 0 "a signer without the file is warned too" 'Warning: .*service-account signing key' bob q sign approval.pem
expect 0 "bob signs, and is told the whole command" 'runs: quorate apply -f quorate.yaml --prune --readmit west$' bob_signs
expect 6 "the cluster is back" 'install Istio in east' run --prune --readmit west
same "with one approval" root "$(owed)"
edit '/^backup:/d'
expect 6 "the backup job goes again" 'must sign approval.pem' run --prune
must "bob signs" bob_signs
expect 6 "and that is applied" 'install Istio in east' run --prune
must "the thief's key is found there later" west create secret generic quorate-backup --from-file="$T"/thief/operator.{key,pem}
edit 's/^install:.*/&\nbackup: {node: west, size: 1Gi}/'
expect 6 "the job is to return" 'must sign approval.pem' run --prune
check "with another key, although no step is owed for it" test "$(job_key)" != "$planted"
finish
