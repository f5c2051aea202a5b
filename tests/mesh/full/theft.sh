#!/bin/bash
# Each outage in docs/runbooks/stolen-key.md, with Istio as real pods: a key is
# stolen while nothing, a node, a cluster or the link is down.  The thief has no proxy.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/full/istio_lib.sh
. "$(dirname "$0")/istio_lib.sh"
full_world_new
must "Istio's images are built" istio_images_build
must "and one of curl" curl_image_build
two_clusters_new
two_nodes_new
two_istios_new
declare -A SERVER=([primary]=cart [remote]=till) SERVER_AT=()

served() { key_calls "$2" "${SERVER_AT[$1]}"; } # cluster account
refused() { fails_with 'RBAC: access denied|certificate revoked' served "$@"; }
has_rule() { # cluster account
	on_call config_dump "s/remote/$1/; s/till/${SERVER[$1]}/" | grep -Fx "$(identity shop "$2")"
}

# The answers are in $T/ACCOUNT-PORT.
connects() { # account port: to the remote's server
	"$ROOT/tests/mesh/keep_asking.py" "${SERVER_AT[remote]}:$2" till.shop "$T/$1" >"$T/$1-$2" 2>&1 &
	wait_for 10 grep -x 200 "$T/$1-$2"
}
is_disconnected() { grep -x closed "$T/$1-$2"; } # account port

revoked() { # account pattern-of-the-report
	expect 0 "the engineer revokes $1, and reads \"$2\"" "$2" on_call 'quorate revoke' "s/cart/$1/"
}

is_stopped() { # cluster account
	check "the $1's proxy lists $2" wait_for 90 has_rule "$1" "$2"
	check "it refuses that key" wait_for 10 refused "$1" "$2"
	check "it serves another" served "$1" safe
}

mesh_is_whole() {
	local c
	for c in primary remote; do must "the $c's node has a quorum" wait_for 90 is_merged $c; done
	check "the primary calls the remote" wait_for 90 pod_calls primary cart till
	check "the remote calls the primary" wait_for 90 pod_calls remote till cart
}

standby_starts() { # account that is revoked
	must "the engineer starts the standby" on_call 'standby.sh start'
	expect 0 "the report says that the remote refuses $1" 'remote: by deny rule( and by CRL)?\.' \
		on_call '# again'
	is_stopped remote "$1"
	check "a new pod starts in the remote" wait_for 30 server_new remote "after-$1"
	check "it reaches the remote's server" wait_for 30 pod_calls remote "after-$1" till
}

standby_ends() { # account that is revoked
	is_stopped primary "$1"
	must "the remote returns to the primary" wait_for 60 on_call 'standby.sh stop'
	must "the remote's node restarts" ours remote rollout status --timeout=120s statefulset/quorate
	mesh_is_whole
	is_stopped remote "$1"
}

for c in primary remote; do
	must "the $c has a namespace with injection" shop_with_cart $c
	must "its server starts" server_new $c "${SERVER[$c]}"
	SERVER_AT[$c]=$(pod_address $c "${SERVER[$c]}")
done
mesh_is_whole
check "quorate doctor finds no problem" typed 'quorate doctor' "s/^quorate.*/& --assume-version $(<"$PEER/istio/VERSION")/"
for who in safe pen ink jar mug; do must "the primary's node certifies $who" key_from primary $who; done
must "the remote's node certifies cup" key_from remote cup
standby_is_prepared

# ---- The drill ----

drill() { TUTORIAL=$ROOT/docs/how-to/check-a-mesh.md typed "$@"; } # text [what sed changes in it]

must "the drill's thief gets a key" drill 'run thief' 's|curlimages/curl|localhost/curl:1|'
check "its call is served" wait_for 20 drill till.shop
must "its namespace is blocked" typed_approval drill --block-only
check "the deny rule stops it" wait_for 20 fails_with 'RBAC: access denied' drill till.shop
must "its certificate is revoked" typed_approval drill keyCompromise
check "the CRL stops it" wait_for 120 fails_with 'certificate revoked' drill till.shop
must "the drill is cleaned up" typed_approval drill --lift

# ---- Nothing is down.  A serial gets no deny rule. ----

for port in 8000 8001; do must "a thief connects to port $port" connects pen $port; done
must "both administrators revoke the certificate" approved revoke "$(serial_of "$T/pen/chain.pem")"
on_call_new
for c in primary remote; do
	check "the kubelet brings the CRL to the $c's proxy" wait_for 120 fails_with 'certificate revoked' served $c pen
done
for port in 8000 8001; do check "the proxy ends the connection to port $port" wait_for 100 is_disconnected pen $port; done
must "the root key is out of reach from now on" mv "$T/reader/safe" "$T/locked-away"

# ---- The primary's node ----

must "the primary's node is scaled down" ours primary scale statefulset quorate --replicas=0
must "the remote's goes offline" wait_for 90 is_offline remote
revoked ink 'remote: not yet'
check "the remote accepts that key" served remote ink
expect 0 "the engineer writes the rule" 'remote: by deny rule, if it reaches' \
	as_reader submit revocation.pem --kube-context primary --identity carol
for c in primary remote; do is_stopped $c ink; done
must "the node is scaled up" ours primary scale statefulset quorate --replicas=1
mesh_is_whole

# ---- The whole remote ----

must "the remote fails" cluster_fails remote
must "the primary's node goes offline" wait_for 30 is_offline primary
revoked cup 'primary(, remote)?: by deny rule\.'
is_stopped primary cup
must "the remote returns" cluster_returns remote
mesh_is_whole
is_stopped remote cup

# ---- The link ----

must "the link is cut" link_cut
for c in primary remote; do must "the $c's node goes offline" wait_for 30 is_offline $c; done
revoked jar 'remote: by CRL\.'
is_stopped primary jar
check "the remote's proxy lacks the rule" prints_no /jar on_call config_dump
standby_starts jar
must "the link is back" link_heal
check "the primary calls the remote while both istiods run" wait_for 90 pod_calls primary cart till
standby_ends jar

# ---- The whole primary ----

must "the primary fails" cluster_fails primary
must "the remote's node goes offline" wait_for 30 is_offline remote
revoked mug 'remote: not yet'
check "the remote accepts that key" served remote mug
standby_starts mug
must "the primary returns" cluster_returns primary
standby_ends mug
check "the primary's istiod injects the remote's pods again" wait_for 60 server_new remote last
check "they reach the primary" wait_for 30 pod_calls remote last cart
finish
