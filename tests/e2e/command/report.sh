#!/bin/bash
# What an auditor asks: cert list and audit with their filters and as CSV, and the report.
# The scripts for pruning, offline issuance and the like check the report in their own worlds.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/report.sh
. "$ROOT/tests/report.sh"
world_new
cd "$T" || exit 1

auditor() {
	q "$@" --identity carol
}

workloads() { # option of cert list...: in the log's order
	auditor cert list -o json "$@" |
		holds 'map(.uri | select(. != "") | split("/") | .[4] + "/" + .[6]) | join(" ")'
}

# As Python's strict reader understands it: a list of objects.
csv_json() {
	python3 -c 'import csv, io, json, sys
text = io.TextIOWrapper(sys.stdin.buffer, "utf-8-sig", newline="")
json.dump(list(csv.DictReader(text, strict=True)), sys.stdout)'
}

csv_holds() { # jq-expression command...
	auditor "${@:2}" -o csv | csv_json | holds "$1"
}

api() { # path
	https east "/v1/$1" --cert carol/operator.pem --key carol/operator.key
}

must "a trust domain" domain_new east
must "east has token keys" cluster_keys east
must "an auditor" q operator add carol --new carol --role auditor
must "a revoker" q operator add bob --new bob --role revoker
must "pay/api" request api "$(token east pay api)"
must "pay/db, for ten minutes" request db "$(token east pay db)" --ttl 10m
middle=$(now_ms)
must "shop/api" request shop "$(token east shop api)"
must "shop/cart" request cart "$(token east shop cart)"
cart=$(serial_of cart/chain.pem)
must "bob revokes the last" q revoke "$cart" --reason keyCompromise --identity bob
csr other '/CN==1\+1;=cmd|<script>Müller' '' -x509 -utf8
must "a stranger's name is imported" q cert import other/csr.pem --source '=<b>"x"'

# ---- cert list ----

same "a namespace" 'pay/api pay/db' "$(workloads --namespace pay)"
same "an account" 'pay/api shop/api' "$(workloads --account api)"
same "part of a name" 'shop/cart' "$(workloads --search CAR)"
same "what expires soon" 'pay/db' "$(workloads --expiring 1h)"
same "what is revoked needs no renewal" 'shop/api' "$(workloads --expiring 2d --namespace shop)"
same "what is revoked" 'shop/cart' "$(workloads --revoked)"
same "until a time" 'pay/api pay/db' "$(workloads --until "$middle")"
same "also oldest first" 'pay/db' "$(workloads --until "$middle" --after 0 --expiring 1h)"
same "a day includes all of it" 'shop/api' \
	"$(workloads --since "$middle" --until "$(date -u +%F)" --account api)"
expect 0 "the list says who revoked" 'shop/cart .* bob +keyCompromise' auditor cert list --revoked
expect 0 "and what it lacks" 'leave this list after they expire' auditor cert list --revoked
expect 0 "cert show says it too" '^revoked by +bob' auditor cert show "$cart"
expect 2 "a period cannot end before it begins" 'is before --since' q cert list --since 1h --until 2h
expect 2 "filters cannot contradict" 'contradicts' q cert list --revoked --state valid
expect 2 "an account has no namespace" 'give that with --namespace' q cert list --account pay/api
expect 2 "other commands have no CSV" 'expected table or json' q issuer list -o csv

check "CSV has every certificate, newest first" csv_holds \
	"length == 5 and (.[0] | [.serial, .state, .revoked_by] == [\"0x${cart,,}\", \"revoked\", \"bob\"])" cert list
expect 0 "its serial is one that commands take" 'shop/sa/cart' auditor cert show "0x$cart"
check "no match leaves the header" csv_holds 'length == 0' cert list --namespace none
check "--limit applies to it" csv_holds 'length == 2' cert list --limit 2
check "no cell is a formula, and UTF-8 stays" csv_holds \
	'.[0] | .imported_from == "\u0027=<b>\"x\"" and (.subject | test(";\u0027=cmd.*Müller"))' \
	cert list --include-imported
check "the console gets the same CSV" cmp <(auditor cert list --include-imported -o csv) \
	<(api 'certs?cursor=start&origin=all&csv=1' | jq -j '.csv_header + .csv')

# ---- audit ----

check "audit ends where it is told" csv_holds 'last | .kind == "operator" and .name == "bob"' \
	audit --until "$middle"
check "and begins" csv_holds 'map(.kind) == ["certificate", "import"] and .[0].by == "bob"' audit --since "$middle"
alike "the console's trail has the same rows" "$(auditor audit -o json | holds reverse)" \
	"$(api 'trail?cursor=start' | holds .acts)"
same "in pages" certificate \
	"$(api "trail?limit=1&cursor=$(api 'trail?limit=1' | holds .cursor)" | holds '.acts[].kind')"

# ---- report ----

# Runs that block of the report as a reader would, in a directory that has only root.pem at first.
follow() { # report id
	mkdir -p reader && cp admin/root.pem reader &&
		python3 -c 'import html, re, sys
print(html.unescape(re.search(f"<pre id=\"{sys.argv[1]}\">(.*?)</pre>", sys.stdin.read(), re.S)[1]))' \
			"$2" <"$1" >reader/commands && (cd reader && QUORATE_IDENTITY=$T/carol bash -e commands)
}

figures() { # report
	report_text "$1" | sed -n '/^1\. CA/,/^6\. Completeness/p' |
		sed '/as the nodes declare$/,/^This table is not from the log/d'
}

must "another cluster" q cluster add west
must "with its keys" cluster_keys west
must "west/pay" request far "$(token west pay api)" --cluster west --type rsa2048
must "a profile" q profile set web --door vault --dns '*.shop.example' --account shop/cart
must "pay is revoked everywhere, and blocked" q revoke --namespace pay --block --comment '<script>T-1</script>'
changed=$(now_ms)
must "the policy changes" q policy set --ttl-default 2h --key-copies yes --recovery-cluster east

expect 0 "an auditor writes the report" 'issued: 6; revoked: 4' auditor report --since 1h --until today
expect 1 "an earlier one is kept" 'already exists' auditor report
same "nothing else is left" report.html "$(echo report.html*)"
report_text report.html >report.txt
while IFS='#' read -r claim pattern; do
	expect 0 "it has $claim" "$pattern" cat report.txt
done <<'END'
the root#^Root \(trust anchor\) \| Operators \| ECDSA P-256 \|
the issuer and its holder#^east \| active \|.*\| The signer of node 1, in cluster east$
what it cannot know of keys#Whether a private key really is where it was declared
the leaves' algorithms#^Keys of certificates issued in the period \| RSA-2048 \| 1$
the policy#^Default lifetime of a certificate \| 2h$
that key copies are on#^Nodes keep sealed copies of each other's issuer keys \| yes$
the recovery cluster#^Cluster that may recover alone without --force \| east$
a profile#^web \|.*\*.shop.example
a block#^namespace \|.*\| pay$
an operator with the count of actions#^bob \| revoker \|.*\| 1 \| [0-9a-f]{64}$
an action with its comment#\| admin \|.*namespace pay.*<script>T-1</script>
one cluster's counts#^east \| 4 \| 0 \| 0 \| 3 \| 24h$
the other's#^west \| 1 \| 0 \| 0 \| 1 \| 24h$
the reasons#^keyCompromise \| 1$
the log's completeness#None is missing or changed
that the period is cut to the log#The log ends at .*, before the end of the period
END
check "no text became markup, and nothing is fetched" no_match -iE '<(script|b>|img|link)|src=|href="[^#]|url\(' report.html
sed -E '/id="verify"/{n;n;s/$/0/}' report.html >forged.html
expect 1 "its command refuses a changed checkpoint" 'checkpoint.txt' follow forged.html verify
rm -r reader
expect 0 "and verifies the real one" 'The log is complete up to' follow report.html verify
must "its other command writes it again, without a node" follow report.html repeat
alike "with the same content" "$(figures report.html)" "$(figures reader/again.html)"

check "a report is of the end of its period" report_says '^Default lifetime of a certificate \| 24h$' --until "$changed"
check "and counts what happened in it" report_says '^east \| 2 \| 0 \| 0 \| 3 \|' --since "$middle"
check "and nothing later" report_says '^Total \| 3 \| 0 \| 0 \| 0 \|' --until "$middle"
expect 1 "a period outside the log is refused" 'no part of that period' q report --until 2020-01-01 --out none.html
expect 1 "so is another root's log" 'root' q report --snapshot reader/log.snapshot --root other/csr.pem --out none.html
flip reader/log.snapshot "$(grep -abo ns/shop/sa/cart reader/log.snapshot | sed 's/:.*//;q')"
expect 1 "and a changed log" 'log.snapshot: ' q report --snapshot reader/log.snapshot --root admin/root.pem --out none.html
check "none of which leaves a report" test ! -e none.html

finish
