#!/bin/bash
# Corporate CRLs that proxies never get: none at all, large ones and delta CRLs.  East
# fetches, and west cannot.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # what eval expands
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
world_new
cd "$T" || exit
web=http://$NET.201:8000 phrase=(--passphrase-file "$T/passphrase")

issues() { # node
	request "$T/leaf" "$(token east shop cart)" --server "$(at "$1")"
}
stops() { # node
	wait_for 30 fails_with 'corporate CA has revoked' issues "$1"
}
delta() { # [reason for our certificate]
	corp_delta issuing ${1:+mesh.pem "$1"}
}
warns() { # pattern
	wait_for 30 status_of east "any(.warnings[]; test(\"$1\"))"
}
start() { # option...
	domain_init east --chain mesh-chain.pem --set outside.crl_interval_s=1 "$@"
}
shrink() {
	sed -i '/CN=other$/d; s/^R\(\t[^\t]*\t\)[^\t]*/V\1/' corp/issuing/index && corp_crl issuing
}

must "a web server" crl_server_start 8000
must "a corporate root that publishes no CRL" corp_new root
must "an issuing CA" corp_new issuing by=root "url=$web/issuing/crl.der"
must "with delta CRLs" corp_crl_extensions issuing "freshestCRL = URI:$web/mirror+.pem,URI:$web/issuing/crl+.pem"
must "a request" domain_init east --subject 'CN=Mesh CA' --csr mesh.csr
must "is signed" corp_answer issuing mesh "cdp=$web/a mirror.der,URI:$web/issuing/crl.der"
must "a delta CRL revokes it" delta keyCompromise
expect 1 "init refuses the chain" 'is revoked by .*in its delta CRL' start --crl mesh-crls.pem --crl delta.pem
must "the next one does not" delta

# ---- The own anchor ----

must "the CA's CRL has five megabytes" corp_others_revoked issuing 1 100000
expect 1 "the corporate anchor cannot have it" 'limit is 262144.*--anchor own' \
	start --crl corp/issuing/crl.der --crl corp/root/crl.der
expect 0 "the own anchor can, and needs none from the root" 'not published, because it is above the size limit' \
	start --crl corp/issuing/crl.der --anchor own
cp corp/issuing/crl.der 'corp/a mirror.der' # which stays behind
echo 404 >corp/issuing/crl+.pem.fault
node_start east
must "east runs" node_wait east
must "west joins" node_join west --set outside.crl_interval_s=0
must "east's tokens are taken" cluster_keys east
check "east reads the large CRL" wait_for 30 status_of east 'any(.ends[]; .what == "corporate CRL")'
check "west hears when it expires" wait_for 30 status_of west 'any(.ends[]; .what == "corporate CRL")'
check "a delta CRL that was never read is a warning" warns 'cannot follow the delta CRL.*404'
check "but no failure" gauge_is east corporate_crl_fetch_failures_total 0
check "nothing is an alarm" alarm_over east 'corporate|CRL of'
rm corp/issuing/crl+.pem.fault
must "the CA revokes us in it" corp_revoke issuing mesh.pem
check "west hears of that" wait_for 30 alarms west 'revoked "Mesh CA".*issuance continues'
expect 0 "an upload says so too" 'It revokes this trust domain' q crl upload corp/issuing/crl.der
rm 'corp/a mirror.der'
must "the CA takes it back, in a small CRL" shrink
check "the alarm ends" wait_for 30 alarm_over west revoked
corp_crl_extensions root 'issuingDistributionPoint = critical,onlyCA:TRUE' && corp_crl root
must "the root signs a CRL that ztunnel cannot parse" q crl upload corp/root/crl.der
check "proxies get the issuing CA's" publishes east issuing
check "but not that one" exits 1 has_crl east.crls root
corp_crl_extensions root && corp_crl root
expect 1 "the corporate anchor needs the root's CRL" 'root CA.* is missing' q root renew --anchor corporate "${phrase[@]}"
must "and is taken with it" q_all root renew --anchor corporate --crl corp/root/crl.der "${phrase[@]}"

# ---- Delta CRLs ----

cp delta.pem corp/mirror+.pem # which stays behind
must "a delta CRL puts us on hold" delta certificateHold
check "east stops issuing" stops east
check "and so does west" stops west
check "the alarm says that proxies do not know" alarms east 'nothing is issued, but proxies lack that CRL'
BASE=02:03:7f:00:00 must "the next one omits us, and builds on a base CRL that no node has" delta
expect 0 "it can be uploaded" 'was checked for a revocation' q crl upload delta.pem
node_stop east && node_stop west && node_start west
check "west remembers the hold without east" wait_for 30 alarms west 'revoked "Mesh CA".*nothing is issued'
node_start east
check "it lifts nothing, and neither does a restart" stops east
must "a delta CRL lifts the hold" delta removeFromCRL
check "west issues again" wait_for 30 issues west
echo 60 >corp/issuing/crlnumber
must "a delta CRL puts us on hold again" delta certificateHold
check "which stops west" stops west
must "east, which has read it, stops" node_stop east
echo 50 >corp/issuing/crlnumber
sleep 1 # so that thisUpdate differs
must "a later delta CRL with a lower number omits us" delta
must "west gets it" q crl upload delta.pem --server "$(at west)"
check "it does not end the hold that west has only heard of" stays 2 alarms west 'revoked "Mesh CA".*nothing is issued'
echo 70 >corp/issuing/crlnumber
must "the next one omits us, as EJBCA ends a hold" eval 'sleep 1 && delta && q crl upload delta.pem --server "$(at west)"'
check "west has its base CRL, so that lifts what it had only heard" wait_for 30 alarm_over west 'revoked "Mesh CA"'
node_start east
check "and so it does for east" wait_for 30 issues east
BASE=02:03:7f:00:00 corp_delta issuing && cp delta.pem corp/mirror+.pem
check "a delta CRL without its base CRL is reported" warns 'needs a newer base CRL'
rm corp/mirror+.pem
check "one that can no longer be fetched is an alarm" wait_for 30 alarms east 'no node can fetch.*404'
must "the CA repairs it" delta
check "the warning ends" wait_for 30 status_of east 'all(.warnings[]; test("delta") | not)'

# ---- The size limit ----

must "the CRL grows to 80 % of the limit" corp_others_revoked issuing 1 4300
check "that is an alarm" wait_for 20 alarms west 'has 20[0-9] KiB, and the size limit is 256 KiB'
check "and a metric" wait_for 10 gauge_is west corporate_crls_large 1
must "it passes the limit" corp_others_revoked issuing 4301 9000
check "the alarm says what follows" wait_for 20 alarms east 'the mesh stops when the last smaller one expires'
check "issuance goes on" issues west
must "a delta CRL revokes us for good" delta keyCompromise
check "which stops east" stops east
must "the next one omits that" eval 'sleep 1 && delta && q crl upload delta.pem --server "$(at east)"'
check "which lifts nothing" stops east
must "it revokes us" corp_revoke issuing mesh.pem
check "east stops issuing" stops east
check "and so does west" stops west
must "the CA shortens its CRL" shrink
check "issuance resumes" wait_for 30 issues west
finish
