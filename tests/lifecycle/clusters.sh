#!/bin/bash
# Starts the API servers of one history.  For each cluster name on standard
# input, it prints HOST:PORT once that server answers.  They end with the input.
# usage: clusters.sh FOLDER NETWORK PEERS
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$ROOT/tests/mesh/lib.sh"
T=$1 NET=$2 PEER=$3
mkdir -p "$T/log"

# Nodes verify the API server by clocks that the test moves years ahead.
KUBE_DAYS=3650
# Nothing here needs these, and they take CPU time.
KUBE_OPTIONS+=(--enable-priority-and-fairness=false --profiling=false)
export GOGC=400

while read -r name; do
	cluster_new "$name" >&2 </dev/null || break
	echo "${API[$name]}"
done
kill -KILL "${PID[@]}"
wait
