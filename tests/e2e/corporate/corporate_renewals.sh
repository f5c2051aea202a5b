#!/bin/bash
# Nodes keep 32 earlier corporate chains, each with a CRL partition of its own, and
# refuse a renewal that would drop one in use.  Commands may have to try again, because
# after a burst a node takes one tree head request in ten seconds.
# shellcheck disable=SC2317 # functions that check and wait_for call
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

sign() { # number: sets the options that install it
	files=(--chain "r$1-chain.pem" --crl "r$1-crls.pem" "${phrase[@]}")
	corp_partition issuing "$web/$1.crl" && cp renewal.csr "r$1.csr" &&
		corp_answer issuing "r$1" days=$((800 + $1)) "cdp=$web/$1.crl"
}
renew() { # first last
	local n
	for ((n = $1; n <= $2; n++)); do sign "$n" && wait_for 30 q root renew "${files[@]}" || return; done
}
partitions_are() { # number
	curl -sS --noproxy '*' --fail "http://${ADDR[east]}:8080/crl.pem" >all.pem &&
		openssl storeutl -noout -text -crls all.pem | grep -c 'Issuer: CN *= *Issuing' | grep -x "$1"
}

must "a web server" crl_server_start 8000
must "a corporate root" corp_new root "url=$web/root/crl.der"
must "an issuing CA" corp_new issuing by=root subject=/CN=Issuing
must "with partitions" corp_partition issuing "$web/0.crl"
must "east runs under it" corp_domain_new east issuing days=800 "cdp=$web/0.crl" --set outside.crl_interval_s=1
must "one request serves for every renewal" q root renew --csr renewal.csr "${phrase[@]}"

must "nine renewals are installed" renew 1 9
check "the CRLs of all ten chains are published" wait_for 10 partitions_are 10
must "the CA signs the first partition again" corp_partition issuing "$web/0.crl"
check "nodes still fetch it" wait_for 20 publishes east issuing

must "23 more are installed" renew 10 32
must "the CA signs a 33rd" sign 33
check "it is refused" wait_for 30 fails_with 'limit of 32 earlier corporate chains.*try again at 2' \
	q root renew "${files[@]}"
sleep 30 # the next command gets one try
expect 0 "--force installs it, with a warning" 'Warning: .*no longer see a revocation of the corporate chain' \
	q root renew "${files[@]}" --force
check "the CRLs of 33 chains are published" wait_for 10 partitions_are 33
must "the log is saved" wait_for 30 q snapshot save saved
check "and verifies" q log verify --all saved --root admin/root.pem
finish
