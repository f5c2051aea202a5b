#!/bin/bash
# A corporate CRL without a CRL number is accepted and published, with a warning for later ztunnels.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
cd "$T" || exit 1
WARNING='CN=Issuing has no CRL number.*rustls-webpki 0.104'

warnings_are() { # node count
	status_of "$1" "[.warnings[] | select(test(\"$WARNING\"))] | length == $2"
}
is_published() { openssl storeutl -noout -text -crls published/ca-crl.pem | grep 'Issuer: CN *= *Issuing'; }

mkdir published
must "a corporate root" corp_new root
must "an issuing CA" corp_new issuing by=root subject=/CN=Issuing
sed -i 's/^crlnumber/#&/' corp/issuing/config
must "writes a CRL without a number" corp_crl issuing
expect 0 "init warns of it" "$WARNING" corp_domain_init east issuing --anchor own \
	--set kubernetes.node_agents=istio-system/ztunnel --set publish.dir="$T/published"
node_start east
must "east, which serves ztunnels, runs" node_wait east
check "the own anchor does not withhold that CRL" wait_for 10 is_published
expect 0 "a change of the anchor warns too" "$WARNING" \
	q root renew --anchor corporate --passphrase-file passphrase
check "east's status warns" wait_for 10 warnings_are east 1
check "but has no alarm" alarm_over east 'ztunnel|CRL'
must "west joins" node_join west
check "it serves no ztunnels, and does not warn" warnings_are west 0

sed -i 's/^#crlnumber/crlnumber/' corp/issuing/config
must "the CA numbers its CRLs" corp_crl issuing
must "the new one is uploaded" q crl upload corp/issuing/crl.der
check "the warning ends" wait_for 10 warnings_are east 0
finish
