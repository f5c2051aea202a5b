#!/bin/bash
# What nodes publish under a corporate CA: the chains of each protocol, the bundles, the
# CRLs and their own TLS chains, under both anchors and through a rotation to another
# corporate root.  OpenSSL verifies each as a peer that trusts only the anchor.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # variables of jq
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/report.sh
. "$ROOT/tests/report.sh"
# shellcheck source=tests/corporate.sh
. "$(dirname "$0")/../../corporate.sh"
world_new
CORPORATE=$T/corp/root/cert.pem OWN=$T/admin/root.pem

public() { # path
	curl -sSf --noproxy '*' --max-time 5 "http://${ADDR[east]}:8080$1"
}
root() { # subcommand option...
	q_all root "$@" --passphrase-file "$T/passphrase"
}
to_pem() { # base64 of DER, a line each
	local der
	while read -r der; do base64 -d <<<"$der" | openssl x509 -inform der; done
}

verifies() { # chain-file anchors-file: with the published CRL of every CA
	public /crl.pem >"$T/crls.pem" &&
		openssl verify -x509_strict -crl_check_all -CRLfile "$T/crls.pem" -no-CApath -no-CAstore \
			-CAfile "$2" -untrusted "$1" "$1"
}
ends_at() { # chain-file anchor-file
	tail -c "$(stat -c %s "$2")" "$1" | cmp - "$2" && verifies "$@"
}
node_verifies() { # node anchors-file: both of its TLS ports
	local port
	for port in 8443 8444; do
		openssl s_client -connect "${ADDR[$1]}:$port" -alpn h2,http/1.1 -verify_return_error \
			-verify_ip "${ADDR[$1]}" -no-CApath -no-CAstore -CAfile "$2" </dev/null || return
	done
}
bundles_are() { # certificate-file...
	cat "$@" >"$T/want.pem" && public /bundle.pem | cmp - "$T/want.pem" &&
		cmp "$T/publish/root-cert.pem" "$T/want.pem" &&
		public /bundle.json | holds '.keys[].x5c[0]' | to_pem | cmp - "$T/want.pem"
}

by_grpc() { # folder
	request "$T/$1" "$(token east shop cart)" --server "$(at east)"
}
by_vault() {
	csr "$T/vault" /CN=a.shop.example '' && vault_sign east "$T/vault" "$(cat "$T/secret")" sign/web
}
ejbca_download() {
	local api=/ejbca/ejbca-rest-api/v1/ca as=(--cert "$T/client/cert.pem" --key "$T/client/key.pem") subject
	subject=$(https east $api "${as[@]}" | jq -r '.certificate_authorities[0].subject_dn | @uri') &&
		https east "$api/$subject/certificate/download" "${as[@]}"
}
by_ejbca() {
	csr "$T/ejbca" /CN=b.shop.example '' &&
		jq -n --rawfile csr "$T/ejbca/csr.pem" '{certificate_request: $csr, include_chain: true}' |
		https east /ejbca/ejbca-rest-api/v1/certificate/pkcs10enroll -H 'Content-Type: application/json' \
			--cert "$T/client/cert.pem" --key "$T/client/key.pem" -d @- |
		holds '.certificate, .certificate_chain[]' | to_pem >"$T/ejbca/chain.pem"
}
est() { # path [option of curl...]: its certificates
	https east "/.well-known/est/$1" "${@:2}" | base64 -d | openssl pkcs7 -inform der -print_certs
}
by_est() {
	csr "$T/est" /CN=c.shop.example '' && sed /^-/d "$T/est/csr.pem" |
		est simpleenroll -H 'Content-Type: application/pkcs10' --data-binary @- \
			--user "robot:$(cat "$T/secret")" >"$T/est/chain.pem" && est cacerts >>"$T/est/chain.pem"
}

all_lead_to() { # name anchor-file
	local how
	check "$1: the bundles have only that anchor" wait_for 10 bundles_are "$2"
	must "$1: a workload gets a certificate" by_grpc "$1"
	check "its chain leads there" ends_at "$T/$1/chain.pem" "$2"
	for how in vault ejbca est; do must "$1: so does a client of $how" "by_$how"; done
	for how in vault ejbca; do check "the chain of $how ends there" ends_at "$T/$how/chain.pem" "$2"; done
	https east /v1/pki/ca_chain >"$T/ca_chain.pem"
	ejbca_download >"$T/download.pem"
	check "Vault's ca_chain ends there" ends_at "$T/ca_chain.pem" "$2"
	check "and so does EJBCA's download of an issuer" ends_at "$T/download.pem" "$2"
	check "cacerts of est has every CA on the way" verifies "$T/est/chain.pem" "$2"
}

must "the company has a root" corp_new root
must "and an issuing CA" corp_new issuing by=root key=rsa2048
must "a trust domain under it" corp_domain_new east issuing --set publish.dir="$T/publish"
must "a node joins, although the bundle lacks the root that its token pins" node_join west
must "service-account tokens are accepted" cluster_keys east
must "a profile" q profile set web --door vault,ejbca,est --dns '*.shop.example'
foreign_cert "$T/client"
must "with a client certificate" q profile admit web tool --cert "$T/client/cert.pem"
must "and a secret" q_all profile admit web robot --new-secret "$T/secret"

# ---- Both anchors ----

all_lead_to corporate "$CORPORATE"
for n in east west; do
	check "a mesh verifies node $n with the corporate root" node_verifies $n "$CORPORATE"
	check "and an operator with the self-signed one" node_verifies $n "$OWN"
done
same "status shows the hierarchy" 'corporate root*,corporate CA,subordinate,self-signed' \
	"$(status_of east '[.hierarchy[] | .role + if .anchor then "*" else "" end] | join(",")')"
expect 0 "the audit trail has the chain" 'under corporate root.*trust anchor corporate' q audit
before=$(public /bundle.json | holds .spiffe_sequence)
must "the anchor changes" root renew --anchor own
all_lead_to own "$OWN"
check "the SPIFFE bundle has a higher number" eval "public /bundle.json | holds '.spiffe_sequence > $before'"
check "a workload from before verifies under the new anchor" verifies "$T/corporate/chain.pem" "$OWN"
check "and a new one under the former" verifies "$T/own/chain.pem" "$CORPORATE"
expect 1 "it does not change back before workloads have renewed" 'have not renewed' root renew --anchor corporate
must "except by force" root renew --anchor corporate --force

# ---- To another corporate root ----

OTHER=$T/corp/other/cert.pem
must "another company has a root" corp_new other
must "a rotation writes a CSR" root rotate --subject 'CN=Mesh CA 2,O=Other Corp' --csr "$T/next.csr"
must "which that root signs" corp_answer other next
must "step 1" root rotate --chain "$T/next-chain.pem" --crl "$T/next-crls.pem"
check "the bundles have both corporate roots" wait_for 10 bundles_are "$CORPORATE" "$OTHER"
must "a workload renews" by_grpc step1
check "its chain still leads to the first" verifies "$T/step1/chain.pem" "$CORPORATE"
must "step 2" root rotate --force
check "the bundles still have both" wait_for 10 bundles_are "$OTHER" "$CORPORATE"
must "a workload renews again" by_grpc step2
check "its chain leads to the second" verifies "$T/step2/chain.pem" "$OTHER"
check "the earlier one still verifies, with its CRLs" verifies "$T/step1/chain.pem" "$T/want.pem"
for n in east west; do check "node $n verifies under the second" wait_for 10 node_verifies $n "$OTHER"; done
must "step 3" root rotate --force
all_lead_to other "$OTHER"
check "the workload from step 2 still verifies" verifies "$T/step2/chain.pem" "$OTHER"
check "the first company's CRLs are gone" prints_no 'Example (root|issuing) CA' \
	openssl storeutl -noout -text -crls "$T/crls.pem"

# ---- The record ----

must "the log is saved" q snapshot save "$T/saved"
check "and verifies" q log verify --all "$T/saved" --root "$OWN"
check "a report has the corporate root" report_says '^Corporate root.* \| The corporate PKI \|'
must "a third node joins" node_join south
check "with the same tree" wait_for 10 heads_equal east,west,south
finish
