#!/bin/bash
# Without a quorum, `cert list`, `cert find`, `cert show`, `audit` and `blocked`
# answer from one node's local state, and say so.  Nothing is signed on it.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a partition can be made" preload_make cut
# A node is cut off while the file $T/NODE.cut exists.
# shellcheck disable=SC2016 # that shell expands it, to the data directory
TIED+=(env "LD_PRELOAD=$B/tests/cut.so" sh -c 'CUT_FILE=$2.cut exec "$0" "$@"')

run() { # argument of quorate...: into $T/out and $T/err
	local rc=0
	q "$@" >"$T/out" 2>"$T/err" || rc=$?
	cat "$T/err"
	return "$rc"
}

warns() { # pattern
	grep -E -- "$1" "$T/err" || { cat "$T/err"; return 1; }
}

must "a trust domain in east" domain_new east
must "west joins" node_join west
must "south joins" node_join south
must "east's tokens are taken" cluster_keys east
must "a workload has a certificate" request "$T/cart" "$(token east shop cart)"
must "and another" request "$T/old" "$(token east shop old)"
must "which is revoked" q_all revoke shop/old
serial=$(serial_of "$T/cart/chain.pem")

# ---- East falls behind; the others have a quorum ----

node_stop east
must "west and south go on" wait_for 15 request "$T/late" "$(token east shop late)" \
	--server "$(servers west,south)"
must "and change the policy" q policy set --ttl-default 12h
must "which the operator directory learns" q policy get
reads=("cert list" "cert find shop/cart" "cert show ${serial:0:12}" audit blocked)
for i in "${!reads[@]}"; do
	# shellcheck disable=SC2086 # words
	must "with a quorum: ${reads[i]}" run ${reads[i]} -o json --server "$(at west)"
	same "warns of nothing" "" "$(cat "$T/err")"
	cp "$T/out" "$T/with-$i"
done
cp "$T/admin/trust.json" "$T/trust-before"

touch "$T/east.cut"
node_start east
must "east runs, cut off" wait_for 10 status_of east '.quorum == false'
check "a node with a quorum is preferred" run cert list --server "$(servers east,west)"
check "so the newest certificate is listed" grep shop/late "$T/out"
same "without a warning" "" "$(cat "$T/err")"
check "the node that is behind answers when it alone is asked" run audit --server "$(at east)"
check "it says what it lacks" warns 'lacks trust changes that the operator directory has already seen'
check "and is not suspected" no_match compromised "$T/err"
check "the operator directory stays as it was" cmp "$T/trust-before" "$T/admin/trust.json"

# ---- No quorum anywhere ----

node_stop south
node_stop west
warns_of_age() { # seconds, at least
	local said
	said=$(sed -n 's/.*Its log ends.*(\([0-9]*[sm]\) ago).*/\1/p' "$T/err")
	case $said in
	*s) [ "${said%s}" -ge "$1" ] ;;
	*m) [ "${said%m}" -ge $(($1 / 60)) ] ;;
	*) false ;;
	esac
}
stopped=$(now_ms)
sleep 5
node_start west
must "west runs again" wait_for 10 status_of west '.quorum == false'
for i in "${!reads[@]}"; do
	age=$((($(now_ms) - stopped) / 1000))
	# shellcheck disable=SC2086 # words
	check "without a quorum: ${reads[i]}" run ${reads[i]} -o json
	check "prints the same JSON" cmp "$T/with-$i" "$T/out"
	check "from the node with the longest log" warns "local state of node 2 \(west\) at $(at west)"
	check "whose age counts from before its restart" warns_of_age "$age"
done
same "that warning is one line" 1 "$(wc -l <"$T/err")"
must "--verbose is accepted" run blocked --verbose
check "the signatures are verified" warns 'Verified: the root and operator signatures'
check "and the last signed tree head" warns 'Verified: a majority signed the tree head at index [1-9]'
check "but not that it is current" warns 'Not verified: that the answer is current'
expect 0 "a filter that needs the trust configuration works" shop/cart q cert list --cluster east
for read in "${reads[@]}"; do
	# shellcheck disable=SC2086 # words
	expect 1 "$read --require-quorum fails" 'no quorum' q $read --require-quorum --server "$(at west)"
done

expect 1 "no change is signed" 'no quorum' q policy set --ttl-default 6h --server "$(at west)"
check "revoke fails" exits 1 run revoke shop/cart --server "$(at west)"
same "and says why once" 1 "$(grep -c 'no quorum' "$T/err")"

node_stop west
node_stop east
expect 1 "with no node at all, each one's reason is given" "no server could answer: $(at east)" q cert list
finish
