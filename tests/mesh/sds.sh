#!/bin/bash
# An Envoy that has roots and CRLs from a node by SDS, and none from files: what
# was revoked is refused at once, over restarts of the node.  About 15 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/sds_lib.sh
. "$(dirname "$0")/sds_lib.sh"
peers_need
world_new

must "a trust domain in east" domain_new east
must "its tokens are taken" cluster_keys east
must "a client's certificate" client cart
must "another's" client box
must "an Envoy starts" envoy_start "$(subscription "${ADDR[east]}" "$T/admin/root.pem")"
check "an Envoy knows the client" wait_for 20 served cart
must "that is revoked" q revoke "$(serial_of "$T/cart/leaf.pem")"
check "then it is refused" wait_for 10 fails_with 'certificate revoked' served cart
expect 35 "as what it is" "certificate revoked" served cart
check "which is the alert that the drill expects" refused_as_in_drill cart 'Does not federate'
check "the other is not" served box

# ---- The node restarts ----

must "the node ends" node_stop east
check "the Envoy goes on with what it has" served box
expect 35 "with its CRLs, too" "certificate revoked" served cart
node_start east
must "the node is back" node_wait east
must "the other is revoked" q revoke "$(serial_of "$T/box/leaf.pem")"
check "and is refused, too" wait_for 40 fails_with 'certificate revoked' served box

# ---- Other kinds of issuers ----

rotate() {
	q issuer rotate --passphrase-file "$T/passphrase" "$@"
}
client_by() { # name signature
	client "$1" && openssl x509 -in "$T/$1/leaf.pem" -noout -text | grep "$2"
}
has_crls() { # at least so many
	[ "$(curl -sS --noproxy '*' "http://${ADDR[east]}:8080/crl.pem" | grep -c BEGIN)" -ge "$1" ]
}
must "a node for doors" node_join plant
expect 1 "not all leave the mesh" 'no reachable node would be left' rotate --key ed25519 --not-for-istio
must "but that one" rotate plant --key "${DOORS_KEY:-ed25519}" --not-for-istio
must "whose CRL goes to the Envoy too" wait_for 20 has_crls 4
for kind in p384:SHA384 rsa2048:WithRSA; do
	name=${kind%:*}
	must "$name: an issuer" rotate east --key "$name"
	must "$name: signs" wait_for 20 client_by "$name" "${kind#*:}"
	check "$name: the Envoy takes its leaf" wait_for 10 served "$name"
	must "$name: which is revoked" q revoke "$(serial_of "$T/$name/leaf.pem")"
	check "$name: and refused" wait_for 10 fails_with 'certificate revoked' served "$name"
done

# ---- What there is not ----

must "the Envoy ends" kill "${PID[envoy]}"
must "another starts" envoy_start "$(subscription "${ADDR[east]}" "$T/admin/root.pem" | sed s/ROOTCA/default/)"
check "one that asks for keys is told what there is" wait_for 20 grep -q 'roots and CRLs are in "ROOTCA"' "$T/log/envoy"
finish
