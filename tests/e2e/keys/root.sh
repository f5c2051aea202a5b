#!/bin/bash
# The root gives way to the next one, while workloads that renew once a day, and
# take new roots only then, trust each other all the time.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
DAY_S=86400
must "a clock that can be set" clock_make
must "a trust domain in east" domain_new east
for n in west south; do must "$n joins" node_join "$n"; done
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart --ttl $((30 * DAY_S)))
cp -r "$T/admin" "$T/away" # an operator on holiday
cp "$T/admin/root.pem" "$T/first.pem"

get() { # workload node
	wait_for 20 request "$T/$1" "$tok" --server "$(at "$2")" >"$T/said" 2>&1 &&
		chain_split "$T/$1"
}

# Who renews in the morning, at noon, and in the evening.
renew_all() {
	get morning east && clock_add $((DAY_S / 4)) &&
		get noon west && clock_add $((DAY_S / 4)) && get evening south
}

clock_add() { # seconds
	NOW_S=$((${NOW_S:-0} + $1))
	clock_set "$NOW_S"
	clock_confirmed "$tok" || not_ok "all go on, $NOW_S s later"
}

# With the roots that it had when it renewed.
trusts() { # workload workload
	openssl verify -x509_strict -CAfile "$T/$1/roots.pem" \
		-untrusted "$T/$2/chain.pem" "$T/$2/leaf.pem"
}

all_trust() {
	local a b
	for a in morning noon evening; do
		for b in morning noon evening; do trusts "$a" "$b" || return; done
	done
}

rotate() {
	q root rotate --passphrase-file "$T/passphrase" "$@"
}

# A step is done once a majority has it; this node may be none of that.
roots() { # node: how many are trusted
	q issuer list --server "$(at "$1")" >/dev/null && # waits until it has all
		curl -sS --noproxy '*' "http://${ADDR[$1]}:8080/bundle.pem" | grep -c BEGIN
}

issuers_under() { # root file: whom it vouches for
	q issuer list -o json | jq -r '.issuers[].cert' | while read -r cert; do
		base64 -d <<<"$cert" | openssl x509 -inform DER >"$T/one.pem" &&
			openssl verify -no_check_time -partial_chain -trusted "$1" "$T/one.pem"
	done 2>/dev/null | grep -c OK
}

must "workloads renew" renew_all
check "and trust each other" all_trust

# ---- 1: the next root is known --------------------------------------------------

expect 0 "the first step" "Step 1 of 3" rotate
for n in east west south; do same "$n publishes two roots" 2 "$(roots "$n")"; done
expect 1 "the next one waits for workloads" "the last one will have renewed in .* h" rotate
expect 0 "status says where it is" "wait in the root.s rotation" q status
for w in "morning east" "noon west" "evening south"; do
	# shellcheck disable=SC2086 # two words
	check "${w% *} renews" get $w
	check "and all trust each other" all_trust
	clock_add $((DAY_S / 3))
done

# ---- 2: it takes over -----------------------------------------------------------

clock_add 60
expect 0 "the second step" "Step 2 of 3.*has certified all issuers" rotate
alike "the new root vouches for every issuer" "$(q issuer list -o json | jq '.issuers | length')" \
	"$(issuers_under "$T/admin/root.pem")"
check "there is a new root" exits 1 cmp -s "$T/admin/root.pem" "$T/first.pem"
gone=$(q issuer list -o json | jq -r '[.issuers[] | select(.name == "west")] | max_by(.not_after).key_id')
expect 0 "an issuer is revoked below both roots" "is revoked" \
	q issuer revoke "$gone" --passphrase-file "$T/passphrase"
listed() { # root file
	curl -sS --noproxy '*' "http://${ADDR[east]}:8080/crl.pem" >"$T/crls" &&
		q issuer list -o json | jq -r --arg i "$gone" \
			'.issuers[] | select(.key_id == $i).cert' | base64 -d |
		openssl x509 -inform DER >"$T/gone.pem" &&
		serial=$(openssl x509 -in "$T/gone.pem" -noout -serial) &&
		awk '/BEGIN/ { n++ } { print > ("'"$T"'/crl-" n) }' "$T/crls" &&
		for f in "$T"/crl-*; do
			openssl crl -in "$f" -CAfile "$1" -noout 2>&1 | grep -q OK &&
				openssl crl -in "$f" -noout -text | grep -q "${serial#*=}" && return
		done
	return 1
}
check "the new one's CRL lists it" listed "$T/admin/root.pem"
check "and so does that of the one before" listed "$T/first.pem"
expect 1 "the last step waits, too" "the last one will have renewed in .* h" rotate
for w in "morning east" "noon west" "evening south"; do
	# shellcheck disable=SC2086 # two words
	check "${w% *} renews" get $w
	check "and all trust each other" all_trust
	clock_add $((DAY_S / 3))
done
expect 0 "a node joins below the new root" "" node_join north
check "and issues" get morning north
check "which the others trust" trusts noon morning

# ---- 3: the one before goes -----------------------------------------------------

clock_add 60
expect 0 "the last step" "Step 3 of 3" rotate
for n in east west south north; do same "$n publishes one root" 1 "$(roots "$n")"; done
for w in "morning east" "noon west" "evening south"; do
	# shellcheck disable=SC2086 # two words
	check "${w% *} renews" get $w
	check "and all trust each other" all_trust
done
expect 2 "nothing trusts the first one any more" 'self.signed certificate in certificate chain' \
	openssl verify -CAfile "$T/first.pem" -untrusted "$T/noon/chain.pem" "$T/noon/leaf.pem"
expect 0 "who was away still gets in" "" q issuer list --identity "$T/away"
check "and has the new root" cmp "$T/admin/root.pem" "$T/away/root.pem"
node_stop west
node_start west
check "a node starts again, and is ready" node_wait west
for step in 1 2 3; do
	expect 0 "and once more: step $step" "Step $step of 3" rotate
	[ "$step" != 1 ] || rm "$T/admin/root.key" # lost; the next one is known
	clock_add $((DAY_S + 60))
	check "a workload renews" get noon west
done
check "all logs are the same" wait_for 20 heads_equal east,west,south,north
check "nothing is wrong" prints_no ALARM q status
finish
