#!/bin/bash
# An Envoy on SDS leaves a node that can no longer tell it of revocations: one
# that lost its peers, and one whose machine died.  About 65 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/sds_lib.sh
. "$(dirname "$0")/sds_lib.sh"
# shellcheck disable=SC2119 # the usual peers
peers_need
# shellcheck disable=SC2119 # no further namespaces
network_new
world_new
SERVICE=$NET.200

# As with kube-proxy, connections that exist stay where they are.
service_leads_to() { # node
	iptables -t nat -I OUTPUT -d "$SERVICE" -p tcp -j DNAT --to-destination "${ADDR[$1]}"
}
# The node's own probes come from the same address as the Envoy, but not through the Service.
connections() { # node: the client ports of those that the Service has led to it
	ss -Htn state established src "${ADDR[$1]}:8443" | awk '{ sub(/.*:/, "", $4); print $4 }' |
		grep -xFf <(ss -Htn state established dst "$SERVICE:8443" | awk '{ sub(/.*:/, "", $3); print $3 }')
}
only_connection_is() { # node connection
	[ -n "$2" ] && [ "$(connections "$1")" = "$2" ]
}
was_unavailable() { # a subscription of the Envoy ended with that gRPC status
	envoy_stats sds.ROOTCA | grep 'streams_closed_14: [1-9]'
}
peer_port() { # -A|-D node: it receives nothing from its peers, or does again
	iptables "$1" INPUT -d "${ADDR[$2]}" -p tcp --dport 7700 -j DROP
}
subscribe_again() { # node: as an Envoy that has version 1; prints the response's headers
	curl -sS --noproxy '*' --http2 --max-time 5 --cacert "$T/admin/root.pem" -D - -o /dev/null \
		-H "authorization: Bearer $(cat "$(token east shop till)")" -H 'content-type: application/grpc' \
		-H 'te: trailers' --data-binary @<(printf '\0\0\0\0\x0b\x0a\x011\x1a\x06ROOTCA') \
		"https://${ADDR[$1]}:8443/envoy.service.secret.v3.SecretDiscoveryService/StreamSecrets"
}

must "a trust domain in east" domain_new east --set "api_addresses=$NET.1" --set "api_addresses=$SERVICE"
must "west joins" node_join west --set "api_addresses=$NET.2" --set "api_addresses=$SERVICE"
must "south joins" node_join south --set "api_addresses=$NET.3" --set "api_addresses=$SERVICE"
must "east's service-account tokens are accepted" cluster_keys east
must "north joins" node_join north
must "and is removed, but keeps running" q member remove north
for name in cart box bag; do must "$name has a certificate" client $name; done
must "the Service leads to south" service_leads_to south
must "an Envoy starts" envoy_start "$(subscription "$SERVICE" "$T/admin/root.pem")"
must "it serves a client" wait_for 20 served cart

# ---- The node runs, but has lost its peers ----

must "south is cut off from its peers" peer_port -A south
must "the others revoke a client" wait_for 10 revoke cart --server "$(servers east,west)"
check "south ends the subscription, and refuses the next one" wait_for 20 was_unavailable
check "meanwhile the Envoy keeps its roots" served bag
must "the Service leads to west" service_leads_to west
check "the Envoy refuses the revoked client" wait_for 20 refused cart
must "south has its peers again" peer_port -D south
expect 0 "a removed node refuses subscribers too" 'subscribe at another node' subscribe_again north
expect 0 "a member does not" 'grpc-status: 0' subscribe_again east

# ---- The node's machine dies ----

# Long enough for the two pings that gRPC sends on a quiet connection by default.
check "a quiet subscription keeps its connection" stays 25 only_connection_is west "$(connections west)"
# Harder than losing packets: TCP is still acknowledged, as by a load balancer
# in front of a dead machine, and only the missing answer to a ping tells.
must "west falls silent" kill -STOP "${PID[west]}"
must "the Service leads to south again" service_leads_to south
must "the others revoke another client" wait_for 10 revoke box --server "$(servers east,south)"
check "the Envoy refuses it" wait_for 25 refused box
check "and serves the rest" served bag
finish
