#!/bin/bash
# Two trust domains poll each other through root rotations, in both profiles.
# Ours has two nodes, two signatures and a corporate root with name constraints.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/endpoints.sh
. "$ROOT/tests/endpoints.sh"
world_new
cd "$T" || exit 1
POLL=(--set outside.bundle_interval_s=1 --set "outside.roots=$T/web-ca.pem")
KEY=(--passphrase-file "$T/passphrase")
LIMITS=("ext=nameConstraints=permitted;URI:$TRUST_DOMAIN,permitted;DNS:corp.test,permitted;dirName:names"
	'ext=[names]' ext=C=US 'ext=O=Example Corp')

other() { # command...: in the partner's trust domain
	local TRUST_DOMAIN=other.test T=$T/other
	QUORATE_IDENTITY=$T/admin "$@"
}
signed() { # argument of quorate...: with the second signature
	rm -f order-*.pem
	fails_with 'order-.*pem' q "$@" && q sign order-*.pem --yes --identity bob &&
		q submit order-*.pem >submitted 2>&1 || return
	! grep -q '^To finish, run' submitted || q "$@"
}

# Sets HANDED to the options of `federate add` for that node's endpoint.
hand_over() { # node profile
	wait_for 20 endpoint_url "$1" "$2" || return
	HANDED=("$TRUST_DOMAIN" --url "$(endpoint_url "$1" "$2")" --profile "$2")
	[ "$2" = https_spiffe ] || return 0
	HANDED+=(--endpoint-id "$(endpoint_id)" --bundle "$T/first.json")
	q bundle --format spiffe >"$T/first.json"
}
public() { # node file
	curl -sS --noproxy '*' --max-time 5 "http://${ADDR[$1]}:8080/$2"
}
federated() { # node trust-domain
	public "$1" federated.json | jq --arg name "$2" '.trust_domains[$name]'
}
follows() { # node trust-domain a-node-of-that
	{ federated "$1" "$2" && public "$3" bundle.json; } | same_roots
}
accepts() { # node trust-domain directory-of-a-certificate
	federated "$1" "$2" |
		jq -r '.keys[].x5c[0] | "-----BEGIN CERTIFICATE-----", scan(".{1,64}"), "-----END CERTIFICATE-----"' >roots.pem &&
		openssl verify -CAfile roots.pem -untrusted "$3/chain.pem" "$3/chain.pem"
}
trust_each_other() {
	q policy get --server "$(at east)" >/dev/null &&
		wait_for 30 follows far quorate.test east && wait_for 30 follows east other.test far &&
		wait_for 30 follows west other.test far &&
		wait_for 20 request cart "$(token east shop cart)" && accepts far quorate.test cart &&
		public far bundle.pem >far.pem &&
		other request till "$(other token far shop till)" --root far.pem && accepts west other.test till
}
both_rotate() { # profile [option of our first step...]
	local step first=("${@:2}")
	for step in 1 2 3; do
		must "$1: our rotation, step $step" signed root rotate --force "${KEY[@]}" "${first[@]}"
		must "and the partner's" other q root rotate --force "${KEY[@]}"
		must "each has the other's roots, and accepts its workloads" trust_each_other
		first=()
	done
}

must "a corporate root" corp_new root
must "a web certificate" endpoints_for east
must "east starts" corp_domain_new east root "${LIMITS[@]}" "${ENDPOINTS[@]}" "${POLL[@]}"
must "a second web certificate" endpoints_for west
must "west joins" node_join west "${ENDPOINTS[@]}" "${POLL[@]}"
must "tokens are accepted" cluster_keys east
must "a second administrator" q operator add bob --new bob
must "who must sign too" q policy set --admin-signatures 2
mkdir -p other/{log,tokens} && cp passphrase other && ln -s "$T/other/log/far" log/far
must "a third web certificate" endpoints_for far
must "the partner starts" other domain_new far "${ENDPOINTS[@]}" "${POLL[@]}"
must "and accepts tokens" other cluster_keys far

federate() { # profile
	hand_over west "$1" && other q federate add "${HANDED[@]}" &&
		other hand_over far "$1" && signed federate add "${HANDED[@]}" && trust_each_other
}
must "they federate with https_spiffe" federate https_spiffe
must "another corporate root" corp_new second
must "is asked for a certificate" q root rotate "${KEY[@]}" --csr g2.csr --subject 'CN=Mesh CA G2,O=Example Corp,C=US'
must "and signs it" corp_answer second g2 "${LIMITS[@]}"
both_rotate https_spiffe --chain g2-chain.pem --crl g2-crls.pem
for anchor in own corporate; do
	must "the anchor becomes $anchor" signed root renew --anchor $anchor --force "${KEY[@]}"
	must "the partner follows" trust_each_other
done

must "they change to https_web" federate https_web
both_rotate https_web --self-signed

must "we end the federation" signed federate remove other.test
for n in east west; do
	check "$n drops the partner's roots" wait_for 20 prints_no other.test public $n federated.json
done
check "and no poll brings them back" stays 3 prints_no other.test public east federated.json
finish
