#!/bin/bash
# init with two administrators for a first node that the Helm chart installed,
# interrupted before and after it signs Genesis.  The API server is real.
# Then both run issuer approve for a second node.  Last, two people run init at once.
# shellcheck disable=SC2119 # these functions take no argument
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
network_new
peers_need
world_new

init=(quorate init --kube-context east --admin "$T/admin" --settle 0
	--passphrase-file "$T/passphrase" --cheap-sealing)
two=(--admin-signatures 2 --administrator "bob=$T/bob" --root-key-dir "$T/safe")

# This kubectl loses the API server once init has signed Genesis.
mkdir "$T/flaky"
cat >"$T/flaky/kubectl" <<END
#!/bin/sh
[ ! -e "$T/admin/founding.json" ] || { echo connection lost >&2; exit 1; }
exec "$(command -v kubectl)" "\$@"
END
chmod +x "$T/flaky/kubectl"

must "an image" image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated"
must "east has the chart" chart_install east "$NET.101" --set "address=$NET.101"

must "its node runs" wait_for 60 port_open "$NET.101" 9090
pod_kill east quorated STOP
"${init[@]}" "${two[@]}" >"$T/log/interrupted" 2>&1 &
check "init begins" wait_for 20 kubectl --context east -n quorate-system get secret quorate-identity
{ kill -KILL $! && wait $!; } 2>/dev/null
pod_kill east quorated CONT
check "it is killed before it has stored a key" not test -e "$T/safe" -o -e "$T/bob"

sed "s|$T/admin|$T/colleague|" "$T/flaky/kubectl" | install -D /dev/stdin "$T/flaky/colleague/kubectl"
expect 1 "a colleague's run loses the cluster after Genesis" 'connection lost' \
	env PATH="$T/flaky/colleague:$PATH" "${init[@]/$T\/admin/$T/colleague}"
expect 1 "the next run loses the cluster after Genesis" 'connection lost' \
	env PATH="$T/flaky:$PATH" "${init[@]}" "${two[@]}"
expect 1 "a repeat cannot ask for other administrators" '--administrator was not the same' \
	"${init[@]}" "${two[@]}" --administrator "carol=$T/carol"
csr "$T/proxy" /CN=proxy IP:127.0.0.1 -x509 && cat "$T/proxy/"{csr,key}.pem >"$T/proxy/both.pem"
"${TIED[@]}" "$ROOT/tests/e2e/http_proxy.py" 127.0.0.1 "$T/proxy/both.pem" offering >"$T/log/proxy" &
must "a proxy offers its certificate on every page" wait_for 20 port_open 127.0.0.1 3100
must "there is no other route to the node" iptables -A OUTPUT -d "$NET.101" -p tcp --dport 8444 -j REJECT
api_server=$(kubectl config view --minify --context east -o 'jsonpath={..server}')
expect 1 "its page is no proof that a colleague was first" 'or the connection to it is intercepted' \
	env HTTPS_PROXY=127.0.0.1:3100 NO_PROXY="${api_server#*//}" "${init[@]}" "${two[@]}"
cp -a "$T/colleague" "$T/unrouted"
expect 0 "without a route, the root is not confirmed" 'has not confirmed that it runs under this root' "${init[@]/$T\/admin/$T/unrouted}"
must "the route is back" iptables -F OUTPUT
expect 0 "the same command finishes" "$T/bob +.administrator bob" "${init[@]}" "${two[@]}"
check "the node is ready" node_wait east
expect 1 "a colleague who was interrupted is not told that the node is theirs" 'runs under another root' \
	"${init[@]/$T\/admin/$T/colleague}"
check "no operator directory has the root key" no_match -rl quorseal "$T/admin" "$T/bob"

cd "$T" || exit 1
expect 1 "the first change needs approval" 'approval required' q root sign-crl --passphrase-file "$T/passphrase"
check "which bob gives" q sign order-*.pem --yes --identity "$T/bob"
check "and it is applied" q submit order-*.pem

approve=(issuer approve west --kube-context west --passphrase-file "$T/passphrase")
in_west() { kubectl --context west -n quorate-system "$@"; }
rm order-*.pem
must "west has the chart" chart_install west "$NET.102" --set "address=$NET.102"
in_west get role -o json | jq 'del(.items[].metadata.resourceVersion)' >roles.json
jq '(.items[].rules[] | select(.resources | index("secrets")) | .verbs) -= ["patch"]' roles.json >fewer.json
must "its node may not patch its Secret" in_west replace -f fewer.json
quorate "${approve[@]}" >asked 2>&1 &
asking=$!
check "the node logs that refusal" wait_for 60 grep 'identity Secret.*forbidden' log/west
must "the right is restored" in_west replace -f roles.json
wait $asking
must "the command writes a request" mv order-*.pem first.pem
expect 1 "bob runs it too" 'approval required' q "${approve[@]}" --identity bob
must "he signs the first request" q sign first.pem --yes --identity bob
must "which is submitted" q submit first.pem
check "the node still has the keys that it names" wait_for 60 node_voter west
check "and deletes its Secret" wait_for 40 fails_with NotFound in_west get secret quorate-identity

# ---- A second run replaces the Secret before the node has read the first one's answer ----

founds() { q init --kube-context south --admin "$T/$1" --settle 0 --passphrase-file "$T/passphrase" --cheap-sealing; } # person
has_answer() { k south GET /api/v1/namespaces/quorate-system/secrets/quorate-identity | holds ".data | has(\"answer\") == $1"; } # true|false
mkdir held
cat >held/kubectl <<END
#!/bin/sh
while [ -e "$T/carol/founding.json" ] && [ -e "$T/hold" ]; do sleep 0.05; done
exec "$(command -v kubectl)" "\$@"
END
chmod +x held/kubectl
touch hold
must "south has the chart" chart_install south "$NET.103" --set "address=$NET.103"
PATH=$T/held:$PATH founds carol >carol.said 2>&1 &
carol=$!
must "carol signs Genesis" wait_for 60 test -e carol/founding.json
pod_kill south quorated STOP
rm hold
must "and hands it over" wait_for 30 has_answer true
founds dave >dave.said 2>&1 &
dave=$!
must "dave replaces it" wait_for 30 has_answer false
pod_kill south quorated CONT
check "his run succeeds" wait $dave
check "with the node's confirmation" no_match 'has not confirmed' dave.said
check "and the node has his root" wait_for 20 q status --identity dave
check "her run fails" exits 1 wait $carol
check "and says why" grep 'runs under another root' carol.said
finish
