# shellcheck shell=bash
# The steps of make_fixture.sh that need feature level 7.  holds_7.sh checks what they leave.
# shellcheck disable=SC2154,SC2034 # phrase, next_root and more_files are make_fixture.sh's

# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"

# ---- Origins: a log has only one beginning, so the others get small trust domains ----

origin_finalized() {
	domain_new east --level 6 && cluster_keys east &&
		request "$T/early" "$(token east shop cart)" && wait_for 20 q upgrade finalize &&
		from_level 8 origin_grows_and_shrinks
}

origin_adopted() {
	corp_new old key=p384 &&
		domain_new east --ca-key "$T/corp/old/key.pem" --chain "$T/corp/old/cert.pem" &&
		cluster_keys east
}

origin_converted() {
	mkdir "$T/old" && tar -xpf "$ROOT/tests/releases/fixtures/26d4e48-history.tar.xz" -C "$T/old" &&
		clock_set $(($(<"$T/old/clock_s") + 60 - EPOCHSECONDS)) &&
		cp "$T/old/tokens/east.key" "$T/tokens" &&
		sed "s/127\.254\.3\.1/${ADDR[east]}/" "$T/old/east/node.yaml" >"$T/old/node.yaml" &&
		quorate-convert --old-data "$T/old/east" --old-admin "$T/old/admin" --data "$T/east" \
			--admin "$T/admin" --passphrase-file "$T/old/passphrase" --config "$T/old/node.yaml" &&
		rm -r "$T/old" && node_start east && node_wait east
}

origin_make() { # name
	local -x SKEW_FILE=$T/clock
	clock_set 0 && cp passphrase "$T" && "origin_$1" &&
		wait_for 20 request "$T/good" "$(token east shop cart)" &&
		q snapshot save "$T/snapshot" && report "$1-head" q head -o json &&
		report "$1" report_domain "$(jq .index "reported/$1-head.json")" &&
		report "$1-snapshot" q log verify --all "$T/snapshot" --root "$T/admin/root.pem" -o json &&
		node_stop east && date +%s >"$T/clock_s" && rm -rf "$T"/{log,corp}
}

origins_make() {
	local name
	for name in $(origin_names); do
		must "the origin \"$name\"" in_origin "$name" origin_make "$name"
	done
	more_files+=(origins)
}

# ---- A corporate root.  Both of our roots are RSA, whose signatures have their own fields. ----

corporate_domain_new() {
	local url=http://${ADDR[east]}:8080
	corp_new root && corp_new issuing by=root && corp_crl issuing days=90 &&
		corp_domain_new east issuing --key rsa3072 --issuer-crl-url "$url" --issuer-aia-url "$url" \
			--issuer-policies 2.999.1
}

corporate_next_root() {
	next_root=(--chain next-chain.pem --crl next-crls.pem)
	q root rotate --subject 'CN=Mesh CA G2,O=Example Corp,C=US' --key rsa3072 --csr next.csr \
		"${phrase[@]}" && corp_answer issuing next pathlen=2
}

history_corporate() {
	must "the corporate CA signs the root again" corp_answer issuing next pathlen=2 days=1095
	must "which is installed, as its own anchor" q root renew --chain next-chain.pem --anchor own \
		--crl-url "http://${ADDR[east]}:8080/no-corporate.crl" "${phrase[@]}"
	must "the anchor changes back" q root renew --anchor corporate --force "${phrase[@]}"
	csr legacy /CN=legacy DNS:legacy.corp.example
	must "the corporate CA has a leaf" corp_sign issuing legacy/csr.pem legacy/leaf.pem \
		ca=FALSE pathlen=none usage=digitalSignature
	must "and revokes it" corp_revoke issuing legacy/leaf.pem days=90
	must "its new CRL is uploaded" q crl upload corp/issuing/crl.pem
	must "its inventory is imported" q cert import legacy/leaf.pem corp/issuing/{cert,crl}.pem --source corp
	more_files+=(corp/root/cert.pem corp/issuing/crl.pem)
}

# ---- Workloads ----

add_es512_key() {
	corp_key p521 tokens/es512.key &&
		openssl pkey -in tokens/es512.key -pubout -outform DER | tail -c 132 >point &&
		jq --arg x "$(head -c 66 point | base64url)" --arg y "$(tail -c 66 point | base64url)" \
			'.keys += [{kty: "EC", crv: "P-521", x: $x, y: $y}]' tokens/east.jwks >both.jwks &&
		q_all cluster set-jwks east --jwks both.jwks --vm-namespaces vms --namespaces '*,istio-system'
}

history_workloads() {
	must "the policy has level 7's settings" q policy set --vm-renew-max 30d --istiod-ttl 6d \
		--offline-window 72h --delegated-ttl 2d
	must "an ES512 signing key" add_es512_key
	must "a long service account" gets good-long-name west shop "$(printf 'a%.0s' {1..100})"
	must "a DNS name whose last label begins with a digit" q profile set digit --account 3scale/api --dns api.3scale
	must "a VM has a certificate" request certs/good-vm "$(token east vms billing --pod '')"
	must "a pod names its machine" request certs/revoked-machine "$(token east shop till --machine m1)"
	must "which is blocked" q revoke --machine m1 --cluster east --comment 'stolen disk'
	must "a namespace has a certificate" gets revoked-namespace west lab probe
	must "and is blocked" q revoke --namespace lab --block --comment 'closed'
	must "another is blocked in one cluster" exits 4 q revoke --namespace test --cluster east --block-only
	must "a cluster without a node" q cluster add mars
	must "has signing keys" cluster_keys mars
	must "and a certificate" wait_for 20 request certs/revoked-cluster "$(token mars shop rover)"
	must "and is blocked" q revoke --cluster mars --block
}

# ---- Enrollment protocols ----

signs() { # name profile subject names [path]
	csr "certs/$1" "$3" "$4" && vault_sign west "certs/$1" "$(<"tokens/$2.secret")" "${5:-sign/$2}"
}

vault_profile() { # name option of profile set...
	q profile set "$@" --door vault && q_all profile admit "$1" script --new-secret "tokens/$1.secret"
}

vault_logs_out() {
	https east /v1/auth/approle/login -d "{\"role_id\":\"web\",\"secret_id\":\"$(<secret)\"}" |
		holds .auth.client_token >tokens/logged-out &&
		https east /v1/auth/token/revoke-self -X PUT -H "X-Vault-Token: $(<tokens/logged-out)"
}

history_protocols() {
	must "a shared issuer" q issuer share "${phrase[@]}"
	must "a long-lived profile" vault_profile long --dns '*.shop.example' --ttl-max 398d
	must "issues" wait_for 30 signs good-long-lived long / DNS:a.shop.example
	must "twice" signs revoked-long-lived long / DNS:b.shop.example
	must "and one is revoked" q revoke "$(serial revoked-long-lived)"
	must "a strict profile" vault_profile mail --usage email --email '*@shop.example' \
		--subject O=Shop,C=DE --allow-subject 'OU=Team *' --key-usage digital-signature,non-repudiation
	must "issues" signs good-strict mail '/OU=Team A' email:ann@shop.example
	must "a profile for subordinate CAs" vault_profile spire --usage ca
	must "west gets an issuer that allows them" q_all issuer rotate west "${phrase[@]}"
	must "which signs one" wait_for 20 signs good-ca spire /O=SPIFFE "URI:spiffe://$TRUST_DOMAIN" root/sign-intermediate
	must "a Vault token is revoked" vault_logs_out
}

# ---- What needs an API server or a DNS server ----

east_uses_mocks() {
	csr mock /CN=mock "IP:$NET.100" -x509 && mv mock/csr.pem mock/ca.crt && echo mock >mock/token || return
	"${TIED[@]}" node "$ROOT/tests/releases/mock_servers.mjs" "$NET.100" mock >log/mock 2>&1 &
	wait_for 30 port_open "$NET.100" 6443 && node_stop east && cp east/node.yaml mock || return
	cat >>east/node.yaml <<-END
		acme: {resolver: $NET.100, resolver_port: 5353}
		kubernetes: {server: "$NET.100:6443", credentials: $T/mock, node_agents: [istio-system/ztunnel]}
	END
	node_start east && node_wait east
}

east_forgets_mocks() {
	node_stop east && cp mock/node.yaml east && node_start east && node_wait east
}

field() { # tag: the input as a length-delimited field of protobuf
	local value
	value=$(basenc --base16 -w0)
	printf '%b' "\\x$1" && varint $((${#value} / 2)) && basenc --base16 -d <<<"$value"
}

ztunnel_asks() {
	csr ambient / '' || return
	{
		field 0a <ambient/csr.pem
		{
			printf ImpersonatedIdentity | field 0a
			printf %s "$(identity shop ambient)" | field 1a | field 12
		} | field 0a | field 22
	} >ambient/message
	printf %010X "$(stat -c %s ambient/message)" | basenc --base16 -d | cat - ambient/message |
		curl -sS --noproxy '*' --http2 --max-time 10 --cacert admin/root.pem -D - -o /dev/null \
			-H "authorization: Bearer $(<"$(token east istio-system ztunnel --pod-uid uid-ztunnel-0)")" \
			-H 'content-type: application/grpc' --data-binary @- \
			"https://${ADDR[east]}:8443/istio.v1.auth.IstioCertificateService/CreateCertificate" &&
		has_certificate shop/ambient
}

has_certificate() { # workload
	q cert find "$1" -o json | holds 'length > 0'
}

digest() { # text
	printf %s "$1" | openssl dgst -sha256 -binary | base64url
}

acme_starts_challenge() { # account
	local challenge path='sub("^https://[^/]*"; "")'
	acme_order east "$1" proven.shop.example | holds ".authorizations[0] | $path" >"$1/authorization" &&
		challenge=$(acme_post east "$1" "$(<"$1/authorization")" '' |
			holds '.challenges[] | select(.type == "dns-01")') &&
		digest "$(jq -r .token <<<"$challenge").$(digest "$(acme_jwk "$1")")" >mock/txt &&
		acme_post east "$1" "$(jq -r ".url | $path" <<<"$challenge")" '{}'
}

acme_is_validated() {
	report challenge report_challenge east && file_holds reported/challenge.json '., any(.validated)'
}

history_with_mocks() {
	must "a profile for istiod" q profile set istiod --account istio-system/istiod --dns istiod.istio-system.svc
	must "east has an API server and a DNS server" east_uses_mocks
	must "a ztunnel gets a pod's certificate" wait_for 20 ztunnel_asks
	must "istiod gets its certificate" wait_for 20 has_certificate istio-system/istiod
	must "a third ACME account" acme_register east acme/proven binding
	must "starts a challenge" acme_starts_challenge acme/proven
	must "which is validated" wait_for 20 acme_is_validated
	must "east runs without those servers again" east_forgets_mocks
}

# ---- Outages ----

# West runs alone, and its journal gets three certificates and a revocation.
west_works_offline() { # namespace
	node_start west
	must "west is offline" wait_for 30 status_of west '.offline.since != null'
	must "it issues" gets "$1-cart" west "$1" cart
	must "renews" renew "certs/$1-renewed" "certs/$1-cart" west
	must "issues to another workload" gets "$1-till" west "$1" till
	must "and accepts its revocation" q revoke "$1/till" --reason keyCompromise --comment offline \
		--server "$(at west)"
}

history_outage() {
	must "the witness gets another address" q_all member set-address north \
		--api-address "${ADDR[north]}" --api-address "$NET.44"
	must "all stop" all_stop
	west_works_offline merged
	must "west stops" node_stop west
	must "the quorum returns" all_start
	must "west merges its journal" wait_for 30 is_revoked east certs/merged-till
	mv certs/merged-till certs/revoked-offline
	mv certs/merged-renewed certs/good-offline
}

last_day_7() {
	history_corporate
	from_level 8 history_keys
	history_workloads
	history_protocols
	history_with_mocks
	history_outage
}

# ---- What is left for a later build to finish ----

leave_requests_waiting() {
	mkdir requests
	must "a request has one of two signatures" asks requests/half-signed.pem \
		profile set waiting-a --account shop/a --dns a.shop.svc
	must "another has both" asks_and_signs requests/signed.pem \
		profile set waiting-b --account shop/b --dns b.shop.svc
	must "an identity is blocked" exits 4 q revoke waiting/lifted
	must "and a request would lift that" asks requests/lift.pem revoke waiting/lifted --lift
	more_files+=(requests)
}

leave_journal_waiting() {
	from_level 8 far_serves spiffe 8 a c
	west_works_offline waiting
	from_level 8 leave_files_waiting
	must "west loses power" node_kill west
}

merge_and_report() {
	must "west has reported its journal" file_holds reported/west.json \
		'(.journal | length) == 3 and (.journal_revocations.entries | length) == 1'
	must "the quorum returns" all_start
	must "the release merges the journal" wait_for 30 is_revoked east certs/waiting-till
	must "and reports the result" report merged report_merged
	must "which is complete" file_holds reported/merged.json '(.certs | length) == 3 and (.blocks | length) == 1'
}
