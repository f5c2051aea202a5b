#!/bin/bash
# The steps of docs/runbooks/primary-lost.md for a stolen primary.  Its node and istiod keep
# running behind the firewall, which is iptables in their pods, until it is rebuilt.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # variables of jq and of the reader's shell
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/mesh/remote_lib.sh
. "$(dirname "$0")/remote_lib.sh"
# shellcheck source=tests/mesh/standby_lib.sh
. "$(dirname "$0")/standby_lib.sh"
network_new
peers_need
world_new

# A command in the runbook's text.
inline() { # its last word
	local command
	command=$(grep -m1 -oP "\`\K(quorate|rendered/)[^\`]* $1(?=\`)" "$THEFT_RUNBOOK") && reader_runs "$command"
}
token_kept() {
	kubectl --context primary --namespace istio-system get secret istio-remote-secret-remote -o json |
		holds '.data.remote | @base64d' >"$T/kept"
}
as_primary() { kubectl --cache-dir "$T/reader/.kube/cache" --kubeconfig "$T/kept" "$@"; }
reads_seal_key() { as_primary get --raw /api/v1/namespaces/quorate-system/secrets/quorate-seal; }
ours() { kubectl --context remote --namespace quorate-system "$@"; }
seal_key() { ours get secret quorate-seal -o json | holds '[.data[]][0]'; }
seal_entries() { ours get secret quorate-seal -o json | holds '.data | keys | join(" ")'; }
owed_next() { q status -o json | holds --arg id "$1" '.owed[] | select(.id == $id).next'; } # step
apply_edited() { # what sed changes in the file, option...
	reader_runs "sed '$1' quorate.yaml >edited.yaml; quorate apply -f edited.yaml ${*:2}"
}

# Its pods keep running, and reach only their own API server.
primary_cut_off() {
	local n
	for n in primary istiod-primary; do
		filter "$n" -A OUTPUT ! -o lo ! -d "${API[primary]%:*}" -j DROP || return
	done
}

# A server with the key of that account, which till reaches at 198.51.100.LAST.
key_serves() { # account last
	local port=$((9400 + $2))
	"${TIED[@]}" openssl s_server -quiet -www -accept "${API[remote]%:*}:$port" -key "$T/$1/key.pem" \
		-cert "$T/$1/chain.pem" -cert_chain <(sed '1,/END/d' "$T/$1/chain.pem") >"$T/log/server-$1" 2>&1 &
	kubectl --context remote --namespace shop apply -f - <<END
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: $1, labels: {test: server}}
spec:
  hosts: [$1.test]
  addresses: [198.51.100.$2]
  ports: [{number: 7000, name: tcp, protocol: TCP}]
  location: MESH_INTERNAL
  resolution: STATIC
  endpoints: [{address: ${API[remote]%:*}, ports: {tcp: $port}}]
  subjectAltNames: ["$(identity shop "$1")"]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: $1, labels: {test: server}}
spec: {host: $1.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}
END
}
till_calls() { # last
	ip netns exec "pod-$till" setpriv --reuid 1000 --regid 1000 --clear-groups \
		curl -sS --fail --max-time 5 "http://198.51.100.$1:7000/" | grep s_server
}
till_cannot_verify() { # last
	local before
	before=$(failed_verifications) && not till_calls "$1" && [ "$(failed_verifications)" -gt "$before" ]
}
failed_verifications() {
	ip netns exec "pod-$till" curl -sS "http://127.0.0.1:15000/clusters" |
		awk -F:: '$1 ~ /[.]test$/ && $3 == "cx_connect_fail" { n += $4 } END { print n + 0 }'
}
suspension_findings() {
	q doctor --kube-context remote --server "$(at remote)" -o json |
		holds '[.findings[].check | select(test("^suspension|^crl-configmap"))] | length'
}
saved_files=$T/reader/saved/remote
policy_is_deleted() { # name: from the saved files
	jq --arg name "$1" 'select(.metadata.name != $name)' "$saved_files/mesh.json" >"$T/mesh.json" &&
		cp "$T/mesh.json" "$saved_files"
}
loaded_policies() {
	kubectl --context remote get authorizationpolicy --all-namespaces -o json | holds '[.items[].metadata.name] | sort | join(" ")'
}

prepared_mesh_new
must "the remote's node certifies own" key_from remote own
must "the primary has a token for the remote" token_kept
check "which reads the remote's seal key" reads_seal_key
check "and may change its ConfigMaps" as_primary auth can-i update configmaps --all-namespaces
check "and its webhooks" as_primary auth can-i patch mutatingwebhookconfigurations
timeout 120 kubectl --kubeconfig "$T/kept" get --raw '/api/v1/secrets?watch=1' >"$T/watched" 2>&1 &
watching=$!
must "a watch with that token is open, outside the firewall" wait_for 20 grep -q quorate-seal "$T/watched"

must "the firewall cuts the primary off" primary_cut_off
must "the engineer voids the token" on_call istio-reader-service-account
check "the remote's API server refuses it" wait_for 30 fails_with 'Unauthorized|must be logged in' reads_seal_key
must "the remote gets a new Secret" in_remote create secret generic later
check "the open watch still sees it, as the runbook warns" wait_for 10 grep -q '"name":"later"' "$T/watched"
kill "$watching"
check "the remote's node goes offline" wait_for 30 is_offline remote
standby_refuses bag
check "the standby does not revive the token" fails_with 'Unauthorized|must be logged in' reads_seal_key

same "the standby has the saved policies and the deny rules" 'no-guest nobody quorate-deny' "$(loaded_policies)"
cp -a "$saved_files" "$T/fetched"
must "the engineer deletes a policy from the saved files" policy_is_deleted nobody
expect 1 "a start does not discard that change" 'were edited.*standby.sh correct' on_call 'standby.sh start'
must "a file is mistyped" eval 'cp "$saved_files/mesh.json" "$T" && echo "{" >>"$saved_files/mesh.json"'
expect 1 "it is not stored" 'mesh.json is .*the Secret is unchanged' inline correct
: >"$saved_files/mesh.json"
expect 1 "nor is an empty file" 'the Secret is unchanged' inline correct
cp "$T/mesh.json" "$saved_files"
# Its author has started from a copy of quorate-deny.
echo '{"apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy", "metadata": {"name": "restored", "namespace": "bank"},
	"spec": {"action": "DENY", "rules": [{"from": [{"source": {"principals": ["corp.example/ns/-/sa/-"]}}]}]}}' >>"$saved_files/mesh.json"
must "the correction is stored, with a policy that the thief had deleted" inline correct
must "a colleague edits files from before that" eval 'cp -a "$T/fetched/." "$saved_files" && policy_is_deleted no-guest'
expect 1 "which cannot undo the correction" 'the Secret has other files' inline correct
cp "$saved_files/mesh.json" "$T/edited.json"
expect 0 "a fetch says where those edits are" 'saved/remote/edited-' inline fetch
check "and has kept them" cmp "$T/edited.json" "$saved_files"/edited-*/mesh.json
expect 0 "without edits, nothing is reported as saved" 'already has these files' inline correct
must "another machine has no files" rm -r "$saved_files"
must "and starts the standby again" on_call 'standby.sh start'
same "which makes both changes, and no other" 'no-guest quorate-deny restored' "$(loaded_policies)"
must "someone changes a policy in the remote" kubectl --context remote --namespace shop patch authorizationpolicy no-guest \
	--type json --patch '[{"op": "add", "path": "/spec/rules/0/to", "value": [{"operation": {"notPorts": ["1"]}}]}]'
expect 1 "a start does not undo that, and says what to do" 'make the same change' on_call 'standby.sh start'

must "the thief serves with a key that the primary certified" key_serves safe 1
must "and the remote with one of its own" key_serves own 2
for n in 1 2; do must "till accepts server $n" wait_for 60 till_calls $n; done
check "the engineer suspends the primary's issuers" on_call 'issuer suspend'
check "till refuses the thief as a client" wait_for 60 fails_with 'alert (decrypt error|bad certificate|unknown ca|certificate unknown)' served safe
check "and as a server" till_cannot_verify 1
check "it serves the remote's client" served own
check "and calls the remote's server" till_calls 2
same "doctor expects the void CRLs" 0 "$(suspension_findings)"
check "the cluster is blocked" inline --block
check "there was no quorum" is_offline remote
must "the servers leave the mesh" kubectl --context remote --namespace shop delete serviceentry,destinationrule -l test=server

must "two administrators recover the remote's node" recovered --revoke-issuers --passphrase-file "$T/passphrase"
must "it has a quorum" wait_for 60 is_merged remote
check "till refuses the primary's other keys too" wait_for 60 fails_with 'certificate revoked' served safe
check "and serves one from the remote" served own
check "the stolen node ran throughout" node_runs primary
check "and so did its istiod" ip netns exec "pod-$NET.111" curl -sS --fail --max-time 5 http://127.0.0.1:8080/ready

for n in primary istiod-primary api-primary; do node_kill $n; done
primary_node_new "$NET.104" --readmit primary
mv "$T/safe" "$T/stolen"
for who in safe guest; do must "the new primary certifies $who" key_from primary $who; done
primary_istiod_new "$NET.114"
primary_takes_over bag
must "a colleague fetches the files" eval 'rm -r "$saved_files" && inline fetch'
check "they have the new address" grep -F "$NET.114" "$saved_files/istiod-remote.json"
check "till still refuses the stolen node's keys" fails_with 'certificate revoked' served stolen
check "and the remote its token" fails_with 'Unauthorized|must be logged in' reads_seal_key

# ---- The thief may have the remote's issuer keys too, with which own was signed ----

leaked=$(seal_key)
check "till accepts a key that the remote's former node certified" served own
same "status lists that node" 'quorate member remove 2' "$(owed_next exposed-node/2)"
must "which is removed" approved member remove 2
must "the Secret gets another entry" ours patch secret quorate-seal --patch "stringData: {key-2: '$(openssl rand -hex 32)'}"
expect 6 "a newer file names it" 'remote: give the chart' \
	apply_edited 's/remote: {/&values: {sealKey: {key: key-2}}, /'
must "the Secret is deleted" ours delete secret quorate-seal
expect 6 "apply, with the older file, asks which is right" 'no longer states: sealKey' apply_edited ''
same "the new Secret suits either answer" 'key key-2' "$(seal_entries)"
expect 6 "the older file is right" 'without sealKey' apply_edited '' --drop-values
must "Helm names the entries, as after a rotation" helm upgrade quorate "$T/reader/rendered/chart" \
	--kube-context remote --namespace quorate-system --reuse-values --set sealKey.key=key-3,sealKey.previousKey=key
expect 6 "its volume and seal key are deleted, and apply waits for an approval" \
	'Node remote was removed' eval 'ours delete secret/quorate-seal pvc/data-quorate-0 pod/quorate-0 && apply_edited ""'
same "the remote has a new seal key, where its chart looks" key-3 "$(seal_entries)"
check "which is not the one that leaked" test "$(seal_key)" != "$leaked"
must "the new node is approved" approved issuer approve remote --kube-context remote --passphrase-file "$T/passphrase"
must "and votes" wait_for 60 node_voter remote
must "it certifies fresh" key_from remote fresh
must "the former node's issuers are revoked" typed_approval reader_runs "$(owed_next exposed-node/2)"
check "till refuses what the former node's keys signed" wait_for 60 fails_with 'certificate revoked' served own
check "and serves a key from the new node" served fresh
check "the new node can be restored" wait_for 30 q member restore remote --kube-context remote --dry-run

refused_throughout
finish
