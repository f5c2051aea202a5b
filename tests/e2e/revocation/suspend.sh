#!/bin/bash
# quorate issuer suspend with a quorum: who may do it, what proxies get, and how it ends.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # eval expands it
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file passphrase)

has_one_crl_for_each_issuer() { # node of-cluster
	q issuer list -o json | holds --arg c "$2" '.issuers[] | select(.name == $c).key_id' | sort >wanted &&
		[ "$(wc -l <wanted)" -gt 1 ] && diff wanted <(crl_issuers "$1" | grep -Ff wanted)
}

report_of() { # name
	q report --out "$1.html" >/dev/null && cat "$1.html"
}

must "a trust domain at level 8" domain_new east --level 8 "$(publishes east)"
must "west joins" node_join west "$(publishes west)"
expect 1 "level 8 has no suspension" 'nothing is suspended.*upgrade finalize' q issuer suspend west --force --yes
must "the upgrade is finalized" wait_for 20 q_all upgrade finalize
must "south joins" node_join south "$(publishes south)"
for n in east west south; do must "$n's tokens are taken" cluster_keys $n; done
must "an engineer on call may revoke" q_all operator add oncall --new oncall --role revoker
must "east's node certifies a safe" wait_for 20 certifies east safe east
must "west's node a till" wait_for 20 certifies west till west
must "and a pod of east" certifies west guest east
check "east accepts the till" wait_for 20 accepts east till

# ---- Before ----

expect 1 "a mistyped cluster" 'no node is in a cluster wets: did you mean west' q issuer suspend wets --yes
expect 1 "a node of another cluster" 'no such node of cluster west' q issuer suspend west --node 1 --yes
expect 1 "a running node needs --force" 'node 2 \(west\) is running.*add --force' q issuer suspend west --yes
expect 1 "there is nothing to lift" 'no node of cluster west is suspended' q issuer suspend west --lift
transcript suspend-dry-run 0 issuer suspend west --force
check "its JSON has the healthy pod alone" json_of \
	'.dry_run and .nodes == [2] and .certificates == 2 and (.pods | map(.pod)) == ["guest-1"]' issuer suspend west --force
check "a dry run changes nothing" json_of '.suspended == []' status

# ---- In force ----

QUORATE_IDENTITY=oncall transcript suspend 0 issuer suspend west --force --yes
for n in east south; do
	check "$n refuses the till as soon as the command has ended" refuses $n till
	check "$n accepts the safe" accepts $n safe
done
must "west's node signs on" certifies west forged west
check "east refuses that too" refuses east forged
check "west keeps its inner traffic" accepts west till
check "each of west's issuers has one CRL, also those of later years" has_one_crl_for_each_issuer east west
check "port 8080 keeps the real CRL" is_valid east "$T/till"
expect 1 "east renews no certificate of west's" 'issuer of the presented certificate is suspended' renew renewed guest east
check "west does" renew renewed till west
check "and east its own" renew renewed safe east
transcript_soon status-suspended 0 status
check "status lists only the pod of the healthy cluster" json_of '.cut_off.pods | map(.pod) == ["guest-1"]' status
must "that pod restarts" certifies east guest east
transcript_soon status-suspended-settled 0 status
check "there is an alarm for monitoring" wait_for 20 eval '[ "$(metric east "alarms{alarm=\"suspended\"}")" = 1 ]'
expect 0 "issuer list shows it" '^west .* suspended ' on_terminal issuer list
check "and marks it in JSON" json_of '.issuers | all(.suspended == (.name == "west") and .state == "active")' issuer list
expect 0 "cert show says that it must be refused" 'must be refused by proxies, because its issuer is suspended' on_terminal cert show "$(serial till)"
check "the audit trail has it" json_of 'any(.kind == "suspension" and .name == "2" and .by == ["oncall"])' audit
expect 0 "and so has the report" '>suspended<' report_of during
expect 0 "a repeat needs no --force" 'is in force' q issuer suspend west --yes
must "east restarts" eval 'node_stop east && rm east-mesh/ca-crl.pem && node_start east && node_wait east'
check "and still refuses the till" wait_for 20 refuses east till

# ---- The last issuing node ----

must "south is suspended too" q issuer suspend south --force --yes
expect 1 "east cannot be" 'no other node would be left' q issuer suspend east --force --yes
must "south's is lifted" q issuer suspend south --lift
check "which leaves west's" refuses east till

# ---- The lift ----

expect 1 "a revoker cannot lift it" 'needs the role admin' q issuer suspend west --lift --identity oncall
transcript suspend-lift 0 issuer suspend west --lift
for n in east south; do check "$n accepts the till at once" accepts $n till; done
check "all is well again" wait_for 20 verdict_is healthy
check "the report has no suspended issuer" prints_no '>suspended<' report_of after

must "west's node is away, and suspended" eval 'certifies west bag west && node_stop west && q issuer suspend west --force --yes'
q revoke "$(serial bag)" >/dev/null 2>&1
expect 1 "no lift lets in what was revoked meanwhile" 'lacks revoked certificates' q issuer suspend west --lift
must "that node returns" eval 'node_start west && node_wait west'
check "and the lift follows its CRL" wait_for 20 q issuer suspend west --lift
check "so that certificate stays refused" fails_with 'certificate revoked' accepts east bag

# ---- What it outlasts ----

must "west is suspended again" q issuer suspend west --force --yes --out saved.pem
must "and lifted" q issuer suspend west --lift
expect 1 "the saved command does not bring it back" 'already applied' q submit saved.pem
check "so east accepts the till" accepts east till
must "west is suspended a third time" q issuer suspend west --force --yes
must "a new node gets the state" node_join north "$(publishes north)"
check "and refuses the till" wait_for 20 refuses north till
must "a backup" q snapshot save backup
check "whose replay agrees with the state" q log verify --all backup --root admin/root.pem
must "step 1 of a root rotation" q root rotate "${phrase[@]}"
must "step 2" q root rotate --force "${phrase[@]}"
check "the till stays refused under the new root" stays 2 refuses east till

# ---- For good ----

must "west's node is removed" q member remove west
must "and stops" node_stop west
check "the removal does not end it" stays 1 refuses east till
expect 1 "and neither does a lift for its cluster" 'add --node ID' q issuer suspend west --lift
must "its issuers are revoked" q issuer revoke west "${phrase[@]}"
check "the till is revoked now" wait_for 20 fails_with 'certificate revoked' accepts east till
check "which ends the suspension" wait_for 20 json_of '.suspended == [] and all(.advice[]; .kind != "suspended")' status

# ---- A lift that would be refused costs no signature ----

must "north has issued, and is suspended" eval 'certifies north box east && q issuer suspend north --force --yes'
must "its node is removed" eval 'north=$(q status -o json | jq ".suspended[0].node") && q member remove north --force && node_stop north'
q revoke "$(serial box)" >/dev/null 2>&1
must "two administrators must sign" eval 'q operator add bob --new bob && q policy set --admin-signatures 2'
# shellcheck disable=SC2154 # eval has set it
expect 1 "it is refused before it is requested" 'nothing is lifted.*that node is removed' q issuer suspend north --lift --node "$north"
finish
