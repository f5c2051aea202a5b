#!/bin/bash
# The bundle endpoints as a client sees them: their certificates, a rotation, the
# loss of the quorum and a restore.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/endpoints.sh
. "$ROOT/tests/endpoints.sh"
world_new
cd "$T" || exit 1
must "a clock" clock_make
ID=spiffe://$TRUST_DOMAIN/quorate/bundle-endpoint

web() { # node [path]
	curl -sS --noproxy '*' --max-time 10 --fail-with-body --cacert web-ca.pem \
		"https://${ADDR[$1]}:8446${2:-/bundle.json}"
}
shown() { # node port roots: its certificate verifies, and is then in shown.pem
	openssl s_client -connect "${ADDR[$1]}:$2" -CAfile "$3" -verify_return_error -x509_strict \
		</dev/null >handshake && openssl x509 -in handshake -out shown.pem
}
names() { # node port
	shown "$1" "$2" admin/root.pem && openssl x509 -in shown.pem -noout -ext subjectAltName
}
replaced() { # port roots serial
	shown east "$1" "$2" && [ "$(serial_of shown.pem)" != "$3" ]
}
rotate() { q root rotate --passphrase-file passphrase "$@"; }

must "a web certificate" endpoints_for east
expect 1 "https_web needs files" 'needs federation.web_dir' domain_init east --set federation.web_port=8446
expect 1 "a port has one use" 'are both 8444' domain_init east --set federation.spiffe_port=8444
expect 1 "the host is no URL" 'without a scheme' domain_init east --set federation.host=https://a.test
must "east starts" domain_new east "${ENDPOINTS[@]}"
must "certificates are short-lived" q policy set --ttl-default 2m --ttl-max 2m
must "another web certificate" endpoints_for west
must "west joins" node_join west "${ENDPOINTS[@]}"

for n in east west; do
	must "$n has an SVID" wait_for 20 endpoint_url $n https_spiffe
	expect 0 "whose only name is the endpoint ID" "^ *URI:$ID\$" names $n 8445
done
check "no client certificate is requested" no_match 'Requested Signature' handshake
check "the API's certificate has no SPIFFE ID" prints_no URI names east 8444
expect 0 "the command gives the ID" "endpoint ID +$ID" q federate endpoint
same "and the URL" "https://${ADDR[west]}:8446/bundle.json" "$(endpoint_url west https_web)"
alike "the endpoint serves the SPIFFE bundle" "$(https east '/v1/bundle?format=spiffe')" "$(web west)"
for path in / /v1/root /v1/join /federated.json; do
	expect 22 "and not $path" 'no such path' web east $path
done
must "tokens are accepted" cluster_keys east
must "a workload has a certificate" request cart "$(token east shop cart)"
expect 1 "it cannot get the endpoint's ID" 'a URI other than' renew forged cart east -addext "subjectAltName=URI:$ID"

must "east shows its SVID" shown east 8445 admin/root.pem
serial=$(serial_of shown.pem)
must "it is revoked" q revoke "$serial"
check "east replaces it" wait_for 20 replaced 8445 admin/root.pem "$serial"

# ---- The operator's files ----

serial=$(serial_of web-east/tls.crt)
must "the web certificate is renewed" web_cert new "${ADDR[east]}"
cp new/tls.crt web-east
check "without its key there is an alarm" wait_for 20 alarms east 'https_web.*do not match'
same "and a metric" 1 "$(metric east bundle_endpoint_alarms)"
expect 0 "and a warning" 'Warning: https://.*do not match' q federate endpoint
check "the previous certificate stays in use" web east
cp new/tls.key web-east
check "with its key it is used" wait_for 20 replaced 8446 web-ca.pem "$serial"
check "and the alarm ends" wait_for 20 alarm_over east 'bundle endpoint'
cp web-west/tls.key web-east
check "a wrong key alone raises it too" wait_for 20 alarms east 'https_web.*do not match'
serial=$(serial_of new/tls.crt)
must "another renewal" web_cert new "${ADDR[east]}"
cat web-ca.pem new/tls.crt | tr '\n' '\r' >web-east/tls.crt
must "has its key in DER" openssl pkey -in new/tls.key -outform DER -out web-east/tls.key
check "it is used, even with the CA first and CR line ends" wait_for 20 replaced 8446 web-ca.pem "$serial"
cp web-west/tls.* web-east
check "one for another host is refused" wait_for 20 alarms east "not for ${ADDR[east]}"
must "one for a day is installed" web_cert web-east "${ADDR[east]}" 1

# ---- A rotation ----

must "a backup" q snapshot save before
cp -a admin admin-before
clock_set 90000 # the first policy's certificates have expired
check "an expired web certificate raises an alarm" wait_for 30 alarms east 'https_web.*has expired'
check "the SVID is renewed" wait_for 30 shown east 8445 admin/root.pem
must "the web certificate is too" web_cert web-east "${ADDR[east]}"
must "the nodes agree on the time" clock_confirmed "$(token east shop cart)"
expect 0 "step 1 announces three refresh hints" 'due in 1[45] minutes' rotate
alike "both nodes serve the new bundle at once" "$(https east '/v1/bundle?format=spiffe')" "$(web west)"
clock_set 90200
must "the nodes agree on the time" clock_confirmed "$(token east shop cart)"
expect 1 "step 2 waits for them" 'poll the bundle endpoint may not have' rotate
expect 0 "--force warns" 'Warning: trust domains that poll' rotate --force
must "step 3" rotate --force
for n in east west; do
	check "$n verifies under the new root" wait_for 20 shown $n 8445 admin/root.pem
	check "and for a client that missed the rotation" shown $n 8445 admin-before/root.pem
done

# ---- The sequence never goes down ----

sequence=$(web east | holds .spiffe_sequence)
node_kill west
expect 22 "a node without a quorum serves no bundle" 'no quorum' web east
node_kill east
export QUORATE_IDENTITY=$T/admin-before
must "a web certificate for a new node" endpoints_for next
must "the backup is restored" q snapshot restore before --data next --cluster east \
	--listen "${ADDR[next]}" --passphrase-file passphrase --yes "${ENDPOINTS[@]}"
node_start next
must "its endpoint answers" wait_for 30 web next
check "the earlier roots have a higher sequence" holds ".spiffe_sequence > $sequence" <<<"$(web next)"
finish
