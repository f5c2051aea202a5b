#!/bin/bash
# Corporate CRLs reach every node with no operator, also without a quorum; bad
# ones do not; and a revocation stops issuance until operators repair it.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
world_new
web=http://$NET.201:8000 phrase=(--passphrase-file "$T/passphrase")

issues() { # node
	request "$T/leaf" "$tok" --server "$(at "$1")"
}
fault() { # words for crl_server.py; none: it is over
	if [ $# -eq 0 ]; then rm "$T/corp/issuing/crl.der.fault"; else
		echo "$*" >"$T/fault" && mv "$T/fault" "$T/corp/issuing/crl.der.fault"
	fi
}
logs() { # node pattern
	grep -E -- "$2" "$T/log/$1"
}
hold() {
	corp_ca issuing -revoke "$T/mesh.pem" -crl_hold holdInstructionReject && corp_crl issuing
}
lift() {
	sed -i 's/^R\(\t[^\t]*\t\)[^\t]*/V\1/' "$T/corp/issuing/index" && corp_crl issuing
}

# East reaches the web server through a proxy; west's proxy does not exist.  The
# root's CRL is behind a redirect to https, and has a space in its URL.
csr "$T/web" /CN=web "IP:$NET.201" -x509 && cat "$T/web/"{csr,key}.pem >"$T/web/both.pem"
must "a web server" crl_server_start 8000
must "with https" crl_server_start 8001 "$T/web/both.pem"
must "and a proxy" crl_server_start 8002
must "a corporate root" corp_new root key=rsa2048 pss=yes "url=$web/Root CA.crl"
echo "redirect https://$NET.201:8001/root/crl.pem" >"$T/corp/Root CA.crl.fault"
must "an issuing CA" corp_new issuing by=root "url=ldap:///CN=Issuing,URI:$web/issuing/crl.der"
expect 1 "a proxy must be an http URL" 'crl_proxy must be http://HOST:PORT' \
	domain_init east --set outside.crl_proxy=proxy:3128
must "east runs under it" corp_domain_new east issuing --set outside.crl_interval_s=1 \
	--set "outside.crl_proxy=http://$NET.201:8002" --set "outside.roots=$T/web/csr.pem"
must "west joins" node_join west --set outside.crl_interval_s=1 \
	--set "outside.crl_proxy=http://$NET.201:8003" --set "publish.dir=$T/published" \
	--set "audit.file=$T/audit/events"
must "east's tokens are taken" cluster_keys east
must "nodes may issue offline" q_all policy set --offline-window 72h
tok=$(token east shop cart)

# ---- Fetching ----

cp "$T/corp/issuing/crl.der" "$T/first.der"
corp_crl root days=365 && corp_crl issuing
check "west gets the issuing CA's new CRL from east" wait_for 20 publishes west issuing
check "and the root's, which came over https after a redirect" wait_for 20 publishes west root
check "its files have it" wait_for 10 has_crl "$T/published/ca-crl.pem" root
check "the proxy was asked" grep -Fx "$web/Root%20CA.crl" "$T/log/web-8002"
check "the ldap URL is skipped, with a message" logs east 'corporate_crl_url_skipped url=ldap:'
check "west logs that it cannot fetch" logs west "corporate_crl_failed .*proxy $NET.201:8003"
check "status lists the chain and its CRLs" status_of west '[.ends[] | select(.what | test("corporate|subordinate")) | .name] ==
	["Mesh CA", "Example issuing CA", "Example issuing CA", "Example root CA", "Example root CA"]'
check "the audit log has the CRL" wait_for 10 event_in "$T/audit/events" corporate_crl '.ca == "Example issuing CA"'

cp "$T/corp/root/crl.der" "$T/corp/other.der"
while IFS='|' read -r how why; do
	fault "$how"
	check "a server's \"$how\" is logged with its cause" wait_for 10 logs east "corporate_crl_failed .*$why"
done <<END
503|HTTP 503
html|the response
huge|too long
redirect crl.der|more than 5 redirects
redirect file:///crl|only http and https
redirect /other.der|issued by another CA
END
check "that is an alarm, once no node can fetch" wait_for 20 alarms east 'no node can fetch the CRL of "Example issuing CA"'
check "and a metric" gauge_is east corporate_crl_fetch_failing 1
check "the last good CRL stays" publishes east issuing
fault
check "the alarm ends" wait_for 10 alarm_over east fetch
check "also on west, which still cannot" wait_for 10 alarm_over west fetch

# ---- Uploading ----

fault 404
corp_crl issuing
expect 0 "an operator uploads a CRL" 'Example issuing CA, valid until .*, is in the log' \
	q crl upload "$T/corp/issuing/crl.der"
check "all nodes have it" publishes west issuing
expect 0 "again, as PEM" 'was in the log already' q crl upload "$T/corp/issuing/crl.pem"
expect 1 "an older one is refused" 'first.der.*not newer than the current one' q crl upload "$T/first.der"
expect 1 "so is a certificate" 'mesh.pem.*no CRL' q crl upload "$T/mesh.pem"
corp_new stranger
expect 1 "and another CA's CRL" 'not issued by a corporate CA above' q crl upload "$T/corp/stranger/crl.der"
corp_crl issuing from=1
expect 1 "and one from the future" 'not valid before' q crl upload "$T/corp/issuing/crl.der"
corp_crl issuing from=-2 days=1
expect 1 "and an expired one" 'expired at' q crl upload "$T/corp/issuing/crl.der"
corp_others_revoked issuing 1 5000
expect 0 "one near the size limit is taken" 'is in the log' q crl upload "$T/corp/issuing/crl.pem"
check "by all nodes" wait_for 10 has_crl "$T/published/ca-crl.pem" issuing
corp_others_revoked issuing 5001 5500
expect 1 "a larger one is not" 'the limit is 262144' q crl upload "$T/corp/issuing/crl.pem"
sed -i '/CN=other$/d' "$T/corp/issuing/index" && corp_crl issuing
fault

# ---- A hold, and a revocation ----

must "the corporate CA puts us on hold" hold
check "west stops issuing, and tells the client why" wait_for 20 fails_with 'corporate CA has revoked.*certificateHold' issues west
check "status says what to do" alarms west 'revoked "Mesh CA".*nothing is issued.*lift the hold'
check "the log says so" wait_for 5 logs west 'corporate_revoked certificate="Mesh CA".*issuance=stopped'
check "and the metrics" wait_for 5 gauge_is west corporate_revoked 1
check "the node stays ready, so that operators and Envoys reach it" node_ready west
must "the hold is lifted" lift
check "issuance resumes" wait_for 20 issues west
check "and the certificate verifies" corporate_verify "$T/leaf" west

must "the corporate CA revokes us" corp_revoke issuing "$T/mesh.pem"
check "east stops issuing" wait_for 20 fails_with 'corporate CA has revoked.*cACompromise' request "$T/none" "$tok" --server "$(at east)"
hierarchy_marks() { # node role: only that certificate is revoked
	https "$1" /v1/hierarchy --cert "$T/admin/operator.pem" --key "$T/admin/operator.key" |
		holds "[.roots[] | select(.revoked).role] == [\"$2\"]"
}
check "the web UI's hierarchy marks the certificate" wait_for 10 hierarchy_marks east subordinate
expect 2 "peers refuse what was issued" 'certificate revoked' corporate_verify "$T/leaf" east
check "a new node still gets its API certificate" node_join south --witness
must "and leaves" q member remove south
node_kill south
expect 0 "operators make their own root the anchor, and are told what passes again" 'corporate CA has cut off.*passes again' \
	q_all root renew --anchor own "${phrase[@]}"
check "then issuance continues" issues west
check "with an alarm" alarms west 'revoked "Mesh CA".*issuance continues'
check "they install a new certificate" corp_renew issuing
must "and go back" q_all root renew --anchor corporate --force "${phrase[@]}"
check "issuance resumes" wait_for 20 issues east
check "under the corporate root" corporate_verify "$T/leaf" east
check "and the alarm is over" alarm_over east revoked

# ---- Without a quorum ----

node_kill west
must "east goes offline" wait_for 30 status_of east '.offline.since != null'
corp_crl issuing
check "it publishes a CRL that it fetched" wait_for 20 publishes east issuing
check "and issues" wait_for 10 issues east
fault 404
must "the root revokes the issuing CA" corp_revoke root "$T/corp/issuing/cert.pem" days=365
check "east stops issuing offline" wait_for 20 fails_with 'revoked a CA above' issues east
corp_crl issuing
expect 0 "an upload says that the log lacks it" "$(at east) publishes it now, without a quorum" \
	q crl upload "$T/corp/issuing/crl.der"
echo silent >"$T/corp/Root CA.crl.fault"
node_kill east && node_start east
must "east restarts, and cannot fetch" wait_for 30 status_of east '.offline.since != null'
check "it still has the uploaded CRL" publishes east issuing
check "and still refuses" fails_with 'revoked a CA above' issues east
node_start west
check "with a quorum, west gets the root's CRL" wait_for 30 publishes west root
check "and the issuing CA's" wait_for 20 publishes west issuing
check "the certificates from before the revocation are logged" wait_for 20 status_of east '.offline.journal_bytes == 0'

# ---- Rotating out of it ----

must "the company has another issuing CA" corp_new second by=root
must "operators ask it for a new root" q root rotate --subject 'CN=Next Mesh CA' --csr "$T/next.csr" "${phrase[@]}"
must "it answers" corp_answer second next
must "step 1" q root rotate --chain "$T/next-chain.pem" --crl "$T/next-crls.pem" "${phrase[@]}"
check "nodes publish that CA's CRL too" wait_for 10 publishes west second
must "step 2, without waiting" q root rotate --force "${phrase[@]}"
check "issuance resumes" wait_for 20 issues west
check "under the new chain" corporate_verify "$T/leaf" east
check "the alarm is only about the last root" alarms east 'revoked "Example issuing CA".*next or last root'
must "the log is saved" q snapshot save "$T/saved"
check "and verifies" q log verify --all "$T/saved" --root "$T/admin/root.pem"
check "a server that never answers does not keep a node from stopping" node_stop east
finish
