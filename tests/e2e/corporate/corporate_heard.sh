#!/bin/bash
# The web server has a stale base CRL and a current delta CRL.  Only east has read the new,
# large base CRL, which revokes us.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit
web=http://$NET.201:8000

west_refuses() {
	fails_with 'corporate CA has revoked' request leaf "$(token east shop cart)" --server "$(at west)"
}

must "a web server" crl_server_start 8000
must "a corporate root" corp_new root "url=$web/root/crl.der"
must "an issuing CA" corp_new issuing by=root
corp_crl_extensions issuing "freshestCRL = URI:$web/issuing/crl+.pem" && corp_crl issuing
must "a mirror of its base CRL" cp corp/issuing/crl.der corp/mirror.der
must "a delta CRL" corp_delta issuing
must "east runs" corp_domain_new east issuing "cdp=$web/mirror.der" --set outside.crl_interval_s=1
must "west joins" node_join west --set outside.crl_interval_s=1
must "east's tokens are taken" cluster_keys east
must "the base CRL outgrows the limit" corp_others_revoked issuing 1 9000
must "and revokes us" corp_revoke issuing mesh.pem
number=$(openssl crl -inform der -in corp/issuing/crl.der -noout -crlnumber | sed 's/.*=\(0x\)\?//')
: >corp/issuing/index
BASE=020$((${#number} / 2))$number must "the next delta CRL builds on it" corp_delta issuing
expect 0 "east reads it" 'It revokes this trust domain' q crl upload corp/issuing/crl.der --server "$(at east)"
check "west stops issuing" wait_for 20 west_refuses
check "and its own fetches do not lift that" stays 4 west_refuses
transcript_soon status-chain-revoked 0 status
finish
