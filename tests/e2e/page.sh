#!/bin/bash
# The page that a node has for operators, in a real browser: what it shows of
# three nodes, of a revocation, and of a node that is killed.
#
# SHOTS=FOLDER keeps its pictures there: those of docs/ are made so.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"

program=$(command -v chromium || command -v google-chrome) || {
	echo "skip page: needs chromium"
	exit 0
}
command -v python3 >/dev/null || { echo "skip page: needs python3"; exit 0; }

browser() { # what tests/e2e/page.py takes
	local said
	printf '%s\n' "$*" >&"${BROWSER[1]}"
	read -r -t 30 said <&"${BROWSER[0]}" && echo "$said" && [ "${said:0:3}" != "no " ]
}

# The text is on the page within ten seconds.
shows() { # text
	browser until "document.body.innerText.includes($(jq -n --arg t "$1" '$t'))"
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

get() { # folder account
	request "$T/$1" "$(token east shop "$2" --pod "$2-7d9f")" --server "$(at east)"
}

SHOTS=${SHOTS:-}
world_new
SHOTS=${SHOTS:-$T}
must "a trust domain in east" domain_new east --set "publish.dir=$T/mount/east"
for n in west south; do
	must "$n joins" node_join "$n" --set "publish.dir=$T/mount/$n"
done
must "east's tokens are known" cluster_keys east
for a in cart checkout stock; do
	must "$a has a certificate" get "$a" "$a"
done
coproc BROWSER { python3 "$ROOT/tests/e2e/page.py" "$program" "$(key_of east)" 2>"$T/log/browser"; }
browser size 1100 740 light >/dev/null

# ---- Who may see it -----------------------------------------------------------

must "the page opens" browser open "https://$(at east)/"
check "a stranger is told how to enter" shows "quorate page"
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
# By the page's own clock, which begins when its address is entered.
for _ in 1 2 3; do
	browser open "https://$(at east)/" >/dev/null
	echo "# first view: $(browser until \
		"document.body.innerText.includes('All is well') && Math.round(performance.now())") ms"
done

# ---- All is well ----------------------------------------------------------------

check "who leads" shows "$(leader east)"
version=$(status_of east .version)
check "each node's version" browser until \
	"[...document.querySelectorAll('#nodes tbody td:last-child')].filter(td => td.innerText === '$version').length === 3"
check "and the feature level" shows "feature level 7"
check "what was issued" shows "ns/shop/sa/cart"
check "round trips of all three links" browser until \
	"document.querySelectorAll('#map rect').length === 3"
began=$(now_ms)
get late late >/dev/null
check "a new certificate comes up by itself" shows "ns/shop/sa/late"
echo "# it was there $(($(now_ms) - began)) ms after it was asked for"

# ---- One is looked for, and revoked ---------------------------------------------

check "a pod's certificate is found" browser until \
	"document.querySelector('#what').focus() ?? true"
browser keys 'cart-7d9f\n' >/dev/null
check "only that one" browser until \
	"document.querySelectorAll('#certs tbody tr').length === 1"
browser until "document.querySelector('#certs button').focus() ?? true" >/dev/null
browser keys '\n' >/dev/null
check "who asked for it, and with which token" shows \
	"system:serviceaccount:shop:cart, with a service-account token of cluster east"
check "how to get its proof" shows "quorate log prove"
must "it is revoked" q revoke "$(identity shop cart)" --reason key-compromise --wait=all
check "the open page says so" shows "keyCompromise"
check "and where it is refused" shows "south: ✓ published"
check "and the proof, now that a head covers it" shows "entries signed by"
expect 1 "it gets no other" 'identity is revoked' get again cart
check "and that is counted" shows "1 refused (below)"
browser shot "$SHOTS/page-certificate.png" >/dev/null

csr "$T/imported" '/CN=<b>Mail<\/b>' DNS:mail.corp.example -x509 -set_serial 0x2a
must "another CA's certificate is imported" q cert import "$T/imported/csr.pem" --source ejbca
for what in mail.corp 2A; do
	browser until "document.querySelector('#what').value = '$what'; document.querySelector('#search').requestSubmit() ?? true" >/dev/null
	check "$what finds it, as imported" browser until \
		"/Imported certificates.*mail.corp.example.*valid.*ejbca/s.test(document.querySelector('#imported').innerText)"
done
check "its subject stays text" browser until "!document.querySelector('#imported b')"

# ---- A node is killed -------------------------------------------------------------

node_kill south
check "what is wrong stands first" browser until \
	"document.querySelector('#verdict strong')?.textContent === 'south is unreachable'"
check "and what it means" shows \
	"Certificates are still issued. One more voter failure would stop issuance."
check "and what to do" shows "Start it, or replace it"
wait_for 15 status_of east .quorum >/dev/null
check "east and west are in touch" browser until \
	"document.querySelectorAll('#map rect').length === 1"
browser keys $'\x1b' >/dev/null
check "Escape closes the certificate" browser until "!document.querySelector('#one').hasChildNodes()"
browser until "document.querySelector('#what').value = ''; document.querySelector('#search').requestSubmit() ?? true" >/dev/null
shows "ns/shop/sa/late" >/dev/null
browser until "document.activeElement.blur() ?? scrollTo(0, 0) ?? true" >/dev/null
browser shot "$SHOTS/page.png" >/dev/null
browser size 390 844 dark >/dev/null
check "it fits a phone" browser until "document.documentElement.scrollWidth <= 390"
browser shot "$SHOTS/page-phone.png" >/dev/null

node_kill west
check "without a quorum it says that nothing is issued" shows \
	"east is not issuing certificates: no quorum"
browser size 1100 740 dark >/dev/null
browser shot "$SHOTS/page-quorum.png" >/dev/null
check "a node stops though somebody looks at its page" node_stop east
check "when its own node is gone, that this is old" shows "has not responded for"

# ---- Nothing else was asked ---------------------------------------------------------

browser hosts >"$T/asked"
same "no request left the node" "[\"$(at east)\"]" "$(jq -c '.[0]' "$T/asked")"
check "nothing was complained of, but that the node is gone" \
	file_holds "$T/asked" '.[1] | ., all(test("net::ERR_"))'

# ---- Offline issuance -------------------------------------------------------------

node_start east
node_start west
must "two nodes are back" node_wait east
must "operators allow a window" q policy set --offline-window 72h --server "$(at east)"
node_kill west
must "east goes offline" wait_for 15 status_of east '.offline.since != null'
must "and issues" get offline offline
browser open about:blank >/dev/null
browser size 1100 740 light >/dev/null
browser open "$(link east)" >/dev/null
check "that stands first" shows "east is issuing offline: no quorum"
check "with the time, and the journal's count" browser until \
	"/offline since 20.*\\t20.*\\t1\\t0/.test(document.querySelector('#offline').innerText)"
check "and each absent node's open interval" browser until \
	"document.querySelectorAll('#offline table + table tbody tr').length === 2"
browser shot "$SHOTS/page-offline.png" >/dev/null
serial=$(q cert find shop/offline --server "$(at east)" -o json 2>/dev/null | jq -r '.[0].serial')
browser until "document.querySelector('#what').focus() ?? true" >/dev/null
browser keys "$serial"'\n' >/dev/null
check "a journaled certificate is found by its serial" shows "not yet logged"
check "and is marked" shows "UTC, without a quorum"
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
finish
