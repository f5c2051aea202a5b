#!/bin/bash
# Two clusters with two signatures and a corporate root lose each other for 3, 8
# and 30 days.  Each time one recovers alone, and the other rejoins.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
world_new
cd "$T" || exit 1
must "a partition can be made" outages_make
must "and time can pass" clock_make
ln -s clock east.clock
ln -s clock west.clock
phrase=(--passphrase-file "$T/passphrase")
rejoin=(recover --rejoin --data west/ "${phrase[@]}")
began_h=0 now_h=0

at_hour() { # of this outage
	now_h=$((began_h + $1))
	clock_set $((now_h * 3600))
}

outage_begins() {
	began_h=$now_h
	windows_open east && windows_open west && cut_off east west
}

# Leaves two certificates and a revocation in its journal, and an offline CRL.
works_offline() { # node
	wait_for 20 issue "$1-good" "$1" shop "$1-good-$began_h" &&
		issue "$1-bad" "$1" shop "$1-bad-$began_h" &&
		q revoke "shop/$1-bad-$began_h" --server "$(at "$1")" &&
		wait_for 10 test -s "$1/node/offline-crls.der"
}

refuses() { # node folder
	fails_with 'certificate revoked' corporate_verify "$2" "$1"
}

serves() { # node other-node: a proxy with the other's CRLs accepts a new certificate
	issue new "$1" shop new && corporate_verify new "$2"
}

connects() {
	curl -sS --noproxy '*' --max-time 10 --cacert corp/root/cert.pem "https://$(at east)/v1/bundle"
}

leaf_faults() {
	corporate_verify east-good east 2>&1 | grep 'at 0 depth'
}

is_logged() { # folder
	json_of '.index != null' cert show "$(serial "$1")" --server "$(at east)"
}

east_goes_on() { # option of recover...
	run recover --alone --data east --yes --approval alone.pem "$@" &&
		rm east.cut && node_start east && wait_for 30 is_merged east
}

after_recovery() { # day
	check "day $1: proxies accept east's new certificates" wait_for 20 serves east east
	check "day $1: east's journal is in the log" is_logged east-good
	expect 1 "day $1: and its block stands" 'blocked|revoked' issue none east shop "east-bad-$began_h"
}

west_returns() { # day
	rm west.cut
	node_start west
	must "day $1: one approval admits west" q submit rejoin.pem
	must "day $1: it votes" wait_for 40 node_voter west
	check "day $1: proxies in east accept its certificates" wait_for 20 serves west east
	check "day $1: the old node's journal is in the log" is_logged west-good
}

corporate_crl_renewed() {
	corp_crl root days=7 && q crl upload corp/root/crl.pem --server "$(at east)"
}

# ---- The policy ----

must "a corporate root" corp_new root
expect 1 "level 7 has no recovery cluster" 'level 8' domain_init east --level 7 --recovery-cluster east
must "a trust domain" corp_domain_new east root --offline-window 72h --recovery-cluster west
expect 0 "init sets the recovery cluster" 'recovery-cluster: "west"' q export
expect 2 "an empty name removes nothing" "cluster's name, or none" q policy set --recovery-cluster ''
expect 0 "a misspelled one gets a warning" 'eats has no node' q policy set --recovery-cluster eats
expect 0 "apply removes it" 'from eats to .not set' q apply -f - <<<'policy: {recovery-cluster: none}'
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
must "a second administrator" q operator add bob --new "$T/bob"
must "both must sign" q_all policy set --admin-signatures 2 --revoke-signatures 1
expect 0 "a member is not replaced" 'Node 2 of cluster west is a member' q "${rejoin[@]}" --yes

# ---- Day 3, without a recovery cluster ----

must "the link breaks" outage_begins
at_hour 70
must "east issues and revokes in hour 70" works_offline east
node_kill east
must "so does west, and east hears nothing of it" works_offline west
must "a recovery needs no --force" asks alone.pem recover --alone --data east --yes
check "it offers to revoke west's issuers" grep 'add --revoke-issuers' asked
until=$(sed -n 's/.*may still issue until \([^,]*\),.*/\1/p' asked)
check "it says until when west may issue" status_of west \
	"$(date -d "$until" +%s) - (.members[] | select(.self).may_issue_until[:19] + \"Z\" | fromdate) | . > -60 and . < 120"
expect 0 "so does sign" "may still issue until $until" as_bob sign alone.pem --yes
expect 1 "the approval cannot be widened" 'revokes no issuer' east_goes_on --revoke-issuers
at_hour 73
expect 1 "after the window west issues nothing" 'window' issue none west shop late
must "east recovers" east_goes_on
after_recovery 3
check "what east revoked offline stays refused" refuses east east-bad
must "east issues to a workload that west has served offline" issue also east shop west-good-0
check "its revocation does not claim to cover that" json_of \
	'.enforcement[0].crl.state == "partial"' revoke shop/west-good-0 --server "$(at east)"

expect 1 "a node that runs is not replaced" 'still runs' q "${rejoin[@]}" --yes
node_kill west
expect 0 "a dry run" 'Dry run' q "${rejoin[@]}"
check "which submits no CRL" corporate_verify west-bad east
cp -a --sparse=always west damaged
flip damaged/node/journal.bin 100
truncate -s 50 damaged/node/offline-crls.der
expect 1 "a damaged journal stops the command" 'without --force.*damaged' q recover --rejoin --data damaged --yes
rm damaged/node/journal.bin
expect 1 "so does a damaged CRL" 'without --force.*offline CRL' q recover --rejoin --data damaged --yes
flip damaged/node/genesis.bin 100
expect 1 "and another trust domain's data" 'another trust domain' q recover --rejoin --data damaged --yes --force
check "none of which has moved data" test -e damaged/node/id -a -e west/node/id
expect 1 "a run fails halfway" 'passphrase' q recover --rejoin --data west --yes --passphrase-file admin/servers
check "with west's offline CRL published" wait_for 10 refuses east west-bad
rm -r west # as after a crash right behind the rename
must "the next run goes on" asks_and_signs rejoin.pem "${rejoin[@]}" --yes
check "and lists the revocation again" grep 'west-bad-0' asked
check "a further run keeps the keys that were approved" asks unused.pem "${rejoin[@]}" --yes
west_returns 3
check "a run after that changes nothing" json_of '.node == 3 and .done' "${rejoin[@]}" --yes
check "the new node has the old one's CRL" refuses west west-bad

# ---- Day 8, with a recovery cluster ----

must "east becomes the recovery cluster" approved policy set --recovery-cluster east
must "which another change keeps" approved policy set --quota-identity 1000
must "a corporate CRL for seven days" corporate_crl_renewed
must "the link breaks" outage_begins
at_hour 70
for n in east west; do must "$n issues and revokes" works_offline $n; done
at_hour 97
expect 2 "on day 4 workloads' certificates have expired" 'certificate has expired' corporate_verify east-good east
at_hour $((6 * 24 - 1))
check "until day 6 clients accept the node" connects
check "and its CRL is valid" prints_no 'CRL has expired' leaf_faults
at_hour $((7 * 24 + 1))
expect 60 "on day 7 they do not" 'expired' connects
check "but an operator still reaches it" is_offline east
expect 0 "its CRL has expired" 'CRL has expired' leaf_faults
at_hour $((8 * 24))
for n in east west; do node_kill $n; done
expect 1 "west is refused, though east's window has closed" 'recovery cluster is east.*add --force' \
	q recover --alone --data west --yes
cp -a --sparse=always west forced
must "with --force it asks" asks forced.pem recover --alone --data forced --yes --force
expect 0 "and sign warns" 'WARNING: .*recovery cluster is east' as_bob sign forced.pem --yes
cp -a admin other-admin
must "it can then recover" q recover --alone --data forced --yes --force --approval forced.pem --identity other-admin
must "east needs no --force" asks_and_signs alone.pem recover --alone --data east --yes
check "and hears that west's window has closed" grep 'window closed by' asked
must "east recovers" east_goes_on
must "and takes a new corporate CRL" corporate_crl_renewed
after_recovery 8
expect 1 "a node that recovered too is not replaced" 'split brain' q recover --rejoin --data forced --yes
must "west asks to rejoin" asks_and_signs rejoin.pem "${rejoin[@]}" --yes
west_returns 8

# ---- Day 30, with the issuers revoked ----

must "the link breaks" outage_begins
for n in east west; do must "$n issues and revokes" works_offline $n; done
for n in east west; do node_kill $n; done
at_hour $((30 * 24))
must "one request" asks alone.pem recover --alone --data east --yes --revoke-issuers "${phrase[@]}"
expect 0 "in which sign shows the revocation" 'issuers are revoked' as_bob sign alone.pem --yes
must "east recovers" east_goes_on --revoke-issuers
must "and takes a new corporate CRL" corporate_crl_renewed
after_recovery 30
check "all of that node's issuers are revoked, and no others" json_of \
	'.issuers | any(.node == 4) and all((.node == 4) == (.state == "revoked"))' issuer list
mkdir issuer && sed '1,/END CERT/d' west-good/chain.pem >issuer/chain.pem
check "proxies refuse its issuer" refuses east issuer
must "west asks to rejoin" asks_and_signs rejoin.pem "${rejoin[@]}" --yes
west_returns 30

# ---- One signature, and no journal ----

must "one administrator may change nodes" approved policy set --node-signatures 1
must "west is removed" q member remove 5
node_kill west
check "it rejoins in one run" json_of '.replaces == 5 and .node == 6 and .journal.logged == 0' "${rejoin[@]}" --yes
node_start west
check "and votes" wait_for 40 node_voter west
must "a backup" q snapshot save backup
check "whose log verifies" q log verify --all backup --root admin/root.pem
check "the data of earlier nodes is kept" test -e west.removed.1/node/id

# ---- The returning node knows more than the members ----

must "a revocation that the backup lacks" exits 4 q_all revoke shop/newer
for n in east west; do node_stop $n; done
mv east east.lost
restore=(snapshot restore backup --cluster east --data east --listen "${ADDR[east]}" "${phrase[@]}" --yes)
must "a restore" q "${restore[@]}"
node_start east
must "which serves" wait_for 30 is_merged east
expect 1 "west's log is not given up unasked" 'entries that the members lack.*--force' q "${rejoin[@]}" --yes
finish
