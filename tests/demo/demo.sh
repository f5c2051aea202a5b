#!/bin/bash
# `make demo`: three clusters under one trust domain, on loopback.  Each step
# checks what it says; the exit status is 0 only if all of them held.
#
# KEEP=1 leaves it running and says what to try.  DEMO_NET chooses other
# addresses than 127.0.1.1 to 127.0.1.3.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
export TRUST_DOMAIN=demo.example
NET=${DEMO_NET:-127.0.1}
[ -z "${KEEP-}" ] || TIED=()
began=$(now_ms)

bold='' plain=''
if [ -t 1 ]; then bold=$'\e[1m' plain=$'\e[0m'; fi

step() { # heading
	printf '\n%s%s%s\n' "$bold" "$1" "$plain"
}

say() { # sentence...
	printf '%s\n' "$@" | sed 's/^/  /'
}

die() { # why
	printf '\n%sDEMO FAILED%s: %s\n' "$bold" "$plain" "$1"
	logs_show
	exit 1
}

# A long command is continued before an option, so that it fits a terminal.
show() { # command...
	local part line='  $'
	printf %s "$bold"
	while read -r part; do
		if [ $((${#line} + ${#part})) -gt 77 ]; then
			printf '%s \\\n' "$line"
			line='     '
		fi
		line+=" $part"
	done <<<"${*/#-/$'\n'-}"
	printf '%s%s\n' "$line" "$plain"
}

# Show the command, run it, show its output.
run() { # command...
	show "$@"
	"$@" 2>&1 | sed '/^$/d; s/^/    /'
	[ "${PIPESTATUS[0]}" -eq 0 ] || die "$*"
}

# The same for a command that must be refused, saying something like PATTERN.
refused() { # pattern command...
	local pattern=$1
	shift
	show "$@"
	! "$@" >"$T/said" 2>&1 || die "this was not refused: $*"
	sed '/^$/d; s/^/    /' "$T/said"
	grep -q -- "$pattern" "$T/said" || die "refused, but for another reason"
}

# What the story only sums up.  Its output is shown if it fails.
quietly() { # command...
	"$@" >"$T/said" 2>&1 || die "$*
$(cat "$T/said")"
}

start() { # node
	node_start "$1"
	echo "${PID[$1]}" >"$T/$1.pid"
}

seconds() { # ms
	printf '%d.%02d s' $(($1 / 1000)) $(($1 % 1000 / 10))
}

for ip in "$NET".{1,2,3}; do
	for port in 8443 8444 8080 9090 7700; do
		! port_open "$ip" $port || {
			cat >&2 <<-BUSY
				demo: $ip:$port is in use.
				If a demo was left running (KEEP=1), it said how to stop it.
				If another program has the port on this address: DEMO_NET=127.0.2
				chooses others.  On every address: stop it for half a minute.
			BUSY
			exit 1
		}
	done
done
world_new
cd "$T" || exit 1
echo "quorate is one certificate authority for several Kubernetes clusters. In this"
echo "demo, three nodes on this machine stand for the clusters east, west and south."

# -----------------------------------------------------------------------------
step "1. Three clusters form one trust domain"

node_name east
quietly quorate init --trust-domain "$TRUST_DOMAIN" --cluster east --data east \
	--admin admin --listen "${ADDR[east]}" --settle 0 --offline-window 72h \
	--passphrase-file passphrase --set "publish.dir=$T/east-proxy"
start east
node_wait east >/dev/null || die "east does not become ready"
say "quorate init created the root CA of $TRUST_DOMAIN, and the node of east."

for n in west south; do
	node_name "$n"
	quietly quorate token create --cluster "$n" --out "$n.token"
	quietly quorate join --token-file "$n.token" --data "$n" \
		--listen "${ADDR[$n]}" --no-wait --set "publish.dir=$T/$n-proxy"
	start "$n"
	wait_for 15 node_pending "$n" >/dev/null || die "$n was not heard"
	quietly quorate issuer approve "$n" --passphrase-file passphrase
	node_wait "$n" >/dev/null || die "$n does not become ready"
	wait_for 20 node_voter "$n" || die "$n does not become a voter"
	say "$n joined with a join token, and got an issuing CA of its own."
done
for n in east west south; do quietly cluster_keys "$n"; done
all_issue() {
	q member list -o json | holds 'length == 3 and all(.[]; .issuing)'
}
wait_for 20 all_issue >/dev/null || die "not every member issues"
run quorate member list

# -----------------------------------------------------------------------------
step "2. Any node issues certificates for any cluster"

say "The workload shop/cart runs in east. It shows its service-account token to" \
	"the node of west:"
cp "$(token east shop cart)" cart.token || die "no token"
run quorate request --new-key cart.key --token-file cart.token --out cart.pem \
	--server "$(at west)"
mkdir cart && cp cart.pem cart/chain.pem
chain_split cart || die "the chain is not leaf, issuer, root"
openssl x509 -in cart.pem -noout -ext subjectAltName |
	grep -qF "URI:$(identity shop cart)" || die "the certificate has another name"
openssl x509 -in cart.pem -noout -issuer | grep -qw west ||
	die "it was not west that signed"

# Sets $index to the certificate's place in the log, which every node must agree on.
all_logged() { # certificate file
	local n
	for n in east west south; do
		q cert show "$(serial_of "$1")" --server "$(at "$n")" -o json >"$n.json" &&
			jq -je .pem "$n.json" | cmp - <(openssl x509 -in "$1") || return
	done
	index=$(jq -s -e 'map([.index, .entry]) | unique | select(length == 1)[0][0]' {east,west,south}.json)
}
wait_for 20 all_logged cart.pem || die "the nodes have not logged that certificate"
say "All three nodes have this certificate at index $index of their common log."

# With the files that the node keeps current for that cluster's proxies.
proxy_check() { # cluster
	verify=(openssl verify -x509_strict -crl_check_all -CAfile "$1-proxy/root-cert.pem"
		-CRLfile "$1-proxy/ca-crl.pem" -untrusted cart.pem cart.pem)
}
for n in east west south; do
	proxy_check "$n"
	wait_for 20 "${verify[@]}" >/dev/null || die "$n does not accept the certificate"
done
say "Each node publishes the root and the CRLs for its cluster's proxies, and all" \
	"three clusters accept the certificate. Here OpenSSL plays a proxy in south:"
run "${verify[@]}"

# -----------------------------------------------------------------------------
step "3. The leader dies, and issuance goes on"

dead=$(leader west) || die "there is no leader"
rest=()
for n in east west south; do [ "$n" = "$dead" ] || rest+=("$n"); done
say "$dead is the leader. After the kill, a workload asks the other two nodes for" \
	"a certificate every 0.1 s."

# Writes the time at which it had its certificate.
asker() { # number
	request "ask/$1" cart.token --server "$(servers "${rest[0]},${rest[1]}")" >/dev/null 2>&1 &&
		now_ms >"ask/$1/when"
}
first_answer() {
	cat ask/*/when 2>/dev/null | sort -n | head -n 1
}
mkdir ask
show kill -9 "${PID[$dead]}"
node_kill "$dead"
killed=$(now_ms)
askers=()
for i in {1..150}; do
	asker "$i" &
	askers+=($!)
	sleep 0.1
	[ -z "$(first_answer)" ] || break
done
wait "${askers[@]}"
back=$(first_answer)
[ -n "$back" ] || die "no certificate was issued after the leader's death"
first=$(dirname "$(grep -lx "$back" ask/*/when | head -n 1)")
chain_verify "$first" >/dev/null || die "the new certificate does not verify"
now_leads=$(leader "${rest[0]}") || die "there is no new leader"
[ "$(cat ask/*/when | wc -l)" -eq ${#askers[@]} ] || die "a request got no certificate"
say "$now_leads is the new leader. Issuance paused for $(seconds $((back - killed))), and no request failed."

show quorated --data "$dead" '&'
start "$dead"
node_wait "$dead" >/dev/null || die "$dead does not become ready"
wait_for 20 all_logged "$first/chain.pem" || die "$dead does not catch up"
wait_for 20 heads_equal east,west,south >/dev/null || die "the nodes' logs differ"
say "$dead is back, and has the certificates that were issued while it was down."

# -----------------------------------------------------------------------------
step "4. One command revokes a workload in every cluster"

say "Suppose that the key of shop/cart was stolen."
run quorate revoke shop/cart --reason key-compromise --wait all
for n in east west south; do
	proxy_check "$n"
	fails_with 'certificate revoked' "${verify[@]}" >/dev/null ||
		die "$n does not refuse the certificate"
done
say "All three clusters now reject the certificate. This is the check of step 2:"
refused 'certificate revoked' "${verify[@]}"
say "The thief's service-account token is still valid, but gets nothing:"
refused keyCompromise quorate request --new-key again.key --token-file cart.token

# -----------------------------------------------------------------------------
step "5. A cluster is cut off, and still serves its workloads"

wait_for 20 status_of south '.offline.window_s > 0' >/dev/null ||
	die "south does not know the offline window"
# A library blocks its peer connections while a file exists.  A firewall rule would need root.
preload_make cut || die "the library that cuts the link does not build"
node_stop south || die "south does not stop cleanly"
touch cut
LD_PRELOAD=$B/tests/cut.so CUT_FILE=$T/cut start south
wait_for 30 status_of south '.offline.since != null' >/dev/null ||
	die "south does not go offline"
say "south has lost its links to the other nodes. This trust domain allows a node" \
	"72 hours without a quorum, so a new pod in south gets its certificate:"
cp "$(token south shop till)" till.token || die "no token"
run quorate request --new-key till.key --token-file till.token --out till.pem \
	--server "$(at south)"
wait_for 20 fails_with 'no certificate in the log' \
	q cert show "$(serial_of till.pem)" --server "$(at east)" >/dev/null ||
	die "east should not know that certificate yet"
say "east does not know that certificate. Then the links come back."
rm cut
wait_for 30 all_logged till.pem || die "south does not merge its journal"
file_holds east.json '.offline != null' >/dev/null ||
	die "east does not mark the certificate as issued offline"
say "With no further command, all three nodes have it at index $index, marked as" \
	"issued offline."

# -----------------------------------------------------------------------------
printf '\n%sAll steps passed%s in %d s.\n' "$bold" "$plain" $((($(now_ms) - began) / 1000))

if [ -z "${KEEP-}" ]; then
	for n in east west south; do
		node_stop "$n" || die "$n does not stop cleanly"
	done
	echo "To keep the nodes running and try commands yourself: make demo KEEP=1"
	echo "To put quorate under Istio, see docs/tutorials/istio.md."
	exit 0
fi
# shellcheck disable=SC2034 # the library's
KEEP_WORLD=1
disown -a
cat <<TRY

The nodes are still running. Commands to try:

  cd $T
  export PATH=$B/bin:\$PATH QUORATE_IDENTITY=\$PWD/admin
  quorate status --watch
  quorate page
  quorate-dev-token --key tokens/south.key \\
    --sub system:serviceaccount:shop:checkout >checkout.token
  quorate request --new-key checkout.key --token-file checkout.token
  quorate cert find spiffe://$TRUST_DOMAIN/ns/shop/sa/checkout
  quorate blocked
  quorate revoke shop/cart --lift
  quorate crl --issuer west | openssl crl -noout -text
  quorate member transfer
  kill -9 \$(cat east.pid); quorate status; quorated --data east 2>>log/east & echo \$! >east.pid
  curl http://${ADDR[west]}:9090/metrics

To stop them:

  cd $T && kill \$(cat *.pid) && sleep 1 && rm -r $T

Web UI (quorate page prints a login link): https://$(at east)/
TRY
