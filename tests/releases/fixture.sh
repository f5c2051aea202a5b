# shellcheck shell=bash
# What make_fixture.sh and tests/e2e/releases/fixtures.sh share: the fixture's addresses,
# and the questions whose answers are compared.  Needs tests/lib.sh.

FIXTURE_NODES=(east west south north)

# The log holds the nodes' addresses, so they are fixed.  net_free never picks
# 127.254.x.x, and the lock keeps a second run on this machine waiting.
fixture_world() {
	local n lock=/tmp/quorate-fixture.lock
	# shellcheck disable=SC2034 # world_new reads it
	NET=127.254.1
	[ -e $lock ] || : >$lock
	exec 8<$lock
	flock -w 600 8 || {
		not_ok "the fixture's addresses are free" "another process holds $lock"
		exit 1
	}
	world_new
	for n in "${FIXTURE_NODES[@]}" restored; do node_name "$n"; done
}

all_stop() {
	local n
	for n in "${FIXTURE_NODES[@]}"; do node_stop "$n" || return; done
}

all_start() {
	local n
	for n in "${FIXTURE_NODES[@]}"; do node_start "$n"; done
	for n in "${FIXTURE_NODES[@]}"; do node_wait "$n" 60 || return; done
}

both_sign() { # command...: the order is a file in the current directory
	rm -f order-*.pem
	q "$@"
	q sign order-*.pem --yes --identity "$T/bob" && q submit order-*.pem
}

as_operator() { # node path
	https "$1" "$2" --cert "$T/admin/operator.pem" --key "$T/admin/operator.key"
}

as_string() {
	basenc --base64 -w0 | jq -R .
}

# What a node has on its disk.  It must run alone: without a quorum nothing is
# logged, so the head and the state digest stay as they were written.
report_node() ( # node
	set -o pipefail
	{
		as_operator "$1" /v1/head | jq '{head: del(.signed)}' &&
			as_operator "$1" /v1/view | jq '{view: .}' &&
			as_operator "$1" /v1/blocks &&
			as_operator "$1" '/v1/certs?after=0&limit=1000' &&
			as_operator "$1" /v1/trust | jq '{trust: .entries}' &&
			as_operator "$1" /v1/acts | jq '{acts: .entries}' &&
			as_operator "$1" /v1/log | as_string | jq '{records: .}' &&
			as_operator "$1" /v1/crl | as_string | jq '{crls: .}'
	} | jq -s add
)

answer() { # name command...
	q "${@:2}" -o json | jq --arg name "$1" '{($name): .}'
}

# What the commands say of the history up to a log index.
report_domain() ( # index
	set -o pipefail
	{
		answer certs cert list --all |
			jq --argjson last "$1" '.certs |= map(select(.index <= $last))' &&
			answer audit audit |
			jq --argjson last "$1" '.audit |= map(select(.index <= $last))' &&
			answer blocks blocked &&
			answer profiles profile list &&
			answer clusters cluster list &&
			answer operators operator list &&
			answer federated federate list &&
			answer policy policy get
	} | jq -s add
)
