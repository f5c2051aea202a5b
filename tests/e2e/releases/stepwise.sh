#!/bin/bash
# A trust domain with two signatures goes from the first release through every later one to
# this build.  At each step, the older and the newer command work on the same approval requests.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
declare -A BIN=([new]=$B/bin) LEVEL=([new]=$NEWEST_LEVEL)
mapfile -t builds < <(releases)
for build in "${builds[@]}"; do
	release_need "$build"
	BIN[$build]=$OLD
	LEVEL[$build]=$(release_level "$build")
done
builds+=(new)
world_new
cd "$T" || exit 1

with() { # build command...
	OLD=${BIN[$1]} with_old "${@:2}"
}

runs() { # node build
	OLD=${BIN[$2]} node_switch "$1" old
}

# Releases word the need for approval differently, so only the file shows it.
writes_request() { # command...
	rm -f order-*.pem
	exits 1 q "$@" && mv order-*.pem request.pem
}

three_steps() { # requester,signer,submitter node command...
	local by
	IFS=, read -ra by <<<"$1"
	with "${by[0]}" writes_request "${@:3}" && with "${by[1]}" as_bob sign request.pem --yes &&
		with "${by[2]}" q_all submit request.pem --server "$(at "$2")"
}

quota=1000
changes_policy() { # requester,signer,submitter node
	quota=$((quota + 1))
	three_steps "$@" policy set --quota-identity "$quota" && q policy get -o json | grep -w "$quota"
}

revokes() { # requester,signer,submitter node
	wait_for 20 request "revoked/$1" "$(token east shop cart)" &&
		three_steps "$@" revoke "$(serial_of "revoked/$1/chain.pem")" &&
		wait_for 20 is_revoked south "revoked/$1"
}

# West runs the newer build, and east the older one.
commands_mix() { # older newer
	local by n
	for by in {"$1","$2"},{"$1","$2"},{"$1","$2"}; do
		for n in east west; do
			check "request, signature and submission by $by change the policy at $n" changes_policy "$by" "$n"
		done
	done
	check "$1 signs a revocation by $2" revokes "$2,$1,$1" east
	check "$2 signs a revocation by $1" revokes "$1,$2,$2" east
	check "$1 signs and submits an issuer rotation by $2" \
		three_steps "$2,$1,$1" east issuer rotate south --passphrase-file passphrase
	check "$2 signs and submits an issuer rotation by $1" \
		three_steps "$1,$2,$2" west issuer rotate south --passphrase-file passphrase
	must "$2 writes one more request" with "$2" writes_request policy set --quota-identity 999
	expect 1 "$1 cannot submit it with one signature" 'signature' with "$1" q submit request.pem
}

upgrade() { # older newer
	local n level=${LEVEL[$2]}
	must "west goes from $1 to $2" runs west "$2"
	commands_mix "$@"
	for n in east south; do must "$n goes from $1 to $2" runs "$n" "$2"; done
	must "every member supports level $level" wait_for 10 with "$2" upgrade_status .can_finalize
	must "both administrators finalize with $2" wait_for 20 three_steps "$2,$2,$2" east upgrade finalize
	for n in east west south; do check "$n is at level $level" wait_for 10 level_is "$n" "$level"; done
	must "south stops" node_stop south
	expect 1 "$1 refuses data of level $level" "(format|feature level) $level.*install" \
		timeout 20 "${BIN[$1]}/quorated" --data south
	node_start south
	must "$2 starts on that data" node_wait south
}

OLD=${BIN[${builds[0]}]}
must "${builds[0]} makes a trust domain of three nodes" domain_of_old east,west,south
must "it issues a certificate" with_old request kept "$(token east shop kept)"
must "it adds a second administrator" with_old q operator add bob --new bob
must "it requires two signatures" with_old q policy set --admin-signatures 2
must "a checkpoint is kept" curl -fsS --noproxy '*' -o checkpoint "http://${ADDR[east]}:8080/log/checkpoint"

for ((i = 1; i < ${#builds[@]}; i++)); do upgrade "${builds[i - 1]}" "${builds[i]}"; done

check "the first certificate is renewed" wait_for 20 renew renewed kept west
for c in revoked/*; do check "the revocation by ${c#*/} still holds" is_revoked west "$c"; done
check "all nodes have one log" wait_for 20 heads_equal east,west,south
check "no node diverged, or doubted a peer" no_match -E 'diverged|peer_impossible' log/{east,west,south}
must "the log is saved" q snapshot save saved
expect 0 "it is complete, and the first checkpoint is in its past" 'The log is complete' \
	q log verify --all saved checkpoint --root admin/root.pem
finish
