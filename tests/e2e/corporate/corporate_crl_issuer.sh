#!/bin/bash
# A distribution point that names its own CA as the CRL issuer, as EJBCA's "Default CRL Issuer" does.
# The name has another order and string type than the CA's, and the first URL is a mirror that falls behind.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
world_new
cd "$T" || exit
url=http://$NET.201:8000/root/crl.der

must "a web server" crl_server_start 8000
must "a corporate root with PrintableStrings in its name" corp_new root strings=printable
must "which writes UTF8Strings in extensions" sed -i s/nombstr/utf8only/ corp/root/config
must "a request" domain_init east --subject 'CN=Mesh CA' --csr mesh.csr
must "is signed with such a point" corp_answer root mesh ext=crlDistributionPoints=point 'ext=[point]' "ext=fullname=URI:${url/root\/crl/mirror},URI:$url" \
	ext=CRLissuer=dirName:name 'ext=[name]' 'ext=CN=Example root CA' 'ext=O=Example Corp' ext=C=US
must "init takes it" domain_init east --chain mesh-chain.pem --crl corp/root/crl.der --anchor corporate --set outside.crl_interval_s=1
node_start east
must "the node runs" node_wait east
check "it fetches the CRL, and publishes it" wait_for 30 publishes east root

corp_crl_extensions root "issuingDistributionPoint = critical,fullname:URI:$url"
must "the next CRL has an issuing distribution point" corp_crl root days=400
must "and reaches the mirror" eval 'cp corp/root/crl.der corp/new && mv corp/new corp/mirror.der'
check "an alarm says that proxies get no more CRLs" wait_for 30 alarms east 'proxies cannot use the CRL.*has a CRL issuer'
sleep 1 # so that thisUpdate differs
must "a later one revokes us" corp_revoke root mesh.pem
check "the node notices, although it cannot publish that one" wait_for 30 alarms east 'revoked "Mesh CA"'
expect 0 "an upload claims no more" 'was checked for a revocation' q crl upload corp/root/crl.der
finish
