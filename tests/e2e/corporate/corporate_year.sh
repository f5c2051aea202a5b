#!/bin/bash
# A corporate CA publishes a CRL every week, and signs our certificate once more.
# Nobody does anything else, and peers that trust only the corporate root accept
# every certificate.  Then the CRLs stop.  All processes share one clock.
# $WEEKS: how many (5); `make years` runs 53.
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
WEEKS=${WEEKS:-5} PASSED_S=0 RENEWALS=0 VERIFIED=0 web=http://$NET.201:8000

must "a clock that can be set" clock_make
must "a web server" crl_server_start 8000
must "a corporate root" corp_new root "url=$web/root/crl.der"
must "whose CRL lasts two years" corp_crl root days=730
must "an issuing CA" corp_new issuing by=root "url=$web/issuing/crl.der"
must "whose CRL lasts ten days" corp_crl issuing days=10
must "east runs under it, with a certificate that ends too soon" \
	corp_domain_new east issuing "days=$((WEEKS * 7 * 3 / 4))"
must "west joins, and fetches nothing" node_join west --set outside.crl_interval_s=0
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart --ttl $(((WEEKS + 3) * 7 * 86400)))

hours_pass() { # hours
	PASSED_S=$((PASSED_S + $1 * 3600))
	clock_set "$PASSED_S"
}
own_crls_renewed() {
	[ "$(metric west crl_age_seconds_max)" -lt 86400 ]
}
both_issue() {
	local n
	for n in east west; do
		wait_for 20 request "$T/leaf-$n" "$tok" --server "$(at "$n")" || return
	done
	wait_for 20 own_crls_renewed
}
all_verify() {
	both_issue && corporate_verify "$T/leaf-east" west && corporate_verify "$T/leaf-west" east &&
		VERIFIED=$((VERIFIED + 1))
}

# The CRL appears a minute before the clock jumps to it, as nodes poll.
week_passes() {
	hours_pass 84 && all_verify && hours_pass 83 && all_verify && corp_crl issuing days=10 &&
		hours_pass 1 && wait_for 20 publishes west issuing && all_verify &&
		alarm_over west 'corporate CRL' || return
	! alarms west 'subordinate certificate of Mesh CA expires.*root renew' ||
		{ corp_renew issuing && RENEWALS=$((RENEWALS + 1)); }
}

for ((week = 1; week <= WEEKS; week++)); do
	week_passes >"$T/week" 2>&1 || { not_ok "week $week passes" "$(tail -n 20 "$T/week")" && finish; }
done
same "in $WEEKS weeks, peers accept every certificate" $((3 * WEEKS)) "$VERIFIED"
same "an alarm asked for one renewal" 1 "$RENEWALS"
check "and none is left" wait_for 20 prints_no ALARM q status

hours_pass 96
must "four days pass without a new CRL" both_issue
check "that is no alarm yet" gauge_is west corporate_crls_due 0
hours_pass 96
must "four more" all_verify
check "now it is, with two days left" alarms west 'corporate CRL of Example issuing CA expires in .*crl upload'
check "and a metric" gauge_is west corporate_crls_due 1
hours_pass 72
must "it expires, and nodes still issue" both_issue
expect 2 "but peers refuse" 'CRL has expired' corporate_verify "$T/leaf-east" west
check "as the alarm says" alarms west 'corporate CRL of Example issuing CA expired'
transcript_soon status-corporate-crl-expired 0 status
corp_crl issuing days=10 && hours_pass 1
check "a new CRL ends that by itself" wait_for 20 publishes west issuing
check "for peers" all_verify
check "and for the alarm" alarm_over west 'corporate CRL'
finish
