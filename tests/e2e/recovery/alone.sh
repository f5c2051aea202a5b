#!/bin/bash
# Two of three nodes and their disks are gone for good.  The folder of the third
# is enough: clients keep their trust, and what was revoked stays revoked.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain in east" domain_new east
for n in west south; do must "$n joins" node_join "$n"; done
must "east's tokens are taken" cluster_keys east
must "certificates are asked for" load_start east \
	"${ADDR[east]}:8443,${ADDR[west]}:8443,${ADDR[south]}:8443"
tok=$(token east shop cart)
must "a client has one of south" request "$T/before" "$tok" --server "$(at south)"
must "and another one, which is revoked" \
	request "$T/bad" "$tok" --server "$(at south)"
chain_split "$T/bad"
must "on every node" q revoke "$(serial_of "$T/bad/leaf.pem")" --wait all

# East is behind when the others vanish: its log ends where it stops.
for n in west south; do node_kill "$n" && rm -rf "${T:?}/$n"; done
kill "${PID[load]}"
wait "${PID[load]}" 2>/dev/null
expect 1 "while it runs nothing is decided" 'another process|is running|has it open' \
	q recover --data "$T/east" --alone
must "east stops, though there is no quorum" node_stop east
expect 0 "it says what may be missing" 'you must repeat them' q recover --data "$T/east" --alone
expect 0 "and changes nothing" 'Dry run' q recover --data "$T/east" --alone
expect 0 "east goes on alone" 'Recovery is complete' q recover --data "$T/east" --alone --yes
expect 1 "once is enough" 'already the only member' q recover --data "$T/east" --alone --yes
node_start east
must "it is ready" node_wait east 30
check "who had a certificate gets the next one" request "$T/after" "$tok" --server "$(at east)"
curl -sS --noproxy '*' "http://${ADDR[east]}:8080/crl.pem" -o "$T/crls"
chain_split "$T/before"
check "what south issued still holds" chain_current "$T/before" "$T/crls"
expect 2 "what was revoked does not" revoked chain_current "$T/bad" "$T/crls"
for n in north far; do must "$n joins in their place" node_join "$n"; done
check "three vote again" wait_for 20 eval \
	'[ "$(status_of east "[.members[] | select(.state == \"voter\")] | length")" = 3 ]'
check "and all issue" request "$T/c" "$tok" --server "$(at far)"
finish
