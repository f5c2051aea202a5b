#!/bin/bash
# What goes wrong for an operator or a workload, what is then said, and with
# which exit status: 1 refused or failed, 2 usage, 3 outcome unknown, 4 done, but
# no certificate matched.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain of one node" domain_new east
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)

# ---- Usage ----

long=$(printf 'directory/%.0s' {1..50})file
expect 2 "a long path is given whole" "unexpected argument \"$long\"" q status "$long"
expect 2 "one that is too long shows a gap, and the advice stays" '\[\.\.\.\] expected pem or spiffe' \
	q bundle --format "$long$long$long$long"
while IFS='|' read -r line pattern; do
	# shellcheck disable=SC2086 # words
	expect 2 "usage: quorate $line" "$pattern" q $line
done <<'ROWS'
|a command is missing
frobnicate|unknown command
stauts|did you mean status
status --wacht|did you mean --watch
status -o yaml|expected table or json
cert show|needs SERIAL
cert show 12|32 hexadecimal digits
cert find|needs ID
status --identity spiffe://quorate.test/ns/a/sa/b|takes an operator directory
cert list --since soon|yesterday
cluster set east|needs at least one option
token create|--cluster is missing
token create --cluster west --ttl soon|not a duration
request|--token-file is missing
cluster set-jwks east|give either --jwks FILE or --from-node
policy set|needs at least one option
operator add bob|--pubkey FILE or --new DIR
join --data x|--token
init --trust-domain a.example|--cluster is missing
ROWS

expect 2 "an empty filter is no filter that takes all" "namespace is empty" \
	q revoke --cluster east --namespace ""
expect 2 "token keys come from one place" "or --from-node" \
	q cluster set east --jwks "$T/tokens/east.jwks" --from-node

# ---- A workload's mistakes ----

refused() { # claim pattern token-file [option...]
	local claim=$1 pattern=$2
	shift 2
	expect 1 "$claim" "$pattern" request "$T/refused" "$@"
}
other=$(mktemp "$T/tokens/XXXXXX")
quorate-dev-token --key "$T/tokens/other.key" --new-key \
	--sub system:serviceaccount:shop:cart >"$other"
refused "a token of an unknown key" 'key|signature' "$other"
refused "an expired token" 'expired' "$(token east shop cart --expired)"
refused "a token for another audience" 'audience' \
	"$(token east shop cart --aud vault)"
refused "a token that is bound to no pod" 'pod' \
	"$(token east shop cart --pod '')"
refused "a namespace that is not the cluster's to give" 'kube-system' \
	"$(token east kube-system coredns)"
refused "a clusterid that is not the token's cluster" 'cluster' "$tok" \
	--cluster west
echo 'not a token' >"$T/tokens/garbage"
refused "no token at all" 'spaces|token' "$T/tokens/garbage"
refused "a token file that is not there" 'No such file|not.*there' "$T/nowhere"
check "no key is left of a refused request" not test -e "$T/refused/key.pem"
openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
	-keyout "$T/other.key" -subj / -out "$T/other.csr" \
	-addext "subjectAltName=URI:$(identity shop admin)" 2>/dev/null
expect 1 "a CSR with somebody else's name" "a URI other than.*$(identity shop cart)" \
	q request --csr "$T/other.csr" --token-file "$tok"
expect 2 "doctor without a cluster" '--kube-context' q doctor
expect 2 "doctor with a version that is none" 'assume-version latest: expected' \
	q doctor --kube-context east --assume-version latest
expect 1 "a CSR that is none" 'CSR' \
	q request --csr "$tok" --token-file "$tok"
{ printf '[req]\ndistinguished_name=req\nreq_extensions=more\n[more]\nsubjectAltName=@names\n[names]\n' &&
	seq -f '%0198.0f' 2000 | awk '{ print "DNS." NR "=" $0 }'; } >"$T/large.cnf"
openssl req -new -newkey ed25519 -nodes -keyout /dev/null -subj /O=large -config "$T/large.cnf" \
	-out "$T/large.csr" 2>/dev/null
expect 1 "a CSR of half a megabyte" 'quorate: the CSR is 5.. KiB, but a node accepts at most 64' \
	q request --csr "$T/large.csr" --token-file "$tok"
same "none of that was issued" 0 \
	"$(q cert find "$(identity shop cart)" -o json | jq length)"

# ---- An operator's mistakes ----

expect 1 "a serial that was never issued" 'no certificate' \
	q cert show 40000000000000000000000000000000
expect 2 "a change of address without one" 'give the node and its new address' q member set-address east
expect 2 "an address with a port" 'without brackets or a port' q member set-address east "$(at east)"
expect 2 "a peer address without one" 'needs HOST:PORT' q member set-address east --peer-address "${ADDR[east]}"
expect 2 "a port that there is not" 'from 1 to 65535' q member set-address east --api-port 65536
expect 2 "addresses from two sources" 'give no others' q member set-address east "${ADDR[east]}" --kube-context east
expect 1 "an API address with a wildcard" 'API address "\*.test" is not' q member set-address east --api-address '*.test'
expect 1 "a member that does not exist" 'no node 7' q member remove 7
expect 1 "a misspelt member" 'no node eats: did you mean east' \
	q member remove eats
expect 1 "a misspelt cluster is no new one" \
	'no cluster eats: did you mean east.*quorate cluster add eats' \
	q token create --cluster eats
same "and is not registered" 1 "$(q cluster list -o json | jq length)"
expect 1 "the port of the mesh" 'does not speak TLS; is 7700 its HTTPS port' \
	q status --server "${ADDR[east]}:7700"
expect 1 "a port that waits for more" 'TLS handshake.*no answer.*; is 9090 its HTTPS port' \
	q status --server "${ADDR[east]}:9090"
expect 1 "a cluster that is not registered" 'no cluster mars' \
	q cluster set-jwks mars --jwks "$T/tokens/east.jwks"
expect 1 "a key set that is none" 'tokens/garbage' \
	q cluster set-jwks east --jwks "$T/tokens/garbage"
expect 1 "the key of another cluster" 'key' \
	q cluster add mars --jwks "$T/tokens/east.jwks"
expect 1 "nobody waits for approval" 'no node of cluster west is waiting' \
	q issuer approve west --passphrase-file "$T/passphrase"
expect 1 "a policy that cannot be" 'ttl|lifetime|longer' \
	q policy set --ttl-max 30d
expect 1 "a policy that would lock everybody out" 'number of administrators' \
	q policy set --admin-signatures 2
expect 1 "a folder that is no operator's" 'not an operator' \
	q status --identity "$T/tokens"

must "an operator of another trust domain" quorate init \
	--trust-domain other.test --cluster x --data "$T/x" \
	--admin "$T/stranger" --cheap-sealing --passphrase-file "$T/passphrase"
cp "$T/admin/root.pem" "$T/stranger/root.pem"
expect 1 "a stranger's key is refused" 'operator|registered' \
	q status --identity "$T/stranger" --server "$(at east)"
rm -r "$T/stranger"
must "an operator who may only read" \
	q operator add eve --new "$T/eve" --role auditor
expect 0 "the auditor reads" 'quorum +yes' q status --identity "$T/eve"
expect 0 "and sees who did what" 'admin +operator +eve' \
	q audit --identity "$T/eve"
expect 1 "and changes nothing" 'denied|role|may not|not allowed' \
	q policy set --ttl-max 1h --identity "$T/eve"
must "a revoker" q operator add rita --new "$T/rita" --role revoker
expect 1 "a revoker changes nothing either" \
	'operator rita may not run this command: it needs the role admin' \
	q policy set --ttl-max 1h --identity "$T/rita"
expect 1 "a folder is one operator's" "is the directory of operator rita" \
	q operator add ruth --new "$T/rita"
expect 0 "the same command again is no fault" 'rita is registered' \
	q operator add rita --new "$T/rita" --role revoker
expect 1 "a name that is taken" 'another operator has that name' \
	q operator add rita --new "$T/second"
check "leaves nothing in the way of the next" not test -e "$T/second"
must "the revoker is removed" q operator remove rita
must "the auditor is removed" q operator remove eve
expect 1 "and no longer reads" 'operator|registered' \
	q status --identity "$T/eve"

# ---- Whom it does not name, it does not revoke ----

must "shop/cart has a certificate" request "$T/cart" "$tok"
expect 0 "it is found as people call it" '^2.* shop/cart +east +2[34]h' \
	q cert find shop/cart
must "an identity has one certificate an hour" q policy set --quota-identity 1
till=$(token east shop till)
must "which it gets" request "$T/till" "$till"
expect 1 "a spent quota is no outage" \
	'^quorate: [0-9.]+:8444: the identity has reached its quota of 1 certificates per hour from this issuer; wait, or raise the quota$' \
	request "$T/spent" "$till"
must "or as many as it likes" q policy set --quota-identity 0
expect 4 "a misspelt account is blocked, and nobody is revoked" \
	'^No unexpired certificate matched' \
	q revoke "$(identity shop crat)" --wait=all
expect 0 "the block is taken back" 'may request certificates again' \
	q revoke "$(identity shop crat)" --lift
expect 1 "a pattern names nobody" 'nothing is revoked.*service account' \
	q revoke "$(identity shop '*')"
expect 1 "nor does a foreign name" "not in trust domain $TRUST_DOMAIN" \
	q revoke spiffe://quorate.tset/ns/shop/sa/cart
same "none of that is blocked" '[]' "$(q blocked -o json)"
expect 4 "nobody runs in that pod" '^No unexpired certificate matched pod nowhere' \
	q revoke --pod nowhere
expect 0 "the right name says how many" ': 1 certificate is revoked' \
	q revoke "$(identity shop cart)"
expect 0 "again, it is no fault" 'was already revoked' \
	q revoke "$(identity shop cart)"

# ---- What would stop the trust domain ----

expect 1 "the last issuer stays" 'last one that issues.*--force' \
	q issuer retire east
expect 1 "also before the root key is asked for" 'last one that issues.*--force' \
	q issuer revoke east --passphrase-file /nowhere
expect 1 "the last token keys stay" 'no service-account signing keys would be left.*--force' \
	q cluster remove east
expect 1 "the last administrator stays" 'too few administrators' \
	q operator remove "$(q operator list -o json | jq -r '.[0].name')"
expect 1 "the last voter stays" 'only voter' q member remove 1
must "there is a second administrator" q operator add bob --new "$T/bob"
expect 1 "who has no root key does not remove who has it" 'root.key.*--force' \
	q operator remove admin --identity "$T/bob"
expect 1 "nor does who has it go" 'root.key.*--force' q operator remove admin
must "the second one goes" q operator remove bob

# ---- A join's mistakes ----

node_name west
must "a token for west" \
	q token create --cluster west --out "$T/tokens/west" --ttl 1h
expect 1 "the token is for another cluster" 'token is for cluster west' \
	q join --token-file "$T/tokens/west" --cluster south --data "$T/w" \
	--listen "${ADDR[west]}"
expect 1 "a text that is no token" 'token' \
	q join --token quorate-join-v1.e30 --data "$T/w" \
	--listen "${ADDR[west]}"
check "nothing is left behind" not test -e "$T/w"
must "a token for a second" \
	q token create --cluster late --out "$T/tokens/late" --ttl 1s
expect 1 "a token that has expired" 'join token has expired' \
	q join --token-file "$T/tokens/late" --data "$T/late" \
	--listen "$NET.99"
expect 1 "also without waiting" 'join token has expired' \
	q join --token-file "$T/tokens/late" --data "$T/late" \
	--listen "$NET.99" --no-wait
check "and another token can be tried" not test -e "$T/late"
# The refusal comes once quorated runs: until then nobody is there to refuse.
node_stop east
"${TIED[@]}" quorate join --token-file "$T/tokens/late" --data "$T/late" \
	--listen "$NET.99" >"$T/log/join" 2>&1 &
joining=$!
must "a join has made its folder" wait_for 20 test -e "$T/late"
node_start late
must "in which a node runs" wait_for 20 grep -q join_failed "$T/log/late"
node_start east
must "east is back" node_wait east
check "the join is refused" exits 1 wait "$joining"
check "and leaves the node its folder" test -e "$T/late/node.yaml"
expect 0 "and says so" 'stop the quorated.*join token has expired' cat "$T/log/join"
node_stop late
must "west asks" node_ask west
expect 1 "with one token, not with two" 'another join token: remove the directory' \
	q join --token-file "$T/tokens/late" --data "$T/west" --no-wait
must "and is heard" wait_for 15 node_pending west
echo 'wrong horse' >"$T/wrong"
expect 1 "a wrong passphrase approves nothing" 'passphrase|altered' \
	q issuer approve west --passphrase-file "$T/wrong"
mv "$T/admin/tokens" "$T/hidden"
expect 1 "whoever has not made the token does not approve" "created the join token" \
	q issuer approve west --passphrase-file "$T/passphrase"
mv "$T/hidden" "$T/admin/tokens"
expect 1 "a node that waits says what for" 'approv' node_ready west
node_stop west

# ---- A directory that is not this node's ----

node_stop east
cp "$T/east/node.yaml" "$T/node.yaml"
sed -i 's/^cluster: .*/cluster: "other"/' "$T/east/node.yaml"
expect 1 "a cluster that the node is not registered for" \
	'registered for cluster east: restore that name' \
	timeout 20 quorated --data "$T/east"
cp "$T/node.yaml" "$T/east/node.yaml"
cp "$T/east/node/mesh.key" "$T/mesh.key"
head -c 32 /dev/urandom >"$T/east/node/mesh.key"
expect 1 "a mesh key that is another's" "restore that node's own keys" \
	timeout 20 quorated --data "$T/east"
cp "$T/mesh.key" "$T/east/node/mesh.key"
node_start east
must "with its own it runs, and is ready" node_wait east

# ---- A living voter, while another is dead ----

# shellcheck disable=SC2317 # wait_for calls it
misses() { # node: as east sees it
	status_of east "[.members[] | select(.cluster == \"$1\") | .reachable] | unique == [false]"
}
must "south joins" node_join south
must "and north" node_join north
node_kill south
node_kill north
must "both are missed" wait_for 10 status_of east \
	'(.quorum | not) and all(.members[]; .self or .state != "voter" or (.reachable | not))'
expect 1 "without a quorum it is said who is missing" \
	'there is no quorum.* sees 1 of 3 voters.* Start node . .south., node . .north., or enough' \
	q member remove south
node_start north
must "north is back" node_wait north
must "south is missed" wait_for 10 misses south
expect 0 "and that the next loss is one too many" \
	'ALARM +node [0-9]+ .south. is unreachable: one more voter failure stops issuance. Start it, or replace it' \
	q status --server "$(at east)"
expect 1 "whoever is alive is not removed" \
	'no quorum.*Start node [0-9]+ .south. first, or remove that one' \
	q member remove "$(status_of north .id)"
expect 0 "the dead one is" 'no longer votes' \
	q member remove "$(status_of east \
		'.members[] | select(.cluster == "south" and .state == "voter").id')"
expect 0 "then the other one may go" 'no longer votes' \
	q member remove "$(status_of north .id)"
node_kill north

# ---- Nobody there ----

node_kill east
expect 1 "no server answers" "${ADDR[east]//./\\.}:8444" q status
expect 1 "a request says where it tried" "${ADDR[east]//./\\.}" \
	request "$T/none" "$tok"
expect 1 "no server is known" 'no server|--server' \
	env HOME=/nowhere QUORATE_IDENTITY= quorate bundle \
	--root "$T/admin/root.pem"
finish
