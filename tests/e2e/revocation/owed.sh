#!/bin/bash
# `status` lists what is still owed after a theft, and its commands lead to an empty list.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # variables of jq
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/kubectl_stub.sh
. "$ROOT/tests/kubectl_stub.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")
ASKED=east

owed() { q status --server "$(at $ASKED)" -o json | jq -r "[.owed[] | $1] | join(\" \")"; } # jq-expression
is_owed() { # the steps; those without a command have a star
	[ "$(owed '.id + (if .next then "" else "*" end)' | tee /dev/stderr)" = "$1" ]
}
owes() { check "$1" wait_for 15 is_owed "$2"; } # claim steps
next_of() { owed "select(.id == \"$1\").next | ltrimstr(\"quorate \")"; }
takes() { # step [more options]
	# shellcheck disable=SC2046 # words
	approved $(next_of "$1") "${@:2}"
}
gauge_is() { [ "$(metric "$ASKED" owed_steps)" = "$1" ]; }
istiod_runs_in() { # cluster
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj / -keyout istiod.key -out istiod.csr \
		-addext subjectAltName=DNS:istiod.istio-system.svc &&
		q request --csr istiod.csr --token-file "$(token "$1" istio-system istiod)" --out istiod.pem
}
new_keys() { # cluster
	rm -f "tokens/$1".{key,jwks} && quorate-dev-token --key "tokens/$1.key" --new-key --alg RS256 --jwks "tokens/$1.jwks" &&
		approved cluster set-jwks "$1" --jwks "tokens/$1.jwks"
}
keys_of() { new_keys "$1" && approved cluster set "$1" --namespaces '*,istio-system'; } # cluster
suspends() { approved issuer suspend "$1" --force --yes; } # cluster
lifts() { wait_for 20 approved issuer suspend "$1" --lift --force; }

must "a corporate root" corp_new corp
must "a trust domain under it, with two signatures" corp_domain_new east corp "${TWO[@]}" --anchor corporate
for n in west south; do must "$n joins" approved_join $n; done
must "nodes keep copies of each other's keys" approved policy set --key-copies yes
must "there is a backup job" approved operator add backup --new backup --role auditor
must "and a shared issuer" approved issuer share "${phrase[@]}"
owes "nothing is owed" ''

# ---- Which nodes are exposed ----

must "west is suspended" suspends west
owes "without evidence of a remote, the other nodes count" \
	'stolen-node/2 shared-key* backup-key* exposed-node/1* exposed-node/3* root*'
must "that is lifted" lifts west
owes "which leaves nothing" ''

must "a fourth node joins" approved_join north
must "and is removed" approved member remove north --force
node_kill north
must "west is suspended after that" suspends west
check "the thief may have had that node's keys too" eval 'owed .id | grep -w exposed-node/4'
must "they are revoked" approved issuer revoke north --node 4 "${phrase[@]}"
must "and the suspension is lifted" lifts west

must "istiod has a profile" approved profile set istiod --account istio-system/istiod --dns istiod.istio-system.svc
for c in east west; do must "the tokens of $c are taken" keys_of $c; done
must "istiod runs in east" istiod_runs_in east
must "west is suspended as a remote" suspends west
owes "it could read no other seal key" 'stolen-node/2 shared-key* backup-key* root*'
must "that is lifted too" lifts west

# ---- To the end ----

must "istiod runs in west" istiod_runs_in west
must "it may have a CA" approved policy set --delegated-ttl 24h
must "its cluster answers" kubectl_stub_make west
PATH=$T/kubectl:$PATH must "it gets one" approved issuer delegate --kube-context west "${phrase[@]}"
must "west is suspended again" suspends west
expect 0 "and blocked, which its own node's word does not confirm" 'its answer is no evidence' approved revoke --cluster west --block
expect 0 "nor does \`cert show\` take that word" 'its answer is no evidence' \
	q cert show "$(openssl x509 -in istiod.pem -noout -serial | cut -d= -f2)" --server "$(at east)"
check "the suspended node gives no command" wait_for 15 eval 'q status --server "$(at west)" -o json | holds ".owed != [] and all(.owed[]; .next == null)"'
cp -a admin west-first && sed -i "1i $(at west)" west-first/servers
check "so they come from another" eval 'q status --identity west-first -o json | holds ".id == 2 and .owed[0].next == \"quorate member remove 2\""'
node_kill west
owes "only the first step has a command" \
	'stolen-node/2 delegated-ca* shared-key* blocked-cluster/2* backup-key* exposed-node/1* exposed-node/3* root*'
expect 1 "it cannot be declined" 'cannot be declined' q audit decline stolen-node/2 --comment no
check "its command removes the node" takes stolen-node/2
owes "its issuers are left" \
	'stolen-node/2 delegated-ca* shared-key* blocked-cluster/2* backup-key* exposed-node/1* exposed-node/3* root*'
check "the next command revokes them" takes stolen-node/2 "${phrase[@]}"
owes "the root waits for the keys" 'delegated-ca shared-key blocked-cluster/2 backup-key exposed-node/1 exposed-node/3 root*'
check "the metric counts the steps" wait_for 10 gauge_is 7
expect 0 "status prints the command for the cluster" '^    quorate apply -f quorate.yaml --prune --readmit west$' q status

check "the delegated CA is revoked" takes delegated-ca "${phrase[@]}"
PATH=$T/kubectl:$PATH expect 1 "that cluster gets no new one" 'gets no CA, because that cluster is blocked' \
	q issuer delegate --kube-context west "${phrase[@]}"
must "a new shared issuer is made" approved issuer share --rotate "${phrase[@]}"
check "the former one is revoked" takes shared-key "${phrase[@]}"
same "and only that one" 'active revoked' "$(q issuer list -o json | jq -r '[.issuers[] | select(.name == "nodes.shared").state] | sort | join(" ")')"
must "the backup job's key is removed" approved operator remove backup
must "the job gets another" approved operator add backup --new backup-2 --role auditor
thiefs='Warning: the log still has a service-account signing key of cluster west from before its block'
expect 1 "a lift of the block warns of the thief's signing key" "$thiefs" q revoke --cluster west --lift --out lift.pem
expect 0 "the signer too" "$thiefs" as_bob sign lift.pem --yes
must "the block is lifted" q submit lift.pem
owes "each step has gone" 'exposed-node/1 exposed-node/3 root*'

expect 2 "a decline needs a reason" comment q audit decline exposed-node/1
expect 1 "and a step that is owed" 'backup-key is not owed' q audit decline backup-key --comment over
expect 2 "under its name" 'not the name of a step' q audit decline exposed-node/x --comment no
must "one administrator asks to decline a step" asks decline.pem audit decline exposed-node/1 --comment 'in an HSM'
owes "which is not enough" 'exposed-node/1 exposed-node/3 root*'
expect 0 "the signer reads what stays true" 'This stays true.*issuer keys of node 1 in east' as_bob sign decline.pem --yes
must "it is submitted" q submit decline.pem
owes "that step has gone" 'exposed-node/3 root*'
expect 0 "and is on the record" 'admin.*bob.*exposed-node/1.*declined, comment "in an HSM"' q audit

check "the other exposed node is removed" takes exposed-node/3
node_kill south
same "its cluster is to get the next" 'apply -f quorate.yaml --prune' "$(next_of exposed-node/3)"
must "it leaves instead" approved cluster remove south
check "and its issuers are revoked" takes exposed-node/3 "${phrase[@]}"
owes "only the root is left" root
must "a restart" node_stop east
node_start east
must "of the node" node_wait east
owes "forgets nothing" root
check "the first line says so, and the state is healthy" \
	wait_for 30 eval 'q status | head -n 1 | grep "is healthy: .* but 1 step is still owed after a theft"'

# ---- The root, under a corporate anchor ----

same "it needs a request" 'root rotate --step 1 --subject SUBJECT --csr next-root.csr --anchor own' "$(next_of root)"
expect 0 "the dry run does not advise another" '^Next: quorate status$' q root rotate --dry-run
must "which is written" q root rotate --step 1 --subject 'CN=Mesh CA G2' --csr g2.csr "${phrase[@]}"
must "and signed" corp_answer corp g2
must "step 1 keeps the corporate anchor" approved root rotate --step 1 --chain g2-chain.pem --crl g2-crls.pem "${phrase[@]}"
same "the dry run leads on" 'root rotate --dry-run' "$(next_of root)"
must "step 2" approved root rotate --step 2 --force "${phrase[@]}"
owes "the previous root is still trusted" root
must "step 3" approved root rotate --step 3 --force "${phrase[@]}"
same "the stolen issuer still verifies under the anchor" 'root renew --anchor own' "$(next_of root)"
check "so that changes" takes root "${phrase[@]}"
owes "and nothing is owed" ''
check "which the metric says too" wait_for 10 gauge_is 0
expect 1 "a return to the corporate anchor is warned of" 'the revoked issuer .* of an earlier root may verify under the corporate root' \
	q root renew --anchor corporate --force "${phrase[@]}"
rm -f order-*.pem

must "west gets a new node" eval 'mv west west-stolen && rm tokens/join-west && approved_join west'
must "and is blocked for another reason" approved revoke --cluster west --block
owes "which is no step of that theft" ''

# ---- Two voters, without a quorum ----

must "nodes may issue offline" approved policy set --offline-window 72h --recovery-cluster west
must "the blocked cluster gets new signing keys" new_keys west
check "so a lift has no warning of the former ones" eval 'q revoke --cluster west --lift --out later.pem 2>&1 | tee said | grep "approval required" && not grep "log still has" said'
must "the newest entry adds an operator" approved operator add late --new late --role auditor
must "east knows that" wait_for 15 status_of east 'all(.members[]; .state == "removed" or .may_issue_until != null)'
node_kill west
must "east goes offline" wait_for 20 status_of east '.offline.since != null'
check "no command denies that operator" eval 'q operator remove late 2>&1 | tee said | grep "no quorum" && not grep "no operator" said'
must "it journals a suspension" suspends west
same "which leads to a recovery of east" 'recover --alone --data DIR --revoke-issuers --force --yes' "$(next_of stolen-node/5)"
expect 1 "no command sends anybody to start that node" 'node 5 .west. is suspended' q member remove west
check "the step that was declined is owed for this theft" eval 'owed .id | grep -w exposed-node/1'
finish
