# shellcheck shell=bash
# The commands, routes and JSON fields that came with feature level 7, for surface.sh.
# They get a trust domain of their own under a corporate CA, so that the other tours
# see the same history with every release.
# shellcheck disable=SC2154 # phrase is tour_commands.sh's

# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"

domain_forget() {
	local n
	for n in "${NODES[@]}"; do node_gone "$n" || node_kill "$n"; done
	rm -rf "${NODES[@]}" admin secret keys saved tokens/* order-*.pem
}

init_as() { # name option...
	run_as "$1" init --trust-domain "$TRUST_DOMAIN" --cluster east --data east --admin admin \
		--listen "${ADDR[east]}" --settle 0 --cheap-sealing "${phrase[@]}" "${@:2}"
}

tour_upgrade() {
	quietly domain_new east --level 6
	quietly wait_for 10 eval 'q upgrade status -o json | holds .can_finalize'
	run 'upgrade status'
	run 'upgrade finalize'
	run_as 'upgrade finalize, repeated' upgrade finalize
}

tour_dev() {
	dev_may_start
	TMPDIR=$T DISPLAY='' WAYLAND_DISPLAY='' "${TIED[@]}" quorate dev -o json >answers/dev 2>log/dev &
	# shellcheck disable=SC2034 # node_stop reads it
	PID["dev"]=$!
	quietly wait_for 30 grep '^}' answers/dev
	dev_started
	node_stop dev
	echo "exit dev after SIGTERM $?"
	run 'dev token' shop/cart --key dev.key --jwks dev.jwks
}

tour_corporate() {
	local url=http://${ADDR[east]}:8080
	quietly corp_new root
	init_as 'init --ca-key' --ca-key corp/root/key.pem --chain corp/root/cert.pem
	domain_forget
	init_as 'init --csr' --subject CN=Mesh --key p384 --csr mesh.csr
	quietly corp_answer root mesh
	init_as 'init --chain' --chain mesh-chain.pem --crl mesh-crls.pem --offline-window 1h \
		--issuer-crl-url "$url" --issuer-aia-url "$url" --issuer-policies 2.999.1
	node_start east
	quietly node_wait east
	quietly cluster_keys east
	quietly node_join west
	run_as 'root renew --csr' root renew --csr mesh.csr "${phrase[@]}"
	quietly corp_answer root mesh days=1095
	run 'root renew' --chain mesh-chain.pem "${phrase[@]}"
	run_as 'root rotate --csr' root rotate --subject CN=Next --csr next.csr "${phrase[@]}"
	quietly corp_sign root web/csr.pem legacy.pem ca=FALSE pathlen=none usage=digitalSignature \
		ext=subjectAltName=DNS:www.shop.example
	quietly corp_revoke root legacy.pem days=365
	run 'crl upload' corp/root/crl.pem
	route operator POST /v1/crl --data-binary @corp/root/crl.der
}

tour_imports() {
	run_as 'cert import --dry-run' cert import legacy.pem --dry-run
	run 'cert import' legacy.pem corp/root/{cert,crl}.pem --source corp
	run_as 'cert list --imported' cert list --imported --all
	run_as 'cert show --imported' cert show --imported "$(serial_of legacy.pem)"
	route operator GET '/v1/imported?pem=yes'
	NAME=/v1/imported/HEX route operator GET "/v1/imported/$(serial_of legacy.pem)"
	route operator POST /v1/imported/known -d "$(printf %032d 0)"
}

tour_settings() {
	run_as 'policy set --istiod-ttl' policy set --istiod-ttl 6d --vm-renew-max 30d
	run 'issuer share' "${phrase[@]}"
	run_as 'profile set --subject' profile set web --door vault,ejbca --dns '*.shop.example' \
		--ttl-max 398d --subject O=Shop --allow-subject 'OU=*' --email '*@shop.example' \
		--key-usage digital-signature
	quietly q profile admit web script --new-secret secret
	quietly q_all profile admit web robot --cert robot/cert.pem
	quietly wait_for 20 vault_sign east web "$(<secret)" sign/web '{"alt_names": "ann@shop.example"}'
	run 'member set-address' west --api-address "${ADDR[west]}" --api-address "$NET.44"
	quietly request got "$(token east shop cart --machine m1)"
	run_as 'revoke --machine' revoke --machine m1 --cluster east --comment stolen
	quietly request got "$(token east lab probe)"
	run_as 'revoke --block' revoke --namespace lab --block
	run_as 'revoke --block-only' revoke --namespace test --block-only
}

routes_7() {
	local path key_id
	for path in /v1/{history,hierarchy} /v1/{trail,certs}'?cursor=start'; do route operator GET "$path"; done
	for path in /v1/{status,view,blocks}; do NAME="$path at level 7" route operator GET "$path"; done
	for path in '/v1/bundle?format=own' /runbooks/no-quorum.md; do route anyone GET "$path"; done
	route metrics GET '/readyz?quorum=true'
	post_json operator /v1/backup '{"index": 2}'
	# The commands send these their real bodies.
	for path in /v1/{imported,address,offline/certs,offline/revoke}; do
		route operator POST "$path" -H 'Content-Type: application/octet-stream' -d x
	done
	key_id=$(openssl x509 -in web/issuer.pem -noout -text | sed -n 's|.*/ca/\(.*\)\.cer$|\1|p')
	for path in cer crl; do NAME=/ca/KEY-ID.$path route plain GET "/ca/$key_id.$path"; done
}

routes_protocols_7() {
	local path subject api=/ejbca/ejbca-rest-api/v1/ca
	for path in sys/{seal-status,leader} pki/{,cert/}{ca,ca_chain,crl} pki/{ca,crl}/pem; do
		route anyone GET "/v1/$path"
	done
	for path in '' /raw /raw/pem; do
		NAME=/v1/pki/cert/SERIAL$path route anyone GET "/v1/pki/cert/$(serial_of web/leaf.pem)$path"
	done
	post_json robot /v1/auth/cert/login '{}' >/dev/null
	post_json anyone /v1/auth/token/revoke-self '{}' -H "X-Vault-Token: $(jq -r .auth.client_token said)"
	route robot GET $api/status
	route robot GET $api
	subject=$(jq -r '.certificate_authorities[0].subject_dn | @uri' said)
	for path in certificate/download getLatestCrl; do
		NAME=$api/SUBJECT/$path route robot GET "$api/$subject/$path"
	done
}

tour_offline() {
	local command
	quietly node_stop west
	quietly wait_for 20 status_of east '.offline.since != null'
	run_as 'request, offline' request --new-key offline.pem --token-file "$(token east shop till)"
	run_as 'revoke, offline' revoke shop/till
	for command in status 'cert list' audit blocked; do
		# shellcheck disable=SC2086 # one word or two
		run_as "$command, offline" $command
	done
	run_as 'blocked --require-quorum, offline' blocked --require-quorum
	route operator GET /v1/offline/certs
	route operator GET /v1/offline/revocations
	NAME='/metrics, offline' route metrics GET /metrics
	metric_facts
	cp east/node/journal.bin journal.bin
	node_start west
	quietly node_wait west
	quietly wait_for 20 eval 'q blocked --require-quorum -o json | grep sa/till'
	run 'journal submit' journal.bin
}

tour_reports() {
	local command
	for command in status 'cert list' 'issuer list' 'profile list' 'policy get' export audit blocked; do
		# shellcheck disable=SC2086 # one word or two
		run_as "$command at level 7" $command
	done
	for command in 'cert list' audit; do
		# shellcheck disable=SC2086 # one word or two
		q $command -o csv | head -n 1 | LC_ALL=C tr -cd ' -~' | tr , '\n' |
			awk -v of="$command" '{ print "csv", of, NR, $0 }'
	done
	run_as 'log follow at level 7' log follow --after 0 --once
	jq -r '"event \(.type)"' said
	run report
	mkdir backups
	run_as 'snapshot save --keep' snapshot save backups --keep 2
	quietly q snapshot save saved
	run_as 'log verify --all at level 7' log verify --all saved --root admin/root.pem
	run_as 'trust verify at level 7' trust verify admin/trust.json --root admin/root.pem
	run doctor --kube-context east
}

tour_7() {
	domain_forget
	tour_dev
	tour_upgrade
	domain_forget
	tour_corporate
	tour_imports
	tour_settings
	routes_7
	routes_protocols_7
	tour_offline
	tour_reports
}
