#!/bin/bash
# The chaos stage of `make test-all`: under a plan of faults every rule holds and
# finds its planted errors, also on the way from 1.0 to the next level and with an
# offline window; and a node that really drops a record is found.
# How soon all are well is for `make chaos` to judge: tests are not timed.
set -u
cd "$(dirname "$0")/.." || exit

out=$(chaos/run.sh -plan chaos/plans/short -seed 1 -patience 60s -plant 2>&1)
rc=$?
echo "$out"
[[ $out != skip* ]] || exit 0
[ $rc = 0 ] || printf 'not '
echo "ok every rule holds under faults"

if ! out=$(GOTOOLCHAIN=local go test -C chaos -mod=readonly -buildvcs=false . 2>&1); then
	printf '%s\nnot ' "$out"
	rc=1
fi
echo "ok at least a third of the random plans mix versions"

if out=$(chaos/run.sh -plan chaos/plans/mixed -seed 1 -patience 60s -plant -report /dev/null 2>&1) &&
	grep -q '^versions: 1\.0\.0 and .* 1 accepted; level 10 ' <<<"$out" &&
	grep -q ' rollback 0 ' <<<"$out" &&
	[ "$(grep -c 'finalize is refused' <<<"$out")" = 2 ]; then
	sed -n 's/^versions: /# &/p' <<<"$out"
else
	printf '%s\nnot ' "$out"
	rc=1
fi
echo "ok every rule holds through upgrades from 1.0, a rollback and finalization"

if out=$(chaos/run.sh -nodes 2 -window 72h -plan chaos/plans/offline -seed 1 -patience 60s -plant \
	-report /dev/null 2>&1) && grep -q ' certificates in gaps$' <<<"$out"; then
	sed -n 's/^ *[0-9]* certificates i/#&/p' <<<"$out"
else
	printf '%s\nnot ' "$out"
	rc=1
fi
echo "ok every rule holds for two nodes that issue offline, and finds its planted errors"

if ! out=$(chaos/run.sh -nodes 2 -window 72h -restores -plan chaos/plans/restores -seed 1 -patience 60s \
	-report /dev/null 2>&1) || ! grep -q '^| volume-lost-offline at' <<<"$out"; then
	printf '%s\nnot ' "$out"
	rc=1
fi
echo "ok every rule holds for two nodes that lose their volumes and are restored"

if ! out=$(HSM=yes chaos/run.sh -plan chaos/plans/hsm -seed 1 -patience 60s -report /dev/null 2>&1); then
	printf '%s\nnot ' "$out"
	rc=1
fi
echo "ok an HSM's faults cost no vote and no request"

out=$(chaos/run.sh -plan chaos/plans/names -seed 1 -patience 30s -slower 2 -report /dev/null 2>&1)
case $?:$out in
0:*) echo "ok nodes that are addressed by name keep their quorum on a network that half works" ;;
3:*'names need network and mount namespaces'*) echo "skip nodes by name: there are no namespaces" ;;
*) printf '%s\nnot ok nodes by name keep their quorum\n' "$out" && rc=1 ;;
esac

out=$(chaos/run.sh -verdict -nodes 2 -window 72h -seed 4 2>&1)
case $?:$out in
0:*) grep '^ok ' <<<"$out" ;;
3:*'need network namespaces'*) echo "skip the verdict under faults: there are no namespaces" ;;
*) printf '%s\nnot ok the verdict follows the outside probes\n' "$out" && rc=1 ;;
esac

# For the right reason: it is a record that is missing, and on that node.  This
# one runs as it would without namespaces.
out=$(LOOPBACK=yes chaos/run.sh -for 0s -drop -patience 3s -report /dev/null 2>&1)
if grep -q '^VIOLATION logged: .* is not in the log of c' <<<"$out" &&
	[ "$(grep -c '^VIOLATION logged' <<<"$out")" = 1 ]; then
	rm -rf "$(sed -n "s/^the nodes' data and logs: //p" <<<"$out")"
else
	printf '%s\nnot ' "$out"
	rc=1
fi
echo "ok a planted loss of one record is found"
exit $rc
