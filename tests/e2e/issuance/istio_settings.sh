#!/bin/bash
# Settings that the log accepts, but with which a part of Istio stops working:
# the command warns, and a node that serves ztunnels raises an alarm.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1

said() { # argument of quorate...
	q "$@" 2>&1
}
import() { # file [option...]
	said root import "$@" --passphrase-file "$T/passphrase"
}
# NAME.crl is of version 1, unless the CA has a number for it.
crl_new() { # name [line of configuration]
	printf '[ca]\ndefault_ca=c\n[c]\ndatabase=%s.index\ndefault_md=sha256\n%s\n' "$1" "${2-}" >"$1.cnf" &&
		openssl ca -config "$1.cnf" -cert "$1.pem" -keyfile "$1.key" -gencrl -crldays 9 -out "$1.crl" &&
		cat "$1.pem" "$1.crl" >"$1.both"
}
# It has revoked the serial C0FFEE.
ca_new() { # name
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=$1" \
		-keyout "$1.key" -out "$1.pem" &&
		printf 'R\t491231000000Z\t200101000000Z\tC0FFEE\tunknown\t/CN=gone\n' >"$1.index" &&
		echo 01 >"$1.number" && crl_new "$1"
}
published_are() { # number of CRLs that list C0FFEE, of which none is of version 1
	openssl storeutl -noout -text -crls published/ca-crl.pem >crls.txt &&
		no_match 'Version 1 ' crls.txt && [ "$(grep -c 'Serial Number: C0FFEE' crls.txt)" = "$1" ]
}

mkdir published
must "a node that serves ztunnels" domain_new east --level 6 \
	--set kubernetes.node_agents=istio-system/ztunnel --set publish.dir="$T/published"
must "and one that does not" node_join west

# ---- Imported CRLs ----

must "a CA has a version 1 CRL" ca_new first
expect 0 "importing it warns" 'Warning: .*CN=first.*version 1.*ztunnel' import first.both
check "the node that serves ztunnels has an alarm" wait_for 5 alarms east 'ztunnel.*CN=first.*version 1'
check "the other has none" alarm_over west ztunnel
must "the CA issues a version 2 CRL without a number" crl_new first $'crl_extensions=x\n[x]\nauthorityKeyIdentifier=keyid:always'
expect 0 "importing it warns of later ztunnels" 'Warning: .*CN=first has no CRL number.*rustls-webpki 0.104' import first.both
check "and so does the node" wait_for 5 status_of east 'any(.warnings[]; test("CN=first has no CRL number"))'
must "the CA issues a version 2 CRL" crl_new first crlnumber=first.number
check "importing that does not warn" prints_no Warning import first.both
check "it replaces the other" wait_for 5 published_are 1
check "and the alarm ends" wait_for 5 alarm_over east ztunnel

must "another CA has a version 1 CRL" ca_new second
check "with the CA's key, importing it does not warn" prints_no Warning import second.both --ca-key second.key
check "it is published as version 2, with its revocation" wait_for 5 published_are 2

# ---- Lifetimes ----

# ztunnel renews halfway between notBefore and notAfter.
halfway_is_after() { # certificate, Unix time
	local from to
	from=$(date -d "$(openssl x509 -in "$1" -noout -startdate | cut -d= -f2)" +%s) &&
		to=$(date -d "$(openssl x509 -in "$1" -noout -enddate | cut -d= -f2)" +%s) &&
		[ $(((from + to) / 2)) -ge "$2" ]
}
must "the cluster has keys" cluster_keys east
for seconds in 60 120; do
	must "certificates are valid for $seconds s" q policy set --ttl-default "$seconds" --ttl-max "$seconds"
	asked_at=$(date +%s)
	must "a workload gets one" request short "$(token east shop cart)"
	check "it is not due for a quarter of that time" halfway_is_after short/chain.pem $((asked_at + seconds / 4))
done

# ---- The profile istiod ----

expect 0 "a wildcard that covers none of istiod's names warns" "Warning: .*none of istiod's names" \
	said profile set istiod --account istio-system/istiod --dns '*.example.com'
expect 0 "so does a revision without its name" 'Warning: .*istiod-canary\.istio-system\.svc' \
	said profile set istiod --account istio-system/istiod,istio-system/istiod-canary --dns istiod.istio-system.svc
check "a wildcard for the namespace covers both" prints_no Warning q profile set istiod --dns '*.istio-system.svc'
printf 'profiles:\n  istiod: {dns: "*.example.com"}\n' >istiod.yaml
expect 0 "apply warns too" "Warning: .*none of istiod's names" said apply -f istiod.yaml --dry-run
check "other profiles get no such warning" prints_no Warning \
	q profile set cart --account shop/cart --dns '*.example.com'
finish
