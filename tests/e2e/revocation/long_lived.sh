#!/bin/bash
# Long-lived certificates stay revocable whichever node is lost, for their whole
# life on a simulated clock: docs/how-to/long-lived-certificates.md.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/report.sh
. "$ROOT/tests/report.sh"
world_new
# shellcheck source=tests/long_lived.sh
. "$ROOT/tests/long_lived.sh"
DAY=86400
phrase=(--passphrase-file "$T/passphrase")

crl_count() { # node
	curl -fsS "http://${ADDR[$1]}:8080/crl.pem" | grep -c BEGIN
}

# ---- Turning it on ----

must "a clock" clock_make
must "a trust domain" domain_new east
must "west joins" node_join west
must "a witness joins" node_join south --witness
must "a cluster has keys" cluster_keys east
url=http://${ADDR[west]}:8080
profile=(profile set web --door vault --dns '*.shop.example' --ocsp "$url" --crl "$url")
expect 1 "a long-lived profile names what it needs" 'run quorate issuer share' q "${profile[@]}" --ttl-max 90d
expect 0 "one command turns it on" 'its key is on 2 nodes' q issuer share "${phrase[@]}"
expect 0 "and needs no root key the second time" 'Nothing was changed' q issuer share
check "the witness has no key" holders_are south '[1, 2]'
expect 1 "399 days are too many" 'at most 398 days' q "${profile[@]}" --ttl-max 399d
expect 1 "a SPIFFE ID keeps the mesh's limit" 'cannot have --workload' \
	q "${profile[@]}" --ttl-max 90d --workload shop/cart
must "a profile for 398 days" q "${profile[@]}" --ttl-max 398d
must "with a client" q_all profile admit web robot --new-secret "$T/secret"
must "retention of 30 days" q_all policy set --retention 30d
must "a certificate" gets default east
same "has 90 days by default" 90 "$(days_of default)"
must "a request with an organization" csr "$T/named" /O=Shop DNS:named.shop.example
expect 22 "is refused, not changed" 'does not allow the subject field O' \
	vault_sign east "$T/named" "$(cat "$T/secret")" sign/web
expect 2 "and the profile cannot be made to drop it" 'always strict' q profile set web --strict no
must "one with the lifetime that cert-manager sends" gets managed east '{"ttl": "2160h0m0s"}'
same "has 90 days too" 90 "$(days_of managed)"
for c in a b c d e f; do must "certificate $c" gets $c east '{"ttl": "9999h"}'; done
same "and 398 at most" 398 "$(days_of a)"
must "a workload's certificate" request "$T/mesh" "$(token east shop cart)" --ttl 90d
must "is whole" chain_split "$T/mesh"
same "and has one day" 1 "$(days_of mesh)"
same "the mesh gets the CRLs of the root and of two nodes only" 3 "$(crl_count east)"
expect 0 "the issuer cannot sign the trust domain's SPIFFE IDs" "Excluded: +URI:$TRUST_DOMAIN" \
	xargs -a <(openssl x509 -in "$T/a/issuer.pem" -noout -ext nameConstraints)
check "by default it can sign for a gateway beside istiod, and for addresses" \
	prints_no Envoy q profile set gateway --door vault --dns gateway.istio-system.svc --ip 127.0.0.0/8 --ttl-max 90d
expect 1 "but not for istiod" 'excluded: istiod.istio-system.svc' \
	q profile set gateway --dns istiod.istio-system.svc
must "that profile is removed" q profile remove gateway
check "status does not warn of that default" status_of east 'all(.warnings[]; test("impersonate") | not)'
curl -fsS -o "$T/mesh.crl" "$url/crl.pem"
expect 2 "and the mesh's CRLs reject its certificates" 'unable to get certificate CRL' chain_current "$T/a" "$T/mesh.crl"
https east /v1/pki/crl/pem >"$T/vault.crl"
check "those of Vault's API accept them" chain_current "$T/a" "$T/vault.crl"
expect 0 "its own CRL is there by name" 'BEGIN X509 CRL' q crl --issuer nodes.shared
for n in east west; do check "$n says good" wait_for 10 is_good $n a; done

# ---- The node that made the key and issued is lost for good ----

node_kill east
rm -rf "$T/east"
QUORATE_SERVER=$(servers west,south)
export QUORATE_SERVER
must "the others have a leader" wait_for 20 leader west
check "west restarts" node_stop west
node_start west
must "and is ready" node_wait west
must "a revocation" revoke a
check "CRL and OCSP say so within a second" wait_for 1 is_listed west a
check "the witness serves that CRL too" wait_for 5 fails_with 'certificate revoked' by_crl south a
check "west goes on issuing" gets more west
expect 0 "its removal says what the disk is worth" 'erase it' q member remove east
must "a replacement joins" node_join north
check "and gets the key" wait_for 10 holders_are north '[2, 4]'

# ---- So is the only other node that had it from the start ----

node_kill west
QUORATE_SERVER=$(servers north,south)
must "north and the witness have a leader" wait_for 20 leader north
for day in 8 200 397; do
	clock_set $((day * DAY))
	check "day $day: CRL and OCSP are fresh" wait_for 40 is_good north b
	check "day $day: the revocation stands" is_listed north a
done
must "the log is pruned" wait_for 20 fails_with 'no certificate|pruned' q cert show "$(serial_of "$T/mesh/leaf.pem")"
expect 0 "but for the long-lived certificates" 'b.shop.example' q cert list --profile web
must "one is revoked by its serial" revoke b
check "and listed within a second" wait_for 1 is_listed north b
must "north has an API certificate for that day" wait_for 40 https north /v1/pki/ca/pem
must "and one by its client" https north /v1/pki/revoke -H "X-Vault-Token: $(cat "$T/secret")" \
	-d "{\"serial_number\": \"$(serial_of "$T/c/leaf.pem")\"}"
check "likewise" wait_for 5 is_listed north c
check "a report counts that one apart" report_says 'Revoked by their own holders.*: 1\.'
expect 0 "and says who has the shared key" 'nodes.shared .*every issuing node; at the checkpoint: node' report_text "$T/said.html"
expect 0 "cert show names the client" 'revoked by its holder' q cert show "$(serial_of "$T/c/leaf.pem")"
must "a backup" q snapshot save "$T/backup"
check "which verifies" q log verify --all "$T/backup" --root "$root"

# ---- One node goes on alone ----

node_kill south
expect 22 "without a quorum nothing long-lived is issued" 'quorum' gets never north
check "north stops" node_stop north
expect 0 "it recovers alone, with the key" 'Shared issuer .* goes on' q recover --data "$T/north" --alone --yes
node_start north
must "and is ready" node_wait north
QUORATE_SERVER=$(servers north)
must "a new shared issuer" q issuer share --rotate "${phrase[@]}"
must "signs from now on" gets new north
unlike "with another key" "$(cat "$T/a/issuer.pem")" "$(cat "$T/new/issuer.pem")"
check "the old one still answers" wait_for 10 is_good north d
expect 0 "a selection finds what is 397 days old" 'from 2 issuers' q revoke --profile web
for c in d new; do check "$c is listed" wait_for 5 is_listed north $c; done

# ---- All nodes are lost ----

must "the last CRL before the loss" is_listed north d
last=$(crl_number)
node_kill north
node_name far
expect 0 "a restore finds the recovery copy" 'Shared issuer .* has a recovery copy' \
	q snapshot restore "$T/backup" --data "$T/far" --cluster far --listen "${ADDR[far]}" --yes "${phrase[@]}"
node_start far
must "the restored node is ready" node_wait far
QUORATE_SERVER=$(servers far)
check "and has the key" wait_for 10 holders_are far '[5]'
is_ahead() {
	by_crl far f && [ "$(crl_number)" -gt "$last" ]
}
check "its CRL's number exceeds those that the backup lacks" wait_for 15 is_ahead
must "an earlier certificate is revoked" revoke e
check "CRL and OCSP say so" wait_for 15 is_listed far e
check "another one stays good" is_good far f
must "the issuer is revoked" q issuer revoke nodes.shared "${phrase[@]}"
check "which the next alarm says" alarms far 'no shared issuer is active'
must "a new one is signed" q issuer share "${phrase[@]}"
check "and issues" gets again far
check "the alarms are over" alarm_over far 'shared issuer'

# ---- A root rotation ----

rotate() {
	q root rotate "${phrase[@]}" "$@"
}
must "step 1" rotate
clock_set $((399 * DAY))
must "step 2" wait_for 30 rotate
clock_set $((401 * DAY))
check "step 3 waits for long-lived certificates" wait_for 30 fails_with 'replace their chains' rotate
must "a certificate under the new root" wait_for 20 gets rotated far
cp "$T/rotated/issuer.pem" "$T/again/issuer.pem"
must "step 3 by force" rotate --force
check "an older certificate holds with the new chain" wait_for 10 is_good far again

# ---- A revoked key, and the one before it, do not come back ----

newest=$(q issuer share --rotate "${phrase[@]}" -o json | jq -r .key_id)
must "a backup with two active issuers" q snapshot save "$T/before"
must "the newer one is revoked" q issuer revoke "$newest" "${phrase[@]}"
expect 22 "the replaced one does not issue again" 'no shared issuer is active' gets never far
node_kill far
node_name last
expect 0 "a restore asks for that revocation" "again.*issuer revoke $newest" \
	q snapshot restore "$T/before" --data "$T/last" --cluster last --listen "${ADDR[last]}" --yes "${phrase[@]}"
node_start last
check "and brings back the earlier key" wait_for 30 is_good last again
check "but not the revoked one" holders_are last '[]'
finish
