# shellcheck shell=bash
# The checks of tests/e2e/releases/fixtures.sh for what history_8.sh left in a fixture.

# shellcheck source=tests/federation.sh
. "$ROOT/tests/federation.sh"

# These files name others by their absolute paths.
paths_relocate() {
	sed -i "s|$(<made_in)/|$T/|" west/{node.yaml,signer/seal.path} \
		origins/hsm/{softhsm.conf,east/node.yaml,admin/root-key-dir}
}

unacknowledged() { # node: prints the log index of the first action that waits
	as_operator "$1" /v1/view | holds '.unacknowledged[0].index'
}

acknowledges() { # operator directory
	local index
	index=$(unacknowledged east) && q audit acknowledge "$index" --identity "$1" &&
		wait_for 20 alarm_over east unacknowledged
}

history_holds_8() { # when node
	check "$1: a certificate with the superseded chain verifies" corporate_verify certs/good-east "$2"
	check "$1: the rekeyed CA's partition is published" publishes "$2" rekeyed
	check "$1: the places of keys are as declared" as_reported places report_places "$2"
	check "$1: the root key's action waits for acknowledgment" alarms "$2" 'unacknowledged.*root key alone.*bob'
}

restored_holds_8() { # when
	check "$1: the recovery copy brings the shared issuer back" wait_for 20 shared_issuer_signs restored
	check "$1: the polled roots stay in force" polled_roots_are restored "${POLLED[@]}"
}

# No node is left that could sign a CRL of west's issuer.
offline_crl_is_submitted() { # when
	check "$1: west's offline CRL is published at level $NEWEST_LEVEL" \
		wait_for 20 is_revoked restored certs/waiting-till
}

# ---- The node directories ----

# The roots in force for far.test and web.test.
POLLED=('a b' b)

# The endpoint serves that root, and has its certificate from it.  Nodes fetch when they start.
endpoint_rotates() { # sequence root [next root]
	POLLED=("${*:2}" "$2")
	far_endpoint "$2" && far_serves spiffe "$@" && far_serves web "$1" "$2" &&
		{ [ -n "${PID[far]-}" ] || far_start "$NET.100"; }
}

stopped_holds_8() { # when sequence root [next root]
	expect 1 "$1: only the recovery cluster recovers alone" 'recovery cluster' q recover --alone --data south
	must "$1: the bundle endpoint changes its root" endpoint_rotates "${@:2}"
}

alone_holds_8() { # node
	check "$1 alone has the polled roots" polled_roots_are "$1" "${POLLED[@]}"
	[ "$1" = west ] || return 0
	check "west alone lists its journaled revocation on a CRL" is_revoked west certs/waiting-till
	check "west takes the state summary from before its crash" grep data_check_started log/west
}

cluster_holds_8() { # when
	check "$1: west runs, and its peer and API keys are still sealed" keys_are_sealed west
	check "$1: north has applied the entries with batch proofs" wait_for 30 as_reported batched report_batched north
	check "$1: both polled bundles follow their endpoint" wait_for 90 polled_roots_are east "${POLLED[@]}"
	check "$1: south serves our bundle" wait_for 30 serves_bundle south
}

# submit finds the requester's command in their operator directory, and its repeat the token.
token_is_finished() { # request cluster
	local token
	token=$(grep -o 'quorate-join-v1[^ ]*' "requests/$1.txt") &&
		q sign "requests/$1.pem" --yes --identity bob && q submit "requests/$1.pem" 2>&1 |
		grep "To finish, run: quorate token create --cluster $2" &&
		q token create --cluster "$2" | grep -F "$token"
}

before_finalization_8() {
	check "the release's request of three blocks gives a cluster and its join token" \
		token_is_finished new-cluster waiting
}

after_finalization_8() {
	check "the release's request of two blocks gives a join token after finalization" token_is_finished token venus
}

# ---- The origin with an HSM ----

hsm_issuer_signs() { # node
	hsm_domain_signs "$1" new && cmp new/issuer.pem "$T/by-hsm/issuer.pem"
}

# Opening the recovery key takes seconds, so this runs only at the newest level.
hsm_restore_holds() { # when
	must "$1: a snapshot is saved" q snapshot save "$T/new.snapshot"
	must "$1: the root key in root-key-dir restores it" q snapshot restore "$T/new.snapshot" --yes \
		--data "$T/restored" --cluster east --listen "${ADDR[restored]}" \
		--passphrase-file passphrase --set "issuer_key=$(hsm_issuer_key restored)"
	node_start restored
	check "$1: the restored node signs with the shared key in the HSM" wait_for 60 hsm_issuer_signs restored
	check "$1: the recovery key brings both shared issuers back" wait_for 20 holds_shared_keys restored
	must "$1: the restored node stops" node_stop restored
}

origin_holds_8() { # name level
	local when="$1, level $2"
	[ "$1" = hsm ] || return 0
	check "$when: the shared key in the HSM signs" wait_for 20 hsm_issuer_signs east
	if [ "$2" = "$LEVEL" ]; then
		check "$when: carol, an administrator since init, acknowledges the lowered count" acknowledges "$T/carol"
	else
		hsm_restore_holds "$when"
	fi
}
