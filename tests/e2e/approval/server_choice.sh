#!/bin/bash
# The file `servers` keeps an operator's edits, and reads pass over removed nodes.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1
lists() { # operator claim node[,node...]
	same "$2" "$(servers "$3")" "$(paste -sd, "$1/servers")"
}

must "a trust domain" domain_new east "${TWO[@]}"
ADDR[balancer]=$NET.200
must "a backup with one node" q snapshot save early.snap
for who in crl bundle compare linked balanced; do cp -r bob $who; done
must "a second node is approved" approved_join west
q crl --identity crl >/dev/null
q bundle --identity bundle >/dev/null
q log compare --identity compare >/dev/null
for who in crl bundle compare; do lists $who "the command $who adds it" east,west; done
mv linked/servers shared && ln -s ../shared linked/servers
q status --identity linked >/dev/null
check "a symbolic link is written through" grep -F "$(at west)" shared
echo "$NET.200:8444" >balanced/servers
q status --identity balanced --server "$(at east)" >/dev/null
lists balanced "a node that is taken out before the first command stays out" balancer,west

must "a third node is approved" approved_join south
sed -i 2d compare/servers
q audit --identity compare >/dev/null
lists compare "a member that was taken out stays out, and a new one is added" east,south
cp -r admin stale
must "the first node dies" node_kill east
must "the others go on" wait_for 20 q audit
must "it is removed" approved member remove east

# ---- A removed node that runs ----

# shellcheck disable=SC2317 # check calls it
answers() { q status -o json --identity "$1" | holds "$2"; }
for who in crl bundle; do rm -r $who && cp -r stale $who; done
node_start east
check "the removed node comes back, and its CRLs carry a warning" \
	wait_for 20 eval "q crl --server $(at east) 2>&1 | grep 'no quorum for'"
check "status passes over it" answers stale '.quorum and .id != 1'
check "crl needs no warning" prints_no warning q crl --identity crl
q bundle --identity bundle >/dev/null
for who in stale crl bundle; do lists $who "the directory $who drops it" west,south; done
pin=$(openssl x509 -in admin/root.pem -outform der | sha256sum | cut -d' ' -f1)
alike "a client with a pinned root passes over it too" "$(q crl --server "$(at west)")" \
	"$(q crl --root-sha256 "$pin" --server "$(servers east,west)" 2>&1)"
node_kill east
must "a fourth node is approved" approved_join north
q status --identity stale >/dev/null
follower=west
! status_of west '.leader == 2' >/dev/null || follower=south
sed -i "1i $(at $follower)" stale/servers
must "a follower is removed while it runs" approved member remove $follower
check "status leaves that one too" wait_for 15 answers stale ".cluster != \"$follower\""

# ---- No quorum, and a restore ----

node_kill north
check "status works without a quorum" wait_for 20 answers admin '.quorum == false'
check "so does crl, with a warning" wait_for 10 eval 'q crl 2>&1 >crl.pem | grep "out of date" && grep CRL crl.pem'
check "and bundle" q bundle
node_kill west
node_kill south
node_name next
restore=(snapshot restore early.snap --data next --cluster east --listen "${ADDR[next]}" --yes
	--passphrase-file passphrase)
must "a restore is approved" asks_and_signs restore.pem "${restore[@]}"
must "and done" q "${restore[@]}" --approval restore.pem
lists admin "it drops the nodes that joined after the backup" next
finish
