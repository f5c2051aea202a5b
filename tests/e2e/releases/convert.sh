#!/bin/bash
# quorate-convert carries the trust domains that 9f58f83 and 26d4e48 wrote into
# this release (tests/releases/README.md).  The clock is set back to the moment
# at which each fixture was packed.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1
if [ "$(uname -m)" != x86_64 ]; then
	echo "skip quorate-convert: LMDB files are per architecture, and the fixtures are for x86_64"
	finish
fi
must "a clock that can be set" clock_make
for n in east west; do node_name $n; done

contents() { # folder
	find "$1" -printf '%p %m %s %T@\n' | sort
	find "$1" -type f -exec sha256sum {} + | sort
}

convert() { # old-data old-admin [option...]
	quorate-convert --old-data "$1" --old-admin "$2" --data east --admin admin \
		--passphrase-file old/passphrase --config node.yaml "${@:3}"
}

refused() { # claim pattern command...
	expect 1 "$format: $1" "$2" "${@:3}"
	same "$format: and nothing is left behind" '' "$(find . -maxdepth 1 -name 'east*' -o -name 'admin*' -prune)"
}

as_before() { # name jq-expression command...: the old release printed no more than this one
	local lost
	jq "$2" "old/reported/$1.json" >then.json && "${@:3}" -o json | jq "$2" >now.json &&
		lost=$(jq -r --slurpfile old then.json -f "$ROOT/tests/releases/missing.jq" now.json) || return
	if [ -n "$lost" ] || [ "$(jq length then.json)" != "$(jq length now.json)" ]; then
		echo "differs: $lost" && return 1
	fi
}

# South's certificates are revoked with their issuer, which the old list did not show.
records_hold() {
	local south facts='{serial, sha256, not_before, not_after, issuer, revoked, cluster, requester, pod_uid, parent}'
	south=$(jq 'map(select(.cluster == "south" and .uri != ""))[0].issuer' old/reported/cert.json)
	diff <(jq -S "map($facts | with_entries(select(.value != \"\" and .value != null)))" old/reported/cert.json) \
		<(q cert list --imported --all -o json | jq -S "map(select(.record) | del(.[] | select(. == \"\")) | . + .record
			| if .issuer == $south then .revoked |= if . then null else 1 end else . end
			| $facts | with_entries(select(.value != null)))")
}

# By OpenSSL, with the old root and the CRLs that the node serves.
verdicts_hold() { # node
	local c
	curl -sSf --noproxy '*' -o crls.pem "http://${ADDR[$1]}:8080/crl.pem" || return
	for c in certs/good-*; do chain_current "$c" crls.pem || return; done
	for c in certs/revoked-*; do is_revoked "$1" "$c" || return; done
}

issues() { # node cluster
	request new "$(token "$2" shop cart)" --server "$(at "$1")" && chain_split new &&
		openssl verify -CAfile old/admin/root.pem -untrusted new/issuer.pem new/leaf.pem
}

issues_with_bundle() { # node
	request new "$(token east shop cart)" --server "$(at "$1")" && chain_split new &&
		curl -sSf --noproxy '*' -o bundle.pem "http://${ADDR[$1]}:8080/bundle.pem" &&
		openssl verify -CAfile bundle.pem -untrusted new/chain.pem new/leaf.pem
}

damage() { # text: a copy of the old node, with a bit flipped wherever its state has this text
	local file offset
	rm -rf damaged && cp -a old/east damaged && file=$(find damaged -path '*/state/data.mdb') || return
	grep -aob "$1" "$file" | tac | while IFS=: read -r offset _; do flip "$file" "$offset"; done
}

small_files() { # command...
	(ulimit -f 64 && "$@")
}

bad_input_is_refused() {
	refused "a folder that is no node" "not a node's data directory" convert old/certs old/admin
	refused "an operator without the root key" 'has no root.key' convert old/east old/bob
	refused "a wrong passphrase" 'root.key: .*passphrase' \
		quorate-convert --old-data old/east --old-admin old/admin --data east --admin admin \
		--passphrase-file node.yaml
	refused "another trust domain's root key" 'is not the root key of' convert old/east current/admin
	refused "a current directory" 'needs no conversion' convert current/east old/admin
	refused "a target inside the old directory" 'is inside, --old-data' \
		quorate-convert --old-data old/east --old-admin old/admin --data old/east/new/ --admin admin
	damage stolen-pod
	refused "a damaged block" 'is damaged: .*wrong checksum' convert damaged old/admin
	truncate -s 20000 "$(find damaged -path '*/state/data.mdb')"
	refused "a cut file" 'is damaged' convert damaged old/admin
	refused "a node that runs" 'a node is running' \
		flock "$(find damaged -name store.lock)" quorate-convert --old-data damaged \
		--old-admin old/admin --data east --admin admin
	refused "no room for the log" 'File too large|No space' small_files convert old/east old/admin
	refused "entries that were not applied" 'had not applied' convert old/unapplied old/unapplied-admin
	refused "a revocation that is on no CRL" 'CRL of issuer west lacks revoked' \
		convert old/unlisted old/unlisted-admin
	[ "$format" != 1 ] || return 0
	refused "a node that is behind its operator" 'has seen index' convert old/unlisted old/later-admin
	cp -a old/later-admin cut-admin && truncate -s 100 cut-admin/trust.json
	refused "an operator's damaged trust.json" 'trust.json is damaged' convert old/east cut-admin
}

settings_hold() {
	local live='map(select(.removed | not)) | sort_by(.name)'
	check "$format: the operators are the same" as_before operator "$live" q operator list
	check "$format: so are the clusters" as_before cluster "$live" q cluster list
	check "$format: the policy" as_before policy '[del(.version)]' q policy get
	check "$format: the federation and the additional root" as_before federate \
		'map({trust_domain, certs})' q federate list
	check "$format: and the blocks" as_before blocked 'map(del(.since))' q blocked
	check "$format: the trust anchors are the same bytes" cmp old/reported/bundle.pem \
		<(curl -sSf --noproxy '*' "http://${ADDR[east]}:8080/bundle.pem")
	cp -a old/bob old/dave . && rm -f {bob,dave}/trust.json
	check "$format: the second administrator signs" q token create --cluster spare --out tokens/spare \
		--identity bob --server "$(at east)"
	expect 1 "$format: a removed one stays out" 'not belong to an operator' \
		q status --identity dave --server "$(at east)"
}

history_holds() {
	local head
	head=$(jq -r '"index \(.index), tree size \(.tree_size), root \(.root)"' old/reported/head.json)
	check "$format: every certificate record is there, with its revocation" records_hold
	check "$format: a certificate is the same bytes" cmp certs/good-west/leaf.pem \
		<(q cert show "$(serial_of certs/good-west/leaf.pem)" -o pem)
	check "$format: the audit trail names the old head" holds "any(.what | contains(\"$head\"))" \
		<<<"$(q audit -o json)"
	serial=$(serial_of certs/good-west/leaf.pem)
	uri=$(https east "/v1/certs/$serial" --cert "$QUORATE_IDENTITY/operator.pem" --key "$QUORATE_IDENTITY/operator.key" | jq -r .uri)
	check "$format: /v1/certs/SERIAL and cert find still have it" \
		holds ".[] | select(.serial == \"$serial\") | .cluster and .requester" < <(q cert find "$uri" -o json)
	check "$format: peers accept the good certificates and no revoked one" wait_for 20 verdicts_hold east
	expect 1 "$format: the blocked identity gets nothing" revoked request new "$(token east shop stolen)"
	expect 1 "$format: nor does the blocked pod" revoked \
		request new "$(token west pay api --pod-uid stolen-pod)"
	check "$format: a lifted block stays lifted" request new "$(token east pay batch)"
	expect 1 "$format: an old certificate renews nothing" 'status: 16' renew renewed certs/revoked-east east
	expect 1 "$format: revoke names the way out" 'nothing is revoked.*quorate issuer revoke' \
		q revoke "$(serial_of certs/good-west/leaf.pem)"
}

rotation_ends() {
	q root rotate --force --passphrase-file passphrase
	curl -sSf --noproxy '*' -o bundle.pem "http://${ADDR[east]}:8080/bundle.pem" &&
		[ "$(grep -c BEGIN bundle.pem)" = 1 ] && ! cmp -s bundle.pem old/admin/root.pem
}

# Although its path length leaves no room for a cross-certificate.
root_rotates() {
	must "$format: the additional root goes" q root withdraw --passphrase-file passphrase
	must "$format: a next root is announced" q root rotate --passphrase-file passphrase
	must "$format: the other administrator learns of it" q audit --identity bob --server "$(at east)"
	must "$format: it takes over" q root rotate --force --passphrase-file passphrase
	check "$format: workloads get chains that verify" wait_for 20 issues_with_bundle west
	check "$format: the rotation ends" wait_for 20 rotation_ends
	check "$format: and they still do" wait_for 20 issues_with_bundle west
	check "$format: the other administrator follows" q audit --identity bob --server "$(at east)"
}

life_goes_on() {
	must "$format: west joins again" node_join west
	check "$format: and issues" wait_for 20 issues west west
	check "$format: it publishes the old CRLs too" wait_for 20 verdicts_hold west
	check "$format: there is no alarm" wait_for 20 status_of west '.alarms == []'
	expect 4 "$format: a selection cannot reach an old issuer's certificates" 'are imported, and stay valid' \
		q revoke --issuer west.old
	check "$format: the report's command revokes that issuer" q issuer revoke --passphrase-file passphrase \
		"$(sed -n '/of issuer west has/ { n; s/.* //p; }' admin/conversion.txt)"
	check "$format: which cuts its certificates off" wait_for 20 is_revoked east certs/good-west
	check "$format: south's issuer stays revoked" is_revoked east certs/revoked-south
	must "$format: a snapshot is saved" q snapshot save snapshot
	check "$format: it verifies under the old root" q log verify --all snapshot --root old/admin/root.pem
	root_rotates
	must "$format: west stops" node_stop west
}

start_over() {
	rm -rf east west admin bob dave snapshot tokens/{spare,join-west}
}

must "a current trust domain" quorate init --trust-domain "$TRUST_DOMAIN" --cluster east \
	--data current/east --admin current/admin --passphrase-file passphrase --cheap-sealing

for release in 1:9f58f83 3:26d4e48; do
	format=${release%:*}
	rm -rf old certs && mkdir old
	must "$format: the fixture is unpacked" tar -xpf \
		"$ROOT/tests/releases/fixtures/${release#*:}-history.tar.xz" -C old --no-same-owner
	clock_set $(($(<old/clock_s) + 60 - $(env -u LD_PRELOAD date +%s)))
	cp -a old/certs old/tokens . && cp -a old/admin old/later-admin
	sed "s/127\.254\.3\.1/${ADDR[east]}/" old/east/node.yaml >node.yaml
	[ "$format" = 1 ] || jq '.entries[-1].index = 999' old/admin/trust.json >old/later-admin/trust.json
	contents old >was

	bad_input_is_refused
	expect 0 "$format: unapplied entries can be dropped, and are reported" '- log entries that the old node' \
		convert old/unapplied old/unapplied-admin --ignore-unapplied
	start_over
	must "$format: the issuer that cannot sign is revoked instead" \
		convert old/unlisted old/unlisted-admin --revoke-issuer west
	node_start east
	must "$format: that node starts" node_wait east
	check "$format: and peers refuse the certificate" wait_for 20 is_revoked east certs/revoked-late
	must "$format: it stops" node_stop east
	start_over

	expect 0 "$format: the conversion reports the other nodes" 'node 2 \(west\): join it again' \
		convert old/east old/admin
	check "$format: the report is kept" grep 'a join token for cluster spare' admin/conversion.txt
	expect 1 "$format: a second one replaces nothing" 'already exists' convert old/east old/admin
	node_start east
	must "$format: the node starts" node_wait east
	check "$format: it issues under the old root" wait_for 20 issues east east
	settings_hold
	history_holds
	life_goes_on
	must "$format: east stops" node_stop east
	check "$format: the old directories are untouched" diff was <(contents old)
	start_over
done
finish
