#!/bin/bash
# No revocation is lost unnoticed when a node is restored, or a volume is rolled back.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/suspension.sh
. "$ROOT/tests/suspension.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"
world_new
cd "$T" || exit 1
LOST='the log has lost entries that this operator directory saw'

is_on_crl() { # folder
	fails_with 'certificate revoked' accepts east "$1"
}

snapshots() { # node...
	local node
	for node; do node_stop "$node" || return; done
	for node; do rm -rf "$node.snapshot" && cp -a --sparse=always "$node" "$node.snapshot" && node_start "$node"; done
	for node; do node_wait "$node" 30 || return; done
}

rolls_back() { # node
	node_kill "$1" && rm -r "$1" && mv "$1.snapshot" "$1"
}

revokes() { # name: a new workload, whose revocation this operator sees logged
	wait_for 20 certifies east "$1" west && wait_for 20 q revoke "shop/$1" --wait all
}

must "outages can be made" outages_make
must "a trust domain" domain_new east --offline-window 72h "$(sealed east)" "$(publishes east)"
must "west joins" node_join west "$(sealed west)"
must "west's tokens are taken" cluster_keys west
must "keys are copied" q_all policy set --key-copies yes
must "both nodes can be restored" wait_for 20 all_restorable east
for n in east west; do must "$n may issue offline" windows_open $n; done
restore_words west

# ---- To an heir ----

must "west certifies a till" wait_for 20 certifies west till west
must "the link fails" cut_off east west
must "west certifies a safe offline" certifies west safe west
must "which is revoked" q revoke "$(serial safe)"
must "east publishes that" wait_for 20 is_on_crl safe
must "west loses its volume, with the journal" loses_volume west east
rm ./*.cut
must "west is restored" q "${restore[@]}"
must "key copies are turned off before it starts" q policy set --key-copies no
node_start west
check "it still gets its keys" node_wait west 30
must "key copies are turned on again" q_all policy set --key-copies yes
must "west is back" is_back west
must "its issuer gets a later CRL" q revoke shop/till
must "which east publishes" wait_for 20 is_on_crl till
check "the safe stays revoked" stays 2 is_on_crl safe

# ---- From two volumes that were rolled back ----

must "both volumes are copied" snapshots east west
must "a workload is revoked" revokes cart
check "an intact log is not warned about" prints_no "$LOST" q audit
for n in east west; do must "$n's volume is rolled back" rolls_back $n; done
for n in east west; do node_start $n; done
for n in east west; do must "$n is ready" node_wait $n 30; done
expect 0 "the next change warns" "$LOST" q_all cluster add north
check "only once" prints_no "$LOST" q audit

# ---- From a survivor that was rolled back ----

must "east's volume is copied" snapshots east
cp -a admin admin.early
must "a workload is revoked" revokes desk
must "and the operator looks at the result" q issuer list
cp -a admin admin.1.3 && rm admin.1.3/newest-head.json
must "east's volume is rolled back" rolls_back east
must "and west's is lost" node_kill west
rm -r west
node_start east
must "east is alone" wait_for 30 is_offline east
expect 1 "a dry run refuses" 'log of node 1 ends at index.*earlier copy' q "${restore[@]}" --dry-run
expect 1 "so does the restore" 'nothing is restored.*earlier copy.*--force' q "${restore[@]}"
for try in first second; do
	expect 1 "so does a directory of release 1.3, the $try time" 'earlier copy' q "${restore[@]}" --identity admin.1.3
done
expect 0 "one that has seen less says where the log ends" 'node 1, which ends at .*Repeat any revocation' \
	q "${restore[@]}" --identity admin.early --dry-run
mv admin/newest-head.json kept && echo damaged >admin/newest-head.json
expect 1 "a damaged memory is not taken for none" 'newest-head.json cannot be read' q "${restore[@]}"
mv kept admin/newest-head.json
expect 0 "--force goes on with a warning" 'Warning.*revocations since then would be lost' q "${restore[@]}" --force
finish
