#!/bin/bash
# The integration tests of Let's Encrypt's server, against the door acme.  They
# name addresses and ports: so all runs in a network of its own.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
if [ $# = 0 ]; then
	need_go boulder
	unshare -rn ip address add fd00::1 dev lo || { echo "skip boulder: no network namespace with IPv6 here" && exit; }
	module=$(cd / && go mod download -json github.com/letsencrypt/boulder@v0.20251208.0 |
		holds 'select(.Sum == "h1:rG1V+1Oiy8H7i6kSf85RwXeZZ8q2Vj65dbsSk88J7wI=").Dir') ||
		{ not_ok "boulder is fetched" && exit 1; }
	exec unshare -rn "$0" "$module"
fi
web=64.112.117.122 names=10.77.77.77
ip link set lo up
for a in $web $names 64.112.117.134 fd00::1; do ip address add "$a" dev lo; done
world_new
must "a node" domain_new east --set acme.resolver=$names
must "a profile" q profile set web --door acme --dns '**.xyz,**.example.com' --wildcards yes
must "with a binding" q profile admit web all --new-binding "$T/binding"
"${TIED[@]}" pebble-challtestsrv -dns01 $names:53 -management $names:8055 -http01 "$web:80,[fd00::1]:80" \
	-https01 $web:443 -tlsalpn01 '' -defaultIPv4 $web -defaultIPv6 '' >"$T/log/dns" 2>&1 &
must "a name server" wait_for 10 port_open $names 8055
# shellcheck disable=SC2046 # two variables
env $(cat "$T/binding") DIRECTORY_V2="https://$(at east)/acme/directory" no_proxy='*' \
	REQUESTS_CA_BUNDLE="$T/admin/root.pem" BOULDER_CONFIG_DIR=none PYTHONPATH="$1/test" \
	/usr/bin/python3 -B "$ROOT/tests/interop/boulder.py" || not_ok "all pass"
finish
