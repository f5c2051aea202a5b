#!/bin/bash
# An istiod that keeps a CA of its own gets it from our root: its workloads and
# those of a cluster with certificates of ours talk, each through its Envoy, until
# that CA is revoked.  The commands are those of docs/how-to/delegate-to-istiod.md
# and docs/how-to/install-by-hand.md (page.sh).
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
reader_debian
network_new
peers_need
world_new
ca=quorate.quorate-system.svc

must "images" istio_images
must "a reader" reader_new
for c in east west; do must "a cluster $c" cluster_new $c; done
must "both have our chart" typed "cluster=\$cluster"
must "east runs its node" chart_runs east $NET.101
must "west, too" chart_runs west $NET.102
must "they become a trust domain" typed 'quorate init'
must "istiods may have their names" typed 'profile set'

# ---- Who may keep a CA ----

istio_begins() { # in both at once
	typed caAddress 's/in east west/in east/' &
	typed 'istio/base --kube-context west' && wait $!
}
must "east has Istio, and west its types" istio_begins
delegate() {
	typed 'issuer delegate'
}
secret() { # name: of istiod in west
	kubectl --context west --namespace istio-system get secret "$1" -o json
}
expect 1 "nobody, by default" '--delegated-ttl 90d' \
	quorate issuer delegate --kube-context west --passphrase-file "$T/passphrase"
expect 1 "and nothing was made" NotFound secret cacerts-next
must "an operator allows it" typed delegated-ttl
foreign() { # a CA that is not ours
	kubectl --context west --namespace istio-system create secret generic cacerts \
		--from-file=ca-key.pem="$T/kube/west/ca.key" --from-file=ca-cert.pem="$T/kube/west/ca.crt"
}
must "there is another CA" foreign
expect 1 "that is left alone" 'holds a CA that this trust domain did not sign' delegate
must "it goes" kubectl --context west --namespace istio-system delete secret cacerts
broken() { # kubectl ends where it would give istiod its CA
	mkdir -p "$T/broken" && cat >"$T/broken/kubectl" <<P && chmod +x "$T/broken/kubectl" &&
#!/bin/sh
case " \$* " in *" create "*) "$PEER/kubectl" "\$1" "\$2" "\$3" "\$4" get secret cacerts-next >&2 && exit 1 ;; esac
exec "$PEER/kubectl" "\$@"
P
		PATH=$T/broken:$PATH delegate
}
issuers() {
	q issuer list | grep -c 'west.istiod  *delegated .* active'
}
expect 1 "it can be interrupted" 'kubectl' broken
expect 1 "istiod has nothing yet" NotFound secret cacerts
check "then it goes on, without the root key" quorate issuer delegate --kube-context west
expect 0 "with the one that was logged" '^1$' issuers
expect 0 "its key is there" '^BEGIN PRIVATE KEY' eval \
	'secret cacerts | jq -r ".data[\"ca-key.pem\"]" | base64 -d | tr -d -'
expect 1 "and nowhere else" NotFound secret cacerts-next
check "nor on this machine" no_match -rlF -e "$(secret cacerts | jq -r '.data["ca-key.pem"]' |
	base64 -d | sed -n 2p)" "$T/admin"
again() { # it has the same key
	local had
	had=$(secret cacerts | holds -cS .data) || return
	delegate && [ "$(secret cacerts | jq -cS .data)" = "$had" ]
}
check "asked again, it keeps that" again

# ---- Istio ----

must "west has an istiod with that CA" typed PILOT_ENABLE_CA_CRL
must "which starts" istiod_runs west $NET.112
must "east sees west" remote_secret east west
must "its istiod starts" istiod_runs east $NET.111
for c in east west; do
	check "$c's serves" wait_for 60 pod_ready $c istio-system/istiod-0
	must "$c has a namespace with injection" shop_new $c
done
must "a server in west" workload west till till sidecar $NET.122 istiod.istio-system.svc=$NET.112
must "Services of east lead to their endpoints" proxy_start east
must "a client in east" workload east cart cart sidecar $NET.121 $ca=$NET.101 istiod.istio-system.svc=$NET.111
check "its sidecar is ready" wait_for 60 pod_ready west shop/till
check "the client's, too" wait_for 60 pod_ready east shop/cart

# ---- Two kinds of certificates, one root ----

check "they talk" wait_for 20 ask east $NET.121
expect 0 "and know each other" "URI=spiffe://$TRUST_DOMAIN/ns/shop/sa/cart" ask east $NET.121
check "nor does istiod write over what our node keeps" no_match object_overwritten "$T/log/west"

# ---- The end ----

must "connections end in time" typed DestinationRule s/60s/2s/
must "that CA is revoked" typed 'issuer revoke'
check "east refuses whom it signed for" wait_for 30 finds_revoked cart ask east $NET.121
check "that was the page, in its order" all_typed "$DELEGATION" 'Set up'
finish
