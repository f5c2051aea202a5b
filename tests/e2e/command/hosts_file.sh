#!/bin/bash
# /etc/hosts gives a node's name an IPv4 loopback address, as for a port-forward,
# on a machine whose only other addresses are IPv6.
set -u
[ "${1-}" = inside ] || exec unshare --map-root-user --net --mount "$0" inside
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
NET=127.0.0
ip link set lo up || exit 1
world_new
printf '%s\n' "127.0.0.1 localhost ca.example" "192.0.2.1 far.example" >"$T/hosts"
must "the namespace has its own hosts file" mount --bind "$T/hosts" /etc/hosts
must "east starts" domain_new east --set api_addresses=ca.example
must "the machine gets an IPv6 address" ip address add 2001:db8::1/64 dev lo nodad

check "the command reaches the node by that name" q status --server ca.example
check "any other IPv4 address is not tried" fails_with "far.example: DNS look-up" q bundle --server far.example
finish
