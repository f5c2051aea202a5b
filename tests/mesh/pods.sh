#!/bin/bash
# Pods get certificates without a token and without an agent: the requests are
# those that kubelet files, the API server is a real one.  About 30 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/second_names.sh
. "$ROOT/tests/second_names.sh"
peers_need
world_new
PCRS=/apis/certificates.k8s.io/v1/namespaces/shop/podcertificaterequests

must "a cluster that a node may write to" cluster_for_node east --set ambient=true
must "a node in east" domain_new east "${kubernetes[@]}" \
	--set kubernetes.node_agents=istio-system/ztunnel
must "its tokens are taken" cluster_keys east
must "there is a pod" pod_new east shop cart

# ---- One pod ----

answered() { # request
	k east GET "$PCRS/$1" | holds '.status.conditions | length > 0'
}
waits() { # request: it is there, and has no answer
	k east GET "$PCRS/$1" | holds '.kind == "PodCertificateRequest" and (.status.conditions | length == 0)'
}

status() { # request jq-expression
	k east GET "$PCRS/$1" | jq -r ".status$2"
}
must "it asks" pod_asks east shop cart first
check "it is answered" wait_for 5 answered first
same "with a certificate" Issued "$(status first '.conditions[0].type')"
mkdir -p "$T/cart" && status first .certificateChain >"$T/cart/issued.pem"
cat "$T/cart/issued.pem" "$T/admin/root.pem" >"$T/cart/chain.pem"
same "it is counted under its protocol" 1 \
	"$(metric east 'certificates_issued_total{protocol="pod-certificate",cluster="east"}')"
check "the chain holds" chain_verify "$T/cart"
expect 0 "it names the pod's account" 'URI:spiffe://.*/ns/shop/sa/cart' \
	openssl x509 -in "$T/cart/leaf.pem" -noout -ext subjectAltName
expect 0 "the log knows the pod" 'pod.*cart-pod' q cert find "$(identity shop cart)" -o json

bundle() { # name
	k east GET "/apis/certificates.k8s.io/v1/clustertrustbundles/$1" | jq -r .spec.trustBundle |
		diff - <(cat "$T/admin/root.pem"; echo)
}
check "pods find the roots by their signer" wait_for 5 bundle quorate.io:workload:roots
check "and istiods theirs" wait_for 5 bundle istio.io:istiod-ca:root-cert

# ---- A malformed second name ----

asks_malformed() { # malformation request
	malformed_csr "$T/$2" "$1" "URI:$(identity shop cart)" &&
		k east POST "$PCRS" "$(jq -c --arg name "$2" --arg csr "$(base64 -w0 "$T/$2/csr.der")" \
			'.metadata.name = $name | .spec.stubPKCS10Request = $csr' "$T/asks")"
}
denied_for() { # malformation request reason
	asks_malformed "$1" "$2" && wait_for 5 answered "$2" &&
		status "$2" '.conditions[0] | .type + " " + .message' | grep "^Denied .*$3"
}
only_the_pods_name() { # malformation request
	asks_malformed "$1" "$2" && wait_for 5 answered "$2" && status "$2" .certificateChain >"$T/$2/chain.pem" &&
		has_only_name "$T/$2/chain.pem" "URI:$(identity shop cart)"
}
for m in "${MALFORMATIONS[@]}"; do
	r=csr-${m//_/-}
	case $m in
	nul | overrun | second_extension | after_request)
		check "$m: the API server refuses the CSR" fails_with 'must be a valid PKCS#10 CSR' asks_malformed "$m" "$r"
		;;
	dns_comma) check "$m: the node denies the request" denied_for "$m" "$r" 'holds a comma' ;;
	unknown_tag) check "$m: the node denies the request" denied_for "$m" "$r" 'alternative names are malformed' ;;
	*) check "$m: the certificate has only the pod's SPIFFE ID" only_the_pods_name "$m" "$r" ;;
	esac
done

# ---- What cannot be, and what must wait ----

must "one asks with a key of another kind" pod_asks east shop cart odd ed25519
check "it is answered" wait_for 5 answered odd
same "denied, for good" "Denied UnsupportedKeyType" \
	"$(status odd '.conditions[0] | .type + " " + .reason')"

must "the identity is revoked" q revoke "$(identity shop cart)"
must "it asks again" pod_asks east shop cart second
told() { # word
	k east GET /api/v1/namespaces/shop/events | holds --arg word "$1" \
		'.items[] | select(.involvedObject.name == "cart-pod" and (.message | test($word)))'
}
check "an event on the pod says why it waits" wait_for 5 told revoked
check "and it does" waits second
must "that is lifted" q revoke "$(identity shop cart)" --lift
check "then it is answered" wait_for 40 answered second

must "policy allows less than an hour, which Kubernetes does not take" \
	q policy set --ttl-default 20m --ttl-max 30m
must "it asks again" pod_asks_again east shop third
check "an event says so" wait_for 5 told 'ttl max'
must "policy allows more" q policy set --ttl-max 1h
check "then it is answered" wait_for 40 answered third

# ---- DNS names ----

named() { # request names: the same one asks for them
	k east POST "$PCRS" "$(jq -c --arg name "$1" --arg dns "$2" '.metadata.name = $name |
		.spec.unverifiedUserAnnotations["quorate.io/dns-names"] = $dns' "$T/asks")" >/dev/null
}
leaf_names() { # request
	status "$1" .certificateChain | openssl x509 -noout -ext subjectAltName
}
allowing="quorate profile set NAME --account shop/cart --dns cart.shop.svc"
must "it asks for a name that no profile allows" named fourth cart.shop.svc
check "an event says what would allow it" wait_for 5 told "$allowing"
check "it waits" waits fourth
must "an operator does" q profile set carts --account shop/cart --dns 'cart.shop.svc,*.carts.example'
check "then it is answered" wait_for 40 answered fourth
expect 0 "with the name beside its SPIFFE ID" 'URI:spiffe://.*/ns/shop/sa/cart, DNS:cart.shop.svc$' \
	leaf_names fourth
must "the profile is removed" q profile remove carts
must "it asks again" named fifth cart.shop.svc
check "and does not have the name again" stays 3 waits fifth
must "its requests go" k east DELETE "$PCRS/fifth"

# ---- As Istio's ztunnel, for the pods on its machine ----

must "operators leave istio-system to east" \
	q cluster set-jwks east --from-node --namespaces '*,istio-system'
must "there is an agent" pod_new east istio-system ztunnel
must "with its token" pod_token east istio-system ztunnel "$T/tokens/ztunnel"
must "there is a pod beside it" pod_new east shop box
must "and one elsewhere" eval "pod_new east shop far; k east DELETE \
	'/api/v1/namespaces/shop/pods/far-pod?gracePeriodSeconds=0'"
expect 0 "it has the pod's certificate" 'grpc-status: 0' agent_asks box
expect 0 "the log knows the pod, and who asked" 'box-pod' \
	q cert find "$(identity shop box)" -o json
expect 0 "none for a pod that does not run there" 'grpc-status: 7' agent_asks far

# ---- The longest names ----

long=$(printf 'a%.0s' {1..249}) # its pod has 253 characters
must "a pod has the longest name that Kubernetes accepts" pod_new east shop "$long"
must "it has a token" pod_token east shop "$long" "$T/tokens/long"
check "the token gets a certificate" request "$T/long" "$T/tokens/long"
expect 0 "so does an agent, for that pod" 'grpc-status: 0' agent_asks "$long"
must "and kubelet asks" pod_asks east shop "$long" long
check "it is answered" wait_for 5 answered long
same "with a certificate" Issued "$(status long '.conditions[0].type')"
same "the log has the whole name each time" 3 "$(q cert find "$(identity shop "$long")" -o json |
	jq --arg pod "$long-pod" 'map(select(.pod_name == $pod)) | length')"
must "a request has a UID that the log cannot hold" k east POST "$PCRS" \
	"$(jq -c '.metadata.name = "uid" | .spec.podName = "cart-pod" | .spec.podUID = "u" * 64' "$T/asks")"
check "an event says so" wait_for 5 told 'podUID has more than 63'
must "that request goes" k east DELETE "$PCRS/uid"

# ---- Many ----

n=${PODS:-300}
begun=$(now_ms)
for ((i = 0; i < n; i++)); do pod_asks_again east shop "many-$i" || break; done
made=$(now_ms)
same "$n more ask" "$n" "$i"
all_answered() {
	[ "$(k east GET "$PCRS" | jq '[.items[] | select(.status.conditions == null)] | length')" = 0 ]
}
check "all are answered" wait_for 60 all_answered
echo "# $n requests made in $((made - begun)) ms, answered $(($(now_ms) - made)) ms later"
finish
