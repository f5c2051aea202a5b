#!/bin/bash
# A node that waits for its identity, as the chart's does, does not use up the tries of its HSM's PIN.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck disable=SC2119 # it needs the default peers
peers_need
world_new
export HSM_FAULTS=$T/faults
mkdir "$HSM_FAULTS"

logins() { [ "$(wc -c <"$HSM_FAULTS/logins")" = "$1" ]; } # number
says() { curl -s "http://${ADDR[west]}:9090/readyz" | grep -E "$1"; } # pattern

# A pod cannot write the records of refused PINs.
starts() {
	XDG_STATE_HOME=/dev/null/state "${TIED[@]}" quorated --data "$T/west" --config "$T/west.yaml" >>"$T/log/west" 2>&1 &
	PID[west]=$!
}

must "a trust domain" domain_new east
must "an HSM" hsm_make
must "a second cluster" cluster_for_node west
echo -n quorate-system >"$T/kube/west/pod/namespace"
node_name west
cat >"$T/west.yaml" <<END
trust_domain: $TRUST_DOMAIN
cluster: west
listen: ${ADDR[west]}
issuer_key: "$HSM_URI"
kubernetes: {identity: quorate-identity, server: "${API[west]}", credentials: "$T/kube/west/pod"}
END
must "a join token" q token create --cluster west --out "$T/west.token"
must "in the node's Secret" kubectl --context west --namespace quorate-system create secret generic quorate-identity \
	--from-file=token="$T/west.token"

echo 000000 >"$T/pin"
: >"$HSM_FAULTS/logins"
starts
check "with a wrong PIN, the node says why it waits" wait_for 20 says 'every 5 minutes.*CKR_PIN_INCORRECT'
check "it has presented the PIN twice, and leaves the third try" stays 3 logins 2

node_kill west
echo 161803 >"$T/pin"
starts
check "with the right PIN, a restart makes its keys at once" wait_for 20 test -e "$T/west/node/join.json"
finish
