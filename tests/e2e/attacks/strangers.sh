#!/bin/bash
# Anonymous clients that take all they can get, one attack after the other:
# meanwhile certificates are issued, operators get in, a revocation reaches
# publish.dir, and the node keeps within its memory.  About 45 s.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
mkdir "$T/pub"
FILES=${FILES:-1024}       # descriptors that the node has
BOUND_MIB=${BOUND_MIB:-160} # at most: what it takes in a machine of 512 MiB
STRANGERS=${STRANGERS:-1500}

peak_mib() { # node: since it started
	awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/${PID[$1]}/status"
}

get() { # path
	curl -sS --noproxy '*' --max-time 3 --fail -o /dev/null \
		"http://${ADDR[east]}:8080$1"
}

issues() { # requests
	quorate-load --server "${ADDR[east]}:8443" --root "$T/admin/root.pem" \
		--token "$tok" --connections 2 --streams 4 --count "$1" \
		--json >"$T/load.json" &&
		file_holds "$T/load.json" ".acknowledged == $1 and .errors == {}"
}

published() { # revoked identity's certificate is on the mounted CRL
	fails_with 'certificate revoked' chain_current "$1" "$T/pub/ca-crl.pem"
}

# What everybody else must be able to do, whoever the strangers are.
goes_on() { # attack
	check "$1: certificates are issued" issues 100
	check "$1: an operator gets in" q status
	check "$1: the CRLs are served" get /crl.pem
	check "$1: the node is ready" node_ready east
}

attack() { # name kind=port...
	local name=$1 t targets=()
	shift
	for t in "$@"; do targets+=("${t%=*}=${ADDR[east]}:${t#*=}"); done
	quorate-strangers -n "$STRANGERS" -t 60 "${targets[@]}" &
	PID["strangers"]=$!
	sleep 3 # until all of them are there
	goes_on "$name"
	[ "$name" != "all at once" ] || revoke_meanwhile
	node_kill strangers
}

revoke_meanwhile() {
	check "$name: an identity is revoked" \
		q revoke "$(identity shop till)"
	check "$name: publish.dir has it" wait_for 10 published "$T/till"
}

quorated() { # with so many descriptors, and no more
	ulimit -n "$FILES" && exec quorated "$@"
}

domain_init east --set "publish.dir=$T/pub" >/dev/null
must "a node with $FILES descriptors" eval 'node_start east && node_wait east'
must "its tokens are taken" cluster_keys east
tok=$(token east shop cart)
must "till has a certificate" request "$T/till" "$(token east shop till)"

attack "bodies to ports that only answer GET" body=8080 body=9090
attack "a byte now and then" drip=8444 drip=8080 drip=9090
attack "idle HTTP/2" idle=8443
attack "large headers of streams never ended" headers=8443
attack "all at once" body=8080 body=9090 drip=8444 drip=8080 idle=8443 \
	headers=8443
check "it took at most $BOUND_MIB MiB" test "$(peak_mib east)" -le "$BOUND_MIB"
echo "# $(peak_mib east) MiB at its peak"

must "west joins" node_join west
kill -STOP "${PID[west]}"
quorate-strangers -n 250 -t 60 "linearizable=${ADDR[east]}:8080" &
PID["strangers"]=$!
sleep 1
check "no quorum, and reads that ask for one: the CRLs are served" get /crl.pem
check "and the status" q status
kill -CONT "${PID[west]}"
node_kill strangers
finish
