#!/bin/bash
# Nodes poll other trust domains' bundle endpoints, and a root counts once the voters agree.
# east polls every second.  west would wait an hour, so it shows that a sighting makes it fetch.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/federation.sh
. "$ROOT/tests/federation.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit 1
ID=spiffe://far.test/spire/server

shows() { # node trust-domain jq-expression
	status_of "$1" ".federation[] | select(.trust_domain == \"$2\") | ., ($3)"
}
fails() { # claim pattern
	check "$1" wait_for 20 shows east far.test ".error | test(\"$2\")"
}
follows() { # claim root...
	check "$1" wait_for 20 far_trusted west far.test "${@:2}"
}
asked() { # at least so often
	[ "$(wc -l <far/requests)" -ge "$1" ]
}
sightings() {
	grep -c federated_bundle audit/east.jsonl
}

mkdir audit
for root in a b c d; do far_root $root; done
must "a trust domain with two signatures" domain_new east "${TWO[@]}" --set outside.bundle_interval_s=1 \
	--set "outside.roots=$T/far/d" --set "audit.file=$T/audit/east.jsonl"
must "and a second node, without system CAs" approved_join west --set "outside.roots=$T/none"
URL=https://${ADDR[east]}:8600
add=(federate add far.test --url "$URL/far" --profile https_spiffe --endpoint-id "$ID")
far_presents a "URI:$ID"
far_serves far 5 a b
must "an endpoint" far_start "${ADDR[east]}"

# ---- The command ----

expect 2 "the profile is never inferred" 'needs either --profile' q federate add far.test --url "$URL"
expect 2 "https_spiffe needs an ID" 'with --endpoint-id' q federate add far.test --url "$URL" --profile https_spiffe
expect 2 "plain HTTP is refused" 'must be https' q federate add far.test --url "${URL/https/http}" --profile https_web
expect 2 "a profile needs a URL" 'needs --url' q federate add far.test --bundle far/a --profile https_web
expect 1 "https_spiffe needs first roots" 'give them with --bundle' q "${add[@]}"
expect 1 "add says when Envoy cannot use a root" 'Warning: Envoy cannot use root 1 of a_b.test' \
	q federate add a_b.test --bundle far/a
must "a request" asks add.pem "${add[@]}" --bundle far/a
expect 0 "its signer sees the roots, the URL and the profile" \
	"SHA-256 [0-9a-f]{64}.*in place of any fetched.*majority.*$URL/far with profile https_spiffe and endpoint ID $ID" as_bob sign add.pem --yes
must "it is applied" q submit add.pem

# ---- Rotation ----

follows "the endpoint's roots are published" a b
must "a request about the same trust domain waits" asks_and_signs again.pem "${add[@]}"
expect 1 "another file does not replace fetched roots by accident" 'add --replace-roots' q "${add[@]}" --bundle far/b
far_presents b "URI:$ID"
far_serves far 6 b c
follows "a fetched root authenticates the endpoint, and a dropped one is withdrawn" b c
must "the audit file has both changes" wait_for 10 eval "[ \$(sightings) = 4 ]"
far_serves far 7 c b b
must "east polls on" wait_for 20 asked $(($(wc -l <far/requests) + 4))
same "another order or sequence number is not logged" 4 "$(sightings)"
check "the list has the fetched roots" eval 'q federate list -o json |
	holds ".[0] | .count == 2 and .sequence == 3 and .last_fetch != null and .stale == false"'
expect 0 "its table shows the last fetch, and where they are trusted" \
	'far.test +2 +20.* 3 +20.*federated.json' q federate list
check "a gauge has the last fetch" test "$(metric east 'federation_last_fetch_timestamp_seconds{domain="far.test"}')" -gt 0

# ---- Failures keep the last roots ----

far_serves far 6 a b
fails "a sequence number that was not logged cannot go back either" 'went back from 7 to 6'
far_presents a "URI:$ID"
fails "a withdrawn root does not authenticate the endpoint" 'unable to get local issuer.*--bundle FILE --replace-roots'
far_presents b "URI:$ID" -addext basicConstraints=CA:TRUE
fails "nor does a CA certificate" 'not an X.509-SVID'
far_presents b URI:spiffe://far.test/workload
fails "nor does another workload's" 'another SPIFFE ID'
far_presents b "IP:${ADDR[east]}"
fails "a web server's error names the other profile" https_web
far_presents b "URI:$ID"
far_serves far redirect "${URL/https/http}/far"
fails "a redirect to plain HTTP is refused" 'only https'
far_serves far raw '{}'
fails "JSON without keys withdraws nothing" 'not a SPIFFE bundle'
far_serves moved 2 a b
far_serves far redirect /moved
fails "a lower sequence number is refused, also after a redirect" 'went back from 6 to 2'
check "the bundle becomes stale" wait_for 20 alarms east 'far.test is stale.*went back'
transcript_soon status-federation-stale 0 status
transcript_soon federate-list-stale 0 federate list --server "$(at east)"
must "east stops" node_stop east
node_start east
must "and starts" node_wait east
check "a restart does not end the alarm" wait_for 20 alarms east 'far.test is stale'
same "its gauge is set" 1 "$(metric east federation_stale)"
expect 0 "the list says why" 'Warning: far.test is stale' q federate list --server "$(at east)"
check "the last roots have stayed" far_trusted east far.test b c
expect 0 "polled changes did not void the request" 'request was applied' q submit again.pem
follows "adding it again accepts the lower number" a b
check "the alarm ends" wait_for 20 alarm_over east 'is stale'

# ---- Without a quorum ----

node_kill west
far_serves far 10 b c
must "east fetches that bundle" wait_for 20 asked $(($(wc -l <far/requests) + 2))
fails "east alone changes nothing" 'needs a quorum'
far_presents c "URI:$ID"
check "but it follows the endpoint to a root that is not logged" wait_for 20 asked $(($(wc -l <far/requests) + 3))
expect 0 "the list needs no quorum" '^far.test +2' q federate list
expect 1 "nor does the search for our own endpoint" 'no node that answered has' q federate endpoint
check "that root is not published" far_trusted east far.test a b
far_presents b "URI:$ID"
node_start west
must "west returns" node_wait west
follows "the voters then agree" b c
must "the first command is repeated" approved "${add[@]}" --bundle far/a
check "the fetched roots stay" eval 'q federate list -o json | holds ".[0].count == 2"'

# east alone sees the endpoint change to a new root.
misses() { # sequence root
	# An agreement that commits only when west returns would void what east follows.
	wait_for 20 stays 1 shows east far.test '.last_fetch > .changed and .error == ""' || return
	node_kill west
	far_serves far "$1" "$2"
	wait_for 20 asked $(($(wc -l <far/requests) + 3)) && far_presents "$2" "URI:$ID"
}
must "west misses a rotation" misses 11 d
node_start west
must "and returns" node_wait west
check "it does not take east's word" wait_for 20 shows west far.test '.error | test("--replace-roots")'
must "operators let east decide" approved "${add[@]}" --fetched-by 1
follows "east has kept following" d
node_kill east
check "west reports that east is away" wait_for 20 shows west far.test '.error | test("fetches it is unreachable")'
node_start east
must "east returns" node_wait east
must "operators replace the roots" approved "${add[@]}" --bundle far/a --replace-roots
follows "even with the first file" a
fails "east then forgets the root that it followed" 'unable to get local issuer'
far_presents a "URI:$ID"
far_serves far 12
follows "a bundle without roots withdraws all"
fails "https_spiffe then needs new first roots" 'with --bundle'

# ---- https_web ----

far_presents d "IP:${ADDR[east]}"
far_serves far 1 a
web=(federate add far.test --url "$URL/far" --profile https_web)
must "the profile changes" approved "${web[@]}"
fails "one of two voters is no majority" 'no majority'
check "west says what it lacks" wait_for 20 shows west far.test '.error | test("--ca-file")'
check "the root is not trusted" far_trusted east far.test
must "operators name east" approved "${web[@]}" --fetched-by 1
follows "then its word is enough" a
must "operators give the endpoint's CA" approved "${web[@]}" --ca-file far/d
far_serves far 2 b
follows "then both voters fetch" b
far_serves slow 1 a
must "west alone polls a second domain" approved federate add a_b.test --url "$URL/slow" --profile https_web \
	--ca-file far/d --fetched-by 2
must "and trusts it" wait_for 20 far_trusted east a_b.test a
expect 0 "the list says when Envoy cannot use a root" 'Warning: Envoy cannot use root 1 of a_b.test' q federate list
must "another trust change" approved cluster add venus
must "time passes" wait_for 20 asked $(($(wc -l <far/requests) + 3))
same "neither that nor its own sighting makes west fetch again" 1 "$(grep -c slow far/requests)"
must "its polling ends" approved federate add a_b.test --bundle far/a
expect 0 "the warning stays" 'Warning: Envoy cannot use root 1 of a_b.test' q federate list
must "it is removed" approved federate remove a_b.test
far_presents d DNS:other.example
fails "the host name is checked" mismatch
far_presents d "IP:${ADDR[east]}"

# ---- The state, recovery and removal ----

check "a snapshot verifies" q snapshot save saved
must "a report" q report --since 1h --out report.html
check "it names the endpoint" grep -q "Nodes fetch the current roots of far.test from $URL/far" report.html
must "one signature is enough from here on" approved policy set --admin-signatures 1
far_presents b "URI:$ID"
must "the profile changes back" q "${add[@]}"
must "east has applied that" q_all cluster add mars
must "west misses another rotation" misses 3 c
must "east stops for recovery" node_stop east
must "it goes on alone" q recover --data east --alone --yes
node_start east
check "the sole voter then decides, by the root that it followed" wait_for 30 far_trusted east far.test c
must "the federation is removed" q federate remove far.test
check "its roots are withdrawn" wait_for 10 far_trusted east far.test
check "the status no longer has it" status_of east '.federation == []'
finish
