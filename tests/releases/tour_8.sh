# shellcheck shell=bash
# The commands, routes and JSON fields that came with feature level 8, for surface.sh.
# They get a trust domain of their own, which begins with two signatures.
# shellcheck disable=SC2154 # phrase is tour_commands.sh's

# shellcheck source=tests/federation.sh
. "$ROOT/tests/federation.sh"

tour_finalize_level() {
	quietly domain_new east --level 6
	quietly wait_for 10 eval 'q upgrade status -o json | holds .can_finalize'
	run_as 'upgrade finalize --level' upgrade finalize --level 7
}

# The command writes a request, and bob signs it.
run_approved() { # name argument...
	rm -f order-*.pem
	run_as "$1, before approval" "${@:2}"
	run_as "sign, $1" sign order-*.pem --yes --identity bob
	run_as "submit --wait all, $1" submit order-*.pem --wait all
}

tour_approvals() {
	rm -rf bob
	corp_key p256 erin.key && openssl pkey -in erin.key -pubout -out erin.pub
	init_as 'init --admin-signatures' --admin-signatures 2 --administrator bob=bob --administrator carol=carol \
		--administrator-pubkey erin=erin.pub --root-key-dir safe --recovery-cluster east --offline-window 1h \
		--set federation.spiffe_port=8445
	node_start east
	quietly node_wait east
	run_approved 'token create' token create --cluster west
	run_as 'token create, after approval' token create --cluster west
	jq -r .token said >tokens/west
	run_approved 'revoke ID' revoke shop/cart
	sed '1d; /^-----END/,$d' order-*.pem | base64 -d >envelope
	run_approved 'policy set' policy set --admin-signatures 1
	NAME='/v1/view, unacknowledged' route operator GET /v1/view
	run 'audit acknowledge' "$(jq '.unacknowledged[0].index' said)" --identity carol
	run_as 'audit acknowledge, of no action' audit acknowledge 1 --identity carol
	run_as 'operator add --kept-in' operator add erin --pubkey erin.pub --kept-in kms
}

tour_keys() {
	(umask 077 && openssl rand -hex 32 >seal.key)
	run_as 'join with a seal key' join --token-file tokens/west --data west --listen "${ADDR[west]}" \
		--no-wait --set "seal_key.file=$T/seal.key"
	node_start west
	quietly node_approve west
	quietly node_wait west
	quietly wait_for 20 node_voter west
	quietly cluster_keys east
	run_as 'issuer share --holders' issuer share --holders east,west --permit shop.example \
		--exclude-nodes no --root-key-dir safe "${phrase[@]}"
	route operator GET /v1/keys
}

tour_federation() {
	local url=https://$NET.100:8600/bundle
	far_root a && far_presents a "URI:spiffe://far.test/server,IP:$NET.100" && far_serves bundle 7 a
	quietly far_start "$NET.100"
	run_as 'federate add --url' federate add far.test --url "$url" --profile https_spiffe \
		--endpoint-id spiffe://far.test/server --bundle far/a --fetched-by 1
	run_as 'federate add --ca-file' federate add web.test --url "$url" --profile https_web --ca-file far/a
	quietly wait_for 20 far_trusted east web.test a
	quietly wait_for 20 status_of east 'all(.federation[]; .last_fetch != null)'
	run_as 'federate list, polled' federate list
	quietly wait_for 20 status_of east '.bundle_endpoints[0].not_after != null'
	run 'federate endpoint'
	# Its certificate has a SPIFFE ID and no host name.
	curl -s --noproxy '*' --max-time 10 --insecure -o 'answers/GET %bundle.json of the endpoint' \
		-w 'route 8445 GET /bundle.json as anyone: %{http_code} %{content_type}\n' \
		"https://${ADDR[east]}:8445/bundle.json"
}

tour_enforcement() {
	local serial
	quietly request got "$(token east shop web)" --server "$(at east)"
	serial=$(serial_of got/chain.pem)
	run_as 'revoke at level 8' revoke shop/web --wait all
	run_as 'cert show, revoked' cert show "$serial"
	NAME='/v1/certs/SERIAL, revoked' route operator GET "/v1/certs/$serial"
	route operator POST /v1/enforcement -H 'Content-Type: application/octet-stream' --data-binary @envelope
}

tour_reports_8() {
	local command path
	for command in status 'issuer list' 'operator list' 'policy get' export audit blocked; do
		# shellcheck disable=SC2086 # one word or two
		run_as "$command at level 8" $command
	done
	run_as 'report at level 8' report
	for path in /v1/{status,view,blocks}; do NAME="$path at level 8" route operator GET "$path"; done
	NAME='/metrics at level 8' route metrics GET /metrics
	metric_facts
	run_as 'log follow at level 8' log follow --after 0 --once
	jq -r '"event \(.type)"' said
	quietly q snapshot save saved
	run_as 'snapshot restore at level 8' snapshot restore saved --data again --cluster east "${phrase[@]}"
}

tour_long_outage() {
	quietly request got "$(token east shop till)" --server "$(at west)"
	quietly wait_for 15 status_of west 'all(.members[]; .may_issue_until != null)'
	quietly node_stop east
	quietly wait_for 20 status_of west '.offline.since != null'
	run_as 'revoke, with an offline CRL' revoke shop/till --server "$(at west)"
	run_as 'cert show, revoked offline' cert show "$(serial_of got/chain.pem)" --server "$(at west)"
	quietly node_stop west
	run_as 'recover --alone, outside the recovery cluster' recover --alone --data west
	run_as 'recover --revoke-issuers' recover --alone --data east --revoke-issuers --yes "${phrase[@]}"
	node_start east
	quietly node_wait east
	run_as 'recover --rejoin, dry run' recover --rejoin --data west "${phrase[@]}"
	run_as 'recover --rejoin' recover --rejoin --data west --yes "${phrase[@]}"
	node_start west
	quietly node_wait west
	quietly wait_for 20 node_voter west
	run_as 'issuer retire --node' issuer retire west --node 3
	run_as 'issuer revoke --node' issuer revoke west --node 3 "${phrase[@]}"
}

tour_8() {
	domain_forget
	tour_finalize_level
	domain_forget
	tour_approvals
	tour_keys
	tour_federation
	tour_enforcement
	tour_reports_8
	tour_long_outage
}
