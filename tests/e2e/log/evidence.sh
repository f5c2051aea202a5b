#!/bin/bash
# A node whose log is another than what the others signed has signed that, too:
# both heads together are the evidence.  recover.sh has a disk that was restored.
# shellcheck disable=SC2317 # functions that wait_for calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new

must "a trust domain in east" domain_new east
must "its tokens are taken" cluster_keys east
must "it issues while it is alone" request "$T/early" "$(token east shop early)"
must "and proves that" q log prove "$(serial_of "$T/early/chain.pem")" --out "$T/early.proof"
for n in west south; do must "$n joins" node_join "$n"; done
must "an act that all sign" q policy set --ttl-default 12h
all=(--server "$(servers east,west,south)")
tok=$(token east shop cart)
must "a certificate is issued" request "$T/one" "$tok"

expect 0 "all show one log" "$(at south) +[0-9]+ " q log compare "${all[@]}"
curl -sS --noproxy '*' "http://${ADDR[south]}:8080/log/checkpoint" >"$T/kept"
expect 0 "and so does a checkpoint that was kept" 'kept +[0-9]+ ' \
	q log compare "${all[@]}" "$T/kept"

early() { # option of trust verify...
	q trust verify "$T/admin/trust.json" --root "$T/admin/root.pem" --keys "$T/keys" "$@" >/dev/null &&
		q log verify "$T/early.proof" --keys "$T/keys"
}
index=$(sed -n 's/^index //p' "$T/early.proof" | tail -n 1)
expect 1 "a proof of before the others joined says which keys it wants" "1 of 3.*--at $index " early
expect 0 "and holds with those" 'by 1 of 1' early --at "$index"

# ---- The whole log, in a file ----

must "the log is saved" q snapshot save "$T/log.saved"
whole() { # option...
	q log verify --all "$T/log.saved" --root "$T/admin/root.pem" "$@"
}
expect 0 "it is complete, and has the kept checkpoint in its past" \
	'The log is complete .* [23] of 3 voters' \
	whole "$T/kept" --list "$T/list"
serial=$(serial_of "$T/one/chain.pem")
check "the certificate is listed" grep -P "\tok\t$serial\t$(identity shop cart)\$" "$T/list"
expect 0 "and what operators did" '"kind": "cluster"' whole -o json
cp "$T/log.saved" "$T/altered"
at=$(LC_ALL=C grep -abo "$(identity shop cart)" "$T/altered" | head -n 1 | cut -d: -f1)
printf X | dd of="$T/altered" bs=1 seek=$((at + 30)) conv=notrunc status=none
expect 1 "one letter that was altered is found" 'do not match the signed tree head' \
	q log verify --all "$T/altered" --root "$T/admin/root.pem"

# ---- South's history lacks a certificate ----

must "south ends" node_stop south
QUORATE_TEST_DROP=$T/south/node/drop "${TIED[@]}" quorated-planted --data "$T/south" \
	>>"$T/log/south" 2>&1 &
PID[south]=$!
must "it starts" node_wait south
touch "$T/south/node/drop"
must "another one is issued" request "$T/two" "$tok" --server "$(at east)"
check "which south loses" wait_for 10 not test -e "$T/south/node/drop"
must "an operator's act, whose head all sign" q token create --cluster north \
	--out "$T/tokens/north"
found() { # option...
	not q log compare "${all[@]}" "$@" >"$T/found" 2>"$T/why" &&
		grep -q 'the log has forked' "$T/why"
}
check "it is found" wait_for 10 found
check "with both heads" grep -q "^  [0-9a-f]*  according to $(at south)\$" "$T/found"
q log compare "${all[@]}" -o json 2>/dev/null |
	jq -j --arg at "$(at south)" '.conflicts[0] |
		if .first == $at then .first_checkpoint else .second_checkpoint end' \
		>"$T/shown"
expect 1 "it is not the past of the log that was saved" 'covers [0-9]+ entries' \
	whole "$T/shown"
must "the log is saved again" q snapshot save "$T/log.later"
expect 1 "and not of what came of it" 'inconsistent with the log' \
	q log verify --all "$T/log.later" --root "$T/admin/root.pem" "$T/shown"
check "what south showed stays evidence without it" wait_for 10 \
	eval 'not q log compare --server "$(servers east,west)" "$T/shown" 2>&1 |
		grep "the log has forked"'
must "south is removed" q member remove 3 --server "$(servers east,west)"
has_left() { q member list -o json | holds 'all(.id != 3 or .state == "removed")'; }
must "and has left" wait_for 15 has_left
expect 1 "that does not undo what it signed" 'the log has forked' \
	q log compare --server "$(servers east,west)" "$T/shown"
finish
