#!/bin/bash
# All nodes and their disks are gone.  A file has the log: a new node goes on with
# it, clients keep their trust, and what was revoked stays revoked.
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
must "a client has a certificate" request "$T/before" "$tok" --server "$(at south)"
must "and another one" request "$T/bad" "$tok" --server "$(at south)"
chain_split "$T/bad"
must "which is revoked" q revoke "$(serial_of "$T/bad/leaf.pem")" --wait all
must "some thousands are in the log" wait_for 30 eval '[ "$(stat -c %s "$T/ack")" -gt 300000 ]'

expect 0 "the log is saved while it grows" ', verified' q snapshot save "$T/saved"
expect 1 "a file is not written over" 'already exists' q snapshot save "$T/saved"
size=$(stat -c %s "$T/saved")
for n in east west south; do node_kill "$n" && rm -rf "${T:?}/$n"; done
kill "${PID[load]}"
wait "${PID[load]}" 2>/dev/null

again() { # option...
	q snapshot restore "$T/${FILE:-saved}" --data "$T/next" --cluster east \
		--listen "${ADDR[next]}" --passphrase-file "$T/passphrase" "$@"
}
node_name next
echo $NET.200:443 >>"$T/admin/servers" # as for a load balancer
cp "$T/admin/servers" "$T/servers"
expect 0 "it says what may be missing" 'you must repeat them' again
check "and makes nothing" not test -e "$T/next"
check "nor changes the operator's servers" cmp "$T/servers" "$T/admin/servers"

# A letter of a name, the end cut off, another head: nothing of that is taken.
cp "$T/saved" "$T/changed"
name=$(LC_ALL=C grep -abo /ns/shop/sa/cart "$T/changed" | tail -n 1 | cut -d: -f1)
flip "$T/changed" $((name + 5))
FILE=changed expect 1 "a changed record is found" 'not what a majority signed' again --yes
head -c $((size - 10)) "$T/saved" >"$T/short"
FILE=short expect 1 "so is a file that was cut off" 'file is truncated' again --yes
check "and nothing is left behind" not compgen -G "$T/next*"

expect 0 "a new node has the log" 'The backup is restored' again --yes
node_start next
must "it is ready" node_wait next 30
same "the operator asks it, and no lost node" "$(at next) $NET.200:443" "$(xargs <"$T/admin/servers")"
check "who had a certificate gets the next one" request "$T/after" "$tok"
check "its chain holds" chain_verify "$T/after"
curl -sS --noproxy '*' "http://${ADDR[next]}:8080/crl.pem" -o "$T/crls"
check "what south issued still holds" chain_current "$T/before" "$T/crls"
expect 2 "what was revoked does not" revoked chain_current "$T/bad" "$T/crls"
number=$(curl -sS --noproxy '*' "http://${ADDR[next]}:8080/root.crl" |
	openssl crl -inform der -noout -crlnumber)
check "the root's CRL goes on far ahead" test "$((${number#*=}))" -gt 1000
for n in north far; do must "$n joins" node_join "$n"; done
check "three vote again" wait_for 20 eval \
	'[ "$(status_of next "[.members[] | select(.state == \"voter\")] | length")" = 3 ]'
finish
