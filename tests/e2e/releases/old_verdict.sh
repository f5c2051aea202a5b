#!/bin/bash
# A node of 1.3 does not look for the pods that are cut off, so `status` says what it has not read itself.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
release_need 1.3.0
world_new
cd "$T" || exit

must "a trust domain of 1.3.0" domain_of_old east
must "no quota stops a flood" q policy set --quota-identity 0 --quota-cluster 0
must "a pod has a certificate" request till "$(token east pay till --pod till-1 --pod-uid uid-1)"
must "the root is rotated" q root rotate --passphrase-file passphrase
for step in 2 3; do must "step $step is forced" q root rotate --force --passphrase-file passphrase; done
must "a flood" quorate-load --server "${ADDR[east]}:8443" --root admin/root.pem --count 21100 \
	--token "$(token east shop flood)"
expect 0 "status says that it may have missed a pod" 'ALARM .*not known which pods .* only the newest 20000' q status
must "a namespace is dropped" q cluster set east --namespaces shop
expect 0 "and a workload" 'ALARM .*not known which workloads .* only the newest 20000' q status
finish
