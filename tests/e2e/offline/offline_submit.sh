#!/bin/bash
# A node is removed while it issues offline, and an operator submits its journal.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1
must "a partition can be made" preload_make cut

from() { # directory account
	request "$1" "$(token east shop "$2")" --server "$(at west)"
}
submit() { # argument of journal submit...
	q journal submit "$@" 2>&1
}
logged() { # account
	q cert find "shop/$1" -o json | jq 'map(select(.offline != null)) | length'
}
as_operator() { # path [option of curl...]
	https east "$@" --cert admin/operator.pem --key admin/operator.key
}
post() { # file
	as_operator /v1/offline/certs --data-binary "@$1" 2>&1
}

must "a trust domain in east" domain_new east
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east --vm-namespaces vms
must "operators allow an hour" q policy set --offline-window 1h
must "west knows it" wait_for 10 status_of west '.offline.window_s == 3600'
must "west stops" node_stop west
touch cut
TIED+=(env "LD_PRELOAD=$B/tests/cut.so ${LD_PRELOAD-}" "CUT_FILE=$T/cut")
node_start west
must "and comes back cut off" wait_for 15 status_of west '.offline.since != null'
must "it issues" from cart cart
must "renews" renew cart2 cart west
must "issues to two more" eval 'from gone gone && from till till'
for n in east south; do node_kill $n; done
must "and accepts a revocation" q revoke shop/till --server "$(at west)"
must "and one of a namespace" q revoke --namespace bank --block --reason keyCompromise --comment 'INC 1' --server "$(at west)"
node_kill west
rm cut
for n in east south; do node_start $n; done
must "the others have a quorum" node_wait east
must "the others revoke one" exits 4 q revoke shop/gone --server "$(at east)"
expect 0 "removing west names the command" 'journal submit' q member remove west
cp west/node/journal.bin copy.bin

# ---- What is not a journal ----

expect 1 "a missing file" 'cannot read.*nothing.bin' submit nothing.bin
expect 1 "a node without a journal" 'no east/node/journal.bin.*nothing to submit' submit east
expect 1 "another file" 'has no journal record' submit admin/root.pem
check "which stays whole" openssl x509 -in admin/root.pem -noout
expect 1 "a pipe" 'not a regular file' submit <(cat copy.bin)
as_operator '/v1/trust?after=0' | jq -r '.entries[-1].entry' | base64 -d >entry.bin
expect 22 "the node proposes no other entry" 'not a certificate that was issued offline' post entry.bin
same "the log has none so far" 0 "$(logged cart)"

# ---- Submission ----

cp copy.bin damaged.bin
flip damaged.bin $(($(stat -c %s damaged.bin) / 2))
printf torn >>west/node/journal.bin
before=$(sha256sum <west/node/journal.bin)
submit west -o json >first.json
same "it logs four, and revokes the one that is covered" "4 1 0 0" \
	"$(jq -r '"\(.logged) \(.revoked) \(.logged_before) \(.refused)"' first.json)"
same "the log has a certificate and its renewal" 2 "$(logged cart)"
same "the journal is unchanged" "$before" "$(sha256sum <west/node/journal.bin)"
expect 0 "a second run logs nothing" 'logged: 0.*in the log: 4' submit copy.bin
expect 0 "it names the revocation" 'shop.*till' submit copy.bin
expect 0 "and the command that repeats it" '^    quorate revoke shop/till$' submit copy.bin
expect 0 "a selection is repeated whole" "revoke --namespace bank --reason keyCompromise --comment 'INC 1'; .* --block-only" submit copy.bin
same "the log has each once" 2 "$(logged cart)"
expect 1 "damage is reported" 'journal is damaged' submit damaged.bin
must "the log is saved" q snapshot save log.snapshot
same "it verifies, with four late records and still a gap" "4 0 west" "$(q log verify --all log.snapshot \
	--root admin/root.pem -o json | jq -r '.offline | "\(.late) \(.implausible_count) \(.gaps[].cluster)"')"

# ---- Another trust domain ----

must "another trust domain" eval 'node_stop east && node_stop south && mv admin admin.old && domain_new north'
expect 1 "refuses the journal" 'issuer is not registered' submit copy.bin
finish
