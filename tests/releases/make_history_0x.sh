#!/bin/bash
# Runs a trust domain with a release before 1.0, and packs it into
# tests/releases/fixtures/COMMIT-history.tar.xz (README.md lists its contents).
#
# usage: tests/releases/make_history_0x.sh 9f58f83|26d4e48
set -u
here=$(cd "$(dirname "$0")" && pwd)
release=$("$here/build.sh" "${1-}") || exit
# shellcheck source=tests/lib.sh
. "$here/../lib.sh"
PATH=$release/build/bin:$PATH
# shellcheck disable=SC2034 # world_new reads it
NET=127.254.3
world_new
cd "$T" || exit 1
phrase=(--passphrase-file passphrase)

issue() { # name node namespace account [option of quorate-dev-token...]
	wait_for 20 request "certs/$1" "$(token "${@:2}")" --server "$(at "$2")" &&
		chain_split "certs/$1"
}

foreign_root() { # name
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
		-subj "/CN=$1" -keyout "$1.key" -out "$1.pem" 2>/dev/null
}

restart() { # node...
	local n
	for n; do node_start "$n"; done
	for n; do node_wait "$n" 60 || return; done
}

must "a trust domain of $1" domain_new east
must "west joins" node_join west
must "south joins" node_join south
must "a witness joins" node_join north --witness
export QUORATE_SERVER
QUORATE_SERVER=$(at east)
must "east has token keys" cluster_keys east
must "west has its own, for two namespaces" cluster_keys west --namespaces shop,pay
must "so has south" cluster_keys south
must "a second administrator" q operator add bob --new bob --role admin
must "an auditor" q operator add carol --new carol --role auditor
must "an operator who leaves" q operator add dave --new dave --role admin
must "and is removed" q operator remove dave
must "the policy changes" q policy set --ttl-default 12h --ttl-max 48h --quota-identity 500
foreign_root partner && foreign_root legacy
must "a federated trust domain" q federate add partner.test --bundle partner.pem
must "an additional root" q root import legacy.pem "${phrase[@]}"

for n in east west; do
	must "$n issues" issue "good-$n" $n shop cart
	must "one more" issue "revoked-$n" $n shop web
	must "which is revoked" q revoke "$(serial_of "certs/revoked-$n/leaf.pem")" \
		--reason key-compromise --wait all
done
must "a renewal by certificate" renew certs/good-renewed certs/good-east east
must "a workload" issue revoked-identity east shop stolen
must "is blocked" q revoke --identity "$(identity shop stolen)" --wait all
must "a pod" issue revoked-pod west pay api --pod-uid stolen-pod
must "is blocked too" q revoke --pod stolen-pod --reason key-compromise --wait all
must "another workload" issue revoked-lifted east pay batch
must "is blocked for a while" q revoke --identity "$(identity pay batch)" --wait all
must "and no longer" q revoke --identity "$(identity pay batch)" --lift
must "south issues" issue revoked-south south shop cart
must "its issuer is revoked" q issuer revoke south "${phrase[@]}"
must "its node is removed" q member remove 3
node_kill south
must "its cluster too" q cluster remove south

must "west issues once more" issue revoked-late west shop late
must "west stops" node_stop west
must "that is revoked while west cannot sign" wait_for 20 q revoke "$(serial_of certs/revoked-late/leaf.pem)"
must "east stops" node_stop east
cp -a east unlisted && cp -a admin unlisted-admin
must "both start" restart east west
must "west signs its CRL" wait_for 30 is_revoked east certs/revoked-late

q member transfer 1 >/dev/null
must "east leads" wait_for 20 status_of east '.members[] | select(.self and .leader)'
kill -STOP "${PID[west]}" "${PID[north]}"
timeout 3 quorate request --new-key lost.key --token-file "$(token east shop lost)" --out lost.pem 2>/dev/null
node_kill east
cp -a east unapplied && cp -a admin unapplied-admin
kill -CONT "${PID[west]}" "${PID[north]}"
must "east starts" restart east

must "a join token is left over" wait_for 20 q token create --cluster spare --out tokens/spare
sleep 3 # for the CRLs that follow an election
mkdir reported
for what in "operator list" "cluster list" "policy get" "federate list" blocked "cert list" head; do
	# shellcheck disable=SC2086 # words
	q $what -o json >"reported/${what%% *}.json" || not_ok "$what is reported"
done
curl -sSf --noproxy '*' -o reported/bundle.pem "http://${ADDR[east]}:8080/bundle.pem"
for n in east west north; do must "$n stops" node_stop $n; done
echo "$EPOCHSECONDS" >clock_s
must "all is packed" tar -cSJf "$here/fixtures/$1-history.tar.xz" \
	--owner=0 --group=0 --numeric-owner --sort=name east west admin bob carol dave \
	unlisted unlisted-admin unapplied unapplied-admin certs reported passphrase clock_s \
	tokens/east.key tokens/west.key
finish
