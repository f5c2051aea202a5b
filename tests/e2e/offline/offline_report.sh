#!/bin/bash
# What operators, Prometheus, load balancers and auditors learn of offline
# issuance, and the ways to set the window.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/report.sh
. "$ROOT/tests/report.sh"
world_new
cd "$T" || exit 1
must "a clock that the test sets" clock_make

said() { # argument of quorate...
	q "$@" 2>&1
}
from() { # node account
	request "$2" "$(token east shop "$2")" --server "$(at "$1")"
}
shown() { # node
	q status --server "$(at "$1")"
}
gauge() { # node name jq-expression
	curl -sS --noproxy '*' "http://${ADDR[$1]}:9090/metrics" |
		sed -n "s/^quorate_$2 //p" | holds "$3"
}
readyz() { # node query
	curl -sS --noproxy '*' -w ' %{http_code}' "http://${ADDR[$1]}:9090/readyz$2" | tr -d '\n'
}
readyz_says() { # node query pattern
	readyz "$1" "$2" | grep -E "$3"
}
verified() { # [option...]
	rm -f log.snapshot && q snapshot save log.snapshot >/dev/null 2>&1 &&
		q log verify --all log.snapshot --root admin/root.pem "$@"
}
audited() { # jq-expression
	verified -o json | jq .offline | holds "$1"
}
refused_init() { # option...
	domain_init east "$@" 2>&1
}
minute='20[0-9-]+[T ][0-9:]+Z?'

# ---- Setting the window ----

expect 1 "init refuses a window that outlasts the CRLs" 'is 518400 s.*from 1m to 5d' refused_init --offline-window 6d
expect 1 "one below a minute" 'is 59 s' refused_init --offline-window 59
expect 1 "and one at level 6" 'needs feature level 7' refused_init --offline-window 1h --level 6
must "a trust domain with a window" domain_new east --offline-window 5d
check "the node has it" status_of east '.offline.window_s == 432000'
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
shown east >status.txt
check "with a window, two voters get no advice" no_match 'only two voters' status.txt

q export >all.yaml
expect 0 "export has the window" 'offline-window: "?5d' cat all.yaml
printf 'policy:\n  offline-window: 0\n' >off.yaml
expect 0 "apply turns it off" 'offline window from 5d to' q apply -f off.yaml
expect 0 "then status recommends it" 'policy set --offline-window 72h' shown east
expect 0 "the export turns it on again" 'offline window from .* to 5d' q apply -f all.yaml
expect 0 "and then changes nothing" 'Nothing changes' q apply -f all.yaml

# ---- One of two is down ----

must "east issues online" from east before
check "a node with a quorum says so" wait_for 10 readyz_says east '?quorum=true' '^ready 200$'
check "a bad value is refused" readyz_says east '?quorum=maybe' 'true or false.* 400$'
check "no interval is open" status_of east '.offline.open_intervals == []'
check "nor is one counted" gauge east open_intervals '. == 0'
must "west stops" node_stop west
must "east goes offline" wait_for 15 status_of east '.offline.since != null'
for account in cart till; do
	must "and issues to $account" from east $account
done
check "it knows that west is away" wait_for 15 gauge east open_intervals '. == 1'
wait_for 15 status_of east '.offline.open_intervals != []' >/dev/null
expect 0 "status says since when" "offline since +$minute" shown east
expect 0 "when the window closes" "window closes +$minute" shown east
expect 0 "what is journaled" 'journaled certificates +2$' shown east
expect 0 "and west's open interval" "^2 +west +$minute +$minute" shown east
check "no alarm claims that nothing is issued" alarm_over east 'no certificates are issued'
check "the metrics say offline" gauge east offline '. == 1'
check "for how long" wait_for 5 gauge east offline_seconds '. > 0 and . < 600'
check "for how much longer" gauge east offline_window_left_seconds '. > 428000 and . <= 432000'
check "what is journaled" wait_for 5 gauge east journal_certificates '. == 2'
check "and how old west's record is" gauge east open_interval_max_age_seconds '. > 0 and . < 3600'
for end in start:from end:until; do
	check "and the ${end%:*} of west's interval" gauge east "open_interval_${end%:*}_timestamp_seconds{member=\"2\"}" \
		". == $(date +%s -d "$(status_of east ".offline.open_intervals[0].${end#*:}" | tr -d '"')")"
done
check "it is ready" readyz_says east '' '^ready 200$'
check "but not for a load balancer that wants a quorum" wait_for 15 \
	readyz_says east '?quorum=true' 'not in contact with a quorum.* 503$'

node_start west
must "east merges" wait_for 40 status_of east '.quorum and .offline.since == null and .offline.journal_bytes == 0'
check "the metrics say online" wait_for 5 gauge east offline '. == 0'
check "and so does the probe" wait_for 10 readyz_says east '?quorum=true' '^ready 200$'
must "east issues online again" from east after
check "late records keep their place in the signer's sequence" holds \
	'map(.signer_seq) | sort | length == 4 and . == [range(.[0]; .[0] + 4)]' \
	< <(q cert list --all -o json | jq 'map(select(.uri | test("/ns/shop/")))')

# ---- The auditor ----

check "the log has two late records, both plausible" audited '.late == 2 and .implausible == [] and .gaps == []'
stated() {
	status_of east '[.members[] | {node: .id, cluster, complete_until, may_issue_until}]' | jq -c .
}
agrees() {
	audited ".nodes == $(stated)"
}
check "it shows each node's record to be as complete as the nodes say" wait_for 15 agrees
check "a report warns of what journals may hold" report_says 'Node 2 \(west\) may issue without a quorum.*its journal'

must "west stops again" node_stop west
must "east is offline" wait_for 15 status_of east '.offline.since != null'
must "its clock is two hours ahead" clock_set 7200
must "while it issues" wait_for 15 from east ahead
node_kill east
must "the clock is put right" clock_set 0
node_start east
node_start west
check "that record is flagged after the merge" wait_for 30 \
	audited '.late == 3 and (.implausible | map([.node, .why])) == [[1, "future"]]'
expect 0 "also in the text" "^[0-9]+ +1 +$minute +$minute +future" verified

must "a third node joins" node_join south
must "and signs a CRL" wait_for 20 status_of east '.members[2].complete_until != null'
must "it stops" node_stop south
check "the alarm says to keep its journal" wait_for 20 alarms east 'south. is unreachable.*journal submit'
interval=$(status_of east '.offline.open_intervals[0]' | jq -c .)
q member remove 3 >removed
expect 0 "member remove says until when it may sign" "may sign certificates until $(date -u -d '+5 days' +%Y-%m)" cat removed
expect 0 "and names the remedy" 'quorate issuer revoke south --node 3 --dry-run' cat removed
must "the window is turned off afterward" q policy set --offline-window 0
check "its open interval stays in the log as a gap" audited ".gaps == [$interval + {issuers_revoked: false}]"
expect 0 "which the auditor reads" "^3 +south +$minute +$minute +no" verified
check "a report names the gap" report_says "Node 3 \(south\) was removed.*issuers are not revoked"
report_text said.html >report.txt
expect 0 "the implausible record" 'implausible time of offline issuance: 1' cat report.txt
expect 0 "and the late certificates" '^east \| 5 \| 3 \|' cat report.txt

must "the window is turned on again" q policy set --offline-window 5d
must "west's issuers are retired" q issuer retire west
must "its next CRL is due" clock_set 4000
must "and is signed" wait_for 30 status_of east \
	".members[1].complete_until > \"$(date -u -d '-5 minutes' +%FT%T)\""
must "west is removed" q member remove 2
check "a node that signed a CRL after its retirement leaves no gap" wait_for 10 audited '[.gaps[].node] == [3]'
finish
