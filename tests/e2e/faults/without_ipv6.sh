#!/bin/bash
# A node that listens on "::" finds itself healthy on a machine that has no IPv6 address.
set -u
if [ -z "${OWN_NETWORK-}" ]; then
	unshare --map-root-user --net true 2>/dev/null || { echo "skip without_ipv6: needs network namespaces" && exit; }
	OWN_NETWORK=yes exec unshare --map-root-user --net "$0"
fi
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
PATH=$PATH:/usr/sbin
{ ip link set lo up && echo 1 >/proc/sys/net/ipv6/conf/lo/disable_ipv6; } 2>/dev/null ||
	{ echo "skip without_ipv6: needs iproute2, and a kernel with IPv6" && exit; }
world_new
must "a trust domain in east" domain_new east --set 'listen=::' --set "advertise=$NET.1"
check "its ports are probed by IPv4" wait_for 30 status_of east '.health.state == "healthy"'
finish
