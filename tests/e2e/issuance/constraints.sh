#!/bin/bash
# No certificate is issued that the name constraints of its chain would reject,
# and operators hear of it when they set a profile.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
cd "$T" || exit 1
must "a trust domain whose issuers are constrained" domain_new east --name-constraints
must "its cluster may ask for istio-system" cluster_keys east --namespaces '*,istio-system'
istiod=$(token east istio-system istiod)
outside=istiod.istio-system.svc
reason="DNS name $outside violates a name constraint \(permitted: $TRUST_DOMAIN\) of the CA .*CN=east issuer"

named() { # folder name
	csr "$1" / "DNS:$2" && q request --csr "$1/csr.pem" --token-file "$istiod" --out "$1/chain.pem"
}

expect 1 "profile set refuses istiod's usual name, with the constraint and the CA" "$reason" \
	q profile set istiod --account istio-system/istiod --dns $outside
printf 'profiles: {istiod: {account: istio-system/istiod, dns: "*.istio-system.svc"}}\n' >istiod.yaml
expect 1 "and so does apply" "$reason" q apply -f istiod.yaml
expect 0 "a pattern that is permitted in part is a warning" \
	'^Warning: some requests that profile wide allows will be refused: the DNS name' \
	q profile set wide --account istio-system/istiod --dns "**.${TRUST_DOMAIN#*.}"
expect 1 "a name in the other part is not issued" \
	"DNS name istiod.other.${TRUST_DOMAIN#*.} violates a name constraint" named a "istiod.other.${TRUST_DOMAIN#*.}"
check "one below the trust domain is" named a "istiod.$TRUST_DOMAIN"
check "and verifies" chain_verify a
check "a workload's is issued" request b "$istiod"
check "and verifies" chain_verify b

must "a profile for addresses" q profile set pumps --door vault --ip 10.1.0.0/16
must "with a client" q_all profile admit pumps script --new-secret secret
csr c /CN=10.1.0.7 ''
expect 22 "a common name that OpenSSL would check as a host is refused" \
	'common name.* 10.1.0.7 violates a name constraint' vault_sign east c "$(<secret)" sign/pumps
csr c / IP:10.1.0.7
check "the address alone is issued" vault_sign east c "$(<secret)" sign/pumps
check "and verifies" chain_verify c
same "nothing that was refused is in the log" 3 \
	"$(q cert list -o json | jq '[.. | objects | select(.profile and .profile != "node")] | length')"
must "a node with a name outside asks to join" node_ask west --set api_addresses=ca.other.example
wait_for 15 node_pending west >/dev/null
expect 1 "and is not approved" 'cluster west: the DNS name ca.other.example violates a name constraint' \
	q issuer approve west --passphrase-file "$T/passphrase"
expect 1 "nor can a node be given such a name later" 'ca.other.example violates a name constraint' \
	q member set-address east --api-address "${ADDR[east]},ca.other.example"
node_stop west

# ---- Under a corporate CA ----

must "a corporate root" corp_new root
must "whose issuing CA is constrained" corp_new issuing by=root 'ext=extendedKeyUsage=serverAuth,clientAuth' \
	"ext=nameConstraints=critical,permitted;DNS:$TRUST_DOMAIN,excluded;DNS:pay.shop.$TRUST_DOMAIN,permitted;email:corp.example"
must "a profile that it permits in part" q profile set shop --door vault --dns "*.shop.$TRUST_DOMAIN" --wildcards yes
must "and one that it does not permit" q profile set old --door vault --dns "*.pay.shop.$TRUST_DOMAIN"
rotate() { q root rotate --passphrase-file "$T/passphrase" "$@"; }
install() { rotate --chain mesh-chain.pem --crl mesh-crls.pem --force; }
must "a request" rotate --subject '/C=US/O=Example Corp/CN=Mesh CA' --csr mesh.csr
must "and its answer" corp_answer issuing mesh
expect 1 "the chain is not installed over that profile" 'profile old: \*.pay.shop.*: the DNS name .* of the CA .*issuing' install
for p in old wide; do must "profile $p goes" q profile remove $p; done
expect 0 "then it is, with a warning of the other" 'Warning: some requests that profile shop .*excluded: pay.shop' install

# ---- Without a quorum ----

must "a second node" node_join north
must "and an offline window" q_all policy set --offline-window 1h
must "a profile that is permitted in part" q_all profile set wide --account istio-system/istiod \
	--dns "**.${TRUST_DOMAIN#*.}"
node_kill north
must "without that node, the other goes offline" wait_for 20 status_of east '.offline.since != null'
QUORATE_SERVER=$(at east) && export QUORATE_SERVER
check "it issues a permitted name" named a "istiod.$TRUST_DOMAIN"
expect 1 "and no other" 'violates a name constraint' named a "istiod.other.${TRUST_DOMAIN#*.}"

# ---- A trust domain that begins under that CA ----

node_stop east
mv admin admin-east
unset QUORATE_SERVER
rm -f mesh.csr
expect 0 "a new one, whose own certificate limits subjects, is warned of ztunnel" \
	'directoryName name constraints, which ztunnel rejects' corp_domain_new south issuing \
	$'ext=nameConstraints=permitted;dirName:corp\n[corp]\nC=US\nO=Example Corp'
must "with the same profile" q profile set shop --door vault --dns "*.shop.$TRUST_DOMAIN" --wildcards yes
must "and a client" q profile admit shop script --new-secret shop.secret
verified() { # subject names
	csr d "$1" "$2" && vault_sign south d "$(<shop.secret)" sign/shop &&
		openssl verify -x509_strict -purpose sslserver -CAfile corp/root/cert.pem -untrusted d/chain.pem d/leaf.pem &&
		openssl x509 -in d/leaf.pem -noout -subject -nameopt RFC2253
}
check "a permitted name verifies under the corporate root" verified / "DNS:www.shop.$TRUST_DOMAIN"
expect 0 "a common name goes below the permitted directory name, and verifies" \
	"subject=CN=www.shop.$TRUST_DOMAIN,O=Example Corp,C=US" verified "/CN=www.shop.$TRUST_DOMAIN" ''
expect 22 "an excluded name is refused" '\(excluded: pay.shop.*\) of the CA .*issuing' verified / "DNS:pay.shop.$TRUST_DOMAIN"
expect 22 "and a wildcard that stands for it" 'DNS name \*.shop.*excluded: pay.shop' verified / "DNS:*.shop.$TRUST_DOMAIN"
expect 1 "a profile cannot fix another organization" 'subject .*O=Other.* violates a name constraint' \
	q profile set shop --subject C=US,O=Other
expect 1 "nor allow another mail domain" 'email address .*@other.example violates' q profile set shop --email '*@other.example'
expect 1 "nor only a usage that the chain lacks" 'emailProtection is not among the extended key usages of the CA' \
	q profile set shop --usage email
must "it may allow both" q profile set shop --usage server,email --allow-subject 'O=*'
expect 22 "but then no certificate has that usage" 'emailProtection is not among' verified "/CN=a.shop.$TRUST_DOMAIN" ''
must "without it" q profile set shop --usage server
expect 22 "a subject outside is refused" 'subject .*O=Other.* violates' verified "/O=Other/CN=a.shop.$TRUST_DOMAIN" ''
finish
