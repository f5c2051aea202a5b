#!/bin/bash
# Code that has taken over a running node process does not get at the signer's
# keys, nor at what decides how the next start goes (TRUST rule 7).
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "code of somebody else's" preload_make thief
domain_init east --set "publish.dir=$T/pub" >/dev/null || exit 1
secrets=("$T"/east/signer/* "$T/east/node.yaml" "$T/admin/operator.key")
THIEF_WANTS=$(IFS=:; echo "${secrets[*]}:$T/east/node/api.key")
export THIEF_WANTS

captured_start() { # [variable=value...]
	env LD_PRELOAD="$B/tests/thief.so" "$@" quorated --data "$T/east" \
		>"$T/log/east" 2>&1 &
	PID["east"]=$!
	node_wait east
}
steal() {
	kill -USR1 "${PID["east"]}"
}
said() { # count result
	[ "$(grep -c "^thief $2 " "$T/log/east")" -eq "$1" ]
}

# ---- A kernel without Landlock ----

must "a node runs without Landlock" captured_start THIEF_OLD_KERNEL=1
check "it says so at its start" \
	grep -q ' warn quorated unconfined ' "$T/log/east"
expect 0 "and in status" '^confined +no$' q status
same "and as a metric" 0 "$(metric east confined)"
steal
check "who takes it over has its keys" \
	wait_for 5 said $((${#secrets[@]} + 1)) opens
node_stop east

# ---- One that has it ----

must "a node that runs foreign code" captured_start
if [ "$(status_of east .confined)" != true ]; then
	echo "skip keys out of reach: this kernel has no Landlock"
	finish
fi
same "is confined" 1 "$(metric east confined)"
steal
check "who takes it over opens what is the node's own" \
	wait_for 5 said 1 opens
check "and neither keys, configuration nor operator's folder" \
	said ${#secrets[@]} fails
must "east's tokens are taken" cluster_keys east
check "the node issues all the same" \
	request "$T/cart" "$(token east shop cart)"

# ---- Folders that cannot be ----

node_stop east
sed -i "s|dir: .*|dir: \"$T/east/signer/pub\"|" "$T/east/node.yaml"
expect 1 "publish.dir in the signer's folder" 'choose another publish.dir' \
	quorated --data "$T/east"
sed -i "s|dir: .*|dir: \"$T\"|" "$T/east/node.yaml"
expect 1 "publish.dir around it" 'choose another publish.dir' \
	quorated --data "$T/east"
finish
