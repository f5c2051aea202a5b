# shellcheck shell=bash
# What make_fixture.sh and tests/e2e/releases/fixtures.sh share: the fixture's addresses,
# and the questions whose answers are compared.  Needs tests/lib.sh.

# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"

FIXTURE_NODES=(east west south north)

# The log holds the nodes' addresses, so they are fixed.  net_free never picks
# 127.254.x.x, and the lock keeps a second run on this machine waiting.
# Sets LEVEL to the release's feature level.
fixture_world() { # version
	local n lock=/tmp/quorate-fixture-$1.lock
	LEVEL=$(release_level "$1") || exit 1
	# shellcheck disable=SC2034 # world_new reads it
	NET=127.254.$((LEVEL == 6 ? 1 : LEVEL))
	[ -e "$lock" ] || : >"$lock"
	exec 8<"$lock"
	flock -w 600 8 || {
		not_ok "the fixture's addresses are free" "another process holds $lock"
		exit 1
	}
	world_new
	for n in "${FIXTURE_NODES[@]}" restored; do node_name "$n"; done
}

from_level() { # level command...: runs it if the release has that level
	[ "$LEVEL" -lt "$1" ] || "${@:2}"
}

all_stop() {
	local n
	for n in "${FIXTURE_NODES[@]}"; do [ -z "${PID[$n]-}" ] || node_stop "$n" || return; done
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

# From level 8 on a hash, which keeps the archive small.
as_string() {
	if [ "$LEVEL" -lt 8 ]; then basenc --base64 -w0; else sha256sum; fi | jq -R .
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
			as_operator "$1" /v1/crl | as_string | jq '{crls: .}' &&
			from_level 7 report_node_7 "$1"
	} | jq -s add
)

report_node_7() { # node
	as_operator "$1" /v1/offline/certs | jq '{journal: .certs}' &&
		as_operator "$1" /v1/offline/revocations | jq '{journal_revocations: .}' &&
		as_operator "$1" '/v1/imported?pem=yes' | jq '{imported: .certs}' &&
		as_operator "$1" /v1/hierarchy | jq '{hierarchy: .}'
}

answer() { # name command...
	q "${@:2}" -o json | jq --arg name "$1" '{($name): .}'
}

# What the commands say of the history up to a log index.  The waiting journal and
# approval requests change only what has "waiting" in its name, which is left out.
# So are polled bundles, which follow their endpoints.
report_domain() ( # index
	set -o pipefail
	{
		answer certs cert list --all |
			jq --argjson last "$1" '.certs |= map(select(.index <= $last))' &&
			answer audit audit |
			jq --argjson last "$1" '.audit |= map(select(.index <= $last))' &&
			answer blocks blocked | jq '.blocks |= map(select(.what | test("waiting") | not))' &&
			answer profiles profile list | jq '.profiles |= map(select(.name | test("waiting") | not))' &&
			answer clusters cluster list | jq '.clusters |= map(select(.name != "waiting"))' &&
			answer operators operator list &&
			answer federated federate list | jq '.federated |= map(select(.endpoint == null))' &&
			answer policy policy get &&
			from_level 7 answer imported cert list --imported --all
	} | jq -s add
)

# What has become of the waiting journal, without the indexes and times of the merge.
report_merged() (
	set -o pipefail
	{
		answer certs cert list --all --namespace waiting |
			jq '.certs |= (map(select(.offline != null) | del(.index, .time) | .revoked |= .reason)
				| sort_by(.serial))' &&
			answer blocks blocked | jq '.blocks |= map(select(.what | test("waiting/sa/till")) | del(.since, .index))'
	} | jq -s add
)

report_challenge() { # node
	acme_post "$1" acme/proven "$(<acme/proven/authorization)" '' | holds '.challenges | map(del(.url))'
}

node_id() { # node
	status_of "$1" '.members[] | select(.self).id'
}

report_places() { # node
	as_operator "$1" /v1/keys | holds '.log | map(select(.kind == "operator" or .kind == "root"))'
}

report_batched() { # node
	q cert list --all --namespace batched --server "$(at "$1")" -o json | holds 'select(length > 0)'
}

keys_are_sealed() { # node
	node_runs "$1" && [ ! -e "$1/signer/seal.key" ] && status_of "$1" '.seal_key == "external"' &&
		cmp -n 8 "$1/node/mesh.key" <(echo QNODEKY1) && cmp -n 8 "$1/node/api.key" <(echo QNODEKY1)
}

# ---- Federation, with tests/federation.sh ----

# One certificate serves both profiles.
far_endpoint() { # root
	far_presents "$1" "URI:spiffe://far.test/server,IP:$NET.100"
}

polled_roots_are() { # node roots-of-far.test roots-of-web.test
	# shellcheck disable=SC2086 # words
	far_trusted "$1" far.test $2 && far_trusted "$1" web.test $3
}

serves_bundle() { # node
	openssl s_client -connect "${ADDR[$1]}:8445" -CAfile admin/root.pem -verify_return_error </dev/null |
		openssl x509 -noout -ext subjectAltName | grep "URI:spiffe://$TRUST_DOMAIN/quorate/bundle-endpoint"
}

# ---- Origins: trust domains of one node, in origins/NAME, that began in other ways ----

origin_names() {
	echo finalized adopted converted
	from_level 8 echo hsm
	from_level 9 echo renewed
}

# The command's helpers of tests/lib.sh work on that trust domain, whose node is east.
in_origin() { # name command...
	local T=$T/origins/$1
	local -x QUORATE_IDENTITY=$T/admin SOFTHSM2_CONF=$T/softhsm.conf QUORATE_PIN_FILE=$T/pin
	mkdir -p "$T/log" "$T/tokens" && "${@:2}"
}

hsm_issuer_key() { # label
	echo "pkcs11:token=fixture;object=$1?pin-source=$T/pin"
}

hsm_domain_signs() { # node folder: a long-lived certificate
	csr "$2" / DNS:a.shop.example && vault_sign "$1" "$2" "$(<"$T/secret")" sign/long
}

holds_shared_keys() { # node
	local id
	id=$(node_id "$1") && as_operator "$1" /v1/view |
		holds "[.issuers[] | select(.class == \"shared\") | any(.holders[]; . == $id)] == [true, true]"
}

all_partitions_published() {
	local crls n
	crls=$(curl -sSf --noproxy '*' "http://${ADDR[east]}:8080/crl.pem") || return
	for n in {0..10}; do
		[[ $crls == *"$(<"$T/partitions/$n.crl")"* && -s $T/partitions/$n.crl ]] ||
			{ echo "partition $n is missing" && return 1; }
	done
}

# ---- Incidents: trust domains of several nodes, also in origins/NAME ----

# shellcheck disable=SC2034 # for history_9.sh and holds_9.sh
INCIDENTS=(stolen lost)

# Runs a command's checks in that folder, and fails if one does.  It is a subshell, because
# these helpers reuse names of the other steps.  Its nodes end with it.
in_incident() ( # name command...
	# shellcheck source=tests/outage.sh
	. "$ROOT/tests/outage.sh"
	# shellcheck source=tests/suspension.sh
	. "$ROOT/tests/suspension.sh"
	# shellcheck disable=SC2034 # finish reads it
	FAILED=0
	mkdir -p "$T/origins/$1" && cd "$T/origins/$1" || exit 1
	export SKEW_FILE=$PWD/clock
	in_origin "$1" eval "$(printf '%q ' "${@:2}"); finish"
)

proxies_find_revoked() { # node folder
	fails_with 'certificate revoked' accepts "$@"
}
