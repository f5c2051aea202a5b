#!/bin/bash
# The web UI in a real browser: the search, each view at desktop and phone
# widths, and what it says when nodes fail.
#
# SHOTS=FOLDER keeps its pictures there: those of docs/ are made so.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"

program=$(command -v chromium || command -v google-chrome) || {
	echo "skip page: needs chromium"
	exit 0
}
command -v python3 >/dev/null || { echo "skip page: needs python3"; exit 0; }

browser() { # what tests/e2e/page.py takes
	local said
	printf '%s\n' "${*//$'\n'/ }" >&"${BROWSER[1]}"
	read -r -t 30 said <&"${BROWSER[0]}" && echo "$said" && [ "${said:0:3}" != "no " ]
}

# The text is on the page within ten seconds.
shows() { # text
	browser until "document.body.innerText.includes($(jq -n --arg t "$1" '$t'))"
}

matches() { # regular expression
	browser until "/$1/s.test(document.body.innerText)"
}

link() { # node
	q page --server "$(at "$1")" 2>/dev/null
}

# What Chromium takes for a key that it is to trust.
key_of() { # node
	openssl s_client -connect "$(at "$1")" </dev/null 2>/dev/null |
		openssl x509 -pubkey -noout | openssl pkey -pubin -outform DER |
		openssl dgst -sha256 -binary | base64
}

get() { # folder account [namespace [cluster]]
	request "$T/$1" "$(token "${4:-east}" "${3:-shop}" "$2" --pod "$2-7d9f")" --server "$(at "${4:-east}")"
}

# Goes to a view as a link does, and waits until it has loaded.
visit() { # path
	browser until "new Promise(done => { addEventListener('hashchange', () => done(true), {once: true});
		location.hash === '#/$1' ? dispatchEvent(new Event('hashchange')) : location.hash = '#/$1' })" >/dev/null &&
		browser until "!document.querySelector('[aria-busy=true]')"
}

search() { # text
	browser until "document.activeElement.blur() ?? true" >/dev/null && browser keys "/$1\n" >/dev/null &&
		browser until "new URLSearchParams(location.hash.split('?')[1]).get('q') === '$1'"
}

# The view's tables have exactly so many rows, and each matches.
lists() { # count pattern
	browser until "!document.querySelector('[aria-busy=true], .failure') &&
		(rows => rows.length === $1 && rows.every(row => /$2/s.test(row.innerText)))(
		[...document.querySelectorAll('main tbody tr')])"
}

filter() { # name value
	browser until "(document.querySelector('.filters [name=$1]').value = '$2') || true" >/dev/null &&
		browser click '.filters [name=apply]'
}

# Nothing is clipped, faint or unnamed: on phones, a tablet and a desktop, in light and dark.
looks_right() { # name of its pictures
	local size flaws=
	for size in '320 640 light' '390 844 dark' '800 900 dark' '1200 860 light'; do
		browser size "$size" >/dev/null && flaws=$(browser flaws)
		[ "$SHOTS" = "$T" ] || browser whole "$SHOTS/$1-${size%% *}.png" >/dev/null
		[ "$flaws" = '[]' ] || { echo "at $size: $flaws" && return 1; }
	done
}

SHOTS=${SHOTS:-}
world_new
SHOTS=${SHOTS:-$T}
must "a trust domain in east" domain_new east --set "publish.dir=$T/mount/east"
for n in west south; do
	must "$n joins" node_join "$n" --set "publish.dir=$T/mount/$n"
done
must "east's tokens are known" cluster_keys east
must "and west's" cluster_keys west
for a in cart checkout stock; do
	must "$a has a certificate" get "$a" "$a"
done
for a in api ledger cards refunds; do
	must "pay/$a has one" get "$a" "$a" pay
done
must "pay/api has one in west" get api-west api pay west
must "and so has a namespace that begins like it" get payroll web payroll
must "an auditor is registered" q operator add ines --new "$T/ines" --role auditor
coproc BROWSER { python3 "$ROOT/tests/e2e/page.py" "$program" "$(key_of east)" 2>"$T/log/browser"; }
browser size 1200 860 light >/dev/null

# ---- Who may see it -----------------------------------------------------------

must "the page opens" browser open "https://$(at east)/"
check "a stranger is told how to enter" shows "quorate page --server $(at east)"
check "the sign-in looks right" looks_right sign-in
mkdir "$T/desktop"
printf '#!/bin/sh\ncp "$1" "%s/opened"\n' "$T" >"$T/desktop/xdg-open"
chmod +x "$T/desktop/xdg-open"
used=$(DISPLAY=:7 PATH=$T/desktop:$PATH link east)
check "where there is a desktop, it opens the link" wait_for 5 \
	grep -qF "url=$used\"" "$T/opened"
same "by a file that only its owner reads" 600 "$(stat -c %a "$T/admin/page.html")"
browser open "$used" >/dev/null
must "the link lets an operator in" shows "All is well"
check "the link is gone from the address" browser until "location.hash === ''"
browser open "$used" >/dev/null
check "the link is good once, and the visit goes on" shows "All is well"
# All that follows is what the least role sees.
browser open "$(QUORATE_IDENTITY=$T/ines link east)" >/dev/null
# By the page's own clock, which begins when its address is entered.
echo "# first view: $(browser until \
	"document.body.innerText.includes('All is well') && Math.round(performance.now())") ms"

# ---- All is well ----------------------------------------------------------------

check "who leads" browser until "/$(leader east).*\\s+✓\\sissuing\\s+leader/.test(document.body.innerText)"
check "and the feature level" shows "feature level $NEWEST_LEVEL"
check "round trips of all three links" browser until "document.querySelectorAll('.map .rtt').length === 3"
check "the chart has what all nodes issued before the page was opened" browser until \
	"parseInt(document.querySelector('.key.issued').innerText) >= 9 && document.querySelectorAll('.chart g').length === 61"
check "the overview looks right" looks_right overview
browser keys '\t\n' >/dev/null
check "the first Tab stop skips to the content" browser until "document.activeElement.id === 'main'"
browser click 'nav [href="#/certificates"]' >/dev/null
check "what was issued" shows "ns/shop/sa/cart"
get late late >/dev/null
check "a new certificate comes up by itself" shows "ns/shop/sa/late"

# ---- The search -----------------------------------------------------------------

serial=$(serial_of "$T/cart/chain.pem")
while read -r text count pattern; do
	search "$text" >/dev/null
	check "$text finds $count" lists "$count" "$pattern"
done <<EOF
shop/cart 1 sa.cart
$(identity pay api) 2 pay.sa.api
cart-7d9f 1 sa.cart
ledg 1 sa.ledger
${serial:0:8} 1 sa.cart
(0x$serial) 1 sa.cart
$(sed 's/../&:/g; s/:$//' <<<"${serial^^}") 1 sa.cart
pay 5 ns.pay.sa
EOF
check "the results look right" looks_right search
browser until "document.querySelector('tbody a').style = 'display: inline-block; width: 99rem; color: #bbb'" >/dev/null
expect 0 "a flaw would be noticed" 'clipped: table .*faint: a ' browser flaws
browser until "document.querySelector('tbody a').removeAttribute('style') ?? true" >/dev/null
browser shot "$SHOTS/web-ui-search.png" >/dev/null
browser click 'a[href*="as=name"]' >/dev/null
check "the same word as part of a name finds more" lists 6 ns.pay
browser until "history.back() ?? true" >/dev/null
check "Back returns to the namespace" lists 5 ns.pay.sa
filter cluster west >/dev/null
check "a filter narrows the search" lists 1 'pay.sa.api.*west'
check "and is in the URL" browser until "location.hash === '#/certificates?q=pay&cluster=west'"
while read -r query count pattern; do
	visit "certificates?$query" >/dev/null
	check "$query lists $count" lists "$count" "$pattern"
done <<EOF
namespace=pay&account=api 2 pay.sa.api
name=refund 1 sa.refunds
namespace=pay&issuer=west 1 pay.sa.api.*west
namespace=pay&state=valid&expires=7d 5 valid
namespace=pay&expires=1h 0 .
namespace=pay&state=expired 0 .
namespace=pay&until=2020-01-01T00:00 0 .
EOF
browser size 390 844 dark >/dev/null
visit 'certificates?q=pay' >/dev/null
check "on a phone the results are in sight" browser until "document.querySelector('tbody tr').getBoundingClientRect().bottom < 844"
browser size 1200 860 light >/dev/null
visit 'certificates?q=<i>nothing' >/dev/null
check "no match is explained, and the text stays text" shows "No certificate matches “<i>nothing”"
visit 'certificates?issuer=north' >/dev/null
check "a wrong filter is an error" shows 'There is no issuer "north"'

# As on a large log: the first answer is empty, and the next ones are short.
browser until "{ const real = fetch; let asked = 0; window.restore = () => window.fetch = real;
	window.fetch = async (url, how) => !url.startsWith('/v1/certs?namespace') ? real(url, how)
		: ++asked === 1 ? Response.json({certs: [], cursor: 'start'})
		: real(url.replace(/limit=[0-9]+/, 'limit=2'), await (asked === 3 ? new Promise(go => window.go = () => go(how)) : how));
	true }" >/dev/null
browser until "location.hash = '#/certificates?namespace=pay'" >/dev/null
check "matches are shown while the search goes on" matches 'The newest 2 certificates.*Searching'
browser until "go() ?? true" >/dev/null
check "and it reaches the end" lists 5 ns.pay.sa
browser until "Boolean(restore())" >/dev/null

must "a job gets many certificates" quorate-load --server "${ADDR[east]}:8443" --root "$T/admin/root.pem" \
	--token "$(token east bulk job)" --connections 1 --streams 8 --count 1030
visit 'certificates?q=bulk' >/dev/null
check "a long list has pages" lists 25 ns.bulk
first=$(browser until "[...document.querySelectorAll('tbody a')].map(a => a.hash)")
browser click '[rel=next]' >/dev/null
check "the next page has others" browser until \
	"[...document.querySelectorAll('tbody a')].filter(a => !$first.includes(a.hash)).length === 25"
must "the list is exported" browser download "$T/export.csv" '[name=export]'
q cert list --namespace bulk --limit 2000 -o csv >"$T/list.csv" 2>/dev/null
check "whole, and as the command writes it" cmp "$T/list.csv" "$T/export.csv"
same "which is more than one request's worth" 1031 "$(wc -l <"$T/export.csv")"

# ---- One certificate, and its revocation ----------------------------------------

search cart-7d9f >/dev/null
lists 1 sa.cart >/dev/null
browser until "document.querySelector('tbody a').focus() ?? true" >/dev/null
browser keys '\n' >/dev/null
check "who asked for it, and with which token" shows \
	"system:serviceaccount:shop:cart, with a service-account token of cluster east"
check "it has a URL" browser until "location.hash === '#/certificates/$serial'"
check "how to get its proof" shows "quorate log prove"
must "it is downloaded" browser download "$T/download.pem" 'main button'
same "as it was issued" "$(openssl x509 -in "$T/cart/chain.pem")" "$(cat "$T/download.pem")"
must "it is revoked" q revoke "$(identity shop cart)" --reason key-compromise --comment INC-4711 --wait=all
check "the open page says by whom" matches 'Revoked by\s+admin\s.*keyCompromise.*INC-4711'
check "and where it is refused" matches 'south: ✓\spublished'
check "and the proof, now that a head covers it" shows "entries signed by"
check "the certificate looks right" looks_right certificate
browser shot "$SHOTS/web-ui-certificate.png" >/dev/null
visit 'certificates?state=revoked' >/dev/null
check "it is the only revoked one" lists 1 'sa.cart.*revoked'
visit certificates/00000000deadbeef >/dev/null
check "an unknown serial is reported" shows "This node has no certificate “00000000deadbeef”"
expect 1 "it gets no other" 'identity is revoked' get again cart
visit '' >/dev/null
check "and that is counted" shows "1 refused"

csr "$T/imported" '/CN=<b>Mail<\/b>' DNS:mail.corp.example -x509 -set_serial 0x2a
must "another CA's certificate is imported" q cert import "$T/imported/csr.pem" --source ejbca
for what in mail.corp.example 2A; do
	search $what >/dev/null
	check "$what finds it, as imported" lists 1 'mail.corp.example.*valid.*imported from ejbca'
done
browser click 'tbody a' >/dev/null
check "its subject stays text" matches 'Subject.*<b.?>Mail'

# ---- The other views ------------------------------------------------------------

long=a-name-as-long-as-kubernetes-allows-for-a-namespace-0123456789x
must "a profile is set" q profile set web --door est --dns "*.$long.example"
must "a long name has a certificate" get long $long $long west
must "its namespace is blocked" q revoke --namespace $long --cluster west --block --comment '<b>INC-4712</b>'
must "a trust domain is federated" q_all federate add far.test --bundle "$T/admin/root.pem"
must "a node asks to join" node_ask north
while read -r path pattern; do
	visit "$path" >/dev/null
	check "$path has $pattern" matches "$pattern"
	check "and looks right" looks_right "${path//[^a-z-]/-}"
done <<EOF
hierarchy Current root\s+quorate.test root.*trust anchor.*east.*key on node 1.*west.*future issuers.*Federation with far.test.*not polled.*federated.json
keys root\s+current\s+file\s+declared.*No place is attested.*issuers\s+node 2 .west.\s+file\s+declared
blocks west.$long\s+namespace.*<b>INC-4712<.b>.*sa.cart\s+identity.*keyCompromise
certificates?namespace=$long sa.$long\s+✕\srevoked
profiles web.*est.*$long.example.*Policy.*sealed copies of each other.s issuer keys\s+no
operators admin.*ines\s+auditor
nodes north is waiting for approval.*quorate issuer approve north.*Members.*south
audit admin\s+Identity spiffe.*sa.cart.*revoked.*Operator ines.*the root key
runbooks/health-checks Health checks.*Reasons in .readyz.*log witnesses
runbooks/divergence-and-split-brain Nodes disagree.*When there is no alarm
EOF
node_stop north >/dev/null
visit blocks >/dev/null
browser click 'tbody a[href^="#/audit"]' >/dev/null
check "a block leads to who ordered it" lists 1 'admin.*INC-4712'
visit 'audit?q=INC-4711' >/dev/null
check "the audit trail is searched" lists 1 'admin.*sa.cart'
must "and exported" browser download "$T/audit.csv" '[name=export]'
check "with that action" grep -q INC-4711 "$T/audit.csv"
for runbook in "$ROOT"/docs/runbooks/*.md; do
	visit "runbooks/$(basename "$runbook" .md)" >/dev/null
	browser until "(text => !/\\*\\*|\\]\\(|\`|^#|^\\|/m.test(text))([...document.querySelectorAll('.prose :is(p, td)')]
		.map(e => e.innerText).join('\n') || '**')" >/dev/null || echo "$runbook"
done >"$T/unrendered"
same "no runbook shows Markdown's own signs" "" "$(cat "$T/unrendered")"

browser hosts >"$T/asked"
same "no request left the node" "[\"$(at east)\"]" "$(jq -c '.[0]' "$T/asked")"
check "no script failed and the policy refused nothing" \
	file_holds "$T/asked" '.[1] | ., all(test("status of 404"))'

browser block '*/v1/blocks' >/dev/null
visit blocks >/dev/null
check "a failed request is shown" shows "The node cannot be reached."
check "and looks right" looks_right error
browser block >/dev/null
browser delay 500 >/dev/null
browser click '.failure button' >/dev/null
check "a slow one shows that it is loading" shows "Loading…"
check "and trying again works" lists 2 .
browser delay 0 >/dev/null

browser tab >/dev/null
browser size 1200 860 light >/dev/null
browser open "https://$(at east)/#/certificates/$serial" >/dev/null
check "a certificate's URL opens in a new tab without a new link" shows "Revoked by"

# ---- Nodes are killed -----------------------------------------------------------

visit '' >/dev/null
signer=$(pgrep -P "${PID[west]}")
kill -STOP "$signer"
must "east hears of west's stopped signer" wait_for 30 status_of east '.health.layer == "signer"'
check "another node's failed layer stands first, with its action" matches \
	'west cannot issue certificates in time.*signer process.*restart the node'
check "a failed layer looks right" looks_right layer
kill -CONT "$signer"
must "west is sound again" wait_for 30 status_of east '.health.layer == null'
must "a pod has a certificate of south" wait_for 30 request "$T/stranded" \
	"$(token east shop stranded --pod stranded-7d9f)" --server "$(at south)"
must "south's issuer is retired" q issuer retire south
check "a node that is up but issues nothing has no green tick" matches 'south\s+✕\snot issuing\s+(voter|leader)'
check "and there is something to do" browser until "document.querySelector('[data-alarm=not_issuing] .action') !== null"
node_kill south
check "what is wrong stands first" browser until \
	"document.querySelector('.verdict strong')?.textContent === 'south is unreachable'"
check "and what it means" shows \
	"Certificates are still issued. One more voter failure would stop issuance."
check "and what to do" shows "Start that node, or repair its network"
wait_for 15 status_of east .quorum >/dev/null
check "east and west are in touch" browser until "document.querySelectorAll('.map .rtt').length === 1"
check "that looks right" looks_right degraded
browser size 1200 926 light >/dev/null
browser shot "$SHOTS/web-ui.png" >/dev/null

node_kill west
check "without a quorum it says that nothing is issued" shows \
	"east is not issuing certificates: no quorum"
check "nothing has a green tick" browser until "!document.querySelector('.good') && !document.body.innerText.includes('✓')"
check "there is an action" browser until \
	"document.querySelector('[data-alarm=no_quorum] .action').innerText.startsWith('Start the voters that are down')"
check "the chart marks the time" browser until "document.querySelector('.chart .no-quorum') !== null"
check "that looks right" looks_right no-quorum
browser click '[data-alarm=no_quorum] a' >/dev/null
check "and its runbook opens at the fix" browser until \
	"document.querySelector('h1').innerText === 'The CA has no quorum' && document.activeElement.innerText === 'Fix'"
search pay >/dev/null
check "the search still works" lists 5 ns.pay.sa
check "a node stops though somebody looks at its page" node_stop east
check "when its own node is gone, that this is old" shows "east is not responding, so this data is stale"

# ---- Offline issuance -------------------------------------------------------------

node_start east
node_start west
must "two nodes are back" node_wait east
check "the restart has ended the session" matches "Operator sign-in required.*The session has ended"
must "south's issuer is revoked" q issuer revoke south --passphrase-file "$T/passphrase" --server "$(at east)"
browser open "$(link east)" >/dev/null
check "pods that are cut off stand first, and are listed" matches \
	'Pods hold certificates that are no longer trusted.*shop.stranded\s+stranded-7d9f'
check "pods that are cut off look right" looks_right cut-off
browser open about:blank >/dev/null
must "operators allow a window" q policy set --offline-window 72h --server "$(at east)"
node_kill west
must "east goes offline" wait_for 15 status_of east '.offline.since != null'
must "and issues" get offline offline
browser open "$(link east)" >/dev/null
check "that stands first" shows "east is issuing offline: no quorum"
check "the node says so" matches 'east .this node.\s+▲\sissuing offline'
check "without a green tick" browser until "!document.querySelector('.good')"
check "with the time, and the journal's count" matches 'offline since 20[^U]*UTC\s+20[-0-9: ]*\s+1\s+0'
check "and each absent node's open interval" browser until \
	"document.querySelectorAll('.table + .table tbody tr').length === 2"
check "that looks right" looks_right offline
search shop/offline >/dev/null
check "a journaled certificate is found" lists 1 "not yet logged"
browser click 'tbody a' >/dev/null
check "and is marked" shows "UTC, without a quorum"
must "it is revoked" q revoke shop/offline --server "$(at east)"
check "the page follows, with the operator" matches 'Revoked by\s+admin'
check "and says who publishes it" matches 'east[^:]*: .\spublished\s+west: .\sunknown'
check "that looks right" looks_right offline-revoked
must "east stops" node_stop east

# ---- A split brain ----------------------------------------------------------------

for n in east west; do
	cp -a "$T/admin" "$T/admin-$n"
	must "$n goes on alone" q recover --data "$T/$n" --alone --yes --identity "$T/admin-$n"
	node_start $n
	must "and is ready" node_wait $n
done
browser open about:blank >/dev/null
browser open "$(QUORATE_IDENTITY=$T/admin-east link east)" >/dev/null
check "a split brain stands first" shows "Split brain: two groups of nodes keep different logs"
check "and the alarm names the other side" shows "node 2 (west) and this node have removed each other"
check "and has its action" browser until "document.querySelector('[data-alarm=split_brain] .action') !== null"
finish
