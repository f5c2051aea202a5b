#!/bin/bash
# deploy/haproxy.cfg in front of a node, as it stands but for the addresses: the
# node knows its clients by their own.  Needs haproxy.  About 5 s.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
PATH=$PATH:/usr/sbin
command -v haproxy >/dev/null || { echo "skip proxy.sh: haproxy is not installed"; exit 0; }
world_new
proxy=$NET.100

must "a node behind a proxy" domain_new east --set log.level=debug --set "proxy.from=$proxy/31" \
	--set "api_addresses=$NET.1" --set "api_addresses=$proxy"
must "its tokens are taken" cluster_keys east
tok=$(token east shop cart)

sed "s/bind :8443/bind $proxy:8443/; s/10\.0\.0\.5:8443/$NET.1:8443 source $proxy/
	/10\.[12]\.0\.5/d" "$ROOT/deploy/haproxy.cfg" >"$T/haproxy.cfg"
expect 0 "haproxy takes the configuration" 'valid' haproxy -c -V -f "$T/haproxy.cfg"
haproxy -db -f "$T/haproxy.cfg" >"$T/log/haproxy" 2>&1 &
PID["haproxy"]=$!

check "a certificate comes through it" wait_for 10 request "$T/cart" "$tok" \
	--server "$proxy:8443"
expect 1 "a bad token does not" 'token' request "$T/bad" <(echo a.b.c) \
	--server "$proxy:8443"
expect 0 "the node knows from where it came" 'auth_failed .*client=127\.0\.0\.1 ' \
	cat "$T/log/east"
check "who needs no proxy needs no header" request "$T/direct" "$tok"
finish
