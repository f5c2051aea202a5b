#!/bin/bash
# A mesh that runs with istiod's own CA moves to ours while a client asks a
# server through both their sidecars, on ever new connections.  What `quorate
# migrate plan` prints is done, word for word, and no request fails.  About 90 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
network_new
peers_need
world_new
cd "$ROOT" || exit
# shellcheck source=tests/mesh/migrate_lib.sh
. tests/mesh/migrate_lib.sh
PLAN=(--kube-context east)
NODE_AT["east"]=$NET.101

must "images" istio_images
must "a mesh" mesh_new east
must "Services lead to their endpoints" proxy_start east istiod
must "a namespace with injection" shop_new east
must "a server" deployment east till
must "a client" deployment east cart
must "only mTLS, on ever new connections" rules east
client east cart
check "the client reaches the server" wait_for 20 client_asks east
asking east &

# ---- The plan ----

box() { # a pod of nobody; it need not run
	command kubectl --context east --namespace shop "$1" -f - <<P
apiVersion: v1
kind: Pod
metadata: {name: box, labels: {app: box}}
spec: {serviceAccountName: cart, containers: [{name: app, image: echo}]}
P
}

# Machines outside the cluster keep their certificates for a while.
old_leaf() {
	local f
	for f in cert key; do
		kubectl --context east --namespace istio-system get secret istio-ca-secret \
			-o jsonpath="{.data.ca-$f\\.pem}" | base64 -d >"$T/old-$f.pem" || return
	done
	openssl req -newkey rsa:2048 -nodes -subj / -keyout "$T/machine.key" -out "$T/machine.csr" &&
		openssl x509 -req -in "$T/machine.csr" -CA "$T/old-cert.pem" -CAkey "$T/old-key.pem" \
			-days 1 -out "$T/machine.pem" -extfile <(echo "subjectAltName=critical,URI:$(identity shop vm)
keyUsage=critical,digitalSignature,keyEncipherment
extendedKeyUsage=serverAuth,clientAuth")
}
# With TLS 1.3, curl may be refused before it reads the alert that says why.
machine_asks() { # [option of curl...]
	curl -sS --fail --max-time 5 "$@" --insecure --cert "$T/machine.pem" --key "$T/machine.key" \
		"https://${ADDR[${POD[east/shop/till]}]}:8000/"
}

must "a pod without an owner" box create
must "a machine has a certificate of the old CA" old_leaf
check "with which it is served" machine_asks
step 1 "a node of quorate comes into the mesh"
expect 0 "which it leaves to its CA" 'ALARM.*migrate plan' quorate status
check "as it was" published east 1 0
step 2 "it learns the cluster's name"
step 3 "the two CAs vouch for each other"
step 4 "new pods ask quorate"
step 5 "all workloads are restarted"
check "but for the pod without an owner" next_is 5
check "which is named" file_holds "$T/plan" '.notes | any(test("pod/box"))'
must "it goes" box delete
step 6 "istiod is no CA any more"
check "every namespace has both roots, and no CRL yet" wait_for 90 published east 2 0
check "the machine is still served" machine_asks
step 7 "the old CA is trusted no more"
check "by nobody, and revocation begins" wait_for 20 published east 1 2
check "nothing is left to do" plan '.steps | all(.state == "done")'

# ---- What has come of it ----

check "the server has a certificate of ours" logged_serial east till
check "the client, too" logged_serial east cart
must "a server that starts now" rollout east shop till
check "knows one root" knows_one_root east till
check "and refuses the machine" fails_with 'alert unknown ca' machine_asks --tls-max 1.2
no_request_failed
must "the server is revoked" quorate revoke "$(identity shop till)"
check "the client refuses it" wait_for 30 finds_revoked "${POD[east/shop/cart]}" client_asks east
finish
