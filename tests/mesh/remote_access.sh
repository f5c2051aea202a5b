#!/bin/bash
# West's node reads east's real API server with the chart's reader account.  Each
# way in which that access can be broken raises an alarm before any request needs
# it, and a frozen API server holds up no request of west's own cluster.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # peers_need gets no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/ztunnel_lib.sh
. "$(dirname "$0")/ztunnel_lib.sh"
peers_need
world_new
mkdir "$T/remote"

reader_in() { # cluster values
	helm template quorate "$CHART" --namespace quorate-system -s templates/reader.yaml \
		--set "trustDomain=$TRUST_DOMAIN,cluster=$1,remoteReader=true,$2" |
		kubectl --context "$1" apply -f -
}

# West's kubeconfig for east gets a new token.
access_is() { # cluster account [what sed changes]
	remote_kubeconfig "$1" east quorate-system "$2" >"$T/kubeconfig" &&
		sed -i "${3-}" "$T/kubeconfig" && mv "$T/kubeconfig" "$T/remote/east"
}

alarm_says() { # pattern
	wait_for 20 alarms west "^remote access to cluster east does not work: .*$1"
}

# The alarm is also absent while a new kubeconfig is being checked.
access_works() {
	wait_for 20 eval "grep remote_access_ '$T/log/west' | tail -n 1 | grep _works" &&
		wait_for 10 alarm_over west 'remote access to cluster east'
}

# Whichever its cluster, it asks west's node.
ztunnel_runs() { # name cluster namespace address
	pod_new "$2" "$3" ztunnel >/dev/null && pod_token "$2" "$3" ztunnel "$T/tokens/$1" || return
	ADDR[$1]=$4
	CA_ADDRESS=${ADDR[west]}:8443 ISTIO_META_CLUSTER_ID=$2 INSTANCE_IP=$4 AUTH_TOKEN=$T/tokens/$1 \
		CA_ROOT_CA=$T/admin/root.pem "${TIED[@]}" "$T/ztunnel" >>"$T/log/$1" 2>&1 &
	wait_for 10 port_open "$4" 15021
}

must "a stand-in for ztunnel" ztunnel_build
must "a cluster east" cluster_for_node east --set ambient=true,tokenReview=true
must "with a node, at level 6" domain_new east --level 6 "${kubernetes[@]}" \
	--set kubernetes.node_agents=kube-system/ztunnel
must "a cluster west" cluster_for_node west --set ambient=true
must "whose node is to read east's" node_join west "${kubernetes[@]}" \
	--set kubernetes.node_agents=istio-system/ztunnel --set kubernetes.remote_kubeconfigs="$T/remote" \
	--set kubernetes.remote_clusters=east --set kubernetes.remote_node_agents=east/kube-system/ztunnel \
	--set kubernetes.remote_clusters=esat
for c in east west; do
	must "$c has a reader" reader_in $c ambient=true
	must "and a workload" pod_on $c node-$c cart
done

# ---- Alarms ----

check "a misspelled cluster raises an alarm" wait_for 10 alarms west 'cluster esat .*no such cluster'
check "so does a missing kubeconfig" alarm_says 'does not exist'
must "the kubeconfig names a plugin" \
	access_is east quorate-reader "s|token: .*|exec: {command: touch, args: [$T/ran]}|"
check "that is refused" alarm_says 'sets exec, but a node runs no plugins'
check "and the plugin did not run" not test -e "$T/ran"
must "it turns off verification" access_is east quorate-reader 's|certificate-a.*|insecure-skip-tls-verify: true|'
check "that is refused too" alarm_says 'always verifies TLS'
must "it has another CA" access_is east quorate-reader "s|-data: .*|-data: $(base64 -w0 "$T/kube/west/ca.crt")|"
check "the server is not trusted" alarm_says 'unable to get local issuer'
must "its token is wrong" access_is east quorate-reader 's|token: .*|token: wrong|'
check "the alarm says so" alarm_says 'does not accept the token'
must "there is an account without permissions" kubectl --context east -n quorate-system create sa nobody
must "the token is that account's" access_is east nobody
check "the alarm names the permission" alarm_says 'may not get pods'
must "the kubeconfig is right, but east has no ztunnel in kube-system" access_is east quorate-reader
check "the alarm names the account" alarm_says 'no pod there has the service account kube-system/ztunnel'
must "a ztunnel starts there" ztunnel_runs far east kube-system "$NET.21"
check "but east may not speak for that namespace" alarm_says "refused for ztunnel's namespace kube-system"
for c in east west; do
	must "$c may" q_all cluster set-jwks $c --from-node --namespaces '*,istio-system,kube-system'
done

# ---- Feature levels ----

check "at level 6, an alarm says to finalize" alarm_says 'quorate upgrade finalize'
check "and so does the refusal" is_refused '^status 14: .*quorate upgrade finalize' far cart
must "the upgrade is finalized" q_all upgrade finalize
check "the access works" access_works

must "the kubeconfig is another cluster's" access_is west quorate-reader
check "its keys give it away" alarm_says "none of that cluster's service-account signing keys"
check "ztunnel is sent elsewhere, and not denied" is_refused '^status 14: .*signing keys' far cart
must "the kubeconfig is right again" access_is east quorate-reader
check "the access works again" access_works
check "west issues for east's ztunnel" gets west far cart
check "and counts that under the ztunnel's cluster" \
	test "$(metric west 'certificates_issued_total{protocol="ztunnel",cluster="east"}')" -gt 0
failing() { [ "$(metric west remote_access_failing)" = "$1" ]; }
check "only the misspelled cluster counts as failing" wait_for 5 failing 1

# ---- Each cluster has its own agents ----

must "west's ztunnel is in istio-system" ztunnel_runs near west istio-system "$NET.22"
check "and is served" gets west near cart
must "east has a pod of that account" ztunnel_runs other east istio-system "$NET.23"
check "which is no agent there" is_refused 'east/istio-system/ztunnel is not listed' other cart

# ---- TokenReviews ----

must "east's tokens are to be reviewed" q_all cluster set-jwks east --from-node --token-check review
check "an alarm says that the reader may not" alarm_says 'may not create TokenReviews'
must "the reader may" reader_in east ambient=true,tokenReview=true
must "and has a new token" access_is east quorate-reader
check "that ends the alarm" wait_for 20 alarm_over west TokenReviews
must "a sidecar's pod is in east" pod_new east shop till
must "with its token" pod_token east shop till "$T/tokens/till"
check "west has that token reviewed, and issues" \
	wait_for 10 request "$T/till" "$T/tokens/till" --server "$(at west)"
must "the pod is deleted" k east DELETE '/api/v1/namespaces/shop/pods/till-pod?gracePeriodSeconds=0'
check "then west refuses the token" \
	wait_for 20 fails_with 'no longer accepts' request "$T/till" "$T/tokens/till" --server "$(at west)"
must "west loses the kubeconfig" mv "$T/remote/east" "$T/kubeconfig"
check "and says so" alarm_says 'does not exist'
check "a token that needs a review gets no renewal from the log" is_refused '^status 14: .*does not exist' far cart
must "the reviews end" q_all cluster set-jwks east --from-node --token-check keys
check "then it does" gets west far cart
must "such renewals are limited to a second" q_all policy set --renew-max 1s
check "and are refused after that" is_refused "without the cluster's API server is limited" far cart
must "the limit is a day again" q_all policy set --renew-max 1d
must "west has the kubeconfig again" mv "$T/kubeconfig" "$T/remote/east"
check "and uses it" access_works

# ---- A frozen API server ----

must "a new account is in east" pod_on east node-east box
must "east's API server freezes" kill -STOP "${PID["api-east"]}"
must "east's ztunnel requests a renewal" fetch far cart
must "and the new account's certificate" fetch far box
must "west has a new account, which no renewal could serve" pod_on west node-west bag
check "west's own ztunnel gets its certificate" gets west near bag
check "at its first attempt" state_of near bag '.failures == 0'
check "the renewal comes from the log" wait_for 10 issued_by west far cart
check "and the new account is refused" wait_for 10 refused_with '^status 14: remote access: .*no response in time' far box
check "an alarm follows" wait_for 40 alarms west 'cluster east does not work: .*(no response|stopped responding|timed out)'
must "the API server answers again" kill -CONT "${PID["api-east"]}"
check "the alarm ends" access_works
check "and the new account is served" gets west far box

must "west's own API server freezes" kill -STOP "${PID["api-west"]}"
check "its own ztunnel renews from the log too" gets west near cart
check "west stops cleanly" node_stop west
finish
