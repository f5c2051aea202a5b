# shellcheck shell=bash
# Partitions between nodes that have an offline window.  Source it after lib.sh.

# From here on a node is cut off while the file $T/NODE.cut exists, and has the
# clock $T/NODE.clock if that exists when it starts.
outages_make() {
	preload_make cut && preload_make skew || return
	# shellcheck disable=SC2016 # that shell expands it, to the data directory
	TIED+=(env "LD_PRELOAD=$B/tests/cut.so $B/tests/skew.so"
		sh -c 'CUT_FILE=$2.cut SKEW_FILE=$2.clock exec "$0" "$@"')
}

# A mock API server.  The script must be in $T.
api_start() { # cluster: it has its files in api-CLUSTER; options for its node: "${kubernetes[@]}"
	node_name "$1"
	csr "$T/api-$1" /CN=api "IP:${ADDR[$1]}" -x509 || return
	cat "api-$1"/{csr,key}.pem >"api-$1/server.pem"
	cp "api-$1"/{csr.pem,ca.crt}
	echo token >"api-$1/token"
	"${TIED[@]}" python3 "$ROOT/tests/e2e/kube_server.py" "${ADDR[$1]}" 6443 "api-$1" >>"log/api-$1" 2>&1 &
	# shellcheck disable=SC2034 # for the caller
	kubernetes=(--set "kubernetes.server=${ADDR[$1]}:6443" --set "kubernetes.credentials=$T/api-$1")
}

windows_open() { # node: it knows that every member may issue offline
	wait_for 15 status_of "$1" 'all(.members[]; .may_issue_until != null)'
}

is_offline() { # node
	status_of "$1" '.offline.since != null'
}

is_merged() { # node
	status_of "$1" '.quorum and .offline.since == null and
		.offline.journaled + .offline.revocations == 0'
}

cut_off() { # node...
	local n
	for n; do touch "$T/$n.cut"; done
	for n; do wait_for 15 is_offline "$n" || return; done
}

heal() {
	local n
	rm -f "$T"/*.cut
	for n in "${NODES[@]}"; do wait_for 30 is_merged "$n" || return; done
}

# The node runs, and the command cannot reach it.
without() { # node command...
	local rc=0
	kill -STOP "${PID[$1]}"
	"${@:2}" || rc=$?
	kill -CONT "${PID[$1]}"
	return "$rc"
}

issue() { # name node namespace account [option of quorate-dev-token...]
	request "$T/$1" "$(token east "${@:3}")" --server "$(at "$2")"
}

serial() { # name
	serial_of "$T/$1/chain.pem"
}

is_valid() { # node folder: with the CRLs of that node
	curl -fsS --noproxy '*' --max-time 5 -o "$2/crl.pem" "http://${ADDR[$1]}:8080/crl.pem" &&
		chain_current "$2" "$2/crl.pem"
}

run() { # argument of quorate...: into $T/out and $T/err
	local rc=0
	q "$@" >"$T/out" 2>"$T/err" || rc=$?
	cat "$T/out" "$T/err"
	return "$rc"
}

shows() { # pattern
	grep -E -- "$1" "$T/out" "$T/err" || { cat "$T/out" "$T/err"; return 1; }
}

json_of() { # jq-expression argument of quorate...
	q "${@:2}" -o json | tee /dev/stderr | holds "$1"
}
