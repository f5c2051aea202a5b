#!/bin/bash
# Nodes that have names, on a network that half works.  The script runs itself
# again in namespaces with their own addresses, name servers and resolv.conf.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"

if [ -z "${NAMES_NAMESPACE-}" ]; then
	if ! why=$(unshare -rnm ip link add type veth 2>&1); then
		echo "skip names: no network namespace here: $why"
		exit 0
	fi
	NAMES_NAMESPACE=yes B=$B exec unshare -rnm "$0"
fi

NET=192.0.2
east=$NET.1 west=$NET.2 silent=$NET.60 refusing=$NET.61 hole=$NET.99
ip link set lo up
for i in 1 2 53 54 {60..70}; do ip address add "$NET.$i/32" dev lo; done
# Frames for this neighbor go to a MAC address that nobody has.
ip link add near type veth peer name far
ip link set near up && ip link set far up
ip route add "$hole/32" dev near
ip neighbor add "$hole" lladdr 02:00:00:00:00:99 dev near
world_new

at() { echo "$1.lb.example:8444"; }
zone() { echo "${*:2}" >"$T/next" && mv "$T/next" "$T/zone/$1.lb.example"; }
resolver() { printf '%s\n' "$@" >"$T/resolv.conf"; }
west_status() { q status --server "$(at west)"; }
restart() { node_kill "$1" && node_start "$1"; }
quorum() { wait_for 30 q cert list --require-quorum --server "$(at east)"; }

mkdir "$T/zone"
zone east "$east"
zone west "$west"
resolver "nameserver $NET.53"
echo '127.0.0.1 localhost' >"$T/hosts"
"${TIED[@]}" python3 "$(dirname "$0")/names.py" "$T/zone" "$NET" &
must "the namespace has its own resolv.conf" mount --bind "$T/resolv.conf" /etc/resolv.conf
must "and hosts file" mount --bind "$T/hosts" /etc/hosts
must "names resolve" wait_for 10 getent ahostsv4 east.lb.example
must "east starts" domain_new east --set advertise=east.lb.example
must "west joins" node_join west --set advertise=west.lb.example

zone west
expect 1 "the command reports an unknown name" 'DNS look-up of west.lb.example: no such name' west_status
zone west servfail
expect 1 "SERVFAIL is not an unknown name" 'DNS look-up of west.lb.example: Temporary' west_status
zone west "$refusing" "$hole" "$silent"
expect 1 "it reports each address with its step" \
	"TLS handshake with $silent:8444: no answer.*TCP connect to $refusing:8444: .*refused.*$hole:8444: .*timed out" west_status
zone west silent
check "a silent look-up does not delay the next server" timeout 8 quorate status --server "$(at west),$(at east)"
echo "$west west.lb.example" >>"$T/hosts"
check "the hosts file needs no DNS" west_status
echo '127.0.0.1 localhost' >"$T/hosts"

for fault in silent servfail ''; do
	zone west "$fault"
	restart west
	check "east keeps west's address when DNS gives ${fault:-no such name}" quorum
done

restart east
check "the alarm names DNS" wait_for 20 alarms east 'node 2: DNS look-up of west.lb.example'
check "an event names DNS" grep -q 'peer_unreachable id=2 .*DNS look-up' "$T/log/east"
zone west "$silent"
check "the alarm names the handshake" wait_for 20 alarms east "node 2: peer handshake with $silent:7700"
zone west "$east"
check "the alarm suspects the wrong node" wait_for 20 alarms east "$east:7700: .*another node"

zone west truncated "$hole" "$silent" "$east" "$NET".{61..70} "$west"
check "the command finds the last of 14 addresses" west_status
check "east finds it too, without a restart" quorum

zone west no-aaaa "$west"
check "an unanswered AAAA query delays nothing" timeout 4 quorate status --server "$(at west)"

zone west "$refusing"
restart east
must "the alarm names the address" wait_for 20 alarms east "node 2: TCP connect to $refusing:7700"
resolver "nameserver $NET.54" "nameserver $NET.53" 'search a.example b.example c.example' 'options ndots:5'
zone west "$west"
check "the command gets past a dead name server and a search list" \
	q status --server "$(at west),$refusing:8444"
check "east gets past them too" quorum
finish
