#!/bin/bash
# Large and delta CRLs that operators upload, and the changes of trust that they forbid.
# No node fetches.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit
phrase=(--passphrase-file "$T/passphrase") crl=corp/issuing/crl.der

delta() { # certificate reason
	corp_delta issuing "$@" && q crl upload delta.pem
}
shrink() {
	sed -i '/CN=other$/d' corp/issuing/index && corp_crl issuing && q crl upload "$crl"
}
anchor() {
	q_all root renew --anchor corporate "${phrase[@]}"
}
# Through a relay to east that, in mid-request, stalls for longer than an ordinary request may take,
# or hangs up.  The command is stopped meanwhile, so that it gets the FIN and the RST together.
upload_badly() { # stall|cut
	python3 - "$1" "${ADDR[east]}" "$crl" <<'P'
import select, signal, socket, subprocess, sys, time
how, host, crl = sys.argv[1:]
listener = socket.create_server((host, 0))
listener.settimeout(30)
command = subprocess.Popen(["quorate", "crl", "upload", crl, "--server", "%s:%d" % listener.getsockname()])
with listener.accept()[0] as client, socket.create_connection((host, 8444)) as node:
    sent = 0
    while data := (s := select.select([client, node], [], [])[0][0]).recv(4096):
        (node if s is client else client).sendall(data)
        sent += len(data)
        if sent > 50000 and how == "cut":
            command.send_signal(signal.SIGSTOP)
            client.shutdown(socket.SHUT_WR)
            break
        if sent > 50000 and how == "stall":
            time.sleep(11)
            how = "relay"
command.send_signal(signal.SIGCONT)
sys.exit(command.wait())
P
}

must "a clock" clock_make
must "a corporate root" corp_new root
must "an issuing CA" corp_new issuing by=root
corp_crl_extensions issuing 'freshestCRL = URI:ldap:///CN=Issuing' && corp_crl issuing
expect 0 "init takes a URL with a space, and warns of ldap" 'delta CRL of .* has no HTTP URL' \
	corp_domain_init east issuing "cdp=http://$NET.201/Issuing CA.crl" --anchor own --set outside.crl_interval_s=0
node_start east
must "east runs" node_wait east
must "west joins" node_join west --set outside.crl_interval_s=0
expect 0 "status says that nobody reads the delta CRL" 'cannot follow the delta CRL' q status

# ---- A change of anchor ----

must "a delta CRL puts us on hold" delta mesh.pem certificateHold
expect 1 "the corporate anchor is refused" 'has revoked .certificateHold. in a large or delta CRL' anchor
cp delta.pem old.pem
must "the CRL outgrows the limit" corp_others_revoked issuing 1 9000
must "and lifts the hold" q crl upload "$crl"
same "the older CRL revokes nothing" false "$(q crl upload old.pem -o json | jq '.[0].revokes_us')"
expect 1 "the corporate anchor is still refused" 'the newest is above the size limit' anchor
must "the CRL shrinks" shrink
check "now it is taken" anchor

# ---- Large uploads ----

must "another hold" delta mesh.pem certificateHold
must "a large CRL without it" corp_others_revoked issuing 1 9000
expect 1 "is of no use to proxies" 'lifted hold.*the limit is 262144' q crl upload "$crl"
check "but lifts the hold on east" wait_for 10 alarm_over east revoked
check "and on west" wait_for 10 alarm_over west revoked
must "a CRL of two megabytes" corp_others_revoked issuing 9001 40000
expect 1 "is read over a slow link" 'was checked for a revocation' upload_badly stall
expect 1 "a broken link is an error, and no SIGPIPE" 'no node answers' upload_badly cut
must "a CRL of 32 megabytes" corp_others_revoked issuing 40001 660000
expect 1 "is not sent" 'the limit for an upload is 30 MiB' q crl upload "$crl"
must "the CRL shrinks" shrink

# ---- The next root ----

must "certificates are short-lived" q_all policy set --ttl-default 60s --ttl-max 60s
must "a request" q root rotate --subject CN=Next --csr next.csr "${phrase[@]}"
must "is signed" corp_answer issuing next
must "step 1" q_all root rotate --chain next-chain.pem --crl next-crls.pem "${phrase[@]}"
must "a second administrator" q operator add bob --role admin --new "$T/bob"
must "signs every change" q_all policy set --admin-signatures 2
clock_set 100000
must "step 2 is approved" wait_for 40 asks_and_signs step2.pem root rotate "${phrase[@]}"
must "a delta CRL revokes the next root" delta next.pem keyCompromise
expect 1 "step 2 is refused" 'has revoked .keyCompromise.' q root rotate "${phrase[@]}"
expect 1 "and so is the approved request" 'has revoked .keyCompromise.' q submit step2.pem
must "the base CRL revokes it too" corp_revoke issuing next.pem
must "and is logged" q crl upload "$crl"
expect 1 "that it failed as the next root is no excuse" 'certificate of "CN=Next" is revoked' q submit step2.pem
finish
