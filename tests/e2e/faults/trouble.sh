#!/bin/bash
# A node in trouble: paused, without its signer, without its disk, started
# twice.  It says so, nothing it promised is lost, and clients go on elsewhere.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain in east" domain_new east
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)

others() { # node: the other two, with a comma between
	local n out=
	for n in east west south; do [ "$n" = "$1" ] || out+=${out:+,}$n; done
	echo "$out"
}

# ---- A leader that is paused, and does not know ----

old=$(leader west) rest=$(others "$(leader west)")
kill -STOP "${PID[$old]}"
check "without the paused leader certificates are issued" \
	request "$T/paused" "$tok" --server "$(servers "$rest")"
expect 0 "a client whose first server is paused goes on after a second" \
	"from +${ADDR[${rest%,*}]}" \
	request "$T/first" "$tok" --server "$(servers "$old,$rest")"
kill -CONT "${PID[$old]}"
serial=$(serial_of "$T/paused/chain.pem")
expect 0 "awake again, it gives no old list" "${serial:0:12}" \
	q cert list --server "$(at "$old")"
expect 0 "and does not lead" 'role +follower' q status --server "$(at "$old")"
check "and issues" request "$T/awake" "$tok" --server "$(at "$old")"

# ---- A signer that dies ----

kill -KILL "$(pgrep -P "${PID[west]}")"
check "a node whose signer dies ends" wait_for 5 node_gone west
expect 0 "and says why" 'signer process has exited' tail -n 1 "$T/log/west"
node_start west
check "started again it is well" node_wait west
check "and issues with the same issuer" \
	request "$T/signer" "$tok" --server "$(at west)"
alike "as the log knows it" \
	"$(q issuer list -o json | jq -r '[.issuers[] |
		select(.name == "west" and .not_before < (now | todate))][0].key_id')" \
	"$(q cert show "$(serial_of "$T/signer/chain.pem")" -o json | jq -r .issuer)"

# ---- Two of one ----

expect 1 "a second quorated on the same addresses ends" 'Address already in use' \
	timeout 10 quorated --data "$T/west"
mkdir "$T/twin"
ln -s "$T"/west/* "$T/twin"
rm "$T/twin/node.yaml"
sed "s/^listen: .*/listen: \"$NET.200\"/" "$T/west/node.yaml" >"$T/twin/node.yaml"
chmod 700 "$T/twin"
expect 1 "a second one on the same data ends" 'in use by another process' \
	timeout 10 quorated --data "$T/twin"
check "the first does not mind" node_ready west

# ---- Lost folders ----

node_stop west
rm -r "$T/west/node/state"
node_start west
check "a lost state is made again from the log" node_wait west
expect 0 "with what was issued" "${serial:0:12}" q cert list --server "$(at west)"
node_stop west
rm -r "$T/west/node/raft"
expect 1 "without its log a node does not come back under its id" \
	'remove this node and join a new one' timeout 10 quorated --data "$T/west"
rm -r "$T/west/node/state"
expect 1 "nor without log and state" 'remove this node and join a new one' \
	timeout 10 quorated --data "$T/west"
rm -r "$T/west"
must "the node is removed" q member remove 2
must "a new one joins in its place" node_join west
expect 0 "with what was issued" "${serial:0:12}" q cert list --server "$(at west)"

# ---- A disk that is full ----

# What is free is at most the database's room, whatever disk this machine has.
south_keeps() { # reserve
	sed -i '/^store:/,$d' "$T/south/node.yaml"
	printf 'store:\n  map_size: 64MiB\n  reserve: %s\n' "$1" \
		>>"$T/south/node.yaml"
}
node_stop west
node_stop south
south_keeps 80MiB
node_start south
low() {
	node_ready south | grep -q 'raise store.map_size'
}
check "readyz says that the database is full" wait_for 10 low
expect 0 "so does status" 'ALARM +the database is within' q status --server "$(at south)"
expect 1 "the node accepts nothing" 'raise store.map_size' \
	request "$T/full" "$tok" --server "$(at south)"
must "the other one serves" node_wait east
expect 0 "a client goes on to the next" "from +${ADDR[east]}" \
	request "$T/full" "$tok" --server "$(servers south,east)"
check "which know that it does not issue" wait_for 5 status_of east \
	'.members[] | select(.cluster == "south") | .issuing == false'
must "west is back" eval 'node_start west && node_wait west'
check "what is revoked is published by all" q revoke --wait=all \
	"$(serial_of "$T/full/chain.pem")" --server "$(servers east,west)"

node_stop south
south_keeps 1GiB
node_start south
must "its disk is nearly gone" wait_for 10 low
leads_not() {
	local l
	l=$(leader east) && [ "$l" != south ]
}
q member transfer 3 --server "$(at east)" >"$T/said" 2>&1
check "such a node hands the lead on" wait_for 10 leads_not
check "and the others issue" request "$T/gone" "$tok" --server "$(at east)"
serial=$(serial_of "$T/gone/chain.pem")
expect 1 "it takes nothing more into its log" 'no certificate' \
	q cert show "$serial" --server "$(at south)"
node_stop south
south_keeps 1MiB
node_start south
check "with room again it is well" node_wait south
expect 0 "and has what it missed" "$serial" \
	q cert show "$serial" --server "$(at south)"
finish
