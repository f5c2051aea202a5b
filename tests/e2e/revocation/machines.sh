#!/bin/bash
# A compromised machine's certificates are listed and revoked, and VMs renew by
# certificate for as long as operators allow.  About 15 s.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/report.sh
. "$ROOT/tests/report.sh"
world_new
cd "$T" || exit 1

said() { # argument of quorate...
	q "$@" 2>&1
}
on() { # machine account [cluster]: a pod there gets a certificate
	request "$1-$2" "$(token "${3:-east}" shop "$2" --machine "$1" --pod-uid "$1-$2")" 2>&1
}
listed() { # option of cert list...
	q cert list "$@" -o json | jq -r '[.[] | (.uri | sub(".*/"; "")) + ":" + (.revoked != null | tostring)] | join(" ")'
}

must "a clock that the test sets" clock_make
must "a trust domain at the level of 1.0" domain_new east --level 6
must "with a namespace for VMs" cluster_keys east --vm-namespaces vms
must "and a second cluster" q cluster add west
must "with its own keys" cluster_keys west

# ---- Level 6 ----

check "a token that names its machine gets a certificate" on m0 early
same "the log does not record the machine" '[""]' "$(q cert find shop/early -o json | jq -c 'map(.machine)')"
expect 1 "listing by machine says why it cannot" 'upgrade finalize' said cert list --machine m0
expect 1 "so does revoking" 'upgrade finalize' said revoke --machine m0 --cluster east
expect 1 "and the limit for VMs" 'upgrade finalize' said policy set --vm-renew-max 30d
must "the upgrade is finalized" q upgrade finalize

# ---- Machines ----

must "a pod on m1" on m1 cart
must "renews by its certificate" renew m1-renewed m1-cart east
must "another pod on m1" on m1 till
must "a replica on m2" on m2 cart
must "and a pod on a namesake of m1 in the other cluster" on m1 far west
same "the machine's certificates are listed" "cart:false cart:false till:false" "$(listed --machine m1 --cluster east)"
same "so are a pod's" "till:false" "$(listed --pod m1-till)"
expect 0 "cert show names the machine" '^machine +m2$' q cert show "$(serial_of m2-cart/chain.pem)"

expect 2 "a machine needs its cluster" 'needs --cluster' said revoke --machine m1
expect 2 "and no other selection" 'no selection but --cluster' said revoke --machine m1 --cluster east --namespace shop
expect 2 "and a Kubernetes name" 'kubectl get nodes' said revoke --machine M_1 --cluster east
expect 1 "in a cluster that exists" 'eats' said revoke --machine m1 --cluster eats
expect 4 "a wrong name matches nothing" '^No unexpired certificate matched machine east/m7' said revoke --machine m7 --cluster east

expect 0 "the machine is revoked" 'east/m1: 3 certificates are revoked' \
	said revoke --machine m1 --cluster east --reason keyCompromise --wait all
same "with the renewal, and not its namesake" "cart:true cart:true till:true far:false" "$(listed --machine m1)"
check "the CRL lists the renewal" is_revoked east m1-renewed
expect 1 "a new pod on it gets no certificate" 'the machine is revoked' on m1 fresh
check "the replica elsewhere does" on m2 cart
expect 0 "the block is listed" 'machine +east/m1 .*keyCompromise' q blocked
expect 0 "and audited" 'machine +east/m1' q audit
must "the node restarts" node_stop east
node_start east
must "and accepts its data" node_wait east
must "an auditor saves the log" q snapshot save backup
check "and it verifies" q log verify backup --all --root admin/root.pem
must "the block is lifted" q revoke --machine m1 --cluster east --lift
check "the machine's pods get certificates again" on m1 fresh

# ---- An issuer whose node was removed ----

must "a second node" node_join north
must "issues a certificate" wait_for 10 request orphan "$(token east shop orphan)" --server "$(at north)"
must "and is removed" q member remove north --force
must "and stopped" node_stop north
for attempt in first second; do
	expect 1 "revoking it a $attempt time says that no CRL lists it" \
		'logged, but the node of issuer north was removed.*quorate issuer revoke' said revoke shop/orphan
done
check "other revocations are not concerned" q revoke shop/fresh
must "the issuer is revoked" q issuer revoke north --passphrase-file "$T/passphrase"
check "then the command succeeds" q revoke shop/orphan
check "a report counts the revoked as the state does" report_counts_revoked
check "each revoked certificate names who revoked it" holds 'all(.revoked == null or .revoked.by != null)' \
	< <(q cert list --revoked --all -o json)

# ---- VMs ----

renews_after() { # hours from to
	clock_set $(($1 * 3600)) && wait_for 20 answered "$2" "$3" && cat "$3/said"
}
# Until it has taken the new time, a node is unavailable.
answered() { # from to
	mkdir -p "$2" && { renew "$2" "$1" east >"$2/said" || grep -q '^status: 7' "$2/said"; }
}
must "a VM gets its first certificate" request vm0 "$(token east vms billing --pod '')"
expect 0 "it renews after 20 hours" 'status: 0' renews_after 20 vm0 vm1
expect 0 "after 40 it is told the setting" 'limited to 86400 s.*--vm-renew-max' renews_after 40 vm1 vm2
must "operators allow three days" q policy set --vm-renew-max 3d
expect 0 "then it renews" 'status: 0' renews_after 40 vm1 vm2
expect 0 "and again after 60 hours" 'status: 0' renews_after 60 vm2 vm3
expect 0 "but not after 80" 'limited to 259200 s' renews_after 80 vm3 vm4
expect 0 "revoking by issuer warns of VMs" 'warning: .*VMs' said revoke --issuer east --dry-run
finish
