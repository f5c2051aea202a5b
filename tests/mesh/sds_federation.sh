#!/bin/bash
# A real Envoy with the secret FEDERATED: a foreign root vouches for its own trust domain
# only, and our revocations are enforced under every kind of root.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$(dirname "$0")/../corporate.sh"
# shellcheck source=tests/federation.sh
. "$(dirname "$0")/../federation.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/sds_lib.sh
. "$(dirname "$0")/sds_lib.sh"
# shellcheck disable=SC2119 # the usual peers
peers_need
world_new
OURS=$(identity shop cart) THEIRS=spiffe://partner.test/app

minted() { # name ca alternative-names: a client that also sends its root
	csr "$T/$1" /O=Partner '' &&
		corp_sign "$2" "$T/$1/csr.pem" "$T/$1/leaf.pem" ca=FALSE pathlen=none \
			usage=digitalSignature days=1 cdp= "ext=subjectAltName = $3" &&
		corp_chain "$2" | cat "$T/$1/leaf.pem" - >"$T/$1/client.pem"
}
# The SPIFFE validator sends the same TLS alert for every reason.
rejected() { # name reason
	local from
	from=$(stat -c %s "$T/log/envoy") && fails_with alert served "$1" &&
		tail -c "+$((from + 1))" "$T/log/envoy" | grep -E "verify cert failed.*$2"
}
forged() { # ca alternative-names reason
	minted forged "$1" "$2" && rejected forged "$3"
}
accepted() { # name ca alternative-names
	minted "$@" && wait_for 15 served "$1"
}
federate() { # trust-domain ca
	q federate add "$1" --bundle "$T/corp/$2/cert.pem"
}
root() { q root "$@" --passphrase-file "$T/passphrase"; }
proxies_are() { [ "$(metric east federation_proxies)" = "$1" ]; }
revocation_arrives() { # name of a new client
	client "$1" && cp "$T/$1/chain.pem" "$T/$1/client.pem" && wait_for 45 served "$1" &&
		revoke "$1" && wait_for 45 rejected "$1" revoked && served app
}
session() { # name -sess_out|-sess_in
	openssl s_client -connect "$NET.9:8000" -tls1_2 -cert "$T/$1/leaf.pem" -key "$T/$1/key.pem" \
		-cert_chain "$T/$1/client.pem" "$2" "$T/$1/session" </dev/null
}
resumes() { session "$1" -sess_out && session "$1" -sess_in | grep ^Reused; }
cas_new() {
	corp_new partner && corp_new branch by=partner && corp_new third key=rsa2048 &&
		corp_new narrow 'ext=nameConstraints = critical,permitted;URI:.test,excluded;email:narrow.test' &&
		corp_new old && corp_new old-issuing by=old && corp_new company && corp_new issuing by=company
}

same "both filters subscribe alike" "$(subscription a b | sed '/^ *#/d; s/ROOTCA/FEDERATED/')" \
	"$(subscription a b federation)"
must "other people have CAs" cas_new
must "a trust domain in east" domain_new east
must "its service-account tokens are accepted" cluster_keys east
must "an Envoy starts" envoy_start "$(subscription "${ADDR[east]}" "$T/admin/root.pem" federation)"
must "a workload has a certificate" client cart
must "the Envoy accepts it before any federation" wait_for 30 served cart
must "it logs its reasons" curl -sS --fail --noproxy '*' -X POST "http://$NET.9:15000/logging?connection=debug"
check "the node counts it" status_of east '.sds_subscribers == {rootca: 0, federated: 1}'
check "also in its metrics" wait_for 10 proxies_are 1

# ---- Each root for its own trust domain ----

check "an unknown trust domain is refused" forged partner "URI:$THEIRS" 'no trust bundle'
for ca in narrow third partner; do must "$ca.test is federated" federate $ca.test $ca; done
must "a workload of the partner is accepted" accepted app partner "URI:$THEIRS"
check "also below an issuing CA" accepted deep branch "URI:$THEIRS"
check "and one below an RSA root" accepted rsa third URI:spiffe://third.test/app
for id in "$OURS" spiffe://third.test/app; do
	check "the partner cannot sign $id" forged partner "URI:$id" 'self.signed|local issuer'
	check "nor as the first of two URIs" forged partner "URI:$id,URI:$THEIRS" 'self.signed|local issuer'
	check "nor as the second" forged partner "URI:$THEIRS,URI:$id" 'permitted subtree'
	check "nor through an issuing CA" forged branch "URI:$THEIRS,URI:$id" 'permitted subtree'
	check "nor as a DNS name" forged partner "URI:$THEIRS,DNS:$id" 'excluded subtree'
done
check "nor with a suffix of its own" forged partner "URI:$THEIRS,DNS:$OURS.partner.test" 'excluded subtree'
check "nor a node's name" forged partner DNS:quorate.quorate-system.svc 'no trust bundle'
check "a root with name constraints works" accepted inside narrow URI:spiffe://narrow.test/app
check "and keeps them" forged narrow URI:spiffe://narrow.test/app,email:a@narrow.test 'excluded subtree'
must "an issuing CA is federated without its root" federate branch.test branch
check "its workload is accepted" accepted twig branch URI:spiffe://branch.test/app

# ---- Our revocations ----

check "a workload of ours resumes a session" resumes cart
must "it is revoked" revoke cart
check "and refused" wait_for 15 rejected cart 'certificate revoked'
check "with the alert that the drill expects" refused_as_in_drill cart '.Federates'
check "also with that session" fails_with alert session cart -sess_in

must "a root has a subject that Envoy cannot load" csr "$T/odd" $'/CN=odd\xef\xbf\xbe' '' -x509 -utf8
must "it is federated" q federate add odd.test --bundle "$T/odd/csr.pem"
check "revocations still arrive" revocation_arrives box
check "the status says why proxies lack that root" status_of east \
	'.federation | map(select(.in_sds | not)) | length == 1 and (.[0].sds_error | test("odd.test: its subject"))'

# ---- Whatever an endpoint serves ----

odd_roots() {
	local ca=(-addext 'basicConstraints=critical,CA:TRUE')
	far_root web && far_cert ed448 "${ca[@]}" -key <(openssl genpkey -algorithm ed448) &&
		far_cert negative "${ca[@]}" -set_serial -5 &&
		far_cert explicit "${ca[@]}" -pkeyopt ec_param_enc:explicit &&
		printf 'asn1=SEQUENCE:key\n[key]\nn=INTEGER:0x8%04095d\ne=INTEGER:65537\n' 1 >"$T/big.cnf" &&
		openssl asn1parse -genconf "$T/big.cnf" -noout -out "$T/big.der" &&
		openssl rsa -RSAPublicKey_in -inform DER -in "$T/big.der" -pubout -out "$T/big.pub" &&
		openssl x509 -new -subj /CN=big -key "$T/far/web.key" -force_pubkey "$T/big.pub" \
			-extfile <(echo "${ca[1]}") -out "$T/far/big"
}
partner_copy() { # name from until
	: >"$T/index" && printf '%s\n' '[ca]' "database=$T/index" "serial=$T/serial" policy=any '[any]' \
		'[root]' basicConstraints=critical,CA:TRUE >"$T/copy.cnf" &&
		openssl ca -config "$T/copy.cnf" -name ca -extensions root -batch -notext -preserveDN -rand_serial -md sha256 \
			-cert "$T/corp/partner/cert.pem" -keyfile "$T/corp/partner/key.pem" -ss_cert "$T/corp/partner/cert.pem" \
			-startdate "$(date -ud "$2" +%y%m%d%H%M%SZ)" -enddate "$(date -ud "$3" +%y%m%d%H%M%SZ)" \
			-outdir "$T" -out "$T/far/$1"
}
must "roots that go-spiffe or a JWK cannot hold" odd_roots
must "an endpoint has a certificate" far_presents web "IP:${ADDR[east]}"
must "it starts" far_start "${ADDR[east]}"
must "a root has expired" partner_copy expired '-2 days' '-1 day'
must "its renewal begins soon" partner_copy renewed '8 seconds' '1 day'
must "and another tomorrow" partner_copy later '1 day' '2 days'
far_serves bundle 1 big ed448 negative explicit expired renewed later
must "they are polled" q federate add far.test --url "https://${ADDR[east]}:8600/bundle" --profile https_web --ca-file "$T/far/web"
check "federated.json has only what go-spiffe reads" wait_for 15 far_trusted east far.test expired renewed later
check "the renewal counts once it is valid" accepted afar partner URI:spiffe://far.test/app
check "and our revocations arrive" revocation_arrives crate
must "that domain is removed" q federate remove far.test

# ---- Our other roots ----

import_old() {
	corp_chain old-issuing | cat - "$T"/corp/{old,old-issuing}/crl.pem >"$T/old.pem" && root import "$T/old.pem"
}
must "another CA is imported" import_old
check "its workload is accepted" accepted legacy old-issuing "URI:$OURS"
check "but not under a trust domain alias" forged old-issuing URI:spiffe://cluster.local/ns/a/sa/a 'no trust bundle'
must "that CA revokes it" corp_revoke old-issuing "$T/legacy/leaf.pem"
must "its CRL is imported" import_old
check "the workload is refused" wait_for 15 rejected legacy revoked
must "the CA is withdrawn" root withdraw

must "a rotation writes a CSR" root rotate --subject 'CN=Mesh CA' --csr "$T/mesh.csr"
must "a corporate CA signs it" corp_answer issuing mesh
must "step 1" root rotate --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem"
check "revocations arrive after step 1" revocation_arrives step1
must "step 2" root rotate --force
check "and after step 2" revocation_arrives step2
check "earlier ones stay" rejected box revoked
must "step 3" root rotate --force
check "revocations arrive under the corporate anchor" revocation_arrives step3
must "the anchor becomes the self-signed root" root renew --anchor own
check "and under that anchor" revocation_arrives own

must "west joins" node_join west
must "there is an offline window" q_all policy set --offline-window 1h
must "west dies" node_kill west
export QUORATE_SERVER=${ADDR[east]}:8444
must "east goes offline" wait_for 60 alarms east offline
check "an offline CRL arrives" revocation_arrives alone
node_start west
must "the quorum returns" wait_for 60 status_of east .quorum

# ---- The end of a federation ----

for name in narrow branch odd third; do must "$name.test is removed" q federate remove $name.test; done
check "a removed domain is refused" wait_for 45 rejected rsa 'no trust bundle'
check "the last one's workload resumes a session" wait_for 15 resumes app
must "the last one is removed" q federate remove partner.test
check "its workload is refused" wait_for 15 rejected app 'no trust bundle'
check "also with that session" fails_with alert session app -sess_in
must "a new workload of ours" client bag
check "is accepted" served bag
check "a revoked one is not" rejected own revoked
expect 0 "Envoy has rejected no update" 'update_rejected: 0$' envoy_stats sds.FEDERATED
must "the Envoy ends" node_kill envoy
check "the node no longer counts it" wait_for 15 status_of east '.sds_subscribers.federated == 0'
finish
