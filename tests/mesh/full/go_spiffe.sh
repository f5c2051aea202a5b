#!/bin/bash
# A workload that knows SPIFFE by go-spiffe alone reads what a node publishes, and
# judges certificates by it.  About 10 s, once its modules are there.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/full/lib.sh
. "$(dirname "$0")/lib.sh"
need_go mesh-full
world_new
must "a workload with go-spiffe builds" spiffe_build

cart() { # cluster: its certificate and key in $T/cart
	request "$T/cart" "$(token "$1" shop cart)"
}
must "a node in east" domain_new east --set publish.dir="$T/published"
must "its tokens are taken" cluster_keys east
must "a workload has a certificate" cart east

other() { # command...: in a trust domain that has nothing to do with ours
	local TRUST_DOMAIN=other.test T=$T/other
	QUORATE_IDENTITY=$T/admin "$@"
}
mkdir -p "$T"/other/{log,tokens} && cp "$T/passphrase" "$T/other"
must "there is another trust domain" other domain_new west
must "its tokens are taken" other cluster_keys west
must "a workload of the same name has a certificate there" other cart west

by_node() { # file
	spiffe -domain "$TRUST_DOMAIN" -node "https://$(at east)/v1/bundle?format=spiffe" \
		-roots "$T/admin/root.pem" verify "$1"
}
by_files() { # file
	spiffe -domain "$TRUST_DOMAIN" -published "$T/published" verify "$1"
}
foreign=$T/other/cart/chain.pem
for by in by_node by_files; do
	expect 0 "$by: ours is who it says" "^$(identity shop cart)\$" $by "$T/cart/chain.pem"
	expect 1 "$by: the other one is nobody" 'no bundle of other.test' $by "$foreign"
done

must "its nodes give its bundle as JSON" other q bundle --format spiffe --out "$T/other.json"
must "we trust it by that" q federate add other.test --bundle "$T/other.json"
check "the node says so" wait_for 5 by_files "$foreign"
expect 0 "then it is who it says, there" '^spiffe://other.test/ns/shop/sa/cart$' by_files "$foreign"
expect 0 "and ours is ours" "^$(identity shop cart)\$" by_files "$T/cart/chain.pem"
must "we do no more" q federate remove other.test
check "the node says so" wait_for 5 fails_with 'no bundle of other.test' by_files "$foreign"
expect 1 "then it is nobody" 'no bundle of other.test' by_files "$foreign"
finish
