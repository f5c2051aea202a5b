#!/bin/bash
# A mesh moves from istio-csr to quorate with the commands of `quorate migrate plan`.
# istiod and the sidecars are real.  The imitation of istio-csr signs nothing, so the
# workloads start after step 4, as if step 5 had restarted them.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/istio_csr_lib.sh
. "$(dirname "$0")/istio_csr_lib.sh"
network_new
peers_need
world_new
# shellcheck source=tests/mesh/migrate_lib.sh
. "$ROOT/tests/mesh/migrate_lib.sh"
ln -s "$ROOT/deploy" "$T" && cd "$T" || exit
PLAN=(--kube-context east)
NODE_AT["east"]=$NET.101

# cert-manager's CAs lack cRLSign by default.
old_ca_new() {
	local new=(openssl req -x509 -newkey rsa:2048 -nodes -days 30)
	"${new[@]}" -subj /CN=istio-ca -addext keyUsage=keyCertSign -keyout ca.key -out ca.pem &&
		"${new[@]}" -subj /CN=istiod -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:false \
			-addext subjectAltName=DNS:istiod.istio-system.svc -keyout tls.key -out tls.crt &&
		kubectl --context east create namespace istio-system &&
		kubectl --context east --namespace istio-system create secret generic istiod-tls \
			--type=kubernetes.io/tls --from-file=tls.key,tls.crt,ca.crt=ca.pem
}
replicas() { # name number
	kubectl --context east --namespace default scale "deployment/$1" "--replicas=$2"
}
bob_signs() { # file
	quorate sign "$1" --yes --identity "$T/bob"
}
waits_briefly() { # as step 6 does for istiod-tls
	eval "$(plan '.steps[5].command' | sed -n '/ wait .*istiod-tls/ { s/=3m/=2s/; s/ &&$//; p; }')"
}

must "images" istio_images
must "a cluster" cluster_new east
must "a namespace with injection" shop_new east
must "the old CA has issued istiod's certificate" old_ca_new
must "istio-csr is installed" istio_csr_deployment east signer istio-system
must "so is that of another mesh" istio_csr_deployment east theirs other-istio
must "it distributes the old root" istio_csr_writes east ca.pem istio-system shop
istio_csr_reverts east signer ca.pem istio-system shop >"$T/log/istio-csr" 2>&1 &
must "Istio uses it" istio_add east --set env.ENABLE_CA_SERVER=false,global.caAddress=signer.default.svc:443
must "Services lead to their endpoints" proxy_start east istiod

step 1 "a node starts"
step 2 "it learns the cluster's name"
step 3 "the old CA is imported"
step 4 "new pods ask quorate"
must "a server" deployment east till
must "a client" deployment east cart
must "only mTLS, on ever new connections" rules east
client east cart
check "the client reaches the server" wait_for 20 client_asks east
asking east &

must "a second administrator" quorate operator add bob --new "$T/bob"
must "has to sign too" quorate policy set --admin-signatures 2 --revoke-signatures 1
must "step 6 is next" wait_for 20 next_is 6
expect 1 "the old CA's Secret does not end its wait" 'timed out' waits_briefly
expect 1 "it asks for approval" 'approval required' follow 6
must "the request gets the name in the note" mv order-*.pem istiod-east.pem
expect 1 "one signature is not enough" '^1 of 2 signatures' follow 6
must "istio-csr runs meanwhile" istio_csr_is_up east signer
must "bob signs" bob_signs istiod-east.pem
step 6 "istio-csr stops, and istiod gets quorate's certificate"
check "the other mesh's istio-csr still runs" istio_csr_is_up east theirs
check "every namespace has both roots, and no CRL yet" wait_for 30 published east 2 0
must "step 7 is next" wait_for 20 next_is 7
expect 1 "it asks for approval too" 'approval required' follow 7
must "bob signs again" bob_signs order-*.pem
must "the old CA is withdrawn" quorate submit order-*.pem
check "every namespace has one root, and CRLs" wait_for 20 published east 1 2
check "nothing is left to do" plan '.steps | all(.state == "done")'
no_request_failed
must "the server is revoked" quorate revoke "$(identity shop till)"
check "the client refuses it without another restart" \
	wait_for 30 finds_revoked "${POD[east/shop/cart]}" client_asks east

must "istio-csr is started again" replicas signer 1
check "the plan stops it again" plan '.steps[5].command | test("scale --replicas=0 deployment/signer")'
finish
