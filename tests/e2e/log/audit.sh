#!/bin/bash
# Those who watch: quorate log follow and audit.file, while nodes come and go.
# audit.url is in tests/interop/siem.sh.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
file=$T/audit/events

# What follow has printed, or will.
told() { # type jq-expression of its data
	wait_for 15 event_in "$T/followed" "$@"
}
files() {
	# shellcheck disable=SC2046 # the oldest first
	cat $(printf '%s\n' "$file"* | sort -rV)
}
files_whole() { # how: see events_whole
	files >"$T/files" && events_whole "$T/files" "$@"
}

must "a trust domain in east" domain_init east
printf 'audit:\n  file: %s\n  file_size: 1MiB\n' "$file" >>"$T/east/node.yaml"
node_start east
must "a section can be added to the node.yaml that init wrote" node_wait east
must "west joins" node_join west --set audit.file=-
"${TIED[@]}" quorate log follow --after 0 -o json >"$T/followed" 2>"$T/log/follow" &
must "it begins with Genesis" told order.applied '.index == 1 and .acts[0].by == ["the root key"]'
must "south joins while the log is followed" node_join south
must "east's tokens are taken" cluster_keys east
must "everywhere" wait_for 10 heads_equal east,west,south
tok=$(token east shop cart --pod cart-7d9f)

# ---- What is told ----

must "a certificate is issued" request "$T/cart" "$tok" --server "$(at west)"
chain_split "$T/cart"
check "with serial, pod and node" told certificate.issued \
	".serial == \"$(serial_of "$T/cart/leaf.pem")\" and .pod_name == \"cart-7d9f\" and .node == 2 and .logged"
must "it is revoked" q revoke "$(identity shop cart)" --wait all
check "by whom, and how many" told revocation '.count == 1 and .acts[0].by == ["admin"]'
expect 1 "south refuses another" 'identity is revoked' request "$T/again" "$tok" --server "$(at south)"
check "which is its own word, and marked so" told certificate.refused \
	'.node == 3 and .logged == false and .requester == "system:serviceaccount:shop:cart"'
echo no.such.token >"$T/false"
expect 1 "a false token is refused" 'token is malformed' request "$T/again" "$T/false" --server "$(at east)"
check "with where it came from" told access.refused '.client | startswith("127.")'
expect 1 "an operator is refused" 'at least 30 days' q policy set --retention 7d
check "with what was ordered" told order.refused \
	'.requester == "admin" and (.request | contains("7 days")) and (.why | contains("30 days"))'
check "the file has this node's refusals" wait_for 10 event_in "$file" access.refused '.node == 1'
check "standard output takes events too" wait_for 10 grep -q '^{.*io.quorate.revocation' "$T/log/west"
expect 0 "people get words" 'log +[0-9]+ +revocation +identity .*/cart: revoked.*by admin' \
	q log follow --after 0 --once

at=$(jq -s 'map(select(.type == "io.quorate.revocation"))[0].data.index' "$T/followed")
alike "it goes on behind an index" "$at" \
	"$(q log follow --after $((at - 1)) --once -o json | jq -s 'map(select(.data.logged))[0].data.index')"
expect 1 "but not behind the log's end" 'no node returned the log' q log follow --after 99999 --once
expect 1 "nor does it wait there for good" 'before 99999: either the log was restored' \
	timeout 60 quorate log follow --after 99999
id=$(jq -r "select(.data.index == $at) | .id" "$T/followed")
expect 0 "it goes on behind an event" ' crl ' q log follow --after "$id" --once
expect 1 "but not behind one of another log" 'differs from the one that was read' \
	timeout 60 quorate log follow --after "$at-0123456789abcdef"
expect 0 "strangers get nothing" unauthenticated \
	curl -sS --noproxy '*' --cacert "$T/admin/root.pem" "https://$(at east)/v1/audit"

# ---- Nodes hang and die ----

tok=$(token east shop stock)
kill -STOP "${PID[east]}"
must "two go on" wait_for 30 request "$T/stock" "$tok" --server "$(at west)"
check "and a node that hangs holds nothing up" told certificate.issued '.uri | endswith("/stock")'
kill -CONT "${PID[east]}"
must "all agree" wait_for 20 heads_equal east,west,south
for n in east west south; do must "$n stops" node_stop "$n"; done
must "much is logged meanwhile" quorate-fill --count 3000 "$T"/{east,west,south}
for n in east west south; do node_start "$n"; done
for n in east west south; do must "$n starts" node_wait "$n" 60; done
check "each entry was printed once, in order" wait_for 20 events_whole "$T/followed" once
check "and is in the files so" wait_for 20 files_whole once
check "which took turns" test -s "$file.1"
check "and none is too large" prints_nothing find "$T/audit" -type f -size +1024k

# ---- The file cannot be written ----

block() {
	mv "$file" "$T/aside" && mkdir "$file"
}
must "east stops" node_stop east
must "a folder stands in its file's place" block
node_start east
check "it issues all the same" wait_for 20 request "$T/stock" "$tok" --server "$(at east)"
check "and has an alarm" wait_for 20 alarms east 'audit.file has the log up to index .*Is a directory'
same "and a metric" 1 "$(metric east audit_file_failing)"
node_kill east
rmdir "$file" && mv "$T/aside" "$file"
node_start east
must "east starts" node_wait east
check "nothing is missing after a crash" wait_for 20 files_whole

# ---- Another log ----

must "east stops again" node_stop east
printf '20.18.%064d' 0 >"$T/east/node/audit-file.cursor"
rm "$file"*
node_start east
check "who was told of another log is told this one from its beginning" wait_for 20 files_whole once

# ---- Those that it began with are gone ----

must "east is ready" node_wait east
must "north joins" node_join north
QUORATE_SERVER=$(servers south,north) && export QUORATE_SERVER
must "and leads" q member transfer 4
for id in 1 2; do
	must "node $id is removed" q member remove $id
	must "and leaves" told member ".member == $id and .state == \"removed\""
done
for n in east west; do node_kill $n; done
must "mid joins" node_join mid
expect 1 "it refuses somebody" 'token is malformed' request "$T/again" "$T/false" --server "$(at mid)"
check "and is followed too" told access.refused '.node == 5'

must "a member is shunned" q member shun 5
check "which is in no log, and told" told order.applied \
	'.logged == false and (.request | contains("isolated (shunned)"))'
finish
