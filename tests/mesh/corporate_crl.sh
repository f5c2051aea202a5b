#!/bin/bash
# A real Envoy and the ConfigMaps get each new corporate CRL, also from a node
# that has no quorum.  About a minute.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/sds_lib.sh
. "$(dirname "$0")/sds_lib.sh"
# shellcheck disable=SC2119 # the usual peers
peers_need
world_new

crl_until() { # seconds from now
	corp_ca issuing -gencrl -crlsec "$1" -out "$T/corp/issuing/crl.pem"
}
crl_with() { # ca extension
	printf '[more]\n%s\n' "$2" >>"$T/corp/$1/config" &&
		corp_ca "$1" -gencrl -crldays 7 -crlexts more -out "$T/corp/$1/crl.pem"
}
fails_to_verify() { # name: curl misreports the alert for an expired CRL
	! served "$1" && envoy_stats listener | grep 'ssl.fail_verify_error: [1-9]'
}
map_has_crl() {
	k east GET /api/v1/namespaces/default/configmaps/istio-ca-crl | holds -j '.data[]' >"$T/map" &&
		has_crl "$T/map" issuing
}
was_sent_away() {
	envoy_stats sds.ROOTCA | grep 'streams_closed_0: [1-9]'
}

must "a web server" crl_server_start 8000
must "a corporate root" corp_new root key=rsa2048 "url=http://$NET.201:8000/none"
must "an issuing CA" corp_new issuing by=root key=rsa2048 pss=yes "url=http://$NET.201:8000/issuing/crl.pem"
must "a cluster that a node may write to" cluster_for_node east
must "east runs under it" corp_domain_new east issuing --set outside.crl_interval_s=1 "${kubernetes[@]}"
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "nodes may issue offline" q_all policy set --offline-window 72h
must "a client has a certificate" request "$T/cart" "$(token east shop cart)"
cp "$T/cart/chain.pem" "$T/cart/client.pem"
must "an Envoy starts" envoy_start "$(subscription "${ADDR[east]}" "$T/corp/root/cert.pem")"
must "it serves the client" wait_for 20 served cart

crl_with root "issuingDistributionPoint = critical,fullname:URI:http://$NET.201:8000/none"
expect 1 "a root's CRL that would stop Envoy is refused" 'Envoy would reject every peer' \
	q crl upload "$T/corp/root/crl.pem"

must "the next CRL lasts only seconds" crl_until 8
must "nodes have it" wait_for 20 publishes west issuing
must "and so has the ConfigMap" wait_for 20 map_has_crl
node_kill west
check "when it expires, Envoy refuses the client" wait_for 20 fails_to_verify cart
must "east, which is offline, ends the subscription after its 30 seconds" wait_for 45 was_sent_away
node_kill east && node_start east
must "it restarts offline" wait_for 30 status_of east '.offline.since != null'
must "the CA publishes a new CRL, as a partition" crl_with issuing \
	"issuingDistributionPoint = critical,fullname:URI:http://$NET.201:8000/issuing/crl.pem"
check "Envoy gets it from east all the same" wait_for 60 served cart
check "and so does the ConfigMap" wait_for 20 map_has_crl
node_kill east && node_start east
must "the CA revokes us" corp_ca issuing -revoke "$T/mesh.pem"
must "in its next CRL" crl_until 86400
check "and Envoy refuses the mesh" wait_for 60 refused cart
check "the ConfigMap has that CRL too" wait_for 20 map_has_crl
finish
