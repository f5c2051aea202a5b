#!/bin/bash
# audit.url, with the CloudEvents project's SDK as the receiver.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_go siem
world_new
must "the receiver builds" go build -C "$ROOT/tests/interop/outside" -mod=readonly \
	-buildvcs=false -o "$B/interop/" ./siem

siem_start() { # name port option...
	"${TIED[@]}" "$B/interop/siem" -listen "$NET.200:$2" "${@:3}" >>"$T/$1" 2>>"$T/log/$1" &
	PID[$1]=$!
	wait_for 10 port_open "$NET.200" "$2"
}
tls=(-cert "$T/siem.pem" -key "$T/siem.key")
# outside.roots holds only the intermediate CA that signed the receiver's certificate.
certify() { # name [option of openssl req...]
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" \
		-keyout "$T/$1.key" -out "$T/$1.pem" "${@:2}" 2>/dev/null
}
certify company
certify servers -CA "$T/company.pem" -CAkey "$T/company.key"
certify siem -CA "$T/servers.pem" -CAkey "$T/servers.key" -addext "subjectAltName=IP:$NET.200"
echo 'Bearer sesame' >"$T/authorization"
to_tls=(--set "audit.url=https://$NET.200:8443/events" --set "audit.authorization_file=$T/authorization")

must "one listens with TLS" siem_start batches 8443 "${tls[@]}" -authorization 'Bearer sesame'
must "and one without" siem_start singles 8088
must "east posts batches" domain_new east "${to_tls[@]}" --set "outside.roots=$T/servers.pem"
must "west posts each by itself" node_join west --set "audit.url=http://$NET.200:8088/events" \
	--set audit.batch=1
must "south trusts another CA" node_join south "${to_tls[@]}" --set "outside.roots=$T/admin/root.pem"
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)

must "a certificate is issued" request "$T/cart" "$tok" --server "$(at east)"
for s in batches singles; do
	check "$s: the SDK takes each entry, once" wait_for 15 events_whole "$T/$s" once
done
same "in both modes" 'batch single' "$(head -qn 1 "$T"/{batches,singles} | jq -r .mode | xargs)"
alike "an entry is the same event from every node" \
	"$(jq -c 'select(.data.logged and .data.leaf < 20) | del(.mode)' "$T/batches")" \
	"$(jq -c 'select(.data.logged and .data.leaf < 20) | del(.mode)' "$T/singles")"
check "who cannot verify the receiver sends nothing" wait_for 20 \
	alarms south 'audit.url has the log up to index 0.*unable to get local issuer'

# ---- It refuses, hangs, and comes back ----

node_kill batches
must "the receiver wants another token" siem_start batches 8443 "${tls[@]}" -authorization other
must "a revocation" q revoke "$(identity shop cart)" --wait all
expect 1 "and a refusal" 'identity is revoked' request "$T/cart" "$tok" --server "$(at east)"
check "an alarm says what to do" wait_for 20 alarms east 'HTTP 401; check audit.authorization_file'
node_kill batches
must "it answers twice" siem_start batches 8443 "${tls[@]}" -authorization 'Bearer sesame' -interim
check "only the final answer counts" wait_for 20 alarms east 'HTTP 503'
node_kill batches
must "the receiver is as before" siem_start batches 8443 "${tls[@]}" -authorization 'Bearer sesame'
check "nothing is missing" wait_for 15 events_whole "$T/batches"
check "the refusal neither" wait_for 15 event_in "$T/batches" certificate.refused '.logged == false'
check "the alarm ends" wait_for 10 alarm_over east audit.url
kill -STOP "${PID[singles]}"
check "a receiver that hangs holds no certificate up" \
	request "$T/stock" "$(token east shop stock)" --server "$(at west)"
check "and no stop" node_stop west
kill -CONT "${PID[singles]}"
node_start west
check "and gets the rest afterwards" wait_for 20 events_whole "$T/singles"
finish
