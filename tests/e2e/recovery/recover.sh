#!/bin/bash
# Two logs: a member whose disk was restored from an old copy helps each of two
# honest nodes to commit what the other does not have.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new

must "a trust domain in east" domain_new east --key rsa3072
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)
must "certificates are issued" request "$T/before" "$tok"

# ---- The fault: south's disk is restored ----

node_stop south
cp -a --sparse=always "$T/south" "$T/south.old"
node_start south
must "south is there again" node_wait south
node_stop west
for i in 1 2 3; do
	must "east and south log what west does not hear of" \
		wait_for 10 request "$T/east$i" "$tok" --server "$(at east)"
done
late=$(token east shop late)
must "one of an account that west will block" request "$T/late" "$late" \
	--server "$(at east)"
must "and a command" q policy set --ttl-default 12h --server "$(at east)"
vouched() { # a head that names the trust since
	q head --server "$(at east)" -o json | holds '.signed.chain == .chain'
}
must "for which both have signed" wait_for 10 vouched
node_stop east
node_stop south
rm -rf "$T/south"
mv "$T/south.old" "$T/south"
node_start south
node_start west
must "west and south go on without it" node_wait west
for i in 1 2; do
	must "and issue" wait_for 10 request "$T/west$i" "$tok" --server "$(at west)"
done
expect 4 "an operator who has seen the other log is told of it, and blocks all the same" \
	'another does not have, so one of them may be compromised' q revoke --server "$(at west)" \
	"$(identity shop nobody)"
rm "$T/admin/trust.json" # it has the command that this log lost
must "and revoke" q revoke --server "$(at west)" "$(serial_of "$T/before/chain.pem")"
expect 4 "and block an account" 'blocked from new certificates' \
	q revoke --server "$(at west)" "$(identity shop late)"
node_start east

# ---- It is noticed ----

says_two_logs() { # node
	status_of "$1" '.alarms[]' | grep 'split brain: .*signed'
}

for n in east west south; do
	check "$n sees that there are two logs" wait_for 10 says_two_logs "$n"
	expect 1 "and serves nothing" 'until an operator chooses a log' \
		request "$T/none" "$tok" --server "$(at "$n")"
done
names_the_liar() { # which may show later than that there are two
	says_two_logs east | grep 'node 3 signed both'
}
check "it names who signed both" wait_for 10 names_the_liar

expect 1 "and what it signed is printed" 'Conflicting tree heads' \
	q log compare --server "$(servers east,west,south)"

# ---- One log goes on ----

recover() { # option...
	q recover --data "$T/east" --from "$T/copy" "$@"
}

expect 1 "a running node's log is not read" 'in use by another process' recover
for n in east west south; do must "$n stops in order" node_stop "$n"; done
expect 1 "a folder without a log is none" 'does not contain a node' recover
mkdir "$T/copy"
cp -a --sparse=always "$T/west/node/"{raft,state,head.json} "$T/copy"
expect 0 "what it would mean is said first" 'Dry run. Add --yes to replace' recover
sed "s/^/# /" "$T/said"
expect 0 "with --yes it is done" "now has the other node's log" recover --yes
expect 0 "twice changes nothing" 'Both nodes have the same log' recover --yes
node_start west
node_start east
for n in east west; do must "$n goes on" node_wait "$n"; done
check "certificates are issued" request "$T/after" "$tok" --server "$(at east)"

found() { # folder of a certificate
	q cert show --server "$(at west)" "$(serial_of "$T/$1/chain.pem")"
}

for c in before east1 east2 east3 west1 west2 after; do
	check "the certificate $c is in the log" wait_for 10 found "$c"
done
check "one that only east had can be revoked" q revoke \
	--server "$(at west)" "$(serial_of "$T/east2/chain.pem")"

# ---- What the log refused ----

check "what is blocked is not logged again" \
	grep -q "not_logged_again serial=$(serial_of "$T/late/chain.pem")" "$T/log/east"
must "the block is lifted" q revoke --server "$(at west)" --lift \
	"$(identity shop late)"
node_stop east
node_start east
check "then a start logs it" wait_for 10 found late
expect 0 "and it is revoked" '1 certificate' \
	q revoke --server "$(at west)" "$(identity shop late)"

check "the member that signed both is removed" \
	q member remove 3 --server "$(servers east,west)"
check "both have the same tree" wait_for 10 heads_equal east,west
expect 0 "and no alarm" '^\[\]$' status_of east '.alarms | tostring'
finish
