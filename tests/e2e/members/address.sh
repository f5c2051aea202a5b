#!/bin/bash
# Nodes move to other addresses, with and without a quorum, and the commands of
# docs/runbooks/address-change.md bring them together again.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit
small=(--set raft.compact_after=1000 --set raft.heartbeat_ms=50 --set raft.election_ms=500)

typed() { # text: runs the runbook's block that has it, on our own addresses
	local commands
	commands=$(block_of "$ROOT/docs/runbooks/address-change.md" "$1") &&
		bash -e -o pipefail -c "${commands//192.0.2./$NET.}"
}
move() { # node last-number: it is stopped, and configured for that address
	node_gone "$1" || node_kill "$1"
	sed -i "s/${ADDR[$1]//./\\.}\\b/$NET.$2/g" "$T/$1/node.yaml"
	ADDR[$1]=$NET.$2
}
answers() { # node: it is there, perhaps without a quorum
	curl -sS --noproxy '*' --max-time 2 "http://${ADDR[$1]}:9090/readyz" |
		grep -E '^(ok|ready|no leader)'
}
start() { # node...
	local n
	for n; do node_start "$n"; done
	for n; do wait_for 20 answers "$n" || return; done
}
restart() { # node...
	local n
	for n; do node_kill "$n"; done
	start "$@"
}
healthy() { # node...: by a certificate for its address, and with no alarm of ours
	local n
	for n; do
		wait_for 20 status_of "$n" '.quorum and all(.members[]; .reachable) and
			all(.alarms[]; test("address") | not)' || return
	done
}
listed() { # operator directory
	sed "s/^$NET//; s/:8444//" "$1/servers" | sort | xargs
}
# shellcheck disable=SC2016 # a variable of jq
alarm_command() { # node pattern
	q status --server "$(at "$1")" -o json |
		holds --arg like "$2" '.alarms[] | select(test($like)) | sub(".* run "; "")'
}
run_alarm() { # node pattern
	local command
	command=$(alarm_command "$@") && bash -c "$command"
}
post() { # node approval-request: past the checks of the command line
	sed '/^-----/d' "$2" | base64 -d | https "$1" /v1/address --data-binary @- \
		--cert admin/operator.pem --key admin/operator.key \
		-H 'content-type: application/octet-stream'
}

# Serves TLS with that folder's cert.pem, and is given as the node's new address.
impostor() { # folder [option of s_server...]
	local pid rc=0
	"${TIED[@]}" openssl s_server -quiet -www -accept "$NET.96:8444" \
		-cert "$1/cert.pem" -key "$1/key.pem" "${@:2}" >/dev/null 2>&1 &
	pid=$!
	wait_for 10 port_open "$NET.96" 8444 &&
		q member set-address east "$NET.96" --force --server "$NET.96:8444" || rc=$?
	kill "$pid"
	wait "$pid"
	return "$rc"
}

# ---- Level 6 ----

export QUORATE_IDENTITY=$T/admin6
must "a node starts at level 6" domain_new six --level 6 --admin "$T/admin6"
sed -i 's/^api_addresses: .*"/&, "six.test"/' six/node.yaml
must "and again with one more name" restart six
expect 1 "the command needs level 7" 'upgrade finalize' q member set-address six "${ADDR[six]}"
expect 0 "so the alarm's command raises the level first" 'The change is logged' \
	run_alarm six 'run quorate upgrade finalize && quorate member set-address 1 --api-address'
node_kill six
export QUORATE_IDENTITY=$T/admin

# ---- One node, whose operator has never read the log ----

must "east starts" domain_new east "${small[@]}"
move east 11
must "and again at another address" start east
check "it logs the command to run" wait_for 10 grep \
	"address_kept .*command=\"quorate member set-address 1 $NET.11\"" log/east
same "and has a metric for it" 1 "$(metric east address_mismatch)"
expect 1 "its certificate is not for that address" 'IP address mismatch' q status --server "$(at east)"
transcript address-status 1 status
transcript address-status-at-new 1 status --server "$(at east)"
expect 0 "the command reaches it all the same" 'serves its API at that address' \
	q member set-address 1 "$NET.11"
same "the servers file follows" .11 "$(listed admin)"
check "the alarm is over" healthy east
same "as the metric says" 0 "$(metric east address_mismatch)"
expect 0 "the audit trail has it" "new addresses: peer $NET.11:7700" q audit -o json

# ---- Two nodes, of which one moves ----

must "west joins, although the log begins with east's former address" node_join west "${small[@]}"
must "bob is an operator" q operator add bob --new bob
echo "$NET.99:8444" >>bob/servers
move west 12
must "west starts elsewhere" start west
must "east loses its quorum" wait_for 20 status_of east '.quorum == false'
check "east hears west all the same, and says what is wrong" wait_for 20 alarms east \
	"^node 2 \\(west\\) reaches this node, but does not hear it: .* $NET.[0-9]+:7700, .*set-address 2"
expect 0 "/readyz names the command" "run quorate member set-address 2 $NET.12$" \
	curl -sS --noproxy '*' "http://$NET.12:9090/readyz"
expect 1 "an address where nobody answers is refused" 'node 2 does not answer at that address.*--force' \
	q member set-address west "$NET.98"
expect 1 "as is that of another node" 'does not belong to the expected node' \
	q member set-address west "$NET.11"
expect 0 "the right one is logged" 'The change is logged' q member set-address west "$NET.12"
check "both are well" healthy east west
expect 0 "bob's next command updates his file" 'updated bob/servers' q operator list --identity bob
same "and leaves what never was a node's" ".11 .12 .99" "$(listed bob)"

# ---- Both move, under multi-signature approval ----

must "two signatures are required" q_all policy set --admin-signatures 2
move east 31
move west 32
must "both start elsewhere" start east west
expect 1 "one signature is not enough" 'approval required' q member set-address east "$NET.31"
expect 1 "west's request is made beside it" 'approval required' q member set-address west "$NET.32"
expect 0 "the runbook signs and submits both" 'The change is logged' typed 'quorate submit'
check "both are well" healthy east west
mkdir old && mv order-*.pem old

approved() { # command...: it leaves approved.pem, which bob has signed too
	fails_with 'approval required' q "$@" && mv order-*.pem approved.pem &&
		q sign approved.pem --yes --identity bob --server "$(at east)"
}
must "a request is made" fails_with 'approval required' q member set-address west "$NET.32" --force
expect 22 "a node refuses it with one signature" '1 of the 2 signatures' post east order-*.pem
rm order-*.pem
must "another is signed by both" approved member set-address west "$NET.32" --force
mv approved.pem stale.pem
must "but the policy changes first" approved policy set --admin-signatures 1
must "back to one signature" q_all submit approved.pem
check "a node still takes the stale one as a hint" post east stale.pem
check "its peer hears of it, and raises an alarm" wait_for 10 alarms west 'became stale before it was logged'
expect 0 "whose command logs the address" 'The change is logged' run_alarm west 'became stale'
check "which ends the alarm" healthy east west

# ---- Three nodes that all move; one is a witness node ----

must "south joins" node_join south --witness "${small[@]}"
move east 21
move west 22
move south 23
must "all start elsewhere" start east west south
check "a wrong address is saved by force" holds '.logged == false and .index == null and .saved_by == [1]' \
	< <(q member set-address south "$NET.97" --force --server "$(at east)" -o json)
expect 0 "one node alone has no quorum" 'not logged yet' q member set-address east "$NET.21"
must "it restarts" restart east
check "with what it has saved" test -s east/node/address-1.bin
expect 0 "the second node brings the quorum back" 'The change is logged' q member set-address west "$NET.22"
check "and the first one's change is logged with no further command" \
	wait_for 20 status_of east ".members[0].mesh_address == \"$NET.21:7700\""
check "the runbook's commands can be repeated, and correct the wrong address" typed 'set-address south'
check "all are well, the witness node with a new certificate" healthy east west south
same "no node keeps a hint" "" "$(find east west south -name 'address-*')"
same "the servers file has each node once" ".21 .22 .23" "$(listed admin)"
QUORATE_IDENTITY=bob check "bob asks a new address once" typed 'each other operator'
same "and has the new ones, and the new member" ".21 .22 .23 .99" "$(listed bob)"
for request in old/*.pem; do
	expect 22 "an old command cannot be replayed" 'a later change' post east "$request"
done
check "the runbook's check passes" typed 'quorate member list'

# ---- Other names ----

expect 0 "a name is added" 'The change is logged' typed '--api-port'
check "the certificate follows" wait_for 10 curl -sS --noproxy '*' --cacert admin/root.pem \
	--resolve "ca.corp.example:8444:$NET.21" https://ca.corp.example:8444/v1/root
same "node.yaml lacks it, so the alarm has the command that removes it" \
	"quorate member set-address 1 --api-address $NET.21" "$(alarm_command east 'configuration has other')"
expect 0 "which says where else to look" "Look for ca.corp.example in Istio's caAddress" \
	run_alarm east 'configuration has other'
check "and the certificate loses it" wait_for 10 fails_with 'subject name' curl -sS --noproxy '*' \
	--cacert admin/root.pem --resolve "ca.corp.example:8444:$NET.21" https://ca.corp.example:8444/v1/root

# ---- Servers that are no node ----

must "east has keys" cluster_keys east
csr forged /CN=east "IP:$NET.21,IP:$NET.96" -x509 && mv forged/csr.pem forged/cert.pem
expect 1 "the right names under another root are refused" 'self.signed certificate' impostor forged
must "a workload has a certificate" request cart "$(token east shop cart)"
chain_split cart && cp cart/leaf.pem cart/cert.pem
expect 1 "which is under our root, and is refused too" 'does not belong to the expected node' \
	impostor cart -cert_chain cart/issuer.pem

# ---- A node is down meanwhile, and needs a snapshot ----

behind=$(status_of south .last_index)
node_kill south
move east 41
move west 42
must "the others start elsewhere" start east west
must "east is moved" q member set-address east "$NET.41"
must "and west" q member set-address west "$NET.42"
must "a load starts" load_start east "$NET.41:8443"
compacted() {
	status_of east ".first_index > $behind + 20" && status_of west ".first_index > $behind + 20"
}
must "the log is compacted" wait_for 30 compacted
kill "${PID[load]}"
must "they restart" restart east west
node_start south
check "south finds them" healthy south east west
check "by a snapshot" grep 'snapshot_installed' log/south
finish
