#!/bin/bash
# The commands of docs/how-to/replace-ejbca.md, from the page itself, with a node
# that is installed before istio-csr.  The API server is real and the pod runs.
# shellcheck disable=SC2317 # functions that check and expect call
# shellcheck disable=SC2016 # variables of jq
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/istio_csr_lib.sh
. "$(dirname "$0")/istio_csr_lib.sh"
TRUST_DOMAIN=corp.example
network_new
peers_need
world_new
mkdir "$T/reader" && cd "$T/reader" && ln -s "$ROOT/deploy" deploy || exit

typed() { # text: runs the page's one block that has it
	local commands
	commands=$(awk -v text="$1" '
		/^```/ { if (on && index(it, text)) { found++; printf "%s", it }; on = !on; it = ""; next }
		{ it = it $0 "\n" }
		END { exit found != 1 }' "$ROOT/docs/how-to/replace-ejbca.md") &&
		bash -e -o pipefail -c "$commands"
}
quorate() {
	if [ "$1" = root ]; then set -- "$@" --passphrase-file "$T/passphrase"; fi
	command quorate "$@"
}
export T
export -f quorate
may() { # verb resource
	kubectl auth can-i "$1" "$2" --all-namespaces --as system:serviceaccount:quorate-system:quorate
}
pod_runs() {
	pod_of_set east quorate-system/quorate && pod_start east east quorate-system/quorate-0 "$NET.101"
}
istios_objects() {
	kubectl get configmaps,clustertrustbundles -A -o json |
		holds -c '[.items[].metadata | select(.name | startswith("istio")) | [.name, .resourceVersion]]'
}
fails_over() {
	kubectl -n quorate-system get endpointslice quorate-others-ipv4 -o json |
		holds --arg west "${ADDR[west]}" '.endpoints[].addresses == [$west]'
}
enroll() { # account: as the issuer asks; chain.pem in $T/ACCOUNT
	local der
	csr "$T/$1" "/O=$TRUST_DOMAIN" "URI:$(identity shop "$1")" &&
		https east /ejbca/ejbca-rest-api/v1/certificate/pkcs10enroll \
			--cert "$T/issuer/cert.pem" --key "$T/issuer/key.pem" -H 'Content-Type: application/json' \
			-d "$(jq -n --rawfile csr "$T/$1/csr.pem" '{certificate_request: $csr, include_chain: true}')" \
			>"$T/$1/answer" || return
	for der in $(jq -r '.certificate, .certificate_chain[]' "$T/$1/answer"); do
		base64 -d <<<"$der" | openssl x509 -inform der
	done >"$T/$1/chain.pem"
}
old_root_accepts() { # account [option of openssl verify...]
	openssl verify "${@:2}" -CAfile ejbca-root.pem -untrusted "$T/$1/chain.pem" "$T/$1/chain.pem"
}
enrolls_below_old_root() { # account
	enroll "$1" && old_root_accepts "$1"
}
revoked() { # account: published_everywhere and lacking; warnings in $T/warning
	quorate revoke "$(identity shop "$1")" --wait all -o json 2>"$T/warning" |
		holds -c '[.published_everywhere, .lacking]'
}
# What EJBCA would sign with a key that stays in it.
ejbca_signs() {
	local ca=(-CA ejbca-root.pem -CAkey ejbca-root-key.pem)
	: >index.txt && echo 01 >crlnumber &&
		printf '[ca]\ndefault_ca=c\n[c]\ndatabase=index.txt\ncrlnumber=crlnumber\ndefault_md=sha256\n' >ca.cnf &&
		openssl ca -config ca.cnf -gencrl -crldays 7 -cert ejbca-root.pem \
			-keyfile ejbca-root-key.pem -out ejbca-root-crl.pem &&
		openssl x509 -in "$T/admin/root.pem" "${ca[@]}" -days 30 -out cross.pem \
			-extfile <(echo "subjectKeyIdentifier=$(openssl x509 -in "$T/admin/root.pem" -noout \
				-ext subjectKeyIdentifier | tail -1 | tr -d ' ')
authorityKeyIdentifier=keyid")
}

must "an image" image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated"
must "a trust domain" domain_new west
must "a cluster" cluster_new east
kubectl config use-context east >/dev/null
must "EJBCA's root" csr "$T/old" /CN=ejbca-root '' -x509 -days 30 -addext keyUsage=keyCertSign,cRLSign
cp "$T/old/csr.pem" ejbca-root.pem && cp "$T/old/key.pem" ejbca-root-key.pem
must "the issuer's client certificate" foreign_cert "$T/issuer"
must "its namespace" kubectl create namespace ejbca-issuer-system
must "its Secret" kubectl -n ejbca-issuer-system create secret tls ejbca-secret \
	--cert "$T/issuer/cert.pem" --key "$T/issuer/key.pem"

# ---- Protocols only ----

must "the chart is installed" typed 'helm install'
for right in 'create configmaps' 'patch configmaps/istio-ca-root-cert' 'list configmaps/istio-ca-crl' \
	'patch secrets/istiod-tls' 'list namespaces' 'patch clustertrustbundles/istio.io:istiod-ca:root-cert'; do
	expect 1 "the node may not $right" '^no$' may "${right% *}" "${right#* }"
done
expect 1 "the value excludes ambient mode" 'protocolsOnly.*ambient' \
	helm template quorate "$CHART" --set trustDomain=a,cluster=b,protocolsOnly=true,ambient=true
must "its pod runs" pod_runs
must "and gets an address" balancer_gives east "$NET.101"
must "the node is approved" quorate issuer approve east --kube-context east --passphrase-file "$T/passphrase"
must "and is ready" node_wait east
check "its Service can fail over" wait_for 20 fails_over
check "pods can mount quorate's own bundle" wait_for 10 kubectl get clustertrustbundle quorate.io:workload:roots
same "it has written nothing of Istio's" '[]' "$(istios_objects)"
must "istio-csr starts" istio_csr_writes east ejbca-root.pem default quorate-system
before=$(istios_objects)

must "the issuer is admitted" typed 'profile admit'
check "it gets a certificate" wait_for 10 enroll a
same "a revocation succeeds, and is not claimed for the mesh" '[false,["east/*"]]' "$(revoked a)"
check "a warning has the reason" grep 'east/\*.*enrollment protocols only' "$T/warning"
alike "istio-csr's ConfigMaps are untouched" "$before" "$(istios_objects)"
check "the node has no alarm about Kubernetes" alarm_over east 'forbidden|ConfigMap|namespace|API server'

# ---- The old trust anchor ----

expect 2 "EJBCA's root alone does not accept quorate's chain" 'self-signed' old_root_accepts a
must "the root is imported with its key" typed --ca-key
check "then it does" wait_for 10 enrolls_below_old_root b
expect 1 "a root rotation must wait" 'withdraw' quorate root rotate
must "it is withdrawn" quorate root withdraw
must "EJBCA cross-signs" ejbca_signs
must "and that is imported" typed import.pem
check "with the same result" wait_for 10 enrolls_below_old_root c

# ---- Revocation ----

must "the node may write CRLs" typed protocolsOnly=false
must "for that root too" helm upgrade quorate "$CHART" --namespace quorate-system --reuse-values \
	--set config.kubernetes.imported_crls_complete=true
node_stop east
must "its pod is deleted" kubectl -n quorate-system delete pod quorate-0 --force --grace-period=0
must "and replaced" pod_runs
must "the node is ready" node_wait east 60
same "a revocation reaches the cluster" '[true,[]]' "$(revoked c)"
kubectl -n default get configmap istio-ca-crl -o json | holds '.data["ca-crl.pem"]' >crls.pem
expect 2 "its CRLs refuse the certificate" 'error 23 at 0 depth' \
	old_root_accepts c -crl_check_all -CRLfile crls.pem
must "another certificate" enroll d
check "they accept" old_root_accepts d -crl_check_all -CRLfile crls.pem
alike "the roots are still istio-csr's" "$before" \
	"$(istios_objects | jq -c 'map(select(.[0] != "istio-ca-crl"))')"
check "the commands that delete the ConfigMaps work" typed 'delete configmaps'
finish
