#!/bin/bash
# Procedures in a trust domain's second year, with two signatures and the root key apart.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file "$T/passphrase")

day() { # number
	clock_set $(($1 * 86400))
	must "it is day $1" wait_for 30 request "$T/leaf" "$(token east shop cart)"
}
installs() { # renew-or-rotate name [setting...]
	corp_answer root "${@:2}" && approved root "$1" --chain "$2-chain.pem" "${phrase[@]}"
}

must "a clock that can be set" clock_make
must "a corporate root" corp_new root
must "with a long-lived CRL" corp_crl root days=1000
must "a trust domain for a year" corp_domain_new east root days=365 --key p384 --root-key-dir "$T/safe"
must "east's tokens are taken" cluster_keys east
must "bob is an administrator" q operator add bob --new bob
must "carol is on call" q operator add carol --new carol --role revoker
must "two must sign" q policy set --admin-signatures 2
must "a backup" q snapshot save backup

# ---- A stolen operator directory ----

must "carol is removed" approved operator remove carol
expect 1 "a request to admit her directory again has a warning" 'key of the removed operator carol' \
	q operator add carol --new carol --role revoker
rm order-*.pem
check "her key can return on purpose" approved operator add carol --new carol --role revoker

# ---- A next root that waits in a safe ----

expect 0 "a rotation keeps the key type" '^  key +p384' q root rotate --subject CN=G2 --csr g2.csr "${phrase[@]}"
must "the next root is announced" installs rotate g2 days=365
day 320
check "an alarm asks for a renewal" wait_for 10 alarms east 'subordinate certificate'
check "none asks for new issuers, which would end as soon" alarm_over east 'issuer rotate'
expect 0 "a renewal says that it leaves the next root out" "next root's certificate" q root renew --csr g1.csr "${phrase[@]}"
must "the current root is renewed" installs renew g1
must "the next root gets a request" q root rotate --csr g2.csr "${phrase[@]}"
must "and its new certificate" installs rotate g2
check "that ends the alarms" wait_for 10 alarm_over east 'subordinate certificate'
day 370
expect 1 "a backup from before the renewal is refused" 'restore a backup from after' \
	q snapshot restore backup --data restored --cluster east --listen "$NET.9" "${phrase[@]}"
rm safe/root.key
expect 0 "the next root takes over without the lost key" 'Step 2 of 3' approved root rotate "${phrase[@]}"

# ---- One administrator finishes a rotation, and the other continues the next ----

day 372
must "step 3 is requested" asks_and_signs step.pem root rotate "${phrase[@]}"
must "bob submits it" as_bob submit step.pem
must "and requests a third root" as_bob root rotate --subject CN=G3 --csr g3.csr "${phrase[@]}"
expect 0 "its chain starts a rotation" 'Step 1 of 3' installs rotate g3
finish
