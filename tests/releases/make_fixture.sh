#!/bin/bash
# Has a past release live through five weeks, and packs what it wrote and what it
# reported into tests/releases/fixtures/VERSION-ARCHITECTURE.tar.xz.  A committed
# fixture is never made again.
#
# usage: tests/releases/make_fixture.sh VERSION
# shellcheck disable=SC2317 # functions that must and wait_for call
set -u
here=$(cd "$(dirname "$0")" && pwd)
release=$("$here/build.sh" "${1-}") || exit
archive=$here/fixtures/$1-$(uname -m).tar.xz
if [ -e "$archive" ]; then
	echo "$archive exists, and a fixture is never replaced" >&2
	exit 1
fi
# shellcheck source=tests/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/releases/acme.sh
. "$here/acme.sh"
# shellcheck source=tests/releases/fixture.sh
. "$here/fixture.sh"
# shellcheck source=tests/releases/history_7.sh
. "$here/history_7.sh"
# shellcheck source=tests/releases/history_8.sh
. "$here/history_8.sh"
# shellcheck source=tests/releases/history_9.sh
. "$here/history_9.sh"
PATH=$release/build/bin:$PATH
fixture_world "$1"
cd "$T" && mkdir reported || exit 1
phrase=(--passphrase-file "$T/passphrase")
next_root=() # options of root rotate
more_files=()
DAY_S=86400
ahead_s=$((-36 * DAY_S))

days_pass() { # days
	ahead_s=$((ahead_s + $1 * DAY_S + 60))
	all_stop && clock_set "$ahead_s" && all_start
}

gets() { # name node namespace account
	wait_for 20 request "$T/certs/$1" "$(token east "$3" "$4")" --server "$(at "$2")" &&
		chain_split "$T/certs/$1"
}

gets_at_vault() { # name
	csr "$T/certs/$1" / "DNS:$1.shop.example" &&
		vault_sign west "$T/certs/$1" "$(<"$T/secret")" sign/web
}

# Pruning rewrites records in runs of 54, so there have to be more than that.
fill_log() {
	for _ in {1..120}; do request "$T/filler" "$1" || return; done
}

serial() { # name
	serial_of "$T/certs/$1/leaf.pem"
}

replace_west() {
	node_kill west && rm -r "$T/west" &&
		wait_for 20 q member remove west && node_join west
}

is_pruned() { # name
	q cert show "$(serial "$1")" 2>&1 | grep 'no certificate'
}

report() { # name command...
	"${@:2}" >"reported/$1.json"
}

# ---- The first day ----

must "a clock that can be set" clock_make
from_level 7 origins_make
from_level 9 incidents_make
clock_set "$ahead_s"
if [ "$LEVEL" -ge 7 ]; then
	must "a trust domain under a corporate CA" corporate_domain_new
else
	must "a trust domain" domain_new east
fi
for n in west south; do must "$n joins" node_join "$n"; done
must "a witness joins" node_join north --witness
must "east has token keys" cluster_keys east
must "certificates are kept for 30 days" q policy set --retention 30d
for n in east west south; do must "$n issues" gets "old-$n" "$n" shop cart; done
must "many more are issued" fill_log "$(token east shop web)"
must "an identity has a certificate" gets old-blocked east shop stolen
must "and is blocked" q revoke shop/stolen --reason keyCompromise
must "west is lost and replaced" replace_west

# ---- A month later ----

must "a month passes" days_pass 32
must "the first day's certificates are pruned" wait_for 30 is_pruned old-east
from_level 7 must "the corporate CA signs the next root" corporate_next_root
for step in 1 2 3; do
	must "root rotation, step $step" wait_for 20 q root rotate "${phrase[@]}" "${next_root[@]}"
	must "a day passes" days_pass 1
done
must "south issues before its rotation" gets before-rotation south shop cart
must "south's issuer becomes RSA" q issuer rotate south --key rsa2048 "${phrase[@]}"
must "west's issuer becomes P-384" q issuer rotate west --key p384 "${phrase[@]}"

# ---- The last day ----

must "a mesh profile" q profile set cart --account shop/cart --dns cart.shop.svc
must "a profile for Vault and ACME" q profile set web --door vault,acme \
	--dns '*.shop.example' --ocsp "http://${ADDR[east]}:8080"
must "with a secret" q profile admit web script --new-secret "$T/secret"
must "and a binding" q_all profile admit web servers --new-binding "$T/binding"
must "an ACME account" acme_register east "$T/acme/valid" "$T/binding"
must "with an order" acme_order west "$T/acme/valid" www.shop.example
must "a second account" acme_register south "$T/acme/deactivated" "$T/binding"
must "is deactivated" acme_account south "$T/acme/deactivated" '{"status":"deactivated"}'
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
	-subj /CN=other -addext keyUsage=critical,keyCertSign,cRLSign \
	-keyout /dev/null -out "$T/other.pem" 2>/dev/null
must "a federated trust domain" q federate add other.test --bundle "$T/other.pem"

for n in east west south; do
	must "$n issues" gets "good-$n" "$n" shop cart
	must "$n issues again" gets "revoked-$n" "$n" shop cart
	must "which is revoked" q revoke "$(serial "revoked-$n")" --reason superseded
done
must "a Vault client has a certificate" gets_at_vault good-vault
must "and another" gets_at_vault revoked-vault
must "which it revokes" https west /v1/pki/revoke -H "X-Vault-Token: $(<"$T/secret")" \
	-d "{\"serial_number\":\"$(serial revoked-vault)\"}"
must "a pod has a certificate" gets revoked-pod west pay api
must "and is blocked" q revoke --pod uid-pay-api
must "another identity has a certificate" gets revoked-lifted east pay batch
must "is blocked" q revoke pay/batch
must "and let in again" q revoke pay/batch --lift

from_level 7 last_day_7
from_level 8 last_day_8
from_level 9 last_day_9

must "a second administrator" q operator add bob --new "$T/bob"
# snapshot restore is refused where nodes need more than one signature.
must "who must sign too" q policy set \
	--admin-signatures 2 --node-signatures 1 --revoke-signatures 1
must "both change the policy" both_sign policy set --quota-identity 500
from_level 8 history_approvals
must "a last certificate" gets revoked-last east shop cart
must "is revoked on every node" q revoke "$(serial revoked-last)" --wait all

# ---- What is kept ----

from_level 7 leave_requests_waiting
from_level 8 leave_tokens_waiting
from_level 9 leave_requests_waiting_9
must "a proof" wait_for 20 q log prove "$(serial good-south)" --out proof
must "the keys that verify it" q trust verify admin/trust.json --root admin/root.pem --keys keys
must "a snapshot" q snapshot save snapshot
must "a checkpoint" curl -sSf --noproxy '*' -o checkpoint "http://${ADDR[east]}:8080/log/checkpoint"
must "all nodes have one log" wait_for 20 heads_equal east,west,south,north
must "the head is reported" report head q head -o json
must "and the history" report domain report_domain "$(jq .index reported/head.json)"
from_level 8 must "and the places of keys" report places report_places east
must "and the proof" report proof q log verify proof --keys keys -o json
must "and the snapshot" report snapshot q log verify --all snapshot --root admin/root.pem -o json
must "which has pruned records" holds '.pruned > 0' <reported/snapshot.json
from_level 7 must "the logs use every field of level $LEVEL" \
	"$here/unused_fields.py" "$LEVEL" snapshot origins/*/snapshot
from_level 8 leave_batches_waiting
must "all stop" all_stop
from_level 7 leave_journal_waiting
date +%s >clock_s

# The directories are packed before the release opens them for its report.
rm -f tokens/?????? tokens/join-*
must "it is packed" tar -cSf fixture.tar --owner=0 --group=0 --numeric-owner --sort=name \
	"${FIXTURE_NODES[@]}" admin bob acme certs tokens passphrase secret binding \
	proof keys snapshot checkpoint clock_s "${more_files[@]}"
for n in "${FIXTURE_NODES[@]}"; do
	node_start "$n"
	must "$n reports its disk" wait_for 20 report "$n" report_node "$n"
	must "and stops" node_stop "$n"
done
from_level 7 merge_and_report
must "the reports are packed" tar -rf fixture.tar --owner=0 --group=0 --numeric-owner reported
must "it is compressed" xz -9e fixture.tar
must "and in place" install -D -m 644 fixture.tar.xz "$archive"
finish
