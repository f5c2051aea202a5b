#!/bin/bash
# Writes tests/vectors/level-9/ from a short history of real nodes.  Keys and times are other ones
# each time, so the vectors of a released level are never written again.
# usage: [B=build] tests/vectors/make.sh
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/federation.sh
. "$ROOT/tests/federation.sh"
world_new
must "these vectors are not released" no_match ' 9$' "$ROOT/tests/releases/releases.txt"
cd "$T" || exit 1
out=$T/vectors
mkdir "$out"

operator() { # path [option of curl...]
	https east "$@" --cert "$T/admin/operator.pem" --key "$T/admin/operator.key"
}
public() { # path
	curl -sSf --noproxy '*' --max-time 5 "http://${ADDR[east]}:8080$1"
}
# Fails if the log grew meanwhile: all files are of one head.
save() {
	local size
	q snapshot save "$T/saved" && mv "$T/saved" "$out/snapshot.bin" &&
		operator '/v1/log?after=0' -o "$out/log.bin" &&
		q log prove "$(serial_of "$T/door/leaf.pem")" >"$out/door.tlog-proof" &&
		public /log/checkpoint >"$out/checkpoint.txt" &&
		size=$(sed -n 2p "$out/checkpoint.txt") &&
		public /head | holds ".tree_size == $size" &&
		grep -aq "\"tree_size\": *$size," "$out/snapshot.bin" &&
		public /crl.pem >"$out/crl.pem"
}

must "a trust domain" domain_new east --level 9 "${TWO[@]}" --administrator carol=carol \
	--offline-window 1h --recovery-cluster east
QUORATE_SERVER=$(at east) && export QUORATE_SERVER
for n in west south; do must "$n joins" approved_join $n; done
must "more than 16 commands are approved" asks_and_signs long.pem issuer rotate --key p384 --passphrase-file passphrase
must "a profile is added meanwhile" approved profile set web --door vault --dns '*.shop.example'
must "so they are rebased" q submit long.pem
must "the signature count is lowered" approved policy set --admin-signatures 1
must "which carol acknowledges" q audit acknowledge "$(metric east unacknowledged_action_newest_index)" --identity carol

must "issuers name a CRL" q policy set --issuer-crl-url http://192.0.2.1:8080
must "a shared issuer with chosen holders" q issuer share --holders east,west --passphrase-file passphrase
must "a cluster has keys" cluster_keys east
must "the profile has a client" q_all profile admit web robot --new-secret web.secret
csr "$T/door" /CN=a.shop.example DNS:a.shop.example
must "who gets a certificate" vault_sign east "$T/door" "$(cat web.secret)" sign/web
must "a workload" issue workload east shop cart
for ns in old new; do
	expect 4 "namespace $ns is blocked" "is blocked" q revoke --namespace $ns --block-only
done
expect 4 "one is blocked again" "is blocked" q revoke --namespace old --block-only --comment INC-1
must "one block is lifted" q revoke --namespace new --lift

far_root a && far_root b && far_presents a URI:spiffe://far.test/server && far_serves bundle 7 a b
must "a bundle endpoint" far_start "${ADDR[east]}"
must "is polled" q federate add far.test --url "https://${ADDR[east]}:8600/bundle" --profile https_spiffe \
	--endpoint-id spiffe://far.test/server --bundle far/a
must "and the voters agree on its roots" wait_for 15 far_trusted east far.test a b

must "all nodes have a window" windows_open east
for n in west south; do node_kill $n; done
must "east is offline" wait_for 15 is_offline east
must "it accepts a revocation" q revoke "$(serial workload)" --reason keyCompromise
must "it blocks a namespace" q revoke --namespace typo --block-only
must "and lifts that" q revoke --namespace typo --lift
must "and signs a CRL" wait_for 15 is_revoked east "$T/workload"
must "which is kept" cp east/node/offline-crls.der "$out"
for n in west south; do node_start $n; done
must "the journal is merged" heal
must "the log makes the next CRL" wait_for 30 status_of east \
	".members[0].complete_until > \"$(date -u -r "$out/offline-crls.der" +%FT%TZ)\""
must "a mark" operator /v1/mark -H 'content-type: application/json' -d '{"number":"42"}'

must "the log is saved" wait_for 15 save
cp "$T/admin/root.pem" "$T/admin/trust.json" "$out"
must "the voters' keys" q trust verify "$out/trust.json" --root "$out/root.pem" --keys "$out/voters.txt"
for c in workload door; do cp "$T/$c/chain.pem" "$out/cert-$c.pem"; done
must "no secret is among them" no_match -rlF -e 'PRIVATE KEY' -f "$T/web.secret" "$out"
must "tests/vectors/level-9 is written" install -D -m 644 -t "$ROOT/tests/vectors/level-9" "$out"/*
finish
