# shellcheck shell=bash
# The requests that surface.sh makes, in its folder $T.  Each prints its status and
# media type as a fact and leaves its JSON in answers/.

# shellcheck source=tests/releases/acme.sh
. "$ROOT/tests/releases/acme.sh"

# NAME, if set, stands for a path that differs from run to run.
route() { # anyone|operator|robot|plain|metrics method path [option of curl...]
	local name="$2 ${NAME:-$3}" port=8444 scheme=https who=() said
	case $1 in
	operator) who=(--cert admin/operator.pem --key admin/operator.key) ;;
	robot) who=(--cert robot/cert.pem --key robot/key.pem) ;;
	plain) port=8080 scheme=http ;;
	metrics) port=9090 scheme=http ;;
	esac
	rm -f said
	said=$(curl -s --noproxy '*' --max-time 10 --cacert admin/root.pem -X "$2" -o said -D headers \
		-w '%{http_code} %{content_type}' "${who[@]}" "${@:4}" "$scheme://${ADDR[east]}:$port$3")
	echo "route $port $name as $1: ${said%%;*}"
	awk -F: -v route="route $port $name" '{ $1 = tolower($1) }
		$1 ~ /^(quorate-.*|etag|replay-nonce)$/ { print route, "header", $1 }' headers
	[[ $said != *json* ]] || cat said >>"answers/${name//\//%}"
}

post_json() { # who path body [option of curl...]
	route "$1" POST "$2" -H 'Content-Type: application/json' -d "$3" "${@:4}"
}

metric_facts() { # of the last answer
	sed -nE 's/^# TYPE /metric /p; s/^(quorate_[a-z_]*)[{ ].*/series \1/p' said
}

routes_public() {
	local path
	for path in / /page.css /page.js /icon.svg /v1/root /v1/head /v1/crl '/v1/crl?issuer=root' \
		'/v1/bundle?format='{pem,spiffe,federated} /v1/status /v1/nothing; do
		route anyone GET "$path"
	done
	for path in /bundle.{pem,json} /root.crl /crl.pem /crl/east.{crl,pem} /head /log/checkpoint; do
		route plain GET "$path"
	done
	for path in /log/tile/{0,entries}/000.p/1; do route plain GET "$path"; done
	for path in /healthz /readyz /metrics; do route metrics GET "$path"; done
	metric_facts
	post_json anyone /v1/join '{}'
}

routes_operator() {
	local path serial
	for path in /v1/{status,view,blocks,trust,acts,log,issuer-keys,certs} '/v1/proof?index=1' \
		'/v1/past?size=1' '/v1/audit?after=0&boot=0&seq=0' '/v1/state?number=1'; do
		route operator GET "$path"
	done
	serial=$(jq -r .serial answers/request)
	NAME=/v1/certs/SERIAL route operator GET "/v1/certs/$serial"
	route operator GET /v1/events --max-time 0.5
	post_json operator /v1/mark '{"number": "2"}'
	post_json operator /v1/transfer '{"to": 1}'
	post_json operator /v1/page '{}'
	post_json anyone /v1/visit "$(jq '{code}' said)"
	# The commands send these two their real bodies.
	for path in /v1/admin /v1/shun; do
		route operator POST "$path" -H 'Content-Type: application/octet-stream' -d x
	done
}

routes_vault() {
	local secret jwt
	secret=(-H "X-Vault-Token: $(<secret)")
	jwt=$(<"$(token east tools issuer --aud "spiffe://$TRUST_DOMAIN" --pod '')")
	route anyone GET /v1/sys/health
	post_json anyone /v1/auth/kubernetes/login "{\"role\": \"web\", \"jwt\": \"$jwt\"}"
	post_json anyone /v1/auth/approle/login "{\"role_id\": \"web\", \"secret_id\": \"$(<secret)\"}"
	post_json robot /v1/auth/cert/login '{}'
	route anyone GET /v1/auth/token/lookup-self "${secret[@]}"
	post_json anyone /v1/auth/token/renew-self '{}' "${secret[@]}"
	post_json anyone /v1/pki/root/sign-intermediate "$(jq -Rs '{csr: .}' web/csr.pem)" "${secret[@]}"
	post_json anyone /v1/pki/sign/web "$(jq -Rs '{csr: .}' web/csr.pem)" "${secret[@]}"
	jq -r '.data | .certificate, .ca_chain[]' said >web/chain.pem
	post_json anyone /v1/pki/revoke "$(jq '.data | {serial_number}' said)" "${secret[@]}"
}

routes_ocsp() {
	quietly chain_split web
	quietly openssl ocsp -issuer web/issuer.pem -cert web/leaf.pem -no_nonce -reqout web/ocsp
	route plain POST /ocsp -H 'Content-Type: application/ocsp-request' --data-binary @web/ocsp |
		grep -v ' header ' # the answer is cacheable only once a responder exists
	NAME=/ocsp/REQUEST route plain GET "/ocsp/$(basenc --base64 -w0 web/ocsp | jq -Rr @uri)" |
		grep -v ' header '
}

routes_ejbca() {
	local api=/ejbca/ejbca-rest-api/v1/certificate serial
	route robot GET $api/status
	post_json robot $api/pkcs10enroll "$(jq -Rs '{certificate_request: .,
		certificate_profile_name: "web", end_entity_profile_name: "web",
		certificate_authority_name: "quorate", username: "u", password: "p",
		include_chain: true}' web/csr.pem)"
	serial=$(jq -r .serial_number said)
	NAME=$api/ISSUER/SERIAL/revoke route robot PUT "$api/CN=x/$serial/revoke?reason=SUPERSEDED" -d ''
	NAME=$api/ISSUER/SERIAL/revocationstatus route robot GET "$api/CN=x/$serial/revocationstatus"
}

routes_est() {
	local est verb
	sed '/^-/d' web/csr.pem >web/csr.base64
	for est in /.well-known/est{,/web}; do
		route anyone GET "$est/cacerts"
		for verb in simpleenroll simplereenroll; do
			route robot POST "$est/$verb" -H 'Content-Type: application/pkcs10' \
				--data-binary @web/csr.base64
		done
	done
}

# A route that exists refuses these as application/problem+json; no other path does.
routes_acme() {
	local path
	for path in directory new-nonce renewal/x; do route anyone GET "/acme/$path"; done
	for path in new-account key-change new-order revoke {account,order,authz,challenge,finalize,cert}/x; do
		route anyone POST "/acme/$path" -d x
	done
	acme_register east account binding >'answers/an ACME account' 2>why
	acme_order east account www.shop.example >'answers/an ACME order'
}

# An empty message: a method that exists does not answer 12, UNIMPLEMENTED.
routes_grpc() {
	local method
	printf '\0\0\0\0\0' >empty
	for method in istio.v1.auth.IstioCertificateService/CreateCertificate grpc.health.v1.Health/Check \
		envoy.service.secret.v3.SecretDiscoveryService/StreamSecrets; do
		curl -s --noproxy '*' --http2 --max-time 5 --cacert admin/root.pem -o /dev/null -D headers \
			-H 'content-type: application/grpc' -H 'te: trailers' --data-binary @empty \
			"https://${ADDR[east]}:8443/$method"
		echo "route 8443 /$method: grpc-status $(header_of grpc-status <headers)"
	done
}

tour_routes() {
	csr web /CN=www.shop.example DNS:www.shop.example
	routes_public
	routes_operator
	routes_vault
	routes_ocsp
	routes_ejbca
	routes_est
	routes_acme
	routes_grpc
}
