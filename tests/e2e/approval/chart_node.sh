#!/bin/bash
# A chart's node keeps its join token, and so its keys, while its approval waits.  kubectl is a stub.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1

# It also writes the node's request into the Secret, with that token's MAC.
mkdir bin
cat >bin/kubectl <<'END'
#!/bin/bash
decode() { tr _- /+ | base64 -d 2>/dev/null; }
case " $* " in
*" get configmap "*) cat configmap ;;
*" get secret "*)
	[ -e secret ] || exit 0
	[ -e "$NODE/node/join.json" ] || exec cat secret
	key=$(jq -r .stringData.token secret | cut -d. -f2 | decode | jq -r .secret | decode | od -An -v -tx1 | tr -d ' \n')
	mac=$(jq -r .body "$NODE/node/join.json" | decode | openssl mac -digest SHA256 -macopt "hexkey:$key" HMAC)
	jq --arg r "$(jq --arg mac "${mac,,}" '.level = 99 | .mac = $mac' "$NODE/node/join.json")" \
		'.data.request = ($r | @base64)' secret ;;
*" delete "*) rm -f secret ;;
*" create "* | *" replace "*) jq '.data = (.stringData | map_values(@base64))' >new && mv new secret ;;
esac
END
chmod +x bin/kubectl
PATH=$T/bin:$PATH

waits() { # node value-of-join-request
	local approve=(issuer approve "$1" --kube-context "$1" --sign-later) asking who
	export NODE=$1
	rm -f secret order-*.pem
	node_name "$1"
	jq -n --arg way "$2" --arg yaml "cluster: $1
trust_domain: $TRUST_DOMAIN
kubernetes: {identity: quorate-identity}" '{data: {"node.yaml": $yaml, "join-request": $way}}' >configmap
	# quorate join gives up on a token that is not in the log, so it gets another.
	[ -z "$2" ] || must "$1 has keys" node_ask "$1"
	quorate "${approve[@]}" >first 2>&1 &
	asking=$!
	must "$1 gets a join token" wait_for 20 test -e secret
	jq -r .stringData.token secret >given
	[ -n "$2" ] || { q join --token-file given --data "$1" --listen "${ADDR[$1]}" --no-wait >joined 2>&1 && node_start "$1"; }
	wait $asking
	must "a request names its keys" mv order-*.pem "$1.pem"
	for who in admin bob; do
		expect 1 "$who runs the command again" 'approval required' timeout 15 quorate "${approve[@]}" --identity $who
		same "and $1 has the same token" "$(cat given)" "$(jq -r .stringData.token secret)"
	done
}

must "a trust domain" domain_new east --administrator bob=bob
must "in which only nodes need two signatures" q policy set --admin-signatures 2 --cluster-signatures 1
waits south ''
node_kill south
check "a node whose request is abandoned is not among the servers" q log compare
waits west secret
must "the first request is signed" as_bob sign west.pem --yes
must "and submitted" q submit west.pem
check "the node votes" wait_for 30 node_voter west
finish
