#!/bin/bash
# A node stops cleanly, even if a new TLS certificate or another signal arrives at the last moment.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/endpoints.sh
. "$ROOT/tests/endpoints.sh"
world_new
cd "$T" || exit 1
export MALLOC_PERTURB_=165 # glibc overwrites what is freed
must "a clock" clock_make
must "a way to delay an answer" preload_make late_answer

ends_cleanly() { # node
	must "$1 ends" wait_for 15 node_gone "$1"
	wait "${PID[$1]}"
	same "with exit status 0" 0 $?
	unset "PID[$1]"
}

# ---- The certificate of a bundle endpoint, from files ----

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
ends_cleanly east
same "after it took the renewed certificate" 2 "$(endpoint_certificates)"
exec 7>&-

# ---- A witness node's API certificate, from another node ----

cp new/tls.key web-east
node_start east
must "east starts again" node_wait east
must "west joins" node_join west
must "and a witness node" node_join south --witness
must "which is stopped" node_stop south
must "with its certificate" cp south/node/api.pem api-before.pem
touch south/node/late
LATE_FILE=$T/south/node/late LD_PRELOAD="$B/tests/late_answer.so ${LD_PRELOAD-}" node_start south
must "and starts again" node_wait south
clock_set $((4 * 86400))
must "it receives its next certificate" wait_for 60 test -s south/node/late
rm -f south/node/state.summary # the loop writes it last
kill -INT "${PID[south]}"
must "but stops before it uses that" wait_for 20 not port_open "${ADDR[south]}" 9090
must "and its loop ends" wait_for 20 test -e south/node/state.summary
rm south/node/late
ends_cleanly south
check "after it saved the certificate" not cmp -s api-before.pem south/node/api.pem

# ---- Servers that stall ----

# It finishes the TLS handshake, notes a request in the file asked, and never answers.
stalls_as() { # node
	"${TIED[@]}" python3 -c 'import pathlib, socket, ssl, sys
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("new/tls.crt", "new/tls.key")
server, kept = tls.wrap_socket(socket.create_server((sys.argv[1], 8444)), server_side=True), []
pathlib.Path(sys.argv[1]).touch()
while True:
    kept.append(server.accept()[0])
    kept[-1].recv(1)
    pathlib.Path("asked").touch()' "${ADDR[$1]}" &
	stalled+=($!)
	wait_for 20 test -e "${ADDR[$1]}"
}
for node in west east; do
	must "$node is stopped" node_stop $node
	must "and a server stalls at its address" stalls_as $node
done
cp api-before.pem south/node/api.pem
node_start south
must "the witness node asks for a certificate" wait_for 60 test -e asked
kill -TERM "${PID[south]}"
ends_cleanly south
kill "${stalled[@]}" && wait "${stalled[@]}"

# ---- A signer that hangs ----

west_starts() { node_start west && node_wait west; }
node_start east
must "west starts again" west_starts
kill -STOP "$(pgrep -P "${PID[west]}")"
kill -TERM "${PID[west]}"
ends_cleanly west
must "and once more" west_starts

# ---- Further signals ----

end=$((SECONDS + 15))
while [ "$SECONDS" -lt "$end" ] && kill -TERM "${PID[west]}" 2>/dev/null; do :; done
ends_cleanly west
finish
