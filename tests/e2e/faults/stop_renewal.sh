#!/bin/bash
# A node stops cleanly if it takes a new TLS certificate while its ports close.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/endpoints.sh
. "$ROOT/tests/endpoints.sh"
world_new
cd "$T" || exit 1
export MALLOC_PERTURB_=165 # glibc overwrites what is freed

# The node loop reads the key once a second.  With a pipe in the key's place, the loop waits
# there until NAME.go exists.  NAME.reads tells that it has arrived.
key_is_held() { # name key
	mkfifo "$1.pipe" && ln -f "$1.pipe" web-east/tls.key || return
	# shellcheck disable=SC2016 # the inner shell's arguments
	"${TIED[@]}" bash -c 'exec >"$1.pipe"; : >"$1.reads"; until [ -e "$1.go" ]; do sleep 0.02; done; cat "$2"' \
		- "$@" >/dev/null 2>&1 &
}
endpoint_certificates() { grep -c 'bundle_endpoint profile=https_web' log/east; }

must "a web certificate" endpoints_for east
must "its renewal" web_cert new "${ADDR[east]}"
must "east starts" domain_new east "${ENDPOINTS[@]}"
must "and serves the first" wait_for 20 endpoint_url east https_web
must "and OCSP" q profile set web --door vault --dns shop.example --ocsp "http://${ADDR[east]}:8080"
cp web-east/tls.key old.key

# A request without its body keeps the node's ports open until the loop reads the key again.
exec 7<>"/dev/tcp/${ADDR[east]}/8080"
printf 'POST /ocsp HTTP/1.1\r\nHost: east\r\nContent-Type: application/ocsp-request\r\nContent-Length: 9\r\n\r\n' >&7
key_is_held first old.key
must "the loop waits for the key" wait_for 20 test -e first.reads
cp new/tls.crt web-east
key_is_held second new/tls.key
kill -TERM "${PID[east]}"
touch first.go
must "it waits for the renewed key while the node stops" wait_for 20 test -e second.reads
must "the last port closes meanwhile" wait_for 20 not port_open "${ADDR[east]}" 9090
rm web-east/tls.key
touch second.go
must "the node ends" wait_for 15 node_gone east
wait "${PID[east]}"
same "with exit status 0" 0 $?
unset 'PID[east]'
same "after it took the renewed certificate" 2 "$(endpoint_certificates)"
finish
