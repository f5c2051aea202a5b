#!/bin/bash
# An Envoy on SDS reads its root file once, and can still subscribe after the
# root was rotated.  About 25 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/sds_lib.sh
. "$(dirname "$0")/sds_lib.sh"
# shellcheck disable=SC2119 # the usual peers
peers_need
world_new
MOUNTED=$T/publish/root-cert.pem

step() {
	q root rotate --force --passphrase-file "$T/passphrase"
}
rotation() {
	step && step && step && wait_for 10 cmp "$MOUNTED" "$T/admin/root.pem" &&
		wait_for 10 shows east 8444 2
}
shows() { # node port number: its chain has so many certificates, under the current root
	openssl s_client -connect "${ADDR[$1]}:$2" -alpn h2,http/1.1 -showcerts -verify_return_error \
		-CAfile "$T/admin/root.pem" </dev/null >"$T/shown" &&
		[ "$(grep -c 'BEGIN CERTIFICATE' "$T/shown")" = "$3" ]
}
verifies() { # node root-file: its gRPC port
	openssl s_client -connect "${ADDR[$1]}:8443" -alpn h2 -verify_return_error -CAfile "$2" </dev/null
}
restart() {
	node_stop east && node_start east && node_wait east
}
revocation_arrives() { # name of a new client
	client "$1" && wait_for 15 served "$1" && revoke "$1" && wait_for 15 refused "$1"
}
# The manual's command, on the subscription instead of the whole filter.
roots_read_again() {
	local change
	change=$(grep '^sed .*roots_read' "$ROOT/docs/how-to/rotate-root.md" |
		sed 's| deploy/istio/{revocation,federation}.yaml.*||') &&
		envoy_listens "$(subscription "${ADDR[east]}" "$MOUNTED" | bash -c "$change")"
}
listener_replaced() {
	envoy_stats listener_manager >"$T/stats" &&
		grep 'listener_modified: 1$' "$T/stats" && grep 'total_listeners_warming: 0$' "$T/stats"
}

must "a trust domain in east" domain_new east --set publish.dir="$T/publish"
must "its service-account tokens are accepted" cluster_keys east
cp "$T/admin/root.pem" "$T/first.pem"
check "before a rotation, the gRPC port shows no cross-certificate" shows east 8443 2
must "an Envoy starts" envoy_start "$(subscription "${ADDR[east]}" "$MOUNTED")"
must "it gets revocations" revocation_arrives cart

# ---- One rotation ----

must "a next root is announced" step
must "and withdrawn" q root withdraw --passphrase-file "$T/passphrase"
must "the root is rotated, and only the gRPC port may keep the cross-certificate" rotation
check "a client with the previous root verifies the gRPC port" wait_for 5 verifies east "$T/first.pem"
check "so does one with the new root" shows east 8443 3
must "the node restarts" restart
check "the Envoy subscribes again" revocation_arrives box
check "the previous root is no longer trusted for workloads" fails_with 'unknown ca' served cart

# ---- The next one ----

cp "$T/admin/root.pem" "$T/second.pem"
must "the filter is changed as the manual says" roots_read_again
check "the Envoy takes the change" wait_for 10 listener_replaced
must "the root is rotated again" rotation
check "the first root verifies the gRPC port no more" \
	wait_for 5 fails_with 'unable to get local issuer' verifies east "$T/first.pem"
must "the node restarts again" restart
check "the Envoy has read the second root, and subscribes again" revocation_arrives bag

# ---- A node that saw no rotation ----

must "west joins" node_join west
check "a client with the previous root verifies its gRPC port" wait_for 5 verifies west "$T/second.pem"
finish
