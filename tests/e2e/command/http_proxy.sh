#!/bin/bash
# The command and nodes use an HTTP proxy, and do without one that is broken.
# Loopback is never proxied, so this runs in a network namespace.
set -u
[ "${1-}" = inside ] || exec unshare --map-root-user --net "$0" inside
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
NET=192.0.2
ip link set lo up && ip address add $NET.1/24 dev lo || exit 1
world_new
node_name east
here=${ADDR[east]} hidden=ca.inside.example # only the proxies resolve it
login=CORP%5Cann:s3cret%40

modes=(working password slow early refusing closing silent stalling intercepting leaving sink)
declare -A proxy=([dead]=$here:3099 [unknown]=proxy.example:3128 [malformed]=ann:s3cret
	[socks]=socks5://$login@$here:3100 [tls]=https://$login@$here:3100)
for i in "${!modes[@]}"; do proxy[${modes[i]}]=$here:$((3100 + i)); done
proxy[intercepting]=$login@${proxy[intercepting]}
sink=${proxy[sink]#*:}
csr "$T/web" /CN=web "IP:$here" -x509 && cat "$T/web/"{csr,key}.pem >"$T/web/both.pem"
"${TIED[@]}" "$ROOT/tests/e2e/http_proxy.py" "$here" "$T/web/both.pem" "${modes[@]}" >>"$T/asked" &
must "the proxies start" wait_for 20 port_open "$here" "$sink"

via() { # mode command...
	HTTPS_PROXY=${proxy[$1]} HTTP_PROXY=${proxy[$1]} "${@:2}"
}
asked() { # line
	wait_for 20 grep -Fx "$1" "$T/asked"
}
pinned_request() { # server
	QUORATE_IDENTITY='' HOME=$T request "$T/leaf" "$tok" --server "$1" --root-sha256 "$pin"
}

must "east starts" via intercepting domain_new east --set "api_addresses=$here" \
	--set api_addresses=$hidden --set "audit.url=http://$here:$sink/east"
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)
pin=$(openssl x509 -in "$T/admin/root.pem" -outform der | sha256sum | cut -c-64)
check "a reachable http sink gets its events, and no password" asked "sink POST /east"
check "the proxy gets no copy of them" no_match ^intercepting "$T/asked"

# ---- The command ----

no_proxy="x, $NET.0/24" check "status works with no_proxy" via working q status
check "the proxy was not asked" no_match ^working "$T/asked"
check "status works with a proxy" via working q status
check "the proxy was asked, although the node is reachable" asked "working CONNECT $here:8444"
check "a name needs to resolve only at the proxy" via working q status --server $hidden
check "a slow proxy is waited for" via slow q bundle --server $hidden
check "so is one that confirms the tunnel early" via early q bundle --server $hidden
check "a name may have a final dot" via working q bundle --server $hidden.
https_proxy=http://$login@${proxy[password]}/ check "a pinned root and gRPC pass a proxy with a password" \
	pinned_request $hidden

proxy[wrong]=ann:s3cret@${proxy[password]}
: >"$T/asked"
check "a proxy's error is given once" fails_with "407.*two.example: same proxy error; directly: " \
	via wrong q blocked --server $hidden,two.example
same "a wrong password is sent once" 1 "$(grep -c ^password "$T/asked")"
while read -r mode reason; do
	check "$mode: a reachable node is used" via "$mode" q status
	check "$mode: it issues a certificate" via "$mode" pinned_request "$here"
	check "$mode: otherwise the error names both routes" \
		fails_with "HTTPS_PROXY.*$reason.*directly: " via "$mode" q bundle --server $hidden
	cat "$T/said" >>"$T/log/errors"
done <<EOF
dead refused
unknown proxy.example
malformed expected http://
socks SOCKS is not supported
tls TLS to a proxy
password 407: it needs authentication
wrong 407: it refuses the password
refusing 403
closing closed
silent no response to CONNECT
stalling TLS handshake
intercepting TLS handshake with $hidden .*certificate
EOF
check "a proxy's own page is not taken for another trust domain's root" \
	fails_with 'its root was answered without a certificate' via intercepting pinned_request $hidden

warnings() { # mode
	via "$1" q status 2>&1 >/dev/null | tee -a "$T/log/errors" | grep -c '^Warning: .*HTTPS_PROXY cannot be used'
}
for mode in malformed socks tls; do
	same "$mode: the command warns once" 1 "$(warnings $mode)"
done
same "a usable proxy gets no warning" 0 "$(warnings working)"
same "nor does one that NO_PROXY sets aside" 0 "$(NO_PROXY=$here warnings socks)"

# ---- A node ----

# East's gRPC port stands in for an API server: it speaks HTTP/2.
kubeconfig() { # cluster host proxy-url
	cat >"$T/remote/$1" <<-EOF
		clusters: [{name: c, cluster: {server: "https://$2:8443", proxy-url: "$3", tls-server-name: $hidden,
		  certificate-authority-data: $(base64 -w0 "$T/admin/root.pem")}}]
		contexts: [{name: c, context: {cluster: c, user: u}}]
		current-context: c
		users: [{name: u, user: {token: t}}]
	EOF
}
west_logs() { # pattern
	wait_for 20 grep -E "$1" "$T/log/west"
}
mkdir "$T/remote"
kubeconfig named named.example "http://${proxy[working]}"
kubeconfig usual usual.example ""
kubeconfig barred "$here" "http://${proxy[wrong]}"
proxy[right]=$login@${proxy[password]}
: >"$T/asked"
must "west joins" via right node_join west --set "audit.url=http://siem.example:$sink/west" \
	--set "kubernetes.remote_kubeconfigs=$T/remote" --set=kubernetes.remote_clusters={named,usual,barred}
check "that went through the proxy" asked "password CONNECT $here:8444"
check "its events reach a sink behind the proxy" asked "sink POST /west"
check "an API server is reached through HTTPS_PROXY" asked "password CONNECT usual.example:8443"
check "proxy-url overrides that" asked "working CONNECT named.example:8443"
check "the API server responds in the tunnel" west_logs 'named.*HTTP [0-9]'
check "proxy-url has no direct fallback" west_logs 'barred.*proxy-url.*407'
check "peers connect directly" no_match ':7' "$T/asked"

q status --server "$(at west)" -o json >"$T/log/status"
node_kill west
mv "$T/log/west" "$T/log/west.1"
kubeconfig usual "$here" ""
sed -i "s|siem.example:$sink|${proxy[closing]}|" "$T/west/node.yaml"
via intercepting node_start west
check "an API server is reached despite interception" west_logs 'usual.*HTTP [0-9]'
must "a certificate gives an event" wait_for 20 pinned_request "$here"
check "a sink takes it and hangs up" west_logs "${proxy[closing]}.*cut short"
check "the next POST begins at the proxy" asked "intercepting POST http://${proxy[closing]}/west"
: >"$T/asked"
check "its login page acknowledges nothing" asked "closing POST /west"

check "a usable proxy is not logged as ignored" no_match proxy_ignored "$T/log/west"
node_kill west
mv "$T/log/west" "$T/log/west.2"
via socks node_start west
check "a node connects without a proxy that it cannot use" west_logs 'usual.*HTTP [0-9]'
for variable in HTTPS_PROXY HTTP_PROXY; do
	same "it warns once of $variable" 1 "$(grep -c "proxy_ignored.*variable=$variable .*SOCKS" "$T/log/west")"
done

# ---- CRLs ----

node_kill east && node_kill west && rm -r "$T/admin"
must "a web server" crl_server_start 8000
proxy[web]=$NET.201:8000
must "a corporate root behind a firewall's error page" corp_new root "url=http://${proxy[refusing]}/root/crl.der"
must "an issuing CA with a hidden name" corp_new issuing by=root url=http://crl.example/issuing/crl.der
must "north runs under it" via web corp_domain_new north issuing --set outside.crl_interval_s=1 \
	--set "audit.url=http://${proxy[leaving]}/" --set audit.batch=1
check "a sink that has worked directly is not sought at the proxy" \
	wait_for 20 grep -F "${proxy[leaving]}: TCP connect" "$T/log/north"
for url in "${proxy[refusing]}/root" crl.example/issuing; do
	check "HTTP_PROXY is asked for $url" wait_for 20 grep -Fx "http://$url/crl.der" "$T/log/web-8000"
done
check "no fetch fails" no_match corporate_crl_failed "$T/log/north"
check "no error, status or log has the password" no_match -r 's3cret\|czNjcmV0' "$T/log"
finish
