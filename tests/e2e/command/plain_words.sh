#!/bin/bash
# Plain names work beside released ones, keywords are not taken for names, and `status` judges the
# whole trust domain.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
TRUST_DOMAIN=corp.example
world_new
cd "$T" || exit 1
phrase=(--passphrase-file passphrase)

must "a trust domain in east" domain_new east
must "west joins, and cannot write its audit events" node_join west --set "audit.url=http://$NET.99:1/"
must "south joins" node_join south

# ---- Names ----

for option in --protocol --door; do
	check "$option sets a profile's protocol" q profile set "p${#option}" $option vault --account shop/web --dns web.shop.example
done
check "both mean the same" json_of 'map(.doors) == [["vault"], ["vault"]]' profile list
q export >all.yaml
check "export writes the released key" grep '^    door: ' all.yaml
check "and only that" no_match 'protocol:' all.yaml
sed -i 's/^    door: .*/    protocol: [ejbca, vault]/' all.yaml
must "apply takes the plain key" q apply -f all.yaml
check "with the same effect" json_of 'map(.doors | sort) == [["ejbca", "vault"], ["ejbca", "vault"]]' profile list

# ---- Keywords ----

for word in none names yes any,shop.example; do
	expect 2 "--permit $word is refused" 'is a keyword, not a domain' q issuer share --permit $word "${phrase[@]}"
done
must "--permit all and --holders any are accepted" q issuer share --permit all --holders any "${phrase[@]}"
expect 0 "and restrict nothing" 'permits any domain' q issuer list
must "east's tokens are taken" cluster_keys east
expect 0 "a namespace named all is pointed out" 'takes "all" as a name' q cluster set-jwks east --jwks tokens/east.jwks --namespaces all

# ---- The verdict ----

must "west raises an alarm" wait_for 60 alarms west audit
check "east has none" status_of east '.alarms == []'
expect 0 "status has west's in its first line" '^corp.example is degraded: at node 2 \(west\), ' q status
check "its JSON keeps the alarms of one node" json_of '.id == 1 and .alarms == [] and .health.state == "degraded"' status
expect 0 "a node that the command cannot reach is named" '^Node 2 \(west\) did not answer this command' \
	eval "preload_make unreachable && UNREACHABLE=${ADDR[west]} LD_PRELOAD=$B/tests/unreachable.so quorate status"

check "member isolate works" q member isolate 3
check "as member shun does" status_of east '.members[2].shunned'
check "member unisolate undoes it" q member unisolate
check "as member unshun does" status_of east '.members[2].shunned | not'

node_kill west
node_kill south
must "east has no quorum" wait_for 20 status_of east '(.quorum | not) and ([.members[].reachable] == [true, false, false])'
transcript_soon status-down 0 status
finish
