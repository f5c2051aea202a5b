# shellcheck shell=bash
# The commands, routes and JSON fields that came with feature level 9, for surface.sh.
# They get a trust domain of their own, of two voters with key copies.
# shellcheck disable=SC2154 # phrase is tour_commands.sh's, and restore is tests/restoring.sh's

# shellcheck source=tests/restoring.sh
. "$ROOT/tests/restoring.sh"

tour_file() {
	mkdir git
	printf '%s\n' 'trust-domain: new.example' 'operators: {alice: {role: admin}}' \
		'nodes: {primary: {istiod: yes}}' >git/quorate.yaml
	run 'operator setup' alice -f git/quorate.yaml --identity alice
}

tour_new_names() {
	run_as 'profile set --protocol' profile set web --protocol vault --dns '*.shop.example'
	q export | sed 's/shop\.example/store.example/' >trust.yaml
	run_as 'apply --all-parts' apply -f trust.yaml --all-parts
	run 'root change-passphrase' "${phrase[@]}" --new-passphrase-file passphrase
	run_as 'root rotate --dry-run' root rotate --dry-run
	run_as 'issuer revoke --dry-run' issuer revoke west --dry-run
}

tour_reports_9() { # when
	local command path
	for command in status 'issuer list' 'member list' 'policy get' audit blocked; do
		# shellcheck disable=SC2086 # one word or two
		run_as "$command, $1" $command
	done
	for path in /v1/{status,view,blocks}; do NAME="$path, $1" route operator GET "$path"; done
}

tour_suspension() {
	run_as 'issuer suspend, of a node that runs' issuer suspend west --yes
	run_as 'issuer suspend, dry run' issuer suspend west --force
	run 'issuer suspend' west --force --yes
	run_as 'cert show, suspended' cert show "$(serial_of guest/chain.pem)"
	run_as 'revoke --timeout' revoke shop/safe --wait all --timeout 30s
	tour_reports_9 suspended
	NAME='/metrics, suspended' route metrics GET /metrics
	metric_facts
	run_as 'issuer suspend --lift' issuer suspend west --lift
	run_as 'issuer suspend --lift, repeated' issuer suspend west --lift
}

tour_lost_volume() {
	restore_words west
	run_as 'member restore --dry-run' member restore west --seal-key west.seal --dry-run
	run_as 'member restore, of a node that runs' "${restore[@]}"
	quietly loses_volume west east
	quietly wait_for 20 status_of east '.offline.since != null'
	run_as 'revoke --block-only, offline' revoke --namespace typo --block-only
	run_as 'revoke --lift, offline' revoke --namespace typo --lift
	NAME='/v1/offline/revocations, with a lift' route operator GET /v1/offline/revocations
	route operator POST /v1/restore -H 'Content-Type: application/octet-stream' -d x
	run_as 'member restore' "${restore[@]}"
	node_start west
	quietly is_back west
	quietly wait_for 20 status_of east '.offline.revocations == 0'
	tour_reports_9 restored
	quietly q snapshot save saved
	run_as 'log verify --all at level 9' log verify --all saved --root admin/root.pem
	run_as 'report at level 9' report --out level-9.html
	run_as 'log follow at level 9' log follow --after 0 --once
	jq -r '"event \(.type)"' said
}

tour_isolation() {
	node_start west
	quietly wait_for 20 status_of east '.quorum and .offline.revocations == 0'
	quietly node_join north --witness
	run 'member isolate' "$(status_of north '.members[] | select(.self).id')"
	run 'member unisolate'
}

tour_offline_suspension() {
	quietly node_stop west
	quietly wait_for 20 status_of east '.offline.since != null'
	run_as 'issuer suspend, offline' issuer suspend west --yes
	run_as 'status, suspended offline' status
	run_as 'issuer suspend --lift, offline' issuer suspend west --lift
}

tour_9() {
	domain_forget
	tour_file
	init_as 'init --key-copies' --key-copies yes --offline-window 1h "$(sealed east)"
	node_start east
	quietly node_wait east
	quietly node_join west "$(sealed west)"
	quietly cluster_keys east
	quietly wait_for 20 request guest "$(token east shop guest --pod guest-1)" --server "$(at west)"
	quietly request safe "$(token east shop safe)" --server "$(at east)"
	quietly wait_for 20 all_restorable east
	quietly wait_for 20 status_of east 'all(.members[]; .may_issue_until != null)'
	tour_new_names
	tour_suspension
	tour_lost_volume
	tour_offline_suspension
	tour_isolation
}
